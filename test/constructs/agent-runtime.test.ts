/** AgentRuntime: what it renders from any kind of target, and every mistake it refuses at synthesis. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { ApiObject, type Chart } from 'cdk8s';
import * as kplus from 'cdk8s-plus-28';
import { Check } from 'typebox/schema';
import { AgentRuntime, type AgentRuntimeProps } from '../../constructs/index.ts';
import { AgentRuntimeSpec } from '../../runtime/api/agent-runtime.ts';
import { one, synthesized, testRefusedProps } from './synthesized.ts';

const reference = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather-agent' } as const;

function deployment(chart: Chart, metadata: object = {}, template: object = {}): ApiObject {
  return new ApiObject(chart, 'workload', {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'weather-agent', ...metadata },
    spec: { template: { metadata: template } },
  });
}

test('a plain reference', () => {
  const objects = synthesized((chart) => new AgentRuntime(chart, 'rt', { target: reference, type: 'agent' }));
  assert.deepEqual(objects, [
    {
      apiVersion: 'agent.rossoctl.dev/v1alpha1',
      kind: 'AgentRuntime',
      metadata: { name: 'weather-agent' },
      spec: { type: 'agent', targetRef: reference },
    },
  ]);
});

test('an ApiObject as target: the AgentRuntime takes its namespace', () => {
  const objects = synthesized((chart) => {
    const rt = new AgentRuntime(chart, 'a-first', {
      target: deployment(chart, { namespace: 'team1' }),
      type: 'tool',
      name: 'w',
    });
    assert.equal(rt.namespace, 'team1');
    assert.equal(rt.name, 'w');
    assert.deepEqual(rt.targetRef, reference);
  });
  assert.deepEqual(
    objects.map(({ kind }) => kind),
    ['AgentRuntime', 'Deployment'],
  );
  assert.equal(one(objects, 'AgentRuntime').metadata.namespace, 'team1');
});

test('a cdk8s-plus workload', () => {
  const objects = synthesized((chart) => {
    const target = new kplus.StatefulSet(chart, 'db', {
      metadata: { name: 'memory' },
      service: new kplus.Service(chart, 'svc', { ports: [{ port: 80 }] }),
      containers: [{ image: 'i', portNumber: 80 }],
    });
    new AgentRuntime(chart, 'rt', { target, type: 'agent' });
  });
  assert.deepEqual(one(objects, 'AgentRuntime')['spec'].targetRef, {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    name: 'memory',
  });
});

test('every field of the spec is a prop, and what is rendered fits the schema', () => {
  const props = {
    type: 'agent',
    authBridgeMode: 'proxy-sidecar',
    mtlsMode: 'strict',
    skills: ['forecast'],
    sidecarResources: { requests: { cpu: '200m' }, limits: { memory: '1Gi' } },
    identity: {
      spiffe: { trustDomain: 'prod.example' },
      allowedAudiences: ['a'],
      clientRegistration: {
        provider: 'keycloak',
        keycloak: { url: 'https://k.example', realm: 'r', adminCredentialsSecret: 's' },
      },
    },
    trace: { endpoint: 'otel:4317', protocol: 'grpc', sampling: { type: 'probabilistic', rate: 0.5 } },
  } satisfies Omit<AgentRuntimeProps, 'target'>;
  const objects = synthesized((chart) => new AgentRuntime(chart, 'rt', { target: reference, ...props }));
  const { spec } = one(objects, 'AgentRuntime') as unknown as { spec: unknown };
  assert.deepEqual(spec, { targetRef: reference, ...props });
  assert.ok(Check(AgentRuntimeSpec, spec));
  assert.deepEqual(Object.keys(spec as object).sort(), Object.keys(AgentRuntimeSpec.properties).sort());
});

test('its name follows the target, not the construct', () => {
  const [object] = synthesized((chart) => new AgentRuntime(chart, 'some-id', { target: reference, type: 'agent' }), {
    id: 'else',
  });
  assert.equal(object?.metadata.name, 'weather-agent');
});

test('fromName refers to an AgentRuntime that is created elsewhere', () => {
  const objects = synthesized((chart) => {
    const there = AgentRuntime.fromName(chart, 'other', 'billing', { namespace: 'team2' });
    assert.deepEqual([there.name, there.namespace], ['billing', 'team2']);
  });
  assert.deepEqual(objects, []);
});

test('the same name in another kind, group or namespace is another target', () => {
  const targets = [
    reference,
    { ...reference, kind: 'StatefulSet' },
    { ...reference, apiVersion: 'batch/v1', kind: 'Job' },
  ];
  const objects = synthesized((chart) => {
    targets.forEach(
      (target, index) => new AgentRuntime(chart, `rt-${index}`, { target, type: 'agent', name: `rt-${index}` }),
    );
    new AgentRuntime(chart, 'elsewhere', { target: reference, type: 'agent', namespace: 'team2' });
  });
  assert.equal(objects.length, 4);
});

test('a prop that is undefined is a prop that is absent', () => {
  const identity = { spiffe: undefined, allowedAudiences: ['a'] };
  const props = { target: reference, type: 'agent', mtlsMode: undefined, name: undefined, identity };
  const objects = synthesized((chart) => new AgentRuntime(chart, 'rt', props as unknown as AgentRuntimeProps));
  assert.deepEqual(one(objects, 'AgentRuntime')['spec'], {
    type: 'agent',
    targetRef: reference,
    identity: { allowedAudiences: ['a'] },
  });
});

const jobOf = (chart: Chart, spec: object) =>
  new ApiObject(chart, 'job', { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'once' }, spec });

test('a Job, suspended or not', () => {
  for (const spec of [{}, { suspend: true }, { suspend: false }]) {
    const objects = synthesized((chart) => agent(chart, 'rt', { target: jobOf(chart, spec) }));
    assert.equal(one(objects, 'AgentRuntime').metadata.name, 'once');
  }
});

const agent = (chart: Chart, id: string, props: Partial<AgentRuntimeProps>) =>
  new AgentRuntime(chart, id, { target: reference, type: 'agent', ...props });

testRefusedProps('AgentRuntime', (props) => synthesized((chart) => agent(chart, 'rt', props)), [
  [
    { target: { ...reference, kind: 'ReplicaSet' } },
    /\[test\/rt\] target kind ReplicaSet \(apps\/v1\) is not supported: use one of Deployment \(apps\/v1\), StatefulSet/,
  ],
  [
    { target: { ...reference, apiVersion: 'example.test/v1' } },
    /target kind Deployment \(example\.test\/v1\) is not supported/,
  ],
  [
    { identity: { spiffe: { trustDomain: 'spiffe://prod.example' } } },
    /\[test\/rt\] identity\.spiffe\.trustDomain: "spiffe:\/\/prod\.example" is not allowed; .*without spiffe:\/\//,
  ],
  [{ trace: { sampling: { rat: 1 } } }, /\[test\/rt\] trace\.sampling\.rat: unknown key; did you mean rate\?/],
  [{ mtlsmode: 'strict' }, /\[test\/rt\] mtlsmode: unknown key; did you mean mtlsMode\?/],
  [{ targetRef: reference }, /\[test\/rt\] targetRef: unknown key; (allowed are target|did you mean target\?)/],
  [{ trace: { sampling: { rate: 2 } } }, /trace\.sampling\.rate: 2 is not allowed; must be a number from 0 to 1/],
  [{ trace: { endpoint: 'a b' } }, /\[test\/rt\] trace\.endpoint: "a b" is not allowed/],
  [{ authBridgeMode: 'x' }, /authBridgeMode: "x" is not/],
  [{ type: undefined }, /type: is missing; must be one of agent, tool/],
  [{ skills: ['a', 'a'] }, /skills\[1\]: "a" is listed twice; remove/],
  [
    { target: undefined },
    /\[test\/rt\] target: is missing; give the workload: a construct, or \{ apiVersion, kind, name \}/,
  ],
  [{ target: { apiVersion: 'apps/v1', name: 'a' } }, /\[test\/rt\] target\.kind: is missing; must be text/],
  [{ target: { ...reference, name: 'A b' } }, /\[test\/rt\] target\.name: "A b" is not allowed/],
  [{ name: 'A_b' }, /\[test\/rt\] name: "A_b" is not allowed/],
  [{ namespace: 'a.b' }, /namespace: "a\.b" is not allowed/],
]);

const refused: readonly (readonly [what: string, build: (chart: Chart) => void, says: RegExp])[] = [
  [
    'a second runtime for a target',
    (chart) => [
      agent(chart, 'one', {}),
      agent(chart, 'two', { name: 'other', target: { ...reference, apiVersion: 'apps/v2' } }),
    ],
    /\[test\/two\] Deployment weather-agent already has an AgentRuntime at test\/one: remove one/,
  ],
  [
    'the type label on the workload',
    (chart) => agent(chart, 'rt', { target: deployment(chart, { labels: { 'rossoctl.io/type': 'agent' } }) }),
    /Deployment weather-agent sets rossoctl\.io\/type on its metadata: remove it, the operator sets it/,
  ],
  [
    'the type label on the pod template',
    (chart) => agent(chart, 'rt', { target: deployment(chart, {}, { labels: { 'rossoctl.io/type': 'agent' } }) }),
    /sets rossoctl\.io\/type on its pod template/,
  ],
  [
    'the hash on the pod template',
    (chart) =>
      agent(chart, 'rt', { target: deployment(chart, {}, { annotations: { 'rossoctl.io/config-hash': 'x' } }) }),
    /sets rossoctl\.io\/config-hash on its pod template/,
  ],
  [
    'no props at all',
    (chart) => new AgentRuntime(chart, 'rt', undefined as unknown as AgentRuntimeProps),
    /\[test\/rt\] target: is missing/,
  ],
  [
    'a namespace that is not the target’s',
    (chart) => agent(chart, 'rt', { target: deployment(chart, { namespace: 'team1' }), namespace: 'team2' }),
    /the target is in namespace team1, the AgentRuntime in team2: leave namespace out/,
  ],
];
for (const [what, build, says] of refused) {
  test(`refused: ${what}`, () => {
    assert.throws(() => synthesized(build), says);
  });
}
