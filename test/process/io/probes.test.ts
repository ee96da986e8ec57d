/** The sidecar runs the kubelet's probes of the application, and only those that the pod declares. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage, RequestListener } from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import type { ApplicationProbe } from '../../../runtime/config/injection/application-probes.ts';
import { createHealth } from '../../../runtime/process/health.ts';
import { serveStatus } from '../../../runtime/process/status-server.ts';
import { askApplication } from '../../../runtime/sidecar/probes/client.ts';
import { testAuthority } from '../../runtime/engine/admission-fixtures.ts';
import { closed, hourMs, listening, telemetry } from '../../runtime/process/fixtures.ts';

const address = '127.0.0.1';

/** Starts the health server, and returns the kubelet's request to it. */
async function kubelet(t: TestContext, ...probes: ApplicationProbe[]) {
  const health = createHealth({ stallMs: hourMs });
  t.after(() => health.stop());
  const healthOf = askApplication({ probes, address });
  const status = await serveStatus({ ...telemetry(), port: 0, host: address, health, healthOf, timeoutMs: 120_000 });
  t.after(() => status.close());
  return async (query: string, init: RequestInit = {}) => {
    const answer = await fetch(`http://${address}:${status.port}/healthz?${query}`, init);
    return [answer.status, await answer.text()] as const;
  };
}

test('a TCP probe succeeds only while the application listens', async (t) => {
  const server = net.createServer((socket) => socket.on('error', () => undefined));
  const port = await listening(t, server);
  const probe = await kubelet(t, { kind: 'tcp', port, path: '' });
  assert.deepEqual(await probe(`tcp=${port}`), [200, 'ok\n']);
  server.close();
  await once(server, 'close');
  const [code, why] = await probe(`tcp=${port}`);
  assert.equal(code, 503);
  assert.match(why, new RegExp(`^application: port ${port}: .*ECONNREFUSED`));
});

test('a port that no container is probed at is not connected to', async (t) => {
  let connections = 0;
  const server = net.createServer(() => (connections += 1));
  const port = await listening(t, server);
  const probe = await kubelet(t);
  assert.deepEqual(await probe(`tcp=${port}`), [503, 'application: no container of this pod has such a probe\n']);
  assert.equal(connections, 0);
});

test('without a probe query the sidecar reports its own health', async (t) => {
  const probe = await kubelet(t);
  assert.deepEqual(await probe(''), [200, 'ok\n']);
  assert.match((await probe('verbose'))[1], /event-loop/);
});

async function httpsApplication(t: TestContext, listener: RequestListener) {
  const { certificate, key } = await (await testAuthority()).leaf();
  const port = await listening(t, https.createServer({ cert: certificate, key }, listener));
  const probe = await kubelet(t, { kind: 'https', port, path: '/live?deep=1' });
  return { port, probe, query: `https=${port}/live?deep=1` };
}

test('an HTTPS probe sends path and headers, accepts any certificate, and is judged by its status', async (t) => {
  const seen: IncomingMessage[] = [];
  let code = 200;
  const { port, probe, query } = await httpsApplication(t, (request, response) => {
    seen.push(request);
    response.writeHead(code, code === 302 ? { location: '/login' } : {}).end('x'.repeat(100_000));
  });
  assert.deepEqual(await probe(query, { headers: { 'x-probe': 'mine' } }), [200, 'ok\n']);
  assert.equal(seen[0]?.url, '/live?deep=1');
  assert.equal(seen[0]?.headers['x-probe'], 'mine');
  assert.equal(seen[0]?.headers.host, `${address}:${port}`);
  code = 302;
  assert.equal((await probe(query))[0], 200);
  code = 503;
  assert.deepEqual(await probe(query), [503, `application: port ${port}: answers with status 503\n`]);
});

test('the kubelet’s timeout is the limit: when it hangs up, the attempt ends', async (t) => {
  const hangUp = new AbortController();
  let gone: Promise<unknown> | undefined;
  const { probe, query } = await httpsApplication(t, ({ socket }) => {
    gone = closed(socket);
    hangUp.abort();
  });
  await assert.rejects(probe(query, { signal: hangUp.signal }), { name: 'AbortError' });
  await gone;
});
