import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CollectorOptions, withCollector } from '../../../../runtime/sidecar/trace/collector.ts';
import { noSignal } from '../../process/fixtures.ts';
import { type HeadSpec, head } from '../inbound/fixtures.ts';
import { placesIn } from '../outbound/fixtures.ts';

const checkAddress = placesIn({ 'otel.obs': ['10.0.0.1'] });
const sent = {
  method: 'POST',
  authority: 'otel.obs:4317',
  path: '/v1/traces',
  destination: { address: '10.0.0.1', port: 4317 },
};
const [open, others] = ['collector 10.0.0.1:4317', 'others'];
const tunnel = { method: 'CONNECT', path: '' };

const rows: readonly (readonly [string, HeadSpec, Partial<CollectorOptions>, string])[] = [
  ['OTLP by HTTP', {}, {}, open],
  ['OTLP by gRPC', { path: '/opentelemetry.proto.collector.logs.v1.LogsService/Export' }, {}, open],
  [
    "below the endpoint's path",
    { path: '/otlp/v1/metrics' },
    { endpoint: 'http://otel.obs:4317/otlp/v1/traces' },
    open,
  ],
  ['a Host header opens no other address or port', { destination: { address: '10.9.9.9', port: 22 } }, {}, open],
  ['nor another port of that address', { destination: { address: '10.0.0.1', port: 22 } }, {}, open],
  ['a tunnel of the explicit proxy', tunnel, { isExplicit: true, endpoint: 'https://otel.obs:4317' }, open],
  ["a tunnel of somebody else's proxy", tunnel, {}, others],
  ['another path', { path: '/v1/traces/../../admin' }, {}, others],
  ['another port', { authority: 'otel.obs:8888' }, {}, others],
  ['another method', { method: 'GET' }, {}, others],
  ['with credentials', { headers: { authorization: 'Bearer x' } }, {}, others],
  ['plain HTTP to a collector with TLS', {}, { endpoint: 'https://otel.obs:4317' }, others],
  ["a namespace's own collector", {}, { endpoint: undefined }, others],
  ['a name without an address', { authority: 'gone.obs' }, { endpoint: 'http://gone.obs' }, 'collector'],
];

for (const [what, spec, options, expected] of rows) {
  test(`the platform's collector: ${what}`, async () => {
    const all = { endpoint: 'http://otel.obs:4317', isExplicit: false, checkAddress, ...options };
    const decide = withCollector(() => ({ kind: 'pass', reason: others }), all);
    const decision = await decide(head({ ...sent, ...spec }), noSignal);
    const to = decision.kind === 'pass' ? decision.destination : undefined;
    assert.equal(to === undefined ? decision.reason : `${decision.reason} ${to.address}:${to.port}`, expected);
  });
}
