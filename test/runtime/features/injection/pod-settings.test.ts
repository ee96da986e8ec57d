/** A pod's settings tell pods apart exactly as the injector does: equal pods have equal settings, different pods different ones. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import type { AgentRuntimeSpec } from '../../../../runtime/api/agent-runtime.ts';
import type { EnvVar, Pod } from '../../../../runtime/api/kubernetes.ts';
import { annotations } from '../../../../runtime/api/names.ts';
import { differingSettings, type PodSettings } from '../../../../runtime/config/injection/pod-settings.ts';
import { authBridgeData } from '../../../../runtime/config/injection/sidecar-variables.ts';
import { mergeLayers } from '../../../../runtime/config/merge.ts';
import { leavesOf, overlaid, type Section } from '../../../../runtime/config/overlay.ts';
import type { FeatureGates } from '../../../../runtime/config/schema/feature-gates.ts';
import type { PartialConfig } from '../../../../runtime/config/schema/platform.ts';
import { schemaLeaves, setting } from '../../config/schema-leaves.ts';
import { agentPod, injectedPod, layers, weatherRuntime } from './fixtures.ts';

interface Given {
  readonly config: PartialConfig;
  readonly gates: Partial<FeatureGates>;
  readonly spec: Partial<AgentRuntimeSpec>;
  readonly labels: Readonly<Record<string, string>>;
  readonly csiDriver: boolean;
}

const plain: Given = { config: {}, gates: {}, spec: {}, labels: {}, csiDriver: true };

/** The recorded settings, and the pod with its references resolved. Having references matters too, since they are resolved at each start. */
function made(given: Partial<Given>): { readonly settings: PodSettings; readonly pod: string } {
  const { config, gates, spec, labels, csiDriver } = { ...plain, ...given };
  const pod = injectedPod({ config, gates, runtime: weatherRuntime(spec), pod: agentPod({ labels }), csiDriver });
  const noted = pod.metadata.annotations?.[annotations.settings];
  const shared = authBridgeData(mergeLayers(layers(gates, config)));
  return { settings: noted === undefined ? { sidecars: 'none' } : JSON.parse(noted), pod: resolved(pod, shared) };
}

function resolved({ metadata, spec }: Pod, shared: Readonly<Record<string, string>>): string {
  const records: readonly string[] = [annotations.configHash, annotations.settings, annotations.follows];
  const others = Object.entries(metadata.annotations ?? {}).filter(([name]) => !records.includes(name));
  const refers = JSON.stringify(spec).includes('configMapKeyRef');
  return JSON.stringify([others, refers, spec], (_key, value: unknown) => {
    if (!Array.isArray(value) || !value.every((each) => typeof each?.name === 'string')) return value;
    const env = (value as readonly EnvVar[]).map((each) => {
      const key = each.valueFrom?.configMapKeyRef?.key;
      return key === undefined ? each : { name: each.name, value: shared[key] ?? '' };
    });
    return env.filter(({ name, value: text }) => !isWithoutEffect(name, env) && text !== '');
  });
}

/** Per the OpenTelemetry specification, `always_off` records no trace, and only a ratio sampler has an argument. */
function isWithoutEffect(name: string, env: readonly EnvVar[]): boolean {
  // It depends on who has set the endpoint, and no pod is restarted for that.
  if (name === 'TRACE_PLATFORM_ENDPOINT') return true;
  const sampler = env.find((each) => each.name === 'OTEL_TRACES_SAMPLER')?.value;
  if (name === 'OTEL_TRACES_SAMPLER_ARG') return sampler !== 'parentbased_traceidratio';
  return name.startsWith('OTEL_EXPORTER') && sampler === 'always_off';
}

/** Pods of several shapes: a setting may count in one and not in another. */
const shapes: Readonly<Record<string, Partial<Given>>> = {
  'as installed': {},
  'literal values': { gates: { perWorkloadConfigResolution: true } },
  'explicit proxy': { spec: { authBridgeMode: 'proxy-sidecar' } },
  'a client that registers itself': { config: { clientRegistration: { mode: 'sidecar' } } },
  'without a proxy': { labels: { 'rossoctl.io/envoy-proxy-inject': 'false' } },
  'without SPIFFE': { labels: { 'rossoctl.io/spiffe-helper-inject': 'false' } },
  'without credentials': { gates: { clientRegistration: false } },
  'without anything': { gates: { envoyProxy: false, spiffeHelper: false, clientRegistration: false } },
  'without traces': { config: { trace: { sampling: { type: 'never' } } } },
  'every trace': { spec: { trace: { sampling: { type: 'always' } } } },
  'plain TCP refused': { config: { proxy: { plainTcp: 'refuse' } } },
  'an AgentRuntime with its own': {
    spec: { mtlsMode: 'strict', identity: { allowedAudiences: ['own'] }, trace: { endpoint: 'own:1' } },
  },
};

for (const [name, shape] of Object.entries(shapes)) {
  test(`${name}: a setting counts exactly where it changes the pod`, () => {
    const before = made(shape);
    for (const { path, standard, other } of schemaLeaves()) {
      const withLeaf = (value: unknown) => {
        const config = overlaid(setting(path, value) as Section, (shape.config ?? {}) as Section) as PartialConfig;
        return made({ ...shape, config });
      };
      const changed = withLeaf(path.startsWith('resources.') ? '7' : other);
      const differing = differingSettings(before.settings, changed.settings);
      // Sampling is turned on in running pods, which then must not be restarted for this setting.
      const isKept = name === 'without traces' && path === 'trace.application';
      assert.equal(differing.length > 0, isKept || changed.pod !== before.pod, `${path}: ${differing.join()}`);
      if (standard !== undefined) assert.deepEqual(withLeaf(standard).settings, before.settings, `${path} as it was`);
    }
  });
}

const choice = <T>(...values: readonly T[]) => fc.option(fc.constantFrom(...values), { nil: undefined });
const config = fc
  .record({
    'mtls.mode': choice('permissive', 'strict'),
    'authBridge.mode': choice('envoy-sidecar', 'proxy-sidecar'),
    'identity.allowedAudiences': choice([], ['a'], ['a', 'b']),
    'identity.issuer': choice('', 'http://keycloak.rossoctl-system.svc:8080/realms/default', 'https://other.test'),
    'identity.realm': choice('default', 'other'),
    'identity.clockSkewSeconds': choice(30, 31),
    'proxy.uid': choice(1337, 1338),
    'proxy.plainTcp': choice('allow', 'refuse'),
    'proxy.plainTcpPorts': choice([], [5432]),
    'resources.envoyProxy.requests.cpu': choice('50m', '0.05', '60m'),
    'spiffe.trustDomain': choice('cluster.local', 'other.test'),
    'spiffe.volume': choice('csi', 'hostPath'),
    'clientRegistration.mode': choice('operator', 'sidecar'),
    'trace.endpoint': choice('otel-collector.observability:4317', 'other:4317'),
    'trace.sampling.type': choice('probabilistic', 'always', 'never'),
    'trace.sampling.rate': choice(0.1, 0.2),
  })
  .map((leaves) =>
    Object.entries(leaves).reduce<Section>(
      (all, [path, value]) => (value === undefined ? all : overlaid(all, setting(path, value) as Section)),
      {},
    ),
  );
const gates = fc.record(
  {
    envoyProxy: fc.boolean(),
    spiffeHelper: fc.boolean(),
    clientRegistration: fc.boolean(),
    perWorkloadConfigResolution: fc.boolean(),
  },
  { requiredKeys: [] },
);
const spec = fc.record(
  {
    mtlsMode: fc.constantFrom('permissive' as const, 'strict' as const),
    identity: fc.record(
      {
        allowedAudiences: fc.constantFrom<string[]>([], ['a'], ['b']),
        spiffe: fc.constant({ trustDomain: 'other.test' }),
      },
      { requiredKeys: [] },
    ),
    trace: fc.record({ sampling: fc.record({ type: fc.constantFrom('always' as const, 'never' as const) }) }),
  },
  { requiredKeys: [] },
);
const given: fc.Arbitrary<Given> = fc.record({
  config: config as fc.Arbitrary<PartialConfig>,
  gates,
  spec,
  labels: fc.constantFrom<Given['labels']>({}, { 'rossoctl.io/spiffe-helper-inject': 'false' }),
  // `strict` without an identity is refused, so there is no pod to compare.
  csiDriver: fc.constant(true),
});

/** Two similar inputs, so that many pairs of pods are equal. */
const pair = fc.tuple(given, given, fc.nat(), fc.boolean()).map(([one, other, at, isRuntime]): [Given, Given] => {
  const leaves = leavesOf(other.config as Section);
  const [path, value] = leaves[at % Math.max(1, leaves.length)] ?? ['mtls.mode', 'strict'];
  const next = overlaid(one.config as Section, setting(path, value) as Section) as PartialConfig;
  return [one, { ...one, config: next, ...(isRuntime ? { spec: other.spec } : {}) }];
});

const isRefused = ({ config: { mtls }, spec: { mtlsMode }, gates: { spiffeHelper }, labels }: Given) =>
  (mtlsMode ?? mtls?.mode) === 'strict' && (spiffeHelper === false || Object.keys(labels).length > 0);

test('for any layers and AgentRuntimes: equal pods have equal settings, and different pods different ones', () => {
  const seen = { equal: 0, different: 0 };
  fc.assert(
    fc.property(pair, ([one, other]) => {
      fc.pre(!isRefused(one) && !isRefused(other));
      const [a, b] = [made(one), made(other)];
      const isEqual = quantities(a.pod) === quantities(b.pod);
      seen[isEqual ? 'equal' : 'different'] += 1;
      const differing = differingSettings(a.settings, b.settings);
      assert.equal(differing.length === 0, isEqual, differing.join());
      assert.equal(isDeepStrictEqual(a.settings, b.settings), isEqual);
    }),
    { numRuns: 1_000 },
  );
  assert.ok(seen.equal > 100 && seen.different > 100, JSON.stringify(seen));
});

/** As the API server writes them. */
const quantities = (pod: string) => pod.replaceAll('"0.05"', '"50m"');
