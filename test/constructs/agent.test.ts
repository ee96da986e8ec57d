/** Agent and Tool: golden files of their objects, and invariants for any props. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { JsonPatch, Yaml } from 'cdk8s';
import { Agent, type AgentProps, Tool } from '../../constructs/index.ts';
import { assertGolden } from './golden.ts';
import { one, type Synthesized, synthesized, testRefusedProps } from './synthesized.ts';

const agent = (props: Partial<AgentProps> = {}, id = 'agent') =>
  synthesized((chart) => new Agent(chart, id, { name: 'weather', image: 'example.test/weather:1', ...props }));

const full: Partial<AgentProps> = {
  namespace: 'team1',
  imagePullPolicy: 'Always',
  port: 9000,
  kind: 'StatefulSet',
  replicas: 2,
  protocols: ['a2a', 'mcp'],
  command: ['python'],
  args: ['-m', 'agent'],
  env: { MODEL: 'small' },
  envFromSecrets: ['model-key'],
  resources: { requests: { cpu: '1' }, limits: { memory: '1Gi' } },
  healthPath: '/healthz',
  user: 1000,
  writableRoot: true,
  serviceAccountName: 'shared',
  labels: { team: 'weather' },
  runtime: { mtlsMode: 'strict', skills: ['forecast', 'history'] },
  card: { syncPeriod: '1m', identityBinding: { scope: 'workload' } },
};

test('golden: an agent with nothing but a name and an image', () => {
  assertGolden('agent-minimal.yaml', Yaml.stringify(...agent()));
});

test('golden: an agent with the props of its container and enrolment', () => {
  assertGolden('agent-full.yaml', Yaml.stringify(...agent(full)));
});

test('golden: a tool', () => {
  const objects = synthesized((chart) => new Tool(chart, 'tool', { name: 'search', image: 'example.test/search:1' }));
  assertGolden('tool.yaml', Yaml.stringify(...objects));
});

const workload = (objects: readonly Synthesized[]) =>
  objects.find(({ kind }) => kind === 'Deployment' || kind === 'StatefulSet') ?? assert.fail('no workload');

for (const [what, props] of [
  ['minimal', {}],
  ['full', full],
] as const) {
  test(`${what}: Service and workload select the pods' own labels, whatever the construct's id`, () => {
    const objects = agent(props);
    const { selector, template } = workload(objects)['spec'];
    for (const wanted of [selector.matchLabels, one(objects, 'Service')['spec'].selector]) {
      assert.deepEqual(wanted, { 'app.kubernetes.io/name': 'weather' });
      for (const [key, value] of Object.entries(wanted)) assert.equal(template.metadata.labels[key], value);
    }
    assert.deepEqual(agent(props, 'another-id'), objects);
  });

  test(`${what}: no managed-by label and no operator-owned field is written`, () => {
    const { metadata, spec } = workload(agent(props)) as Synthesized & { spec: { template: Synthesized } };
    for (const { labels = {}, annotations = {} } of [metadata, spec.template.metadata]) {
      assert.equal(labels['app.kubernetes.io/managed-by'], undefined);
      assert.equal(labels['rossoctl.io/type'], undefined);
      assert.equal(annotations['rossoctl.io/config-hash'], undefined);
    }
  });
}

test('replicas are left to an autoscaler unless they are set', () => {
  assert.equal('replicas' in workload(agent())['spec'], false);
});

test('an AgentCard is rendered only on request, under the name that the operator would give it', () => {
  const cards = (props: Partial<AgentProps>) => agent(props).filter(({ kind }) => kind === 'AgentCard');
  assert.deepEqual(cards({}), []);
  assert.deepEqual(cards({ card: false }), []);
  const targetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather' };
  const [plain] = cards({ card: true });
  assert.equal(plain?.metadata.name, 'weather-deployment-card');
  assert.deepEqual(plain?.['spec'], { targetRef });
  assert.deepEqual(cards({ card: { syncPeriod: '1m' } })[0]?.['spec'], { targetRef, syncPeriod: '1m' });
  assert.ok('protocol.rossoctl.io/a2a' in (workload(agent({ card: true })).metadata.labels ?? {}));
});

test('every operator-owned label key is refused', () => {
  for (const key of ['injected', 'defaults-hash', 'keycloak-client-credentials-secret-name', 'config-hash']) {
    const says = new RegExp(`sets rossoctl\\.io/${key} on its pod template: remove it, the operator sets it`);
    assert.throws(() => agent({ labels: { [`rossoctl.io/${key}`]: 'x' } }), says);
  }
  const managedBy = { 'app.kubernetes.io/managed-by': 'rossoctl-operator' };
  assert.throws(() => agent({ labels: managedBy }), /sets app\.kubernetes\.io\/managed-by on its metadata: remove it/);
});

test('another tool may set managed-by on the workload', () => {
  const [label, helm] = ['app.kubernetes.io/managed-by', 'Helm'];
  assert.equal(workload(agent({ labels: { [label]: helm } })).metadata.labels?.[label], helm);
});

test('two agents of different names live in one chart', () => {
  const objects = synthesized((chart) => {
    new Agent(chart, 'a', { name: 'a', image: 'i' });
    new Agent(chart, 'b', { name: 'b', image: 'i' });
  });
  assert.equal(objects.length, 8);
});

test('all objects take the chart’s namespace', () => {
  const objects = synthesized((chart) => new Agent(chart, 'a', { name: 'a', image: 'i' }), { namespace: 'team1' });
  assert.deepEqual(new Set(objects.map(({ metadata }) => metadata.namespace)), new Set(['team1']));
});

test('without a name, the construct’s id is the name of everything', () => {
  const unnamed = synthesized((chart) => {
    assert.equal(new Agent(chart, 'weather', { image: 'example.test/weather:1' }).name, 'weather');
  });
  assert.deepEqual(unnamed, agent());
});

test('refused: two agents with one name', () => {
  const twice = () =>
    synthesized((chart) => {
      new Agent(chart, 'a', { name: 'weather', image: 'i' });
      new Agent(chart, 'b', { name: 'weather', image: 'i' });
    });
  assert.throws(twice, /Deployment weather already has an AgentRuntime/);
});

testRefusedProps('Agent', agent, [
  [
    { runtime: { type: 'tool' }, card: true },
    /runtime\.type: is set by the construct: use Agent for an agent, Tool for a tool/,
  ],
  [
    { card: { target: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'w' } } },
    /card\.target: is set by the construct; leave it out/,
  ],
  [{ labels: { 'rossoctl.io/type': 'agent' } }, /sets rossoctl\.io\/type on its metadata/],
  [{ name: '1weather' }, /\[test\/agent\] name: "1weather" is not allowed/],
  [{ name: 'a.b' }, /name: "a\.b" is not allowed; .*beginning with a letter/],
  [{ name: '' }, /name: "" is not allowed/],
  [{ name: 'a'.repeat(64) }, /name: "a+" is not allowed; must be text of 1 to 63/],
  [{ name: 'a'.repeat(53), kind: 'StatefulSet' }, /name: has 53 characters; a StatefulSet's name has at most 52/],
  [{ image: '' }, /\[test\/agent\] image: "" is not allowed; must be text .*Image reference/],
  [{ image: undefined }, /image: is missing; must be text .*Image reference/],
  [{ image: 'registry.example/undefined' }, /image: .* ends in undefined: it was probably built from a variable/],
  [{ port: 0 }, /\[test\/agent\] port: 0 is not allowed; must be a whole number from 1 to 65535/],
  [{ port: 65536 }, /port: 65536 is not allowed/],
  [{ port: '80' }, /port: "?80"? is a string; write 80 without quotes/],
  [{ replicas: -1 }, /replicas: -1 is not allowed/],
  [{ user: 0 }, /user: 0 is root, .*choose another number, for example 1000/],
  [{ user: 1337 }, /user: 1337 is the proxy's own user, .*choose another number/],
  [{ kind: 'Job' }, /kind: "Job" is not allowed; must be one of Deployment/],
  [{ namespace: 'Team 1' }, /namespace: "Team 1" is not allowed/],
  [{ serviceAccountName: 'a b' }, /serviceAccountName: "a b" is not allowed/],
  [
    { labels: { 'app.kubernetes.io/name': 'x' } },
    /labels\.app\.kubernetes\.io\/name: is reserved for the agent's name, which selects its pods; remove the label, or set name/,
  ],
  [{ labels: { team: 'a b' } }, /labels\.team: "a b" is not allowed/],
  [{ env: { A: 1 } }, /env\.A: 1 is a number; write it in quotes/],
  [{ imagePullPolice: 'Never' }, /imagePullPolice: unknown key; did you mean imagePullPolicy\?/],
  [
    { runtime: { mtlsMode: 'on' } },
    /\[test\/agent\/runtime\] mtlsMode: "on" is not allowed; must be one of disabled, permissive, strict/,
  ],
  [{ card: '1m' }, /\[test\/agent\] card: "1m" is not allowed; must be true, false, or a section such as/],
  [{ card: { syncPeriod: '1s' } }, /\[test\/agent\/card\] syncPeriod: 1s is too short; the shortest is 5s/],
  [{ card: true, protocols: [] }, /\[test\/agent\] card: needs a protocol, but protocols is empty; list one/],
]);

const refused: readonly (readonly [what: string, act: () => unknown, says: RegExp])[] = [
  [
    'an id that can be no name, without a name',
    () => synthesized((chart) => new Agent(chart, 'Weather 1', { image: 'i' })),
    /^Error: \[test\/Weather 1\] name: the construct's id "Weather 1" is not allowed; must .*; set name, or change the id$/,
  ],
  [
    'a card of a tool',
    () => synthesized((chart) => new Tool(chart, 'tool', { image: 'i', card: true })),
    /\[test\/tool\] card: is only for agents, because tools have no card; leave it out, or use Agent/,
  ],
  [
    'no props at all',
    () => synthesized((chart) => new Agent(chart, 'agent', undefined as unknown as AgentProps)),
    /\[test\/agent\] image: is missing/,
  ],
];
for (const [what, act, says] of refused) {
  test(`refused: ${what}`, () => {
    assert.throws(act, says);
  });
}

test('the preStop sleep is dropped if it would use up a patched grace period', () => {
  const sleeps = (seconds: number): boolean => {
    const patch = JsonPatch.add('/spec/template/spec/terminationGracePeriodSeconds', seconds);
    const objects = synthesized((chart) => new Agent(chart, 'a', { image: 'a:1' }).workload.addJsonPatch(patch));
    return JSON.stringify(objects).includes('lifecycle');
  };
  assert.deepEqual([0, 1, 5, 6, 600].map(sleeps), [false, false, false, true, true]);
});
