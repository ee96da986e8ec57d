/** The webhook server over real sockets: limits, TLS, certificate rotation and shutdown. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, mock, type TestContext, test } from 'node:test';
import timers, { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';
import type { AdmissionReview } from '../../runtime/engine/admission/admission-review.ts';
import {
  allow,
  inject,
  pod,
  type Review,
  type RunningOptions,
  reviewOf,
  runningServer,
  testAuthority,
} from '../runtime/engine/admission-fixtures.ts';
import { type Answer, type Call, call } from '../runtime/engine/https-call.ts';
import { eventually, waitTimeoutMs } from '../support/engine-bed.ts';

type Running = Awaited<ReturnType<typeof runningServer>>;

const hourMs = 3_600_000;
const cleanups: (() => void | Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

async function start(options: RunningOptions = {}): Promise<Running> {
  const running = await runningServer({ requestTimeoutMs: hourMs, ...options });
  cleanups.push(running.stop);
  return running;
}

async function connect({ server, authority }: Running, options: tls.ConnectionOptions = {}): Promise<tls.TLSSocket> {
  const socket = tls.connect({ port: server.port, host: '127.0.0.1', ca: authority.certificate, ...options });
  await once(socket, 'secureConnect');
  return socket.setEncoding('utf8').on('error', () => {});
}

const postHead = (headers: string) => `POST /mutate HTTP/1.1\r\nhost: localhost\r\n${headers}\r\n\r\n`;

/** Declares a body without sending it: a client that is still writing may see a reset instead of the refusal. */
const declareBody = (running: Running, bytes: number) =>
  call({ running, headers: { 'content-length': String(bytes) }, body: '' });

function reviewOfSize(bytes: number): string {
  const body = JSON.stringify(reviewOf({ object: { ...pod, padding: '' } }));
  return body.replace('"padding":""', `"padding":"${'x'.repeat(bytes - body.length)}"`);
}

/** Keeps `count` clients calling while `during` runs, and requires that no call fails. One in four reconnects each time. */
async function underLoad(request: Call, count: number, during: (answers: readonly Answer[]) => Promise<void>) {
  const agent = new https.Agent({ keepAlive: true, maxSockets: 100 });
  const answers: Answer[] = [];
  const end = new AbortController();
  const clients = Array.from({ length: count }, async (_, i) => {
    while (!end.signal.aborted)
      answers.push(await call({ ...request, path: '/mutate?timeout=1h', ...(i % 4 > 0 && { agent }) }));
  });
  await Promise.all([...clients, during(answers).finally(() => end.abort())]);
  assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200]));
}

test('a review is answered over TLS, whatever the content type says', async () => {
  const running = await start({ review: inject });
  for (const type of ['application/json', 'application/json; charset=utf-8', 'text/plain', 'nonsense', undefined]) {
    const { status, body } = await call({
      running,
      headers: type === undefined ? undefined : { 'content-type': type },
    });
    assert.equal(status, 200, String(type));
    const { response } = JSON.parse(body) as AdmissionReview;
    assert.equal(response.uid, '705ab4f5-6393-11e8-b7cc-42010a800002');
    assert.equal(response.patchType, 'JSONPatch');
  }
});

test('other paths and methods, and empty bodies, get a sentence', async () => {
  const running = await start();
  for (const [method, path, status] of [
    ['GET', '/mutate', 404],
    ['POST', '/', 404],
    ['POST', '/mutate/../..%2f', 404],
    ['POST', '/mutate', 400],
  ] as const) {
    const answer = await call({ running, method, path, body: '' });
    assert.equal(answer.status, status, `${method} ${path}`);
    assert.match(answer.body, /^[^\n{]+\n$/);
    assert.doesNotMatch(answer.body, /at .*\.(ts|js)/);
  }
});

test('a body of 6 MiB is reviewed; a larger one is refused with a sentence', async () => {
  const running = await start({ review: inject });
  const { status, body } = await declareBody(running, 6 * 1024 * 1024 + 1);
  assert.deepEqual([status, body], [413, 'the body is larger than 6291456 bytes\n']);
  assert.equal((await call({ running, body: reviewOfSize(6 * 1024 * 1024) })).status, 200);
});

test('a body of one byte a chunk is refused before it ends', async () => {
  const running = await start();
  const socket = await connect(running);
  let answer = '';
  socket.on('data', (text: string) => (answer += text));
  socket.write(postHead('transfer-encoding: chunked') + '1\r\n \r\n'.repeat(16_385));
  await eventually(() => socket.closed);
  assert.match(answer, /^HTTP\/1\.1 413 .*the body comes in more than 16384 pieces\n/s);
  assert.equal((await call({ running })).status, 200);
});

test('large bodies in flight share a budget; a stalled upload holds up no ordinary review', async () => {
  const running = await start({ bodyBudget: 1_500_000 });
  const upload = await connect(running);
  upload.write(postHead('content-length: 1000000\r\nexpect: 100-continue'));
  await once(upload, 'data');
  assert.equal((await declareBody(running, 1_000_000)).status, 429);
  assert.equal((await call({ running })).status, 200);
  upload.destroy();
  await eventually(async () => assert.equal((await call({ running, body: reviewOfSize(1_000_000) })).status, 200));
});

test('a client that sends too slowly is disconnected', async (t) => {
  const socket = await connect(await start({ requestTimeoutMs: 300 }));
  socket.write(postHead('content-length: 60000'));
  const drip = setInterval(() => socket.write(' '), 50);
  t.after(() => clearInterval(drip));
  await eventually(() => socket.closed);
});

test('a review that does not end is answered by the deadline of the API server', async () => {
  const running = await start({ review: () => new Promise(() => {}) });
  const { status, body } = await call({ running, path: '/mutate?timeout=500ms' });
  assert.deepEqual([status, body], [500, 'the review did not end within 250 ms\n']);
});

test('TLS 1.1 is refused, 1.2 and 1.3 are accepted', async () => {
  const running = await start();
  const using = (version: tls.SecureVersion) =>
    connect(running, { minVersion: version, maxVersion: version, ciphers: 'DEFAULT:@SECLEVEL=0' });
  await assert.rejects(using('TLSv1.1'));
  for (const version of ['TLSv1.2', 'TLSv1.3'] as const) assert.equal((await using(version)).getProtocol(), version);
});

test('a certificate is replaced under load: 200 requests at a time, none fails, new connections see the new one', async () => {
  const running = await start({ review: (request) => sleep(20, request).then(allow) });
  const other = await testAuthority('the next authority');
  const ca = running.authority.certificate + other.authority.certificate;
  await underLoad({ running, ca }, 200, async (answers) => {
    await eventually(() => answers.length >= 200);
    for (const [at, issuer] of [other, running, other, running].entries()) {
      running.certificate.set(await issuer.leaf());
      await eventually(() => new Set(answers.map(({ fingerprint }) => fingerprint).filter(Boolean)).size === at + 2);
    }
  });
});

test('a certificate that cannot be served leaves the previous one', async () => {
  const running = await start();
  running.certificate.set({ certificate: 'nonsense', key: 'nonsense' });
  assert.equal((await call({ running })).status, 200);
  assert.match(running.lines.join(''), /serving certificate refused/);
});

test('a connection that waits unused in a client’s pool outlasts the time for a request', async () => {
  const running = await start({ requestTimeoutMs: 300 });
  const spare = await connect(running);
  const slow = await connect(running);
  slow.write('GET');
  assert.match(String(await once(slow, 'data')), /^HTTP\/1\.1 408 /);
  spare.write('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n');
  assert.match(String(await once(spare, 'data')), /^HTTP\/1\.1 404 /);
  spare.write('GET');
  assert.match(String(await once(spare, 'data')), /^HTTP\/1\.1 408 /);
});

/** Begins a shutdown whose linger lasts until the returned function is called, which then waits for the end. */
function beginShutdown(t: TestContext, { server }: Running): () => Promise<void> {
  const linger = Promise.withResolvers<void>();
  const timer = t.mock.method(timers, 'setTimeout', () => linger.promise);
  syncBuiltinESMExports();
  const closed = server.close({ graceMs: waitTimeoutMs });
  timer.mock.restore();
  syncBuiltinESMExports();
  cleanups.push(linger.resolve);
  return () => {
    linger.resolve();
    return closed;
  };
}

/** A server whose reviews wait until they are released or the test ends. */
async function startHolding() {
  const { promise, resolve: release } = Promise.withResolvers<void>();
  const review = mock.fn<Review>((request) => promise.then(() => allow(request)));
  const running = await start({ review });
  cleanups.push(release);
  return { running, release, hasBegun: () => review.mock.callCount() > 0 };
}

test('shutdown: not ready first, still serving, then requests in flight finish, then closed', async (t) => {
  const { running, hasBegun, release } = await startHolding();
  const endLinger = beginShutdown(t, running);
  assert.equal(running.health.readyz().ok, false);
  assert.match(running.health.readyz().checks[0]?.reason ?? '', /shutting down/);
  const inFlight = call({ running, path: '/mutate?timeout=1h' });
  await eventually(hasBegun);
  const closed = endLinger();
  await eventually(() => assert.rejects(call({ running, method: 'GET', body: '' }), /ECONNREFUSED/));
  release();
  assert.equal((await inFlight).status, 200);
  await closed;
});

test('shutdown: a request that does not end is disconnected after the grace period', async () => {
  const { running, hasBegun } = await startHolding();
  const disconnected = assert.rejects(call({ running, path: '/mutate?timeout=1h' }));
  await eventually(hasBegun);
  await running.server.close({ lingerMs: 0, graceMs: 200 });
  await disconnected;
});

test('shutdown: under load no request fails during the linger', async (t) => {
  const running = await start();
  await underLoad({ running }, 20, async (answers) => {
    await eventually(() => answers.length >= 20);
    beginShutdown(t, running);
    const before = answers.length;
    await eventually(() => answers.length >= before + 60);
  });
});
