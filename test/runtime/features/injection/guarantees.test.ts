/** What injection guarantees about reinvocation, ports, security contexts and volumes. */

import assert from 'node:assert/strict';
import test from 'node:test';
import jsonpatch from 'fast-json-patch';
import { jsonPatch } from '../../../../runtime/encoding/json-patch.ts';
import {
  agentPod,
  allContainers,
  containerOf,
  envOf,
  gateCombinations,
  injectedPod,
  judged,
  proxySidecar,
  type SnapshotParts,
  weatherRuntime,
} from './fixtures.ts';
import { ourNames, rewritten, tuned } from './injected-pods.ts';
import { portConflicts, restrictedViolations, structureViolations, volumeViolations } from './pod-check.ts';

function patch(parts: SnapshotParts) {
  const pod = parts.pod ?? agentPod();
  return jsonPatch(pod, injectedPod({ ...parts, pod }));
}

for (const gates of gateCombinations) {
  const on = JSON.stringify(gates);
  test(`a second run changes nothing with gates on: ${on}`, () => {
    for (const config of [{}, { clientRegistration: { mode: 'sidecar' } }] as const) {
      const p1 = injectedPod({ gates, config });
      assert.deepEqual(patch({ gates, config, pod: p1 }), []);
      assert.deepEqual(patch({ gates, config, pod: tuned(p1) }), []);
      const other = { ...gates, perWorkloadConfigResolution: true };
      assert.deepEqual(patch({ gates: other, config, pod: p1 }), []);
      assert.deepEqual(patch({ gates, config, pod: injectedPod({ gates: other, config }) }), []);
    }
  });

  test(`reinvocation keeps other webhooks’ changes to our containers, and ignores gates that changed meanwhile: ${on}`, () => {
    for (const config of [{}, { clientRegistration: { mode: 'sidecar' } }] as const) {
      const p1 = injectedPod({ gates, config });
      if (p1.metadata.annotations?.['rossoctl.io/injected'] === undefined) continue;
      for (const others of gateCombinations) {
        assert.deepEqual(patch({ gates: others, pod: rewritten(p1), isAddedAtAdmission: true }), []);
      }
    }
  });
}

test('chosen ports avoid every port of the pod, in init and native sidecars too', () => {
  const pod = agentPod({
    spec: {
      initContainers: [
        { name: 'side', image: 'x', restartPolicy: 'Always', ports: [{ containerPort: 9901 }] },
        { name: 'setup', image: 'x', env: [{ name: 'PORT', value: '15124' }] },
      ],
    },
    container: {
      ports: [{ containerPort: 8080 }, { containerPort: 9090 }, { containerPort: 15123 }],
      env: [{ name: 'PORT', value: '15125' }],
      readinessProbe: { httpGet: { path: '/', port: 15126 } },
    },
  });
  const injected = injectedPod({ pod });
  assert.deepEqual(portConflicts(injected, ourNames), []);
  const { OUTBOUND_PORT, INBOUND_PORT, ADMIN_PORT, HEALTH_PORT } = envOf(containerOf(injected, 'envoy-proxy'));
  assert.deepEqual([OUTBOUND_PORT, INBOUND_PORT, ADMIN_PORT, HEALTH_PORT], ['15127', '15128', '9902', '15129']);
  assert.equal(envOf(containerOf(injected, 'proxy-init'))['PROXY_PORT'], OUTBOUND_PORT);
  assert.equal(containerOf(injected, 'envoy-proxy').startupProbe?.httpGet?.port, 15129);
});

test('a port conflict that cannot be resolved is refused, naming port and container', () => {
  const pod = agentPod({ container: { ports: [{ containerPort: 65535 }] } });
  const { decision } = judged({ pod, config: { proxy: { adminPort: 65535 } } });
  assert.equal(decision.reason, 'PortConflict');
  assert.match(decision.note, /65535.*container agent/);
});

const awkward: Readonly<Record<string, Parameters<typeof agentPod>[0]>> = {
  'no annotations': {},
  'a foreign annotation': { annotations: { 'corp.example/x': '1' } },
  'keys that need escaping': { annotations: { 'a~b/c': '1', 'd/e~1': '2' } },
  'volumes, env and init containers of its own': {
    spec: { volumes: [{ name: 'v', emptyDir: {} }], initContainers: [{ name: 'i', image: 'x' }] },
    container: { env: [{ name: 'A', value: 'b' }] },
  },
};
for (const [what, parts] of Object.entries(awkward)) {
  test(`the patch applies by an independent RFC 6902 implementation: ${what}`, () => {
    const pod = agentPod(parts);
    const operations = patch({ pod });
    const applied = jsonpatch.applyPatch(structuredClone(pod), structuredClone(operations) as never, true).newDocument;
    assert.deepEqual(applied, injectedPod({ pod }));
    const replaced = operations.filter(({ op }) => op !== 'add').map(({ path }) => path);
    assert.deepEqual(replaced, []);
    for (const [key, value] of Object.entries(parts?.annotations ?? {})) {
      assert.equal(applied.metadata.annotations?.[key], value);
    }
  });
}

test('the service account is never changed and a dry run needs nothing special', () => {
  assert.equal(injectedPod().spec.serviceAccountName, undefined);
  const pod = agentPod({ spec: { serviceAccountName: 'weather' } });
  assert.equal(injectedPod({ pod }).spec.serviceAccountName, 'weather');
  assert.equal(judged().identity, 'spiffe://cluster.local/ns/team1/sa/default');
  const runtime = weatherRuntime({ identity: { spiffe: { trustDomain: 'prod.example' } } });
  assert.equal(judged({ pod, runtime }).identity, 'spiffe://prod.example/ns/team1/sa/weather');
});

test('sidecars pass "restricted"; proxy-init adds two capabilities and is not privileged', () => {
  for (const gates of gateCombinations) {
    const pod = injectedPod({ gates, config: { clientRegistration: { mode: 'sidecar' } } });
    const sidecars = allContainers(pod).filter(({ name }) => ourNames.includes(name) && name !== 'proxy-init');
    assert.deepEqual(sidecars.flatMap(restrictedViolations), []);
    assert.deepEqual(volumeViolations(pod), []);
  }
  const { securityContext } = containerOf(injectedPod(), 'proxy-init');
  assert.deepEqual(securityContext, {
    runAsUser: 0,
    runAsGroup: 0,
    runAsNonRoot: false,
    privileged: false,
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'], add: ['NET_ADMIN', 'NET_RAW'] },
    seccompProfile: { type: 'RuntimeDefault' },
  });
});

test('pod-level settings are respected and never edited', () => {
  const securityContext = { runAsNonRoot: true, runAsUser: 10001 };
  const pod = agentPod({ spec: { securityContext } });
  const injected = injectedPod({ pod });
  assert.equal(injected.spec.securityContext, pod.spec.securityContext);
  assert.equal(containerOf(injected, 'proxy-init').securityContext?.runAsNonRoot, false);
});

for (const level of ['baseline', 'restricted']) {
  test(`a namespace that enforces ${level} is refused, naming the mode that avoids the conflict`, () => {
    const namespaceLabels = { 'pod-security.kubernetes.io/enforce': level };
    const { decision } = judged({ namespaceLabels });
    assert.equal(decision.kind, 'deny');
    assert.equal(decision.reason, 'PodSecurityConflict');
    assert.match(decision.note, /authBridgeMode: proxy-sidecar/);
    const avoided = injectedPod({ namespaceLabels, runtime: proxySidecar });
    const ours = allContainers(avoided).filter(({ name }) => ourNames.includes(name));
    assert.deepEqual(
      ours.map(({ name }) => name),
      ['envoy-proxy'],
    );
    assert.deepEqual(ours.flatMap(restrictedViolations), []);
  });
}

test('every mount has its volume, the SPIFFE volume is CSI and read-only, writer and readers share a uid', () => {
  for (const gates of gateCombinations) {
    const pod = injectedPod({
      gates,
      config: { clientRegistration: { mode: 'sidecar' } },
      pod: agentPod({ spec: { volumes: [{ name: 'spire-agent-socket', emptyDir: {} }] } }),
    });
    assert.deepEqual(structureViolations(pod), []);
    assert.deepEqual(
      pod.spec.volumes?.filter((volume) => volume.hostPath !== undefined),
      [],
    );
    const csi = pod.spec.volumes?.filter((volume) => volume.csi !== undefined) ?? [];
    for (const { csi: source } of csi) assert.deepEqual(source, { driver: 'csi.spiffe.io', readOnly: true });
    assert.equal(csi.length, gates.spiffeHelper ? 1 : 0);
    const mounted = new Set(
      allContainers(pod).flatMap(({ volumeMounts }) => (volumeMounts ?? []).map(({ name }) => name)),
    );
    const unused = (pod.spec.volumes ?? []).filter(({ name }) => name.startsWith('rossoctl-') && !mounted.has(name));
    assert.deepEqual(unused, []);
    const uids = new Set(
      allContainers(pod)
        .filter(({ name }) => ourNames.includes(name) && name !== 'proxy-init')
        .map(({ securityContext }) => securityContext?.runAsUser),
    );
    assert.ok(uids.size <= 1);
  }
});

for (const perWorkloadConfigResolution of [false, true]) {
  test(`nothing a pod waits for is missing (perWorkloadConfigResolution: ${perWorkloadConfigResolution})`, () => {
    const pod = injectedPod({ gates: { perWorkloadConfigResolution } });
    const references = allContainers(pod).flatMap(({ env }) =>
      (env ?? []).flatMap(({ valueFrom }) => valueFrom?.configMapKeyRef ?? []),
    );
    assert.equal(references.length > 0, !perWorkloadConfigResolution);
    assert.ok(references.every(({ optional }) => optional === true));
    assert.ok((pod.spec.volumes ?? []).every(({ secret, configMap }) => (secret ?? configMap)?.optional !== false));
    assert.ok((pod.spec.volumes ?? []).every(({ secret }) => secret === undefined || secret.optional === true));
  });
}

test('a labelled pod without an AgentRuntime is admitted bare, with a warning', () => {
  const { decision } = judged({ runtime: undefined });
  assert.equal(decision.kind, 'allow');
  assert.equal(decision.reason, 'NoAgentRuntime');
  assert.equal(decision.warnings?.length, 1);
});
