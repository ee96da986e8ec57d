import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { bytesOf } from '../../../runtime/sidecar/grpc/messages.ts';
import { type CallEnding, createWorkloadApi } from '../../../runtime/sidecar/spiffe/client.ts';
import { tempDir, until } from '../../runtime/process/fixtures.ts';
import { jwtResponse, svidResponse } from '../../runtime/sidecar/spiffe/answers.ts';
import { fakeClock } from '../../support/fake-clock.ts';
import { type Methods, type Once, type Streams, scriptedAgent } from './scripted-agent.ts';

/** A client of an agent that answers as a test says. */
async function agent(t: TestContext, methods: Methods) {
  const { socketPath } = await scriptedAgent(t, methods);
  return { api: clientOf(t, socketPath) };
}

function clientOf(t: TestContext, socketPath: string, clock = fakeClock()) {
  const api = createWorkloadApi(socketPath, clock);
  t.after(() => api.close());
  return api;
}

const never = new AbortController().signal;
const id = 'spiffe://example.org/x';

test('messages arrive whole and in order; the request carries the Workload API’s security header', async (t) => {
  const headers: unknown[] = [];
  const { api } = await agent(t, {
    FetchX509SVID: ((call) => {
      headers.push(call.metadata.get('workload.spiffe.io'));
      call.write(Buffer.from(svidResponse()));
      call.write(Buffer.from([1, 2, 3]));
      call.end();
    }) satisfies Streams,
  });
  const taken: Buffer[] = [];
  const ending = await api.x509Svids((bytes) => taken.push(Buffer.from(bytes)), never);
  assert.deepEqual(ending, { kind: 'ended', sentence: 'the SPIRE agent closed the stream' });
  assert.deepEqual(taken, [Buffer.from(svidResponse()), Buffer.from([1, 2, 3])]);
  assert.deepEqual(headers, [['true']]);
});

const answers: readonly (readonly [code: status, kind: CallEnding['kind'], says: RegExp])[] = [
  [status.PERMISSION_DENIED, 'no-entry', /^the SPIRE agent knows no entry \(said by the agent\)$/],
  [status.UNAVAILABLE, 'unreachable', /^the SPIRE agent does not answer at .*agent\.sock: said by the agent$/],
  [status.INVALID_ARGUMENT, 'failed', /^the SPIRE agent answered with INVALID_ARGUMENT: said by the agent$/],
  [status.UNIMPLEMENTED, 'failed', /^the SPIRE agent answered with UNIMPLEMENTED: /],
];
for (const [code, kind, says] of answers) {
  test(`${status[code]} is ${kind}, for streams and for single answers`, async (t) => {
    const error = { code, details: 'said by the agent' };
    const { api } = await agent(t, {
      FetchX509SVID: ((call) => call.emit('error', error)) satisfies Streams,
      FetchX509Bundles: ((call) => call.emit('error', error)) satisfies Streams,
      FetchJWTBundles: ((call) => call.emit('error', error)) satisfies Streams,
      FetchJWTSVID: ((_call, answer) => answer(error)) satisfies Once,
    });
    const endings = await Promise.all([
      api.x509Svids(() => assert.fail(), never),
      api.x509Bundles(() => assert.fail(), never),
      api.jwtBundles(() => assert.fail(), never),
      api.jwtSvid(['a'], id),
    ]);
    for (const ending of endings) {
      assert.ok('kind' in ending);
      assert.equal(ending.kind, kind);
      assert.match(ending.sentence, says);
      assert.equal(ending.isRejected === true, kind === 'failed');
    }
  });
}

test('an oversized message ends the stream and is never used', async (t) => {
  const { api } = await agent(t, {
    FetchX509SVID: ((call) => call.write(Buffer.alloc(4 * 1024 * 1024 + 1))) satisfies Streams,
  });
  const ending = await api.x509Svids(() => assert.fail(), never);
  assert.equal(ending.kind, 'failed');
  assert.match(ending.sentence, /RESOURCE_EXHAUSTED.*larger than max/);
});

test('the request for a JWT-SVID names audiences and identity, and the answer is handed on as it came', async (t) => {
  const asked: Buffer[] = [];
  const answer = Buffer.from(jwtResponse({ sub: id }));
  const { api } = await agent(t, {
    FetchJWTSVID: ((call, reply) => {
      asked.push(call.request);
      reply(null, answer);
    }) satisfies Once,
  });
  assert.deepEqual(await api.jwtSvid(['a', 'b'], id), answer);
  assert.deepEqual(asked, [Buffer.from(bytesOf('JWTSVIDRequest', { audience: ['a', 'b'], spiffeId: id }))]);
});

test('a stream ends with its signal, and every call with the client', async (t) => {
  const { api } = await agent(t, {
    FetchX509SVID: (() => {}) satisfies Streams,
    FetchX509Bundles: (() => {}) satisfies Streams,
  });
  const own = new AbortController();
  const first = api.x509Svids(() => {}, own.signal);
  const second = api.x509Bundles(() => {}, never);
  own.abort();
  await first;
  api.close();
  await second;
  assert.equal((await api.x509Svids(() => {}, never)).kind, 'ended');
  assert.ok('kind' in (await api.jwtSvid(['a'], id)));
});

test('a hanging agent times out for a token and for a stream, but an established stream may be silent', async (t) => {
  const { socketPath } = await scriptedAgent(t, {
    FetchX509SVID: (() => {}) satisfies Streams,
    FetchX509Bundles: ((call) => call.write(Buffer.from([1]))) satisfies Streams,
    FetchJWTSVID: (() => {}) satisfies Once,
  });
  const clock = fakeClock();
  const api = clientOf(t, socketPath, clock);
  const first = Promise.withResolvers<Uint8Array>();
  const begun = api.x509Bundles(first.resolve, never);
  await first.promise;
  const silent = (seconds: number) => ({
    kind: 'unreachable',
    sentence: `the SPIRE agent did not answer within ${seconds} s`,
  });
  const endings = Promise.all([api.jwtSvid(['a'], id), api.x509Svids(() => assert.fail(), never)]);
  await clock.advance(60_000);
  assert.deepEqual(await endings, [silent(5), silent(60)]);
  assert.equal(await Promise.race([begun, Promise.resolve('goes on')]), 'goes on');
  const pending = api.jwtSvid(['a'], id);
  api.close();
  assert.ok('kind' in (await pending));
});

test('the next call reconnects to a restarted agent', async (t) => {
  const socketPath = join(tempDir(t), 'agent.sock');
  const api = clientOf(t, socketPath);
  const absent = await api.x509Svids(() => assert.fail(), never);
  assert.equal(absent.kind, 'unreachable');
  assert.match(
    absent.sentence,
    /there is no such socket; the agent has not started on this node, or the socket is not mounted$/,
  );
  writeFileSync(socketPath, '');
  const sentence = async () => (await api.x509Svids(() => assert.fail(), never)).sentence;
  await until(async () => (await sentence()).endsWith('nothing listens on it; the agent is not running'));
});

test('a socket that does not speak HTTP/2 counts as an unreachable agent', async (t) => {
  const socketPath = join(tempDir(t), 'agent.sock');
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => {});
    socket.end('HTTP/1.1 400 Bad Request\r\n\r\n');
  });
  await new Promise<void>((resolve) => void server.listen(socketPath, resolve));
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const ending = await clientOf(t, socketPath).x509Svids(() => assert.fail(), never);
  assert.equal(ending.kind, 'unreachable');
});

test('in place of a missing agent.sock, and only of that, the socket of SPIRE’s Helm chart is found when it appears', async (t) => {
  const closes: Streams = (call) => call.end();
  const kindAt = async (api: ReturnType<typeof clientOf>) => (await api.x509Svids(() => assert.fail(), never)).kind;
  for (const name of ['spire-agent.sock', 'api.sock', 'socket']) {
    const folder = tempDir(t);
    const api = clientOf(t, join(folder, 'agent.sock'));
    assert.equal(await kindAt(api), 'unreachable');
    await scriptedAgent(t, { FetchX509SVID: closes }, join(folder, name));
    assert.equal(await kindAt(api), 'ended', name);
    assert.equal(await kindAt(clientOf(t, join(folder, 'my-agent.sock'))), 'unreachable');
    await scriptedAgent(t, { FetchJWTBundles: closes }, join(folder, 'agent.sock'));
    assert.equal(await kindAt(clientOf(t, join(folder, 'agent.sock'))), 'failed', 'agent.sock comes first');
  }
});
