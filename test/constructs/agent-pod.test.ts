/** What the props of Agent and Tool add to the pod, and how a piece of pod template is merged. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { JsonPatch, Lazy } from 'cdk8s';
import { Agent, type AgentProps } from '../../constructs/index.ts';
import { member } from '../../runtime/encoding/json.ts';
import { one, synthesized, testRefusedProps } from './synthesized.ts';

const templateOf = (props: Partial<AgentProps>) =>
  one(
    synthesized((chart) => new Agent(chart, 'a', { image: 'a:1', ...props })),
    'Deployment',
  )['spec'].template;

const piece = (spec: object) => ({ podTemplate: { spec } });
const own = (container: object) => piece({ containers: [{ name: 'agent', ...container }] });
const [tmp, tmpMount] = [
  { name: 'tmp', emptyDir: {} },
  { name: 'tmp', mountPath: '/tmp' },
];
const port = { name: 'PORT', value: '8080' };
const [gpu, spot] = [{ key: 'nvidia.com/gpu', operator: 'Exists' } as const, { key: 'spot', value: 'yes' }];
const spread = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' };

/** The path is below the pod's spec; `agent` stands for its container. */
const rows: readonly (readonly [what: string, props: Partial<AgentProps>, path: string, expected: unknown])[] = [
  ['pull secrets', { imagePullSecrets: ['regcred'] }, 'imagePullSecrets', [{ name: 'regcred' }]],
  ['a priority class', { priorityClassName: 'high' }, 'priorityClassName', 'high'],
  ['no variables for Services', { enableServiceLinks: false }, 'enableServiceLinks', false],
  ['variables for Services as Kubernetes decides', {}, 'enableServiceLinks', undefined],
  [
    'a time to drain delays SIGTERM',
    { drainSeconds: 600 },
    'agent.lifecycle',
    { preStop: { sleep: { seconds: 600 } } },
  ],
  ['the grace period covers the time to drain', { drainSeconds: 600 }, 'terminationGracePeriodSeconds', 625],
  ['the grace period stays unset without one', {}, 'terminationGracePeriodSeconds', undefined],
  [
    'a longer grace period is kept',
    { drainSeconds: 600, ...piece({ terminationGracePeriodSeconds: 900 }) },
    'terminationGracePeriodSeconds',
    900,
  ],
  ['a node selector', { nodeSelector: { accelerator: 'l4' } }, 'nodeSelector', { accelerator: 'l4' }],
  [
    'a spread constraint counts the agent’s pods',
    { topologySpreadConstraints: [spread] },
    'topologySpreadConstraints',
    [{ ...spread, labelSelector: { matchLabels: { 'app.kubernetes.io/name': 'a' } } }],
  ],
  [
    'variables from keys',
    { env: { A: { secret: 's', key: 'k' }, B: { configMap: 'c', key: 'k', optional: true } } },
    'agent.env',
    [
      port,
      { name: 'A', valueFrom: { secretKeyRef: { name: 's', key: 'k' } } },
      { name: 'B', valueFrom: { configMapKeyRef: { name: 'c', key: 'k', optional: true } } },
    ],
  ],
  [
    'a variable comes after those that it refers to',
    { env: { A: '$(C)$(NONE)', B: '$$(D)', C: '$(A)', D: '$(PORT)' } },
    'agent.env',
    [
      port,
      ...Object.entries({ C: '$(A)', A: '$(C)$(NONE)', B: '$$(D)', D: '$(PORT)' }).map(([name, value]) => ({
        name,
        value,
      })),
    ],
  ],
  [
    'Secrets come after ConfigMaps, and so win',
    { envFromSecrets: ['s'], envFromConfigMaps: ['c'] },
    'agent.envFrom',
    [{ configMapRef: { name: 'c' } }, { secretRef: { name: 's' } }],
  ],
  [
    'a volume is declared',
    { volumes: [{ name: 'v', mountPath: '/v', secret: 's' }] },
    'volumes',
    [tmp, { name: 'v', secret: { secretName: 's' } }],
  ],
  [
    'a volume takes the place of /tmp',
    { volumes: [{ name: 'v', mountPath: '/tmp', persistentVolumeClaim: 'c', subPath: 'a' }] },
    'agent.volumeMounts',
    [{ name: 'v', mountPath: '/tmp', subPath: 'a' }],
  ],
  [
    'sections are merged',
    piece({ securityContext: { fsGroup: 7 } }),
    'securityContext',
    { fsGroup: 7, runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  ],
  ['lists grow', { tolerations: [gpu], ...piece({ tolerations: [spot, gpu] }) }, 'tolerations', [gpu, spot]],
  ['arguments are replaced', { args: ['a'], ...own({ args: ['b', 'b'] }) }, 'agent.args', ['b', 'b']],
  [
    'a variable is replaced whole',
    own({ env: [{ name: 'PORT', valueFrom: { fieldRef: { fieldPath: 'x' } } }] }),
    'agent.env',
    [{ name: 'PORT', valueFrom: { fieldRef: { fieldPath: 'x' } } }],
  ],
  [
    'a volume is replaced whole',
    piece({ volumes: [{ name: 'tmp', ephemeral: {} }] }),
    'volumes',
    [{ name: 'tmp', ephemeral: {} }],
  ],
  [
    'a mount is added',
    own({ volumeMounts: [{ name: 'tmp', mountPath: '/home' }] }),
    'agent.volumeMounts',
    [tmpMount, { name: 'tmp', mountPath: '/home' }],
  ],
  [
    'ports differ by protocol',
    own({ ports: [{ containerPort: 8080 }, { containerPort: 8080, protocol: 'UDP' }] }),
    'agent.ports',
    [
      { name: 'a2a', containerPort: 8080, protocol: 'TCP' },
      { containerPort: 8080, protocol: 'UDP' },
    ],
  ],
  [
    'a probe keeps one handler, and its times',
    own({ startupProbe: { grpc: { port: 1 } } }),
    'agent.startupProbe',
    { grpc: { port: 1 }, periodSeconds: 2, failureThreshold: 60 },
  ],
  [
    'a hook keeps one handler',
    own({ lifecycle: { preStop: { exec: { command: ['x'] } } } }),
    'agent.lifecycle',
    { preStop: { exec: { command: ['x'] } } },
  ],
  ['a short grace period ends the sleep', piece({ terminationGracePeriodSeconds: 3 }), 'agent.lifecycle', undefined],
  ['null removes', own({ startupProbe: null }), 'agent.startupProbe', undefined],
  ['the directive removes a section', own({ startupProbe: { $patch: 'delete' } }), 'agent.startupProbe', undefined],
  ['the directive removes an entry', own({ env: [{ name: 'PORT', $patch: 'delete' }] }), 'agent.env', []],
  ['a lazy value is resolved', piece({ hostname: Lazy.any({ produce: () => 'late' }) }), 'hostname', 'late'],
];
for (const [what, props, path, expected] of rows) {
  test(`the pod: ${what}`, () => {
    const before = JSON.stringify(props);
    const { spec } = templateOf(props);
    assert.deepEqual(member({ ...spec, agent: spec.containers[0] }, ...path.split('.')), expected);
    assert.equal(JSON.stringify(props), before);
  });
}

test('a piece adds containers after the agent’s, and labels and annotations to its own', () => {
  const cache = { name: 'cache', image: 'c:1' };
  const metadata = { labels: { exec: 'x' }, annotations: { 'prometheus.io/scrape': 'true' } };
  const [plain, merged] = [templateOf({}), templateOf({ podTemplate: { metadata, spec: { containers: [cache] } } })];
  assert.deepEqual(merged.spec.containers, [...plain.spec.containers, cache]);
  assert.deepEqual(merged.metadata, { ...metadata, labels: { ...plain.metadata.labels, exec: 'x' } });
});

test('JSON patches come after the piece', () => {
  const objects = synthesized((chart) => {
    const { workload } = new Agent(chart, 'a', { image: 'a:1', ...piece({ hostname: 'piece' }) });
    workload.addJsonPatch(JsonPatch.replace('/spec/template/spec/hostname', 'patch'));
  });
  assert.equal(one(objects, 'Deployment')['spec'].template.spec.hostname, 'patch');
});

test('by default the pod leaves to OpenShift what its restricted-v2 assigns', () => {
  assert.doesNotMatch(JSON.stringify(templateOf({})), /runAsUser|runAsGroup|fsGroup|supplementalGroups|seLinux/);
});

const volume = { name: 'v', mountPath: '/v', secret: 's' };
testRefusedProps('Agent', templateOf, [
  [{ env: { A: { secret: 's' } } }, /env\.A\.key: is missing/],
  [{ env: { A: { key: 'k' } } }, /env\.A: has no source; set exactly one of secret, configMap/],
  [{ env: { A: { secret: 's', configMap: 'c', key: 'k' } } }, /env\.A: has secret and configMap; set exactly one/],
  [{ env: { A: { valueFrom: {} } } }, /env\.A\.valueFrom: unknown key; allowed are secret, configMap, key, optional/],
  [{ env: { A: ['x'] } }, /env\.A: is a list; must be text/],
  [{ imagePullSecrets: [{ name: 'regcred' }] }, /imagePullSecrets\[0\]: is a section; must be text/],
  [{ nodeSelector: { gpu: true } }, /nodeSelector\.gpu: true is a boolean; write it in quotes/],
  [{ tolerations: [{ value: 'x' }] }, /tolerations\[0\]\.key: is missing/],
  [{ topologySpreadConstraints: [{ maxSkew: 1 }] }, /topologySpreadConstraints\[0\]\.topologyKey: is missing/],
  [{ volumes: [{ name: 'v', secret: 's' }] }, /volumes\[0\]\.mountPath: is missing/],
  [{ volumes: [{ ...volume, emptyDir: {} }] }, /volumes\[0\]: has secret and emptyDir; set exactly one/],
  [{ volumes: [{ ...volume, mountPath: 'v' }] }, /mountPath: "v" is not allowed; .*absolute path/],
  [{ volumes: [{ ...volume, subPath: 'a/../..' }] }, /subPath: .* stays in the volume/],
  [{ volumes: [{ ...volume, name: 'tmp' }] }, /volumes\[0\]\.name: tmp is the volume at \/tmp/],
  [{ volumes: [volume, { ...volume, name: 'w' }] }, /volumes\[1\]\.mountPath: is the same as in volumes\[0\]/],
  [{ podTemplate: { hostname: 'x' } }, /podTemplate\.hostname: unknown key; allowed are metadata, spec/],
  [{ podTemplate: { metadata: { labels: { 'app.kubernetes.io/name': 'x' } } } }, /is reserved for the agent's name/],
  [{ podTemplate: { metadata: { labels: { 'rossoctl.io/type': 'agent' } } } }, /the operator sets it/],
  [piece({ containers: [{ name: 'a' }] }), /containers\[0\]: adds a container, which needs an image; .* name it agent/],
  [piece({ containers: { agent: {} } }), /spec\.containers: must be a list of sections, each with name/],
  [own({ env: { A: 'b' } }), /containers\[0\]\.env: must be a list of sections, each with name/],
  [own({ env: [port, port] }), /env\[1\]\.name: is the same as in .*env\[0\]/],
  [own({ $patch: 'replace' }), /containers\[0\]\.\$patch: is not supported/],
  [{ drainSeconds: 1 }, /drainSeconds: 1 .*5/],
  [
    { drainSeconds: 60, ...piece({ terminationGracePeriodSeconds: 60 }) },
    /must be more than drainSeconds, which is 60/,
  ],
  [
    { drainSeconds: 60, ...own({ lifecycle: { preStop: { $patch: 'delete' } } }) },
    /drainSeconds: sets the preStop hook/,
  ],
  [piece({ serviceAccountName: 'x' }), /spec\.serviceAccountName: cannot be set here; use the prop/],
]);
