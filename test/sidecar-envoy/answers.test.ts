/** Envoy's own answers, with a real Envoy: each says in JSON that it is the sidecar's, and why; the application's goes through as it is. */

import assert from 'node:assert/strict';
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { after, test } from 'node:test';
import type { Decision } from '../../runtime/sidecar/decision.ts';
import type { Limits } from '../../runtime/sidecar/envoy/intent.ts';
import type { Result } from './agent.ts';
import { type Bed, droppedPort, pass, refusedPort, startBed, until } from './bed.ts';
import { grpcCall, raw, request, requestHttp2 } from './client.ts';

const startWith = (limits: Partial<Limits>) => startBed({ intent: { mtls: 'permissive', limits } });
const bed = await startWith({});
after(() => bed.stop());

async function called(from: Bed, port: number): Promise<unknown> {
  const answer = await from.agent.call({ url: from.outsideUrl(port), headers: { 'x-request-id': 'r-1' } });
  const { request_id: id, ...rest } = JSON.parse(answer.body ?? '') as Readonly<Record<string, unknown>>;
  assert.deepEqual([id, answer.headers?.['x-request-id']], ['r-1', 'r-1']);
  return [answer.status, rest];
}

const closedNetwork =
  'a NetworkPolicy that keeps this pod from it looks like this: see condition NetworkPolicyReady of the AgentCards of both, and the policies of both namespaces';

test('a destination behind a closed network: the reason is named, apart from one where nobody listens', async () => {
  await using quick = await startWith({ connectSeconds: 1 });
  const description = (why: string) => ({
    error: 'destination_unavailable',
    error_description: `The request was let through, and its destination ${why}.`,
  });
  const details = 'upstream_reset_before_response_started{connection_timeout}';
  assert.deepEqual(await called(quick, droppedPort), [
    503,
    description(`takes no connection (${details}): ${closedNetwork}`),
  ]);
  const refused =
    'upstream_reset_before_response_started{remote_connection_failure|delayed_connect_error:_Connection_refused}';
  assert.deepEqual(await called(bed, refusedPort), [503, description(`does not answer: ${refused}`)]);
});

test('an answer that is none, and none at all', async () => {
  await using quick = await startWith({ idleSeconds: 1 });
  const garbage = net.createServer((socket) => socket.once('data', () => socket.end('no HTTP\r\n\r\n')));
  assert.deepEqual(await called(bed, await bed.listening(garbage)), [
    502,
    {
      error: 'invalid_answer',
      error_description:
        'The request was let through, and what the destination answers is no HTTP, or has more than 80 KiB or 200 of headers: upstream_reset_before_response_started{protocol_error}.',
    },
  ]);
  assert.deepEqual(await called(quick, await quick.listening(net.createServer())), [
    504,
    {
      error: 'answer_timeout',
      error_description: 'The request was let through, and for 1 s nothing came from the destination.',
    },
  ]);
});

test('431 is sent by the sidecar in JSON, and by an application that takes less as it likes', async () => {
  const asked = (length: number) => request(bed.url(), { headers: { 'x-large': 'x'.repeat(length) } });
  const ours = await asked(70_000);
  assert.deepEqual(
    [ours.status, JSON.parse(ours.body)],
    [
      431,
      {
        error: 'headers_too_large',
        error_description:
          "The agent's sidecar takes 60 KiB of headers and 200 of them: send fewer, or smaller tokens and cookies.",
        request_id: null,
      },
    ],
  );
  const theirs = await asked(20_000);
  assert.deepEqual([theirs.status, theirs.body], [431, '']);
  const details = () => bed.access.filter(({ status }) => status === 431).map((line) => line['details']);
  await until(() => details().length === 2);
  assert.deepEqual(details(), ['http1.headers_too_large', 'via_upstream']);
});

test('a request that does not arrive in time', async () => {
  await using quick = await startWith({ headersSeconds: 1 });
  const answer = await raw(quick, 'GET / HTTP/1.1\r\nhost: agent\r\n');
  assert.match(answer, /^HTTP\/1\.1 408 [\s\S]*"error":"request_timeout".*waits 1 s for headers/);
});

test('a refusal of the processor keeps its own words', async (t) => {
  t.after(() => bed.rule('inbound', () => pass));
  for (const status of [400, 401, 403, 500, 503]) {
    const refusal: Decision = { kind: 'refuse', reason: 'x', status, error: 'ours', description: 'as decided' };
    bed.rule('inbound', () => refusal);
    const { body, headers } = await request(bed.url(), { headers: { 'x-request-id': 'r-1' } });
    assert.deepEqual(JSON.parse(body), { error: 'ours', error_description: 'as decided', request_id: 'r-1' });
    assert.equal(headers['x-request-id'], 'r-1');
  }
});

function assertUnavailable({ status, headers, body }: Result): void {
  assert.equal(status, 503);
  assert.equal(headers?.['content-type'], 'application/json');
  assert.match(body ?? '', /"error":"destination_unavailable"/);
  assert.equal(headers?.['x-rossoctl-unreachable'], undefined, 'the mark is ours alone');
}

test('of HTTP/1 the connection is closed with the answer, and kept with any other', async () => {
  const agent = new http.Agent({ keepAlive: true });
  const answer = await request(bed.url('/', refusedPort), { agent });
  assertUnavailable(answer);
  assert.equal(answer.headers.connection, 'close');
  const kept = await request(bed.url(), { agent });
  assert.equal(kept.status, 200);
  assert.notEqual(kept.headers.connection, 'close');
  agent.destroy();
});

test('of HTTP/2 it takes no more requests', async () => {
  const answer = await requestHttp2(bed.url('/', refusedPort), { ':path': '/' });
  assertUnavailable(answer);
  await answer.goaway;
});

test('a stream that the server refused unread is sent once more; one that it may have begun is not', async () => {
  const { NGHTTP2_REFUSED_STREAM: refused, NGHTTP2_INTERNAL_ERROR: broken } = http2.constants;
  for (const [resets, status, attempts] of [
    [[refused], 200, 2],
    [[refused, refused], 503, 2],
    [[broken], 503, 1],
  ] as const) {
    let count = 0;
    const server = http2.createServer().on('stream', (stream: http2.ServerHttp2Stream) => {
      const code = resets[count];
      count += 1;
      stream.on('error', () => undefined);
      if (code === undefined) stream.respond({ ':status': 200 }, { endStream: true });
      else stream.close(code);
    });
    const answer = await bed.agent.call({ url: bed.outsideUrl(await bed.listening(server)), isHttp2: true });
    assert.deepEqual([answer.status, count], [status, attempts]);
  }
});

test("the application's own HTTP/1.0 needs no Host header", async () => {
  const port = await bed.listening(http.createServer((_, response) => response.end('old')));
  const answer = await bed.agent.converse({ host: bed.namespace.gateway, port, send: ['GET / HTTP/1.0\r\n\r\n'] });
  assert.match(answer, /^HTTP\/1\.[01] 200 [\s\S]*old$/);
});

test('a gRPC probe gets a gRPC status', async () => {
  const { status, headers } = await requestHttp2(bed.url('/', refusedPort), grpcCall);
  assert.deepEqual([status, headers['grpc-status']], [200, '14'], 'UNAVAILABLE');
});

test('the same of what the application calls', async () => {
  const answer = await bed.agent.call({ url: bed.outsideUrl(refusedPort), headers: { connection: 'keep-alive' } });
  assertUnavailable(answer);
  assert.equal(answer.headers?.connection, 'close');
});
