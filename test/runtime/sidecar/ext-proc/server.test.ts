/** Tests the processor over its Unix socket, as Envoy uses it. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import http2, { type ClientHttp2Stream } from 'node:http2';
import net from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { fromBinary } from '@bufbuild/protobuf';
import type { Decide, Decision, Direction } from '../../../../runtime/sidecar/decision.ts';
import { socketsIn } from '../../../../runtime/sidecar/envoy/names.ts';
import { type ProcessorOptions, serveProcessor } from '../../../../runtime/sidecar/ext-proc/server.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { closed, telemetry, tempDir, until } from '../../process/fixtures.ts';
import { frameOf, preface, prefixed, requestBytes, responseType } from './fixtures.ts';

const headers = { headers: { headers: [{ key: ':path', rawValue: Buffer.from('/') }] } };
const asked = prefixed(requestBytes({ request: { case: 'requestHeaders', value: headers } }));

async function served(t: TestContext, options: Pick<ProcessorOptions, 'rules' | 'capacity'>) {
  const sockets = socketsIn(tempDir(t)).processor;
  const { log, lines, metrics } = telemetry();
  const processor = await serveProcessor({ sockets, clock: fakeClock(), log, metrics, ...options });
  t.after(() => processor.close());
  const connect = (direction: Direction) => {
    const session = http2.connect('http://processor', { createConnection: () => net.connect(sockets[direction]) });
    t.after(() => session.destroy());
    return session.on('error', () => undefined);
  };
  const sessions = { inbound: connect('inbound'), outbound: connect('outbound') };
  const ask = (direction: Direction, message = asked) => {
    const stream = sessions[direction].request({ ':method': 'POST', ':path': call });
    stream.on('error', () => undefined).write(message);
    return stream;
  };
  return { ask, sessions, sockets, metrics, lines };
}

const call = '/envoy.service.ext_proc.v3.ExternalProcessor/Process';

interface Answered {
  readonly response: { readonly case: string; readonly value: { readonly status?: { readonly code: number } } };
}

async function answerOf(stream: ClientHttp2Stream): Promise<Answered['response']> {
  const arrived = await buffer(stream.end());
  return (fromBinary(responseType, arrived.subarray(5)) as unknown as Answered).response;
}

test('above the concurrency limit a request is refused with 503, only in its own direction', async (t) => {
  const gate = Promise.withResolvers<Decision>();
  const slow: Decide = () => gate.promise;
  const pass: Decide = () => ({ kind: 'pass', reason: 'test' });
  const rules = { inbound: slow, outbound: pass };
  const { ask, metrics } = await served(t, { rules, capacity: { requests: 2 } });
  const waiting = [ask('inbound'), ask('inbound')];
  const refused = await answerOf(ask('inbound'));
  assert.deepEqual([refused.case, refused.value.status?.code], ['immediateResponse', 503]);
  assert.equal((await answerOf(ask('outbound'))).case, 'requestHeaders');
  gate.resolve({ kind: 'pass', reason: 'test' });
  for (const each of await Promise.all(waiting.map(answerOf))) assert.equal(each.case, 'requestHeaders');
  assert.equal((await answerOf(ask('inbound'))).case, 'requestHeaders');
  assert.match(await metrics.text(), /direction="inbound",decision="refuse",reason="overload",mtls="false"\} 1/);
});

test('at the limit, a request that needs no waiting is still answered, and the rule gets an aborted signal', async (t) => {
  const waits = Promise.withResolvers<Decision>();
  const capacities: boolean[] = [];
  let isOpen = false;
  const inbound: Decide = (_head, signal) => {
    capacities.push(!signal.aborted);
    return isOpen ? { kind: 'pass', reason: 'bypass' } : waits.promise;
  };
  const rules = { inbound, outbound: inbound };
  const { ask, metrics } = await served(t, { rules, capacity: { requests: 1 } });
  const waiting = ask('inbound');
  const refused = await answerOf(ask('inbound'));
  assert.deepEqual([refused.case, refused.value.status?.code], ['immediateResponse', 503]);
  isOpen = true;
  assert.equal((await answerOf(ask('inbound'))).case, 'requestHeaders');
  assert.deepEqual(capacities, [true, false, false]);
  waits.resolve({ kind: 'pass', reason: 'test' });
  assert.equal((await answerOf(waiting)).case, 'requestHeaders');
  assert.match(await metrics.text(), /direction="inbound",decision="refuse",reason="overload",mtls="false"\} 1/);
});

const passing: Decide = () => ({ kind: 'pass', reason: 'test' });

test('the socket determines the direction, and only its owner may use it', async (t) => {
  const rule = t.mock.fn(passing);
  const { ask, sockets } = await served(t, { rules: { inbound: rule, outbound: rule } });
  for (const direction of ['outbound', 'inbound'] as const) {
    await answerOf(ask(direction));
    assert.equal(rule.mock.calls.at(-1)?.arguments[0].direction, direction);
    assert.equal(statSync(sockets[direction]).mode & 0o777, 0o600);
  }
});

test('closing a connection aborts its pending decisions and releases their capacity', async (t) => {
  const rule = t.mock.fn<Decide>(() => new Promise(() => undefined));
  const { ask, sessions, sockets, metrics } = await served(t, {
    rules: { inbound: rule, outbound: rule },
    capacity: { requests: 1 },
  });
  ask('inbound');
  await until(() => rule.mock.callCount() === 1);
  assert.match(await metrics.text(), /decisions_active\{direction="inbound"\} 1/);
  sessions.inbound.destroy();
  await until(() => rule.mock.calls[0]?.arguments[1].aborted === true);
  assert.match(await metrics.text(), /reason="caller_gone",mtls="false"\} 1.*active\{direction="inbound"\} 0/s);
  const next = net.connect(sockets.inbound).on('error', () => undefined);
  t.after(() => next.destroy());
  next.write(Buffer.concat([preface, frameOf(1, 4, 1), frameOf(0, 0, 1, asked)]));
  await until(() => rule.mock.callCount() === 2);
  assert.equal(rule.mock.calls[1]?.arguments[1].aborted, false);
});

for (const [what, message, status] of [
  ['that is malformed', Buffer.of(0x12, 9, 1), '13'],
  ['about a body', requestBytes({ request: { case: 'requestBody', value: {} } }), '3'],
] as const) {
  test(`a message ${what} fails its call, and no rule is asked`, async (t) => {
    const rule = t.mock.fn(passing);
    const { ask } = await served(t, { rules: { inbound: rule, outbound: rule } });
    const [response] = (await once(ask('inbound', prefixed(message)), 'response')) as [http2.IncomingHttpHeaders];
    assert.deepEqual([response['grpc-status'], rule.mock.callCount()], [status, 0]);
    assert.equal((await answerOf(ask('inbound'))).case, 'requestHeaders');
  });
}

test('a protocol error is logged and closes only that connection', async (t) => {
  const { ask, sockets, lines } = await served(t, { rules: { inbound: passing, outbound: passing } });
  const peer = net.connect(sockets.inbound).resume();
  peer.write('GET / HTTP/1.1\r\n');
  await closed(peer);
  assert.match(lines.join(''), /no preface.*closed a connection/);
  assert.equal((await answerOf(ask('inbound'))).case, 'requestHeaders');
});

test('reading pauses while the peer does not read, and no response is lost', async (t) => {
  const { ask, sockets } = await served(t, { rules: { inbound: passing, outbound: passing } });
  const ping = frameOf(6, 0, 0, Buffer.alloc(8));
  const pings = Buffer.alloc(ping.length * 300_000, ping);
  const peer = net.connect(sockets.inbound);
  t.after(() => peer.destroy());
  peer.write(Buffer.concat([preface, pings]));
  // Each answer takes a turn of the event loop, in which the processor could read all that the kernel holds.
  for (let turn = 0; turn < 60; turn += 1) await answerOf(ask('inbound'));
  assert.ok(peer.writableLength > 0);
  peer.resume();
  await until(() => peer.bytesRead > pings.length);
});
