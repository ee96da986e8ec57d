/** The program of the pod of `rossoctl call`, against a token endpoint and an agent of the test: what it repeats, and what it does not. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import test, { type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { parseReport, program } from '../../../runtime/cli/call/program.ts';
import { scratch } from '../../runtime/cli/scratch.ts';

/** `answers` serve the agent's requests in turn. The first login is refused. */
async function reportsOf(t: TestContext, answers: RequestListener[]) {
  let logins = 0;
  const server = createServer((request, response) => {
    if (request.url !== '/token') return answers.shift()?.(request, response);
    if (logins++ === 0) return response.writeHead(400).end('{"error":"invalid_scope"}');
    return response.end('{"access_token":"the-token"}');
  }).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const key = randomBytes(32).toString('base64');
  const request = { host: '127.0.0.1', port, method: 'POST', path: '/', headers: {}, body: 'ø' };
  const login = { tokenUrl: `http://127.0.0.1:${port}/token`, ca: '', login: 'a=b' };
  const order = JSON.stringify({ ...request, ...login, key, patienceMs: 600_000, timeoutMs: 600_000 });
  const { stdout } = await promisify(execFile)(process.execPath, ['-e', program, scratch().file('order', order)]);
  return stdout
    .trim()
    .split('\n')
    .map((line) => parseReport(line, key)?.report ?? assert.fail(line));
}

const unavailable =
  (error: string): RequestListener =>
  (request, response) => {
    const body = JSON.stringify({ error, error_description: request.headers.authorization });
    response.writeHead(503, { 'retry-after': '1', 'content-length': body.length }).end(body);
  };

test('a refused login and a sidecar without keys are tried again, but the agent’s own 503 is the answer', async (t) => {
  const reports = await reportsOf(t, [unavailable('keys_unavailable'), unavailable('busy')]);
  assert.deepEqual(
    reports.map(({ kind }) => kind),
    ['waiting', 'waiting', 'head', 'body', 'end'],
  );
  const data = Buffer.from('{"error":"busy","error_description":"Bearer the-token"}').toString('base64');
  assert.deepEqual(reports[3], { kind: 'body', data });
});

test('a request that may have reached the agent is never repeated', async (t) => {
  const answers: RequestListener[] = [({ socket }) => socket.destroy(), (_, response) => response.end()];
  const reports = await reportsOf(t, answers);
  assert.deepEqual([reports.map(({ kind }) => kind), answers.length], [['waiting', 'failed'], 1]);
});
