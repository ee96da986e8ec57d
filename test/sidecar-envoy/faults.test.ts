/** A sidecar of which a part fails: nothing passes undecided, callers are answered in bounded time, and the reason is reported. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chownSync } from 'node:fs';
import http from 'node:http';
import net, { type Socket } from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { systemClock } from '../../runtime/process/clock.ts';
import type { Decide } from '../../runtime/sidecar/decision.ts';
import { adminClient } from '../../runtime/sidecar/envoy/admin/client.ts';
import { socketsIn, types, typeUrl } from '../../runtime/sidecar/envoy/names.ts';
import { startEnvoy } from '../../runtime/sidecar/envoy/process.ts';
import { serveDiscovery } from '../../runtime/sidecar/envoy/server.ts';
import { snapshot, type XdsSnapshot } from '../../runtime/sidecar/envoy/snapshot.ts';
import { serveProcessor } from '../../runtime/sidecar/ext-proc/server.ts';
import { packed } from '../../runtime/sidecar/grpc/messages.ts';
import { closed, hourMs, telemetry, tempDir } from '../runtime/process/fixtures.ts';
import { proxyUid, refusedPort, startBed, unheard, until } from './bed.ts';
import { open, request, send } from './client.ts';

const never = () => new Promise<never>(() => undefined);

test('a rule that does not come to a decision: our own 503 at its deadline, and its signal ends', async (t) => {
  await using bed = await startBed({ deadlineMs: 300 });
  const rule = t.mock.fn<Decide>(never);
  bed.rule('inbound', rule);
  const answer = await request(bed.url());
  assert.deepEqual([answer.status, answer.headers['retry-after']], [503, '1']);
  assert.match(answer.body, /"error":"temporarily_unavailable"/);
  assert.ok(rule.mock.calls[0]?.arguments[1].aborted);
});

test('a rule that throws: 500, the reason in our log and not in the answer', async () => {
  await using bed = await startBed();
  bed.rule('inbound', () => assert.fail('a mistake of ours'));
  const answer = await request(bed.url());
  assert.equal(answer.status, 500);
  assert.doesNotMatch(answer.body, /mistake/);
  assert.match(bed.log.join(''), /a mistake of ours/);
});

test('a processor that says nothing: Envoy refuses when its own time is over', async () => {
  await using bed = await startBed({ intent: { limits: { processorSeconds: 1 } } });
  bed.rule('inbound', never);
  const { status, headers, body } = await request(bed.url());
  assert.deepEqual([status, headers['retry-after']], [503, '1']);
  assert.match(body, /"error":"temporarily_unavailable".*was not let through/);
});

test('a processor that is gone: every request is refused in both directions, until it is back', async (t) => {
  await using bed = await startBed();
  bed.processor.close();
  const answer = await request(bed.url());
  assert.equal(answer.status, 503);
  const result = await bed.agent.call({ url: bed.outsideUrl(refusedPort) });
  assert.equal(result.status, 503);
  const back = await serveProcessor(bed.deciding);
  t.after(() => back.close());
  chownSync(bed.sockets.processor.inbound, proxyUid, proxyUid);
  await until(async () => (await request(bed.url())).status === 200);
});

test('a discovery server that comes again: Envoy serves on meanwhile, and takes what is new', async (t) => {
  await using bed = await startBed();
  bed.discovery.close();
  assert.equal((await request(bed.url())).status, 200);
  const next = snapshot({ ...bed.intent, limits: { ...bed.intent.limits, headersCount: 150 } }, undefined);
  const again = await serveDiscovery({ ...telemetry(), socket: bed.sockets.discovery, snapshot: next });
  t.after(() => again.close());
  chownSync(bed.sockets.discovery, proxyUid, proxyUid);
  await until(() => again.isSettled);
  assert.equal((await request(bed.url())).status, 200);
});

test('a caller that goes away: the rule is aborted, nothing is logged as an error', async () => {
  const asked = Promise.withResolvers<AbortSignal>();
  const rule = (_head: unknown, signal: AbortSignal) => {
    asked.resolve(signal);
    return new Promise<never>((_resolve, reject) => {
      signal.addEventListener('abort', () => reject(new Error('gone')));
    });
  };
  await using bed = await startBed();
  bed.rule('inbound', rule);
  const sent = http.get(bed.url(), { agent: false });
  sent.on('error', () => undefined);
  const signal = await asked.promise;
  sent.destroy();
  await until(() => signal.aborted);
  await until(async () => /decision="gone",reason="caller_gone",mtls="false"\} 1/.test(await bed.metrics.text()));
  assert.doesNotMatch(bed.log.join(''), /"level":"error"/);
});

test('a configuration that Envoy refuses is reported in its words, the last good one serves on, and a good one ends it', async () => {
  await using bed = await startBed();
  const good = snapshot(bed.intent, undefined);
  bed.discovery.publish(broken(good));
  await until(() => bed.discovery.refusals.length > 0);
  assert.match(bed.discovery.refusals.join(), /^Listener refused by Envoy: .*no filter chains/i);
  assert.equal(bed.discovery.isSettled, false);
  assert.equal((await request(bed.url())).status, 200);
  assert.match(await bed.metrics.text(), /discovery_responses_total\{type="Listener",result="refused"\} 1/);
  bed.discovery.publish(good);
  await until(() => bed.discovery.refusals.length === 0 && bed.discovery.isSettled);
  assert.equal((await request(bed.url())).status, 200);
});

function broken(good: XdsSnapshot): XdsSnapshot {
  const listener = { name: 'inbound', address: { socketAddress: { address: '0.0.0.0', portValue: 15124 } } };
  return new Map([...good, [typeUrl(types.listener), [{ name: 'inbound', any: packed(types.listener, listener) }]]]);
}

test('more connections than may be open: further ones are closed, and the admin interface still answers', async () => {
  await using bed = await startBed({ intent: { limits: { connections: 20 } } });
  const sockets: Socket[] = [];
  // Requests to the admin interface count as connections, so none is made meanwhile.
  while (sockets.length < 20) {
    const socket = send(bed);
    sockets.push(socket);
    await once(socket, 'data');
  }
  await closed(net.connect(bed.address));
  const active = () => bed.stat('listener.inbound.downstream_cx_active');
  assert.equal(await active(), 20);
  assert.equal((await bed.admin.get('/ready')).status, 200);
  for (const socket of sockets) socket.destroy();
  await until(async () => (await active()) === 0);
  assert.equal((await request(bed.url())).status, 200);
});

test('memory that runs short: new connections wait, Envoy lives, and it goes on when there is memory again', async () => {
  await using bed = await startBed({ intent: { limits: { heapMiB: 24 } } });
  const sockets: Socket[] = [];
  const isFull = async () => (await bed.stat('overload.envoy.resource_monitors.fixed_heap.pressure')) >= 90;
  while (!(await isFull())) {
    assert.ok(sockets.length < 5_000);
    // Open streams, because Envoy frees idle connections as fast as a slow machine makes them.
    const more = Array.from({ length: 50 }, () => send(bed, 'GET /?held=x HTTP/1.1\r\nhost: a\r\n\r\n'));
    sockets.push(...more);
    await until(() => more.every((socket) => socket.bytesRead > 0 || socket.destroyed) || isFull());
  }
  for (const socket of sockets) socket.destroy();
  await until(async () => !(await isFull()));
  await until(async () => (await request(bed.url()).catch(() => undefined))?.status === 200);
});

test('an Envoy that is killed: its exit is reported with the reason, and readiness fails', async () => {
  await using bed = await startBed();
  assert.equal(bed.envoy.failure, undefined);
  process.kill(bed.envoy.pid, 'SIGKILL');
  assert.equal(await bed.envoy.ended, 'Envoy was ended by SIGKILL');
  await until(() => bed.envoy.failure === 'Envoy has ended');
});

test('a configuration that Envoy refuses from the start: reported as well, and not ready', async () => {
  await using bed = await startBed({ intent: { ports: { inbound: 15124, outbound: 15124 } }, isAwaited: false });
  await until(() => bed.discovery.refusals.length > 0);
  assert.match(bed.discovery.refusals.join(), /address.*15124|duplicate/i);
  await until(() => bed.envoy.failure === 'Envoy has no listener');
});

test('an Envoy that cannot be run: the reason is reported', async (t) => {
  const folder = tempDir(t);
  const parts = { ...telemetry(), admin: adminClient(socketsIn(folder).admin), clock: systemClock };
  const envoy = startEnvoy({ ...parts, binary: path.join(folder, 'envoy'), bootstrap: {}, folder, ends: unheard });
  assert.match(await envoy.ended, /^Envoy could not be started: .*ENOENT/);
  await envoy.kill();
});

test('draining: new calls are still accepted, with Connection: close', async () => {
  await using bed = await startBed({ drainSeconds: 3_600 });
  const { timers } = bed.clock;
  void bed.envoy.drain(hourMs);
  await until(() => bed.clock.timers > timers);
  const { status, headers } = await request(bed.url(), { headers: { connection: 'keep-alive' } });
  assert.deepEqual([status, headers.connection], [200, 'close']);
});

test('draining: an open stream outlasts the listener and a failing admin interface, then Envoy exits', async (t) => {
  await using bed = await startBed({ drainSeconds: 0 });
  const response = await open(bed.url('/?held=one'));
  const draining = bed.envoy.drain(hourMs);
  await until(async () => (await bed.stat('listener_manager.listener_stopped')) > 0);
  const { mock } = t.mock.method(bed.admin, 'stats');
  mock.mockImplementationOnce(() => Promise.reject(new Error('timeout')));
  await until(() => mock.callCount() >= 3);
  await bed.agent.push('one', 'the last word', true);
  assert.equal(await text(response), 'the last word');
  await draining;
  assert.match(await bed.envoy.ended, /exit code 0/);
});

test("a terminating pod closes its callers' connections, idle or not, and keeps the application's", async () => {
  await using bed = await startBed();
  const headers = { connection: 'keep-alive' };
  const idle = send(bed);
  assert.doesNotMatch(String(await once(idle, 'data')), /connection: close/);
  bed.envoy.encourageReconnect();
  await closed(idle);
  // During a delayed close the connection looks open to the caller, and a request on it is lost.
  assert.equal(await bed.stat('http.inbound.downstream_cx_delayed_close_timeout'), 0);
  await until(async () => {
    const answer = await request(bed.url(), { headers }).catch(() => undefined);
    return answer?.status === 200 && answer.headers.connection === 'close';
  });
  const port = await bed.listening(http.createServer((_, response) => response.end()));
  const own = await bed.agent.call({ url: bed.outsideUrl(port), headers });
  assert.equal(own.status, 200);
  assert.notEqual(own.headers?.connection, 'close');
  // The bed's clock stands still, so this returns only if it skips the drain period.
  await bed.envoy.drain(hourMs);
});

test('draining with a budget: neither an endless stream nor a failing admin interface holds the pod', async (t) => {
  await using bed = await startBed({ drainSeconds: 0 });
  const cut = assert.rejects(text(await open(bed.url('/?held=two'))));
  t.mock.method(bed.admin, 'post', () => Promise.reject(new Error('timeout')));
  await bed.envoy.drain(500);
  await cut;
});
