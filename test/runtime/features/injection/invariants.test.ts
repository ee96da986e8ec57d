/** What holds for any pod and any combination of gates, labels and configuration. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import jsonpatch from 'fast-json-patch';
import type { Container, Pod } from '../../../../runtime/api/kubernetes.ts';
import { jsonPatch } from '../../../../runtime/encoding/json-patch.ts';
import { agentPod, allContainers, judged, proxySidecar, type SnapshotParts, weatherRuntime } from './fixtures.ts';
import { ourNames } from './injected-pods.ts';
import { portConflicts, restrictedViolations, structureViolations } from './pod-check.ts';

const ourAnnotations = [
  'rossoctl.io/injected',
  'rossoctl.io/config-hash',
  'rossoctl.io/defaults-hash',
  'rossoctl.io/settings',
  'rossoctl.io/follows',
  'rossoctl.io/keycloak-client-credentials-secret-name',
];

const port = fc.oneof(fc.integer({ min: 1, max: 65535 }), fc.constantFrom(15123, 15124, 15125, 9901, 8080));
const json = fc.jsonValue({ maxDepth: 2 });
const container = fc.record(
  {
    ports: fc.array(fc.record({ containerPort: port }), { maxLength: 4 }),
    env: fc.array(fc.record({ name: fc.constant('PORT'), value: port.map(String) }), { maxLength: 1 }),
    securityContext: fc.record({ runAsUser: fc.constantFrom(0, 1000, 1338) }),
    fieldOfTomorrow: json,
  },
  { requiredKeys: [] },
);
/** Containers with names of their own, unique in the pod. */
const containers = (prefix: string, minLength: number) =>
  fc
    .array(container, { minLength, maxLength: 3 })
    .map((list) => list.map((each, at): Container => ({ name: `${prefix}${at}`, image: 'x', ...each })));
const volumes = fc
  .uniqueArray(fc.constantFrom('a', 'b', 'spire-agent-socket', 'shared-data'), { maxLength: 3 })
  .map((names) => names.map((name) => ({ name, emptyDir: {} })));
const switchLabel = fc.constantFrom('true', 'false');

const pod: fc.Arbitrary<Pod> = fc
  .record({
    own: containers('app', 1),
    init: fc.option(containers('init', 0), { nil: undefined }),
    volumes: fc.option(volumes, { nil: undefined }),
    annotations: fc.option(
      fc.dictionary(fc.constantFrom('a~b/c', 'x/y', '__proto__', 'rossoctl.io/skills'), fc.string()),
      { nil: undefined },
    ),
    labels: fc.record(
      {
        'rossoctl.io/envoy-proxy-inject': switchLabel,
        'rossoctl.io/spiffe-helper-inject': switchLabel,
        'rossoctl.io/client-registration-inject': switchLabel,
      },
      { requiredKeys: [] },
    ),
    extra: json,
  })
  .map(({ own, init, volumes, annotations, labels, extra }) => {
    const spec = {
      containers: own,
      ...(init && { initContainers: init }),
      ...(volumes && { volumes }),
      specOfTomorrow: extra,
    };
    return agentPod({ labels, ...(annotations && { annotations }), spec });
  });

const parts: fc.Arbitrary<SnapshotParts & { readonly pod: Pod }> = fc.record({
  pod,
  gates: fc.record({
    envoyProxy: fc.boolean(),
    spiffeHelper: fc.boolean(),
    clientRegistration: fc.boolean(),
    perWorkloadConfigResolution: fc.boolean(),
  }),
  config: fc.record({
    authBridge: fc.record({ mode: fc.constantFrom('envoy-sidecar' as const, 'proxy-sidecar' as const) }),
    clientRegistration: fc.record({ mode: fc.constantFrom('operator' as const, 'sidecar' as const) }),
    proxy: fc.record({
      outboundPort: fc.integer({ min: 1024, max: 65000 }),
      adminPort: fc.constantFrom(9901, 15123, 15124),
    }),
  }),
  runtime: fc.constantFrom(weatherRuntime(), weatherRuntime({ mtlsMode: 'disabled' }), proxySidecar),
  csiDriver: fc.boolean(),
  nativeSidecars: fc.boolean(),
});

/** The user's containers get the collector's variables and, where nothing redirects, the proxy's. */
const addedVariable = /^(?:https?_proxy|no_proxy|NODE_USE_ENV_PROXY|OTEL_.*|MLFLOW_ENABLE_OTLP_EXPORTER)$/i;

function withoutAddedVariables({ env = [], ...container }: Container, original: Pod): Container {
  const before = allContainers(original).find(({ name }) => name === container.name)?.env;
  const own = env.filter(({ name }) => !addedVariable.test(name));
  return before === undefined && own.length === 0 ? container : { ...container, env: own };
}

/** The pod without what we add. */
function stripped(injected: Pod, original: Pod): unknown {
  const { initContainers, containers, volumes, ...spec } = injected.spec;
  const { annotations, ...metadata } = injected.metadata;
  const foreign = (list: readonly Container[]) =>
    list.filter(({ name }) => !ourNames.includes(name)).map((each) => withoutAddedVariables(each, original));
  const kept = Object.fromEntries(Object.entries(annotations ?? {}).filter(([key]) => !ourAnnotations.includes(key)));
  return {
    ...injected,
    metadata: { ...metadata, ...(original.metadata.annotations && { annotations: kept }) },
    spec: {
      ...spec,
      containers: foreign(containers),
      ...(original.spec.initContainers && { initContainers: foreign(initContainers ?? []) }),
      ...(original.spec.volumes && { volumes: (volumes ?? []).filter(({ name }) => !name.startsWith('rossoctl-')) }),
    },
  };
}

const hasAddedVariables = ({ spec }: Pod) =>
  spec.containers.some(({ env = [] }) => env.some(({ name }) => addedVariable.test(name)));

test('for any pod: injecting twice equals once, foreign content stays, the result is valid, and the patch gives it', () => {
  let mutated = 0;
  fc.assert(
    fc.property(parts, (given) => {
      const { decision } = judged(given);
      if (decision.kind !== 'mutate') return;
      mutated += 1;
      const again = judged({ ...given, pod: decision.object }).decision;
      assert.deepEqual([again.kind, again.reason], ['allow', 'AlreadyInjected']);
      assert.deepEqual(structuredClone(stripped(decision.object, given.pod)), structuredClone(given.pod));
      assert.deepEqual(structureViolations(decision.object), []);
      assert.deepEqual(portConflicts(decision.object, ourNames), []);
      const sidecars = allContainers(decision.object).filter(
        ({ name }) => ourNames.includes(name) && name !== 'proxy-init',
      );
      assert.deepEqual(sidecars.flatMap(restrictedViolations), []);
      for (const [at, own] of given.pod.spec.containers.entries())
        assert.ok(decision.object.spec.containers[at] === own || hasAddedVariables(decision.object));
      // fast-json-patch refuses `__proto__` as a path; the tests of `jsonPatch` cover it.
      if (Object.hasOwn(given.pod.metadata.annotations ?? {}, '__proto__')) return;
      const [before, operations] = structuredClone([given.pod, jsonPatch(given.pod, decision.object)] as const);
      const applied = jsonpatch.applyPatch(before, operations as never, true).newDocument;
      assert.deepEqual(applied, structuredClone(decision.object));
    }),
    { numRuns: 400 },
  );
  assert.ok(mutated > 100, `only ${mutated} pods were injected`);
});

test('any JSON in place of a pod is judged without an exception', () => {
  fc.assert(
    fc.property(json, json, json, (metadata, spec, labels) => {
      const object = { apiVersion: 'v1', kind: 'Pod', metadata: metadata ?? {}, spec } as never;
      assert.ok(['allow', 'deny'].includes(judged({ pod: object }).decision.kind));
      const labelled = {
        ...agentPod(),
        metadata: { labels },
        spec: { containers: [{ name: 'a', env: spec, ports: metadata }] },
      } as never;
      assert.ok(judged({ pod: labelled }).decision.kind.length > 0);
    }),
    { numRuns: 500 },
  );
});
