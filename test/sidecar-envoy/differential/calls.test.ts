/** Real clients make the same calls with and without the sidecar. All that differs must be on the list in `docs/reference/enrolment.md`. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import type { Direction } from '../../../runtime/sidecar/decision.ts';
import { type DifferentialBed, type Exchange, startDifferentialBed } from './bed.ts';
import { type Call, everyday, onlyInbound, onlyOutbound, overHttp2, raw, toForwardProxy } from './cases.ts';
import { type Difference, differences } from './compare.ts';
import { type Entry, listed, neverFound, notIn } from './list.ts';
import { type Client, nodeClient, realClients } from './programs.ts';
import { podPorts } from './server.ts';
import { valueIn } from './wire.ts';

const clients = await realClients();
const [captured, explicit] = await Promise.all([
  startDifferentialBed('envoy-sidecar'),
  startDifferentialBed('proxy-sidecar'),
]);
after(() => Promise.all([captured.stop(), explicit.stop()]));

const sections = ['Requests', 'Responses', 'Calls that the sidecar answers'] as const;
type Section = (typeof sections)[number];
const found: Record<Section, Entry[]> = { Requests: [], Responses: [], 'Calls that the sidecar answers': [] };

function differencesOf(call: Call, without: Exchange, withSidecar: Exchange): Partial<Record<Section, Difference[]>> {
  const { as = '', status, parts = [] } = call.listed ?? {};
  if (call.port !== 'closed') assert.equal(without.response.error, undefined, `${call.name} fails without the sidecar`);
  if (status !== undefined) {
    // Only these two get as far as the server.
    if (status !== 502 && status !== 503) assert.equal(withSidecar.request, undefined, call.name);
    const values = [without.response, withSidecar.response] as const;
    return { [sections[2]]: [{ what: as, change: String(withSidecar.response.status), values }] };
  }
  assert.ok(without.request, `${call.name} does not reach the server`);
  if (withSidecar.request === undefined) {
    return { [sections[2]]: [{ what: call.name, change: 'stopped', values: [undefined, withSidecar.response] }] };
  }
  const named = (it: Difference) => (parts.some((part) => part === it.what) ? { ...it, what: as } : it);
  return {
    Requests: differences(without.request, withSidecar.request).map(named),
    Responses: differences(without.response, withSidecar.response).map(named),
  };
}

/** Fails on a difference that is not listed. Returns what came of each call with the sidecar. */
async function compare(bed: DifferentialBed, client: Client, where: Direction, calls: readonly Call[]) {
  const without = await bed.run(client, where, calls, false);
  const withSidecar = await bed.run(client, where, calls, true);
  const unlisted = calls.flatMap((call, at) => {
    const all = differencesOf(call, without[at] as Exchange, withSidecar[at] as Exchange);
    return sections.flatMap((section) => {
      const entries = (all[section] ?? []).map((difference) => ({ ...difference, where }));
      found[section].push(...entries);
      return notIn(listed(section), entries).map(
        ({ what, change, values }) =>
          `${section}: ${what} ${change} in "${call.name}": ${JSON.stringify(values).slice(0, 300)}`,
      );
    });
  });
  assert.deepEqual(unlisted, []);
  return (name: string) => withSidecar[calls.findIndex((call) => call.name === name)]?.request ?? {};
}

for (const [mode, bed] of Object.entries({ 'envoy-sidecar': captured, 'proxy-sidecar': explicit })) {
  for (const [name, client] of Object.entries(clients)) {
    // Inbound, the modes differ only in how Envoy finds the application, and these two clients are slow to start.
    const isSlow = bed === explicit && ['Apache HttpClient', 'httpx'].includes(name);
    for (const direction of isSlow ? (['outbound'] as const) : (['inbound', 'outbound'] as const)) {
      test(`${name}, ${direction} in mode ${mode}`, async () => {
        await compare(bed, client, direction, everyday);
      });
    }
  }

  test(`bare sockets, gRPC and WebSocket, inbound in mode ${mode}`, async () => {
    const calls = [...everyday.filter(({ body }) => body === undefined), ...raw, ...onlyInbound];
    const reachable = bed === captured ? [...calls, ...overHttp2] : calls.filter(({ port }) => port === undefined);
    const seen = await compare(bed, nodeClient, 'inbound', reachable);
    const { gateway, ip } = bed.pod.namespace;
    const { headers = [], peer } = seen('behind a gateway');
    assert.equal(valueIn(headers, 'x-forwarded-for'), `203.0.113.7, 198.51.100.1,${gateway}`);
    assert.equal(peer, bed === captured ? ip : '127.0.0.1');
    assert.equal(seen('into an open path').path, '/.well-known/a');
    assert.deepEqual(seen('forged trailers').trailers, [['x-a', 'a']]);
  });

  test(`bare sockets, gRPC and WebSocket, outbound in mode ${mode}`, async () => {
    const calls = [...everyday.filter(({ body }) => body === undefined), ...raw, ...overHttp2, ...onlyOutbound];
    const seen = await compare(bed, nodeClient, 'outbound', bed === captured ? [...calls, toForwardProxy] : calls);
    assert.equal(valueIn(seen("a caller's token").headers ?? [], 'authorization'), 'Bearer a~tool~~secret');
    const forProxy = valueIn(seen('TE: trailers').headers ?? [], 'proxy-authorization');
    assert.equal(forProxy, bed === captured ? 'Basic YTpi' : undefined);
  });
}

test('the Java client of this test does offer an upgrade to TLS', async () => {
  const [exchange] = await captured.run(clients['Apache HttpClient'] as Client, 'inbound', [{ name: 'GET' }], false);
  assert.equal(valueIn(exchange?.request?.headers ?? [], 'upgrade'), 'TLS/1.2');
});

test('gRPC and HTTP/2, inbound in mode proxy-sidecar', async () => {
  await explicit.pod.restart({ APPLICATION_PORT: String(podPorts.http2) });
  await compare(explicit, nodeClient, 'inbound', overHttp2);
});

test('with a collector that the application exports to as well', async () => {
  const { host, http1 } = captured.servers.outbound;
  await captured.put({
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://${host}:${http1}/v1/traces`,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf',
    OTEL_TRACES_SAMPLER: 'always_on',
  });
  const calls: Call[] = [
    ...everyday.filter(({ name }) => name === 'behind a gateway'),
    { name: 'spans', method: 'POST', path: '/v1/traces', headers: [['Content-Length', '0']] },
    { name: 'a state without a parent', headers: [['tracestate', 'vendor=1']] },
  ];
  await compare(captured, nodeClient, 'outbound', calls);
  await compare(captured, nodeClient, 'inbound', calls);
});

test("with a route for the agent's own token", async () => {
  const route = { host: captured.servers.outbound.host, audience: 'tool', noToken: 'client-credentials' };
  await captured.put({ ROUTES: JSON.stringify([route]) });
  await compare(captured, nodeClient, 'outbound', [{ name: 'no caller' }]);
});

test("Envoy gets none of the container's variables", () => {
  const variables = readFileSync(`/proc/${captured.pod.envoyPid()}/environ`, 'utf8').split('\0');
  // The bed starts Envoy through a shell, which sets these.
  assert.deepEqual(
    variables.filter((each) => !/^(PWD=|SHLVL=|$)/.test(each)),
    [],
  );
});

test('each entry of the list was seen', () => {
  assert.deepEqual(
    sections.flatMap((section) => neverFound(listed(section), found[section])),
    [],
  );
});
