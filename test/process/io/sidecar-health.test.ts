/** Fetching a sidecar's health report: from the real status server, and from anything else at that port. */

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createSidecarFetcher } from '../../../runtime/features/agent-runtime/sidecar-health/fetch.ts';
import type { FetchResult, PodEndpoint } from '../../../runtime/polling/types.ts';
import { createHealth } from '../../../runtime/process/health.ts';
import { createMetrics } from '../../../runtime/process/metrics.ts';
import { serveStatus } from '../../../runtime/process/status-server.ts';

const endpoint = (port: number, address = '127.0.0.1'): PodEndpoint => ({
  pod: 'weather-1',
  revision: '',
  address,
  port,
  host: `${address}:${port}`,
  via: 'container envoy-proxy',
});

/** A timeout long enough that machine load cannot affect the result. */
const timeoutMs = 600_000;
const ask = (port: number, withinMs = timeoutMs): Promise<FetchResult> =>
  createSidecarFetcher({ timeoutMs: withinMs, reach: (at) => at })(
    endpoint(port),
    undefined,
    new AbortController().signal,
  );

const text = (fetched: FetchResult): string =>
  fetched.kind === 'document' ? Buffer.from(fetched.body).toString() : 'message' in fetched ? fetched.message : '';

test('each failing check is reported once, readiness failures first', async (t) => {
  const health = createHealth();
  const server = await serveStatus({ port: 0, host: '127.0.0.1', health, metrics: createMetrics({ process: false }) });
  t.after(async () => {
    health.stop();
    await server.close();
  });
  assert.equal(text(await ask(server.port)), '{"failedChecks":[]}');
  health.ready('envoy', () => undefined);
  health.ready('spiffe-identity', () => 'no SPIFFE identity yet: x');
  health.degraded('spiffe-identity', () => 'no SPIFFE identity yet: x');
  health.degraded('issuer-keys', () => "the issuer's keys are 7 min old and serve for 60 min: u");
  assert.deepEqual(JSON.parse(text(await ask(server.port))).failedChecks, [
    { check: 'spiffe-identity', says: 'no SPIFFE identity yet: x', isBlocking: true },
    { check: 'issuer-keys', says: "the issuer's keys grow old and serve for 60 min: u", isBlocking: false },
  ]);
});

async function serving(t: TestContext, status: number, body: string): Promise<number> {
  const server = createServer((_, answer) => answer.writeHead(status).end(body));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

const others: readonly (readonly [what: string, body: string])[] = [
  ['no JSON', 'ok'],
  ['other JSON', '{"checks":"none"}'],
  ['a list', '[]'],
  ['too much', `{"checks":[],"x":"${'x'.repeat(70_000)}"}`],
];
for (const [what, body] of others) {
  test(`no sidecar answers there: ${what}`, async (t) => {
    const port = await serving(t, 200, body);
    assert.equal(
      text(await ask(port)),
      `http://127.0.0.1:${port}/readyz (pod weather-1, container envoy-proxy) does not answer as a sidecar does`,
    );
  });
}

test('unknown members are ignored, and texts are sanitized and truncated', async (t) => {
  const line = { name: 'oauth-client', ok: false, reason: `a\u001b[31m\n${'x'.repeat(9_000)}`, more: 1 };
  const port = await serving(t, 503, JSON.stringify({ checks: [{ ok: false }, 7, line], degraded: 'x' }));
  const [failed] = JSON.parse(text(await ask(port))).failedChecks;
  assert.equal(failed.says.length, 500);
  assert.match(failed.says, /^a x+…$/);
});

test('a closed port, a timeout, and an address that is not a pod’s', async (t) => {
  const port = await serving(t, 200, '');
  const silent = createServer(() => {});
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  t.after(() => silent.closeAllConnections());
  t.after(() => silent.close());
  assert.match(text(await ask((silent.address() as AddressInfo).port, 50)), /does not answer within 0\.05 s$/);
  const refusing = createSidecarFetcher({ timeoutMs });
  const loopback = await refusing(endpoint(port), undefined, new AbortController().signal);
  assert.match(text(loopback), /is not asked: the address cannot belong to a pod$/);
});
