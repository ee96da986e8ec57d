import assert from 'node:assert/strict';
import { test } from 'node:test';
import { authBridgeData } from '../../../../../runtime/config/injection/sidecar-variables.ts';
import type { Layer } from '../../../../../runtime/config/layers.ts';
import { mergeLayers } from '../../../../../runtime/config/merge.ts';
import type { PartialConfig } from '../../../../../runtime/config/schema/platform.ts';
import { inject, podYaml, runtimeYaml } from '../../../cli/run-cli.ts';
import {
  agentPod,
  injectedPod,
  judged,
  layers,
  type PodParts,
  type SnapshotParts,
  weatherRuntime,
} from '../fixtures.ts';

function given(parts: SnapshotParts, pod: PodParts = {}) {
  const { decision, untraced } = judged({ pod: agentPod(pod), ...parts });
  assert.ok(decision.kind === 'mutate', decision.note);
  const env = decision.object.spec.containers[0]?.env ?? [];
  return { env: Object.fromEntries(env.map(({ name, value }) => [name, value])), why: untraced?.get('agent') };
}

test('an application without tracing settings gets those of the collector, for traces alone and without a sampler', () => {
  assert.deepEqual(given({}), {
    why: undefined,
    env: {
      OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://otel-collector.observability:4317',
      OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'grpc',
      OTEL_SERVICE_NAME: 'weather-agent',
      OTEL_RESOURCE_ATTRIBUTES: 'service.namespace=team1,k8s.namespace.name=team1,k8s.deployment.name=weather-agent',
      OTEL_METRICS_EXPORTER: 'none',
      OTEL_LOGS_EXPORTER: 'none',
      MLFLOW_ENABLE_OTLP_EXPORTER: 'false',
    },
  });
});

for (const [endpoint, url] of [
  ['otel.example:4318', 'http://otel.example:4318/v1/traces'],
  ['https://otel.example/', 'https://otel.example/v1/traces'],
  ['https://otel.example/api/traces', 'https://otel.example/api/traces'],
] as const) {
  test(`the application sends to ${endpoint} by the same path as the sidecar`, () => {
    const { env } = given({ config: { trace: { endpoint, protocol: 'http' } } });
    const endpoints = Object.entries(env).filter(([each]) => each.endsWith('ENDPOINT'));
    assert.deepEqual(endpoints, [['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', url]]);
  });
}

const python = 'instrumentation.opentelemetry.io/inject-python';
const absent = { hasDefaultCollector: false };
const named = { trace: { endpoint: 'otel-collector.observability:4317' } };
const traced: readonly (readonly [string, ...Parameters<typeof given>])[] = [
  ['the platform names a collector, even the default one', { ...absent, config: named }],
  ['its AgentRuntime does', { ...absent, runtime: weatherRuntime(named) }],
  [
    "its pod turns the namespace's annotation off",
    { namespaceAnnotations: { [python]: 'true' } },
    { annotations: { [python]: 'false' } },
  ],
  ['it has other variables', {}, { container: { env: [{ name: 'LANGCHAIN_VERBOSE', value: 'true' }] } }],
];
for (const [what, ...parts] of traced) {
  test(`an application gets the variables if ${what}`, () => {
    assert.equal(given(...parts).env['OTEL_SERVICE_NAME'], 'weather-agent');
  });
}

const own =
  'OTEL_SDK_DISABLED MLFLOW_TRACKING_URI PHOENIX_COLLECTOR_ENDPOINT LANGFUSE_SECRET_KEY LANGSMITH_API_KEY LANGCHAIN_TRACING_V2 LOGFIRE_TOKEN TRACELOOP_BASE_URL ARIZE_SPACE_ID DD_AGENT_HOST';
const leftAlone: readonly (readonly [RegExp, ...Parameters<typeof given>])[] = [
  [/trace\.endpoint is not set, and no Service observability\/otel-collector/, absent],
  [/trace\.endpoint is not set/, { ...absent, config: { trace: { sampling: { type: 'always' } } } }],
  [/trace\.application is false/, { config: { trace: { application: false } } }],
  [/trace\.sampling\.type is never/, { config: { trace: { sampling: { type: 'never' } } } }],
  ...own.split(' ').map((name) => [new RegExp(`sets ${name} itself`), {}, { container: { env: [{ name }] } }] as const),
  [/has envFrom/, {}, { container: { envFrom: [{ configMapRef: { name: 'own' } }] } }],
  [/pod's annotation .*OpenTelemetry Operator/, {}, { annotations: { [python]: 'true' } }],
  [/pod's annotation sidecar/, {}, { annotations: { 'sidecar.opentelemetry.io/inject': 'collector' } }],
  [/namespace's annotation/, { namespaceAnnotations: { [python]: 'true' } }],
  [/namespace's annotation .*python/, { namespaceAnnotations: { [python]: 'own' } }, { annotations: { [python]: '' } }],
  [/Datadog/, {}, { labels: { 'admission.datadoghq.com/enabled': 'true' } }],
];
for (const [why, parts, pod] of leftAlone) {
  test(`an application gets no variables: ${why.source}`, () => {
    const found = given(parts, pod);
    assert.match(found.why ?? '', why);
    assert.deepEqual(Object.keys(found.env), pod?.container?.env?.map(({ name }) => name) ?? []);
  });
}

test("the collector's Service may come and go: nothing that restarts a pod changes, and an injected pod stays valid", () => {
  const [before, after] = [injectedPod(absent), injectedPod()];
  assert.deepEqual(before.metadata, after.metadata);
  const reasons = [judged({ pod: before }), judged({ ...absent, pod: after })].map(({ decision }) => decision.reason);
  assert.deepEqual(reasons, ['AlreadyInjected', 'AlreadyInjected']);
});

test('rossoctl inject looks for the Service and the annotations of the namespace in its input', async () => {
  const service = (namespace: string) =>
    `apiVersion: v1\nkind: Service\nmetadata: {name: otel-collector, namespace: ${namespace}}\n`;
  const namespace = `apiVersion: v1\nkind: Namespace\nmetadata: {name: team1, annotations: {${python}: "true"}}\n`;
  const inputs = [[], [service('team1')], [service('observability')], [service('observability'), namespace]];
  const printed = await Promise.all(inputs.map((more) => inject([runtimeYaml, podYaml, ...more].join('---\n'))));
  assert.deepEqual(
    printed.map(({ out }) => out.includes('OTEL_SERVICE_NAME')),
    [false, false, true, false],
  );
});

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
