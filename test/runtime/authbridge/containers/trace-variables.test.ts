import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Container } from '../../../../runtime/api/kubernetes.ts';
import { authBridgeData } from '../../../../runtime/config/injection/authbridge-data.ts';
import type { Layer } from '../../../../runtime/config/layers.ts';
import { mergeLayers } from '../../../../runtime/config/merge.ts';
import type { PartialConfig } from '../../../../runtime/config/schema/platform.ts';
import { agentPod, judged, layers, weatherRuntime } from '../fixtures.ts';

function given(config: PartialConfig, container: Partial<Container> = {}, annotations = {}) {
  const plain = agentPod();
  const pod = {
    ...plain,
    metadata: { ...plain.metadata, annotations },
    spec: { containers: [{ name: 'app', image: 'app', ...container }] },
  };
  const { decision, untraced } = judged({ pod, config });
  assert.ok(decision.kind === 'mutate', decision.note);
  const env = decision.object.spec.containers[0]?.env ?? [];
  return { env: Object.fromEntries(env.map(({ name, value }) => [name, value])), why: untraced?.get('app') };
}

test('an application without OpenTelemetry settings gets those of the collector, for traces alone', () => {
  assert.deepEqual(given({}), {
    why: undefined,
    env: {
      OTEL_EXPORTER_OTLP_ENDPOINT: 'http://otel-collector.observability:4317',
      OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
      OTEL_TRACES_SAMPLER: 'parentbased_traceidratio',
      OTEL_TRACES_SAMPLER_ARG: '0.1',
      OTEL_SERVICE_NAME: 'weather-agent',
      OTEL_RESOURCE_ATTRIBUTES: 'service.namespace=team1,k8s.namespace.name=team1,k8s.deployment.name=weather-agent',
      OTEL_METRICS_EXPORTER: 'none',
      OTEL_LOGS_EXPORTER: 'none',
    },
  });
});

for (const [endpoint, name] of [
  ['https://otel.example', 'OTEL_EXPORTER_OTLP_ENDPOINT'],
  ['https://otel.example/', 'OTEL_EXPORTER_OTLP_ENDPOINT'],
  ['https://otel.example/api/traces', 'OTEL_EXPORTER_OTLP_TRACES_ENDPOINT'],
] as const) {
  test(`the application sends to ${endpoint} by the same path as the sidecar`, () => {
    const { env } = given({ trace: { endpoint, protocol: 'http' } });
    const endpoints = Object.entries(env).filter(([each]) => each.endsWith('ENDPOINT'));
    assert.deepEqual(endpoints, [[name, endpoint]]);
  });
}

const own = { name: 'OTEL_SDK_DISABLED', value: 'true' };
const leftAlone: readonly (readonly [RegExp, Parameters<typeof given>])[] = [
  [/trace\.application is false/, [{ trace: { application: false } }]],
  [/sets OTEL_SDK_DISABLED itself/, [{}, { env: [own] }]],
  [/has envFrom/, [{}, { envFrom: [{ configMapRef: { name: 'own' } }] }]],
  [/OpenTelemetry Operator/, [{}, {}, { 'instrumentation.opentelemetry.io/inject-python': 'true' }]],
  [/OpenTelemetry Operator/, [{}, {}, { 'sidecar.opentelemetry.io/inject': 'collector' }]],
];
for (const [why, parts] of leftAlone) {
  test(`an application keeps its own OpenTelemetry settings: ${JSON.stringify(parts)}`, () => {
    const found = given(...parts);
    assert.match(found.why ?? '', why);
    assert.equal(found.env['OTEL_SERVICE_NAME'], undefined);
  });
}

test('only a collector that the platform names is open to the agent', () => {
  const trace = { endpoint: 'other:4317' };
  const platform = layers({}, { trace });
  const namespace: Layer<PartialConfig> = { source: { layer: 'namespace', where: 'defaults' }, values: { trace } };
  const opened = [
    mergeLayers(platform),
    mergeLayers({ ...platform, config: [namespace] }),
    mergeLayers(platform, weatherRuntime({ trace })),
    mergeLayers(platform, weatherRuntime({ trace: { sampling: { type: 'never' } } })),
  ].map((effective) => authBridgeData(effective)['TRACE_PLATFORM_ENDPOINT']);
  assert.deepEqual(opened, ['http://other:4317', undefined, undefined, undefined]);
});
