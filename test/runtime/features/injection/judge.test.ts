/** The decision: every reason to allow or deny, a row each. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { credentialsSecretName } from '../../../../runtime/api/names.ts';
import { configHash } from '../../../../runtime/config/config-hash.ts';
import type { LayerProblem } from '../../../../runtime/config/layers.ts';
import type { InjectionReason } from '../../../../runtime/features/injection/snapshot.ts';
import {
  agentPod,
  injectedPod,
  judged,
  layers,
  type PodParts,
  proxySidecar,
  type SnapshotParts,
  typeLabel,
  weatherRuntime,
} from './fixtures.ts';

const problem = {
  source: { layer: 'namespace', where: 'ConfigMap team1/defaults, key config.yaml' },
  kind: 'invalid',
  message: 'ConfigMap team1/defaults, key config.yaml: line 3: trce: unknown key',
} as const;
const pod = (parts: PodParts): SnapshotParts => ({ pod: agentPod(parts) });
const spec = (parts: object) => pod({ spec: parts });
const label = (name: string, value: string) => pod({ labels: { [`rossoctl.io/${name}`]: value } });
const annotated = (name: string, value: string, spec = {}) =>
  pod({ annotations: { [`rossoctl.io/${name}`]: value }, spec });
const podSecurity = (mode: string, level: string) => ({
  namespaceLabels: { [`pod-security.kubernetes.io/${mode}`]: level },
});
const user = (runAsUser: number) => ({ securityContext: { runAsUser } });
const mounts = (...names: string[]) => ({ volumeMounts: names.map((name) => ({ name, mountPath: `/mnt/${name}` })) });
const emptyDir = (name: string) => ({ volumes: [{ name, emptyDir: {} }] });
const broken = (gates = {}, found: LayerProblem = problem) => ({ layers: { ...layers(gates), problems: [found] } });

const tool = label('type', 'tool');
const optedOutTool = pod({ labels: { 'rossoctl.io/type': 'tool', 'rossoctl.io/inject': 'disabled' } });
const allOff = { 'rossoctl.io/envoy-proxy-inject': 'false', 'rossoctl.io/spiffe-helper-inject': 'false' };
const noContainers = { envoyProxy: false, spiffeHelper: false, clientRegistration: false };
const noProxy = { gates: { envoyProxy: false } };
const strict = { runtime: weatherRuntime({ mtlsMode: 'strict' }) };
const hostPath = { config: { spiffe: { volume: 'hostPath' } } } as const;
const ownEnvoy = { containers: [{ name: 'envoy-proxy' }] };
const sharedSvid = pod({ spec: emptyDir('rossoctl-svid'), container: mounts('rossoctl-svid') });
const gatesSource = { layer: 'platform', where: 'ConfigMap rossoctl-system/rossoctl-feature-gates' } as const;
const privateVolumes = [
  'rossoctl-work',
  'rossoctl-run',
  'rossoctl-spiffe-socket',
  credentialsSecretName('team1', 'weather-agent'),
];

type Row = readonly [what: string, parts: SnapshotParts, note?: RegExp];
type ByReason = Partial<Record<InjectionReason, readonly Row[]>>;

const mutate: ByReason = {
  Injected: [
    ['an agent pod with its AgentRuntime', {}, /proxy-init, envoy-proxy/],
    ['a pod without any name', { pod: { ...agentPod(), metadata: { labels: typeLabel } } }],
    ['a tool, gate on', { ...tool, gates: { injectTools: true } }],
    ['an opt-out of another value', label('inject', 'enabled')],
    ['a marker without containers', annotated('injected', 'proxy-init,envoy-proxy')],
    ['host network in mode proxy-sidecar', { ...spec({ hostNetwork: true }), runtime: proxySidecar }],
    ['a privileged namespace', podSecurity('enforce', 'privileged')],
    ['restricted is only warned about', podSecurity('warn', 'restricted')],
    ['strict with a host path needs no driver', { ...strict, ...hostPath, csiDriver: false }],
    ['a pod under the proxy uid, its container under another', pod({ spec: user(1337), container: user(1000) })],
    ['the proxy uid where nothing is redirected', { ...pod({ container: user(1337) }), runtime: proxySidecar }],
    ['ports to exclude', annotated('outbound-ports-exclude', '5432, 6379,')],
    ['a container that mounts the shared certificates', { ...sharedSvid, ...noProxy }],
  ],
};

const allow: ByReason = {
  NotACreate: [
    ['an update', { operation: 'UPDATE' }],
    ['a deletion', { operation: 'DELETE', pod: undefined }],
  ],
  NotAPod: [['no object', { pod: undefined }]],
  NotLabelled: [
    ['no type label', { pod: { ...agentPod(), metadata: {} } }],
    ['another type', label('type', 'Agent'), /"Agent"/],
  ],
  ToolsNotInjected: [['a tool, gate off', tool]],
  OptedOut: [
    ['an agent that opted out', label('inject', 'disabled')],
    ['a tool that opted out, gate on', { ...optedOutTool, gates: { injectTools: true } }],
    ['opted out although a layer is broken', { ...label('inject', 'disabled'), ...broken() }],
  ],
  InjectionOff: [
    ['kill switch', { gates: { globalEnabled: false, injectTools: true } }],
    ['kill switch although a layer is broken', broken({ globalEnabled: false })],
    ['kill switch although a name is taken', { ...spec(ownEnvoy), gates: { globalEnabled: false } }],
    ['kill switch and an injected pod', { pod: injectedPod(), gates: { globalEnabled: false } }],
  ],
  SystemNamespace: [
    ['a system namespace', { namespace: 'kube-system' }],
    ['the operator namespace', { namespace: 'agents', operatorNamespace: 'agents' }],
  ],
  NoAgentRuntime: [
    ['no AgentRuntime', { runtime: undefined }, /create one/],
    ['a broken layer, no AgentRuntime', { ...broken(), runtime: undefined }],
  ],
  NothingToInject: [
    ['all components off by gate', { gates: noContainers }, /feature gate envoyProxy is off/],
    ['all components off by label', pod({ labels: allOff })],
  ],
};

const deny: ByReason = {
  ConfigInvalid: [
    ['a broken layer', broken(), /team1\/defaults, key config.yaml: line 3: trce/],
    ['a tool while gates cannot be read', { ...tool, ...broken({}, { ...problem, source: gatesSource }) }],
    ['an AgentRuntime that bypassed its schema', { runtime: weatherRuntime({ mtlsMode: 'x' as never }) }, /mtlsMode/],
  ],
  ContainerNameTaken: [
    ['a container of the user named envoy-proxy', spec(ownEnvoy), /envoy-proxy.*rename/],
    ['an init container named proxy-init', spec({ initContainers: [{ name: 'proxy-init' }] }), /proxy-init/],
  ],
  MarkerForged: [
    ['only the name', annotated('injected', 'envoy-proxy', ownEnvoy), /no container proxy-init, which is injected now/],
    ['a marker that names something else', annotated('injected', 'sidecar', ownEnvoy), /"sidecar"/],
  ],
  HostNetworkConflict: [['host network', spec({ hostNetwork: true }), /proxy-sidecar/]],
  UnsupportedOS: [['Windows', spec({ os: { name: 'windows' } })]],
  PodSecurityConflict: [
    ['hostPath', { ...podSecurity('enforce', 'baseline'), ...hostPath, runtime: proxySidecar }, /spiffe.volume: csi/],
  ],
  SpiffeUnavailable: [
    ['strict without CSI driver', { ...strict, csiDriver: false }, /csi.spiffe.io/],
    ['strict from the platform without CSI driver', { csiDriver: false, config: { mtls: { mode: 'strict' } } }],
    ['strict without CSI driver and without proxy', { ...strict, ...noProxy, csiDriver: false }],
    ['strict with SPIFFE off by gate', { ...strict, gates: { spiffeHelper: false } }, /feature gate spiffeHelper/],
    ['strict, SPIFFE off by label', { ...strict, ...label('spiffe-helper-inject', 'false') }, /spiffe-helper-inject/],
  ],
  ProxyUidTaken: [
    ['a container under the proxy uid', pod({ container: user(1337) }), /container agent.*1337/],
    ['a pod under the proxy uid', spec(user(1337))],
  ],
  InvalidAnnotation: [['invalid ports', annotated('inbound-ports-exclude', '8081,http,70000'), /"http", "70000"/]],
  VolumeNameTaken: [
    ['a volume of the user with our name', spec(emptyDir('rossoctl-spiffe-socket')), /rossoctl-spiffe-socket/],
    [
      'an init container that mounts an injected volume',
      spec({ initContainers: [{ name: 'x', ...mounts('rossoctl-work') }] }),
      /container x .*spec\.initContainers\[0\]\.volumeMounts\[0\]/,
    ],
    ...privateVolumes.map(
      (name): Row => [
        `a container that mounts ${name}`,
        pod({ container: mounts('own', name) }),
        new RegExp(`agent mounts ${name} \\(spec\\.containers\\[0\\]\\.volumeMounts\\[1\\]\\).*take the mount out`),
      ],
    ),
  ],
  InvalidPod: [
    ['a pod without containers', spec({ containers: [] }), /spec.containers is empty/],
    ['a label that is not a string', pod({ labels: { a: 1 as never } }), /metadata.labels\["a"\].*quotes/],
    ['text for a boolean', spec({ shareProcessNamespace: 'yes' }), /spec\.shareProcessNamespace must be true or false/],
  ],
};

for (const [kind, byReason] of Object.entries({ mutate, allow, deny })) {
  for (const [reason, rows] of Object.entries(byReason)) {
    for (const [what, parts, note = /./] of rows) {
      test(`${what} → ${kind} ${reason}`, () => {
        const { decision, steps } = judged(parts);
        assert.deepEqual([decision.kind, decision.reason], [kind, reason]);
        assert.match(decision.note, note);
        assert.ok(steps.slice(0, -1).every(({ passed }) => passed));
      });
    }
  }
}

test('the fallback for a broken layer is an admission warning', () => {
  const sentence = `${problem.message}; until this is fixed, new pods are built from its last good values`;
  const { decision } = judged({ layers: { ...layers(), fallbacks: [sentence] } });
  assert.deepEqual([decision.kind, decision.warnings], ['mutate', [sentence]]);
});

test('an invalid layer without last good values admits a pod whose template was hashed without it, with a warning', () => {
  const rest = layers({}, { identity: { realm: 'below' } });
  const given = (hash: string) => ({
    layers: { ...rest, problems: [problem] },
    pod: agentPod({ annotations: { 'rossoctl.io/config-hash': hash } }),
  });
  const { decision } = judged(given(configHash(rest, 'agent')));
  assert.deepEqual([decision.kind, decision.warnings], ['mutate', [problem.message]]);
  assert.equal(judged(given(configHash(layers(), 'agent'))).decision.reason, 'ConfigInvalid', 'it had set something');
});
