import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import { createHealth } from '../../../runtime/process/health.ts';
import { type StatusServerOptions, serveStatus } from '../../../runtime/process/status-server.ts';
import { hourMs, telemetry, until } from '../../runtime/process/fixtures.ts';

async function served(t: TestContext, options: Partial<StatusServerOptions> = {}) {
  const health = createHealth({ stallMs: hourMs });
  t.after(() => health.stop());
  const { metrics } = telemetry();
  const server = await serveStatus({ port: 0, host: '127.0.0.1', health, metrics, timeoutMs: 120_000, ...options });
  t.after(() => server.close());
  const get = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${server.port}${path}`);
    return { status: response.status, type: response.headers.get('content-type'), body: await response.text() };
  };
  return { health, metrics, get, port: server.port };
}

test('probes and metrics are served, and failing checks are named', async (t) => {
  const { health, metrics, get } = await served(t);
  metrics.counter({ name: 'seen_total', help: 'Seen.' }).inc({});
  assert.deepEqual(await get('/healthz'), { status: 200, type: 'text/plain; charset=utf-8', body: 'ok\n' });
  health.ready('cache', () => 'pods are not listed yet');
  health.degraded('cards', () => 'the CRD is absent');
  assert.deepEqual(
    [(await get('/readyz')).status, (await get('/readyz')).body],
    [503, 'cache: pods are not listed yet\n'],
  );
  const verbose = await get('/readyz?verbose');
  assert.deepEqual(JSON.parse(verbose.body), {
    ok: false,
    checks: [{ name: 'cache', ok: false, reason: 'pods are not listed yet' }],
    degraded: [{ name: 'cards', ok: false, reason: 'the CRD is absent' }],
  });
  assert.equal((await get('/healthz')).status, 200);
  assert.match((await get('/metrics')).body, /^seen_total 1$/m);
  assert.equal((await get('/etc/passwd')).status, 404);
});

test('idle connections lock no client out: the oldest are closed, per address and overall', async (t) => {
  const { port, get } = await served(t, { connections: { total: 6, perSource: 3 } });
  const open: net.Socket[] = [];
  const holdFrom = async (...sources: number[]) => {
    for (const source of sources) {
      const socket = net.connect({ port, host: '127.0.0.1', localAddress: `127.0.0.${source}` });
      open.push(socket.on('error', () => undefined));
      await once(socket, 'connect');
    }
  };
  await holdFrom(2, 2, 2, 2);
  await until(() => open[0]?.closed === true);
  await holdFrom(3, 4, 5, 6);
  await until(() => open[1]?.closed === true);
  assert.deepEqual(
    open.map(({ closed }) => closed),
    [true, true, false, false, false, false, false, false],
  );
  assert.equal((await get('/healthz')).status, 200);
});

test('scrapes within the cache time share one collection', async (t) => {
  const { metrics, get } = await served(t, { metricsAgeMs: hourMs });
  let looks = 0;
  metrics.gauge({ name: 'looks', help: 'Looks.', collect: () => void (looks += 1) });
  const scrape = async () => (await get('/metrics')).body;
  const texts = await Promise.all([scrape(), scrape(), scrape()]);
  assert.equal(new Set([...texts, await scrape()]).size, 1);
  assert.equal(looks, 1);
});
