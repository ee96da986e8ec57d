/** The stream server and the sidecar's client on real sockets, each with a clock that the test advances. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import test from 'node:test';
import { readAnswer } from '../../../runtime/api/sidecar-messages.ts';
import { operatorAccess, versionOf } from '../../../runtime/api/sidecar-stream.ts';
import { member } from '../../../runtime/encoding/json.ts';
import { lineOf } from '../../../runtime/encoding/line-stream.ts';
import { portOf } from '../../../runtime/process/listen.ts';
import { findFreePort } from '../../lab/ports.ts';
import { auditBed, refused } from '../../runtime/sidecar/audit/bed.ts';
import { eventually, metric } from '../../support/engine-bed.ts';
import { misnamed, next, ours, startServer } from './stream-server.ts';

test('the token goes only to a server that the pod’s own authority vouches for, under the operator’s name', async (t) => {
  const { sidecar, certificate, reviews } = await startServer(t);
  await sidecar('a', next.ca).untilProblem(/unable to verify|certificate/);
  await sidecar('b', '\n').untilProblem(/ca\.crt is empty/);
  certificate.current = misnamed.leaf;
  await sidecar('c', misnamed.ca).untilProblem(/does not match certificate's altnames/);
  assert.deepEqual(reviews.tokens, []);
});

test('a new certificate leaves streams open, and the next connection reads token and authority again', async (t) => {
  const { sidecar, certificate, streams } = await startServer(t);
  const pod = sidecar('old');
  await pod.connected();
  certificate.current = next.leaf;
  await sidecar('other', next.ca).connected();
  assert.deepEqual([...streams.keys()], ['old', 'other']);
  writeFileSync(path.join(pod.directory, operatorAccess.caFile), next.ca);
  writeFileSync(path.join(pod.directory, operatorAccess.tokenFile), 'renewed');
  streams.get('old')?.end();
  await pod.untilProblem(/no stream to rossoctl-webhook\.rossoctl-system\.svc:\d+/);
  assert.equal(await metric(pod, 'rossoctl_sidecar_operator_connected'), 0);
  await pod.clock.advance(1_000);
  await pod.connected();
  assert.deepEqual([...streams.keys()], ['other', 'renewed']);
  assert.equal(await metric(pod, 'rossoctl_sidecar_operator_connected'), 1);
});

test('each stream begins with a report, a refusal brings the next, and an operator that knows none passes over them', async (t) => {
  const { sidecar, heard, streams } = await startServer(t);
  const { audit, record } = auditBed();
  const pod = sidecar('a', ours.ca, { reports: audit.reports });
  const untilRefusals = (counts: readonly number[]) =>
    eventually(() => {
      const lists = heard.map((message) => member(message, 'report', 'refusals') as readonly unknown[]);
      assert.deepEqual(
        lists.map(({ length }) => length),
        counts,
      );
    });
  await untilRefusals([0]);
  record(refused());
  await pod.clock.advance(1_000);
  await untilRefusals([0, 1]);
  streams.get('a')?.end();
  await pod.untilProblem(/no stream/);
  await pod.clock.advance(1_000);
  await untilRefusals([0, 1, 1]);
  assert.deepEqual(heard.map(readAnswer), [undefined, undefined, undefined]);
});

test('a verdict that does not name the audience is none', async (t) => {
  const { sidecar } = await startServer(t);
  await sidecar('for-anybody').untilProblem(/the token is not valid for audience/);
});

test('heartbeats keep an idle stream, and each end gives up one whose peer has vanished', async (t) => {
  const server = await startServer(t);
  const wires: net.Socket[] = [];
  const network = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port: server.port, host: '127.0.0.1', noDelay: true });
    wires.push(near, far);
    near.pipe(far).pipe(near);
  });
  await once(network.listen(0, '127.0.0.1'), 'listening');
  t.after(() => network.close() && wires.forEach((wire) => wire.destroy()));
  const pod = server.sidecar('a', ours.ca, { port: portOf(network) });
  await pod.connected();
  for (let beats = 0; beats < 12; beats += 1) {
    await pod.clock.advance(8_000);
    await server.clock.advance(8_000);
    // A handshake takes more turns of the event loop than a heartbeat and its answer.
    (await server.raw()).destroy();
  }
  assert.deepEqual([pod.problem(), wires.length, server.streams.has('a')], [undefined, 2, true]);

  for (const wire of wires) wire.unpipe().on('error', () => {});
  await pod.clock.advance(20_000);
  await pod.untilProblem(/no answer within 20 s/);
  await server.clock.advance(75_000);
  await eventually(() => !server.streams.has('a'));
});

test('unknown topics and members are passed over, and a document that cannot be read changes nothing', async (t) => {
  const { sidecar, streams, heard } = await startServer(t);
  const pod = sidecar('a');
  await pod.connected();
  const closed = { reason: 'leaks data' };
  const [version, other] = [versionOf(closed), '0123456789abcdef'];
  const send = (message: object) => streams.get('a')?.send(lineOf(message));
  send({ topic: 'access', version: other, body: [] });
  send({ topic: 'constructor', version: other, body: {} });
  send({ later: true });
  send({ topic: 'quarantine', version, body: closed, later: true });
  await eventually(() => heard.length === 1);
  send({ topic: 'quarantine', version: other });
  send({ topic: 'settings', version: other, body: { ROUTES: [] } });
  await eventually(() => heard.length === 3);
  assert.deepEqual(heard[0], { topic: 'quarantine', version, has: version, outcome: 'in-force' });
  assert.deepEqual(
    heard.slice(1).map((answer) => [member(answer, 'outcome'), member(answer, 'has')]),
    [
      ['refused', version],
      ['refused', pod.settings.version()],
    ],
  );
  assert.deepEqual([pod.quarantine.offered, pod.settings.offered], [[closed], []]);
  assert.equal(await metric(pod, 'rossoctl_sidecar_documents_total{topic="settings",outcome="refused"}'), 1);
});

test('what is not in force when a stream ends does not come into force unseen', async (t) => {
  const { sidecar, streams } = await startServer(t);
  const ready = Promise.withResolvers<{ readonly outcome: 'in-force' }>();
  const pod = sidecar('a', ours.ca, { answer: () => ready.promise });
  await pod.connected();
  const body = { ISSUER: 'https://late.example' };
  streams.get('a')?.send(lineOf({ topic: 'settings', version: versionOf(body), body }));
  await eventually(() => pod.settings.offered.length === 1);
  streams.get('a')?.end();
  await pod.untilProblem(/no stream/);
  await pod.clock.advance(1_000);
  await pod.connected();
  ready.resolve({ outcome: 'in-force' });
  await pod.clock.advance(0);
  assert.notDeepEqual(pod.settings.inForce(), body);
});

const excesses: readonly (readonly [string, string])[] = [
  ['anything but JSON', 'GET / HTTP/1.1\n'],
  ['a line of more than 64 KiB', `"${'x'.repeat(65_536)}"\n`],
  ['as much without ending the line', 'x'.repeat(70_000)],
  ['more than ten messages a second', '{}\n'.repeat(20)],
];
for (const [what, text] of excesses) {
  test(`a client that sends ${what} is cut off`, async (t) => {
    const { raw, streams, heard } = await startServer(t);
    const socket = await raw('a');
    await eventually(() => streams.has('a'));
    socket.write(text);
    await eventually(() => socket.closed && streams.size === 0);
    assert.ok(heard.length < 13);
  });
}

test('a client that says nothing gives way to one that waits, and is cut off after ten seconds', async (t) => {
  const { raw, clock, streams, port } = await startServer(t, { maxStreams: 1, limits: { silent: 2, waiting: 1 } });
  const [oldest, younger] = [await raw(), await raw()];
  const waiting = raw('a');
  const surplus = net.connect(port, '127.0.0.1').on('error', () => {});
  await eventually(() => surplus.resume().closed);
  await clock.advance(3_000);
  await waiting;
  await eventually(() => streams.has('a') && oldest.closed);
  assert.equal(younger.closed, false);
  await clock.advance(7_000);
  await eventually(() => younger.closed);
  assert.equal(streams.has('a'), true);
});

test('only so many tokens are reviewed at a time, and none of a client that has left', async (t) => {
  const { raw, reviews, streams } = await startServer(t, { limits: { checks: 2 } });
  const release = Promise.withResolvers<void>();
  reviews.held = release.promise;
  const sockets = await Promise.all([raw(), raw(), raw(), raw()]);
  for (const [at, socket] of sockets.entries()) {
    socket.write(lineOf({ hello: { token: `pod-${at}` } }));
    await eventually(() => reviews.tokens.length >= Math.min(at + 1, 2));
  }
  sockets[2].end();
  await eventually(() => sockets[2].closed);
  assert.deepEqual(reviews.tokens, ['pod-0', 'pod-1']);
  release.resolve();
  await eventually(() => streams.size === 3);
  assert.deepEqual(reviews.tokens, ['pod-0', 'pod-1', 'pod-3']);
});

test('beyond what the memory holds streams are refused, and health says so until there is room', async (t) => {
  const server = await startServer(t, { maxStreams: 1 });
  const first = server.sidecar('a');
  await first.connected();
  await server.sidecar('b').untilProblem(/the memory limit allows 1 streams/);
  assert.match(server.problem(), /raise it on every replica/);
  assert.equal(await metric(server, 'rossoctl_streams_refused_total{cause="memory"}'), 1);
  first.stop();
  await eventually(() => server.problem() === '');
});

test('a port that is taken degrades health, and is opened once it is free', async (t) => {
  const other = net.createServer().listen(0);
  await once(other, 'listening');
  const { problem, clock, states, sidecar } = await startServer(t, { port: portOf(other) });
  assert.match(problem(), /port \d+ cannot be opened: .*EADDRINUSE/);
  await once(other.close(), 'close');
  await clock.advance(1_000);
  await sidecar('a').connected();
  assert.deepEqual([states, problem()], [['unavailable', 'opened'], '']);
});

/** The Service leads to a standby, where nothing listens. The headless Service names the replicas on these ports. */
async function behindStandby(ports: readonly number[]) {
  const asked: string[] = [];
  const find = (host: string) => {
    asked.push(host);
    return Promise.resolve(['127.0.0.1']);
  };
  return { asked, port: await findFreePort(), finders: { find, findPorts: () => Promise.resolve(ports) } };
}

test('a Service that always picks the standby does not keep a pod from the holder', async (t) => {
  const { sidecar, port } = await startServer(t);
  const { asked, ...options } = await behindStandby([await findFreePort(), port]);
  await sidecar('a', ours.ca, options).connected();
  assert.ok(asked.includes('rossoctl-webhook-replicas.rossoctl-system.svc'));
});

test('a replica’s address that is now a stranger’s gets no token, and the pod goes on to the holder', async (t) => {
  const [holder, stranger] = [await startServer(t), await startServer(t)];
  stranger.certificate.current = misnamed.leaf;
  const options = await behindStandby([stranger.port, holder.port]);
  await Promise.all('abcdefgh'.split('').map((name) => holder.sidecar(name, ours.ca, options).connected()));
  await holder.sidecar('i', ours.ca, await behindStandby([stranger.port])).untilProblem(/certificate/);
  assert.deepEqual(stranger.reviews.tokens, []);
});

test('without the headless Service, or with stale addresses in it, the pod uses the Service', async (t) => {
  const { sidecar } = await startServer(t);
  const find = (host: string) =>
    host.includes('-replicas.') ? Promise.reject(new Error('no address')) : Promise.resolve(['127.0.0.1']);
  await sidecar('a', ours.ca, { finders: { find } }).connected();
  await sidecar('b', ours.ca, { finders: (await behindStandby([await findFreePort()])).finders }).connected();
});
