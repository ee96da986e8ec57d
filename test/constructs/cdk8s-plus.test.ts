/** cdk8s-plus in both directions: its workloads given to Agent, and an Agent's objects in its words. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { ApiObject, type Chart, Size } from 'cdk8s';
import * as kplus from 'cdk8s-plus-28';
import * as kplus33 from 'cdk8s-plus-33';
import { PlusService, PlusWorkload, plusFor } from '../../constructs/cdk8s-plus.ts';
import { Agent, type AgentProps, type AgentWorkloadProps, Tool } from '../../constructs/index.ts';
import { plusPackages } from '../../constructs/plus/installed.ts';
import manifest from '../../package.json' with { type: 'json' };
import { one, type Synthesized, synthesized } from './synthesized.ts';

const metadata = { name: 'billing', namespace: 'team1' };
const containers = [{ image: 'b:1', portNumber: 9000 }];
const deployment = (chart: Chart, props: kplus.DeploymentProps = {}) =>
  new kplus.Deployment(chart, 'own', { metadata, containers, ...props });
const names = (objects: readonly Synthesized[]) =>
  objects.map(({ kind, metadata: { namespace, name } }) => `${kind} ${namespace}/${name}`).sort();

test('a given workload gets a protocol, an account, the scheduling gate, a Service and an AgentRuntime, and no other change', () => {
  const objects = synthesized((chart) => {
    const workload = deployment(chart);
    const agent = new Agent(chart, 'a', { workload, runtime: { skills: ['pay'] }, card: true });
    assert.equal(agent.workload, ApiObject.of(workload));
    assert.equal(agent.serviceAccountName, 'billing');
  });
  assert.deepEqual(names(objects), [
    'AgentCard team1/billing-deployment-card',
    ...['AgentRuntime', 'Deployment', 'Service', 'ServiceAccount'].map((kind) => `${kind} team1/billing`),
  ]);
  const [{ spec } = assert.fail()] = synthesized(deployment);
  spec.template.spec.serviceAccountName = 'billing';
  spec.template.spec.schedulingGates = [{ name: 'rossoctl.io/protection' }];
  assert.deepEqual(one(objects, 'Deployment')['spec'], spec);
  assert.deepEqual(one(objects, 'Deployment').metadata, {
    ...metadata,
    labels: { 'protocol.rossoctl.io/a2a': '' },
    annotations: { 'rossoctl.io/skills': '["pay"]' },
  });
  assert.deepEqual(one(objects, 'Service')['spec'], {
    selector: spec.selector.matchLabels,
    ports: [{ name: 'a2a', port: 9000, targetPort: 9000, protocol: 'TCP', appProtocol: 'http' }],
  });
});

test('a given workload keeps its own account and Service', () => {
  const objects = synthesized((chart) => {
    const serviceAccount = kplus.ServiceAccount.fromServiceAccountName(chart, 'account', 'mine');
    const workload = new kplus.StatefulSet(chart, 'own', { metadata, containers, serviceAccount });
    const tool = new Tool(chart, 'a', { workload, service: workload.service });
    assert.deepEqual([tool.serviceAccountName, tool.service.name], ['mine', workload.service.name]);
  });
  assert.deepEqual(objects.map(({ kind }) => kind).sort(), ['AgentRuntime', 'Service', 'StatefulSet']);
});

test('of several ports, the Service takes the one that is asked for, else the one named a2a', () => {
  const ports = [{ number: 1 }, { number: 2, name: 'http' }, { number: 3, name: 'a2a' }];
  const portWith = (props: Partial<AgentWorkloadProps>) => {
    const workload = (chart: Chart) => deployment(chart, { containers: [{ image: 'b:1', ports }] });
    const objects = synthesized((chart) => new Agent(chart, 'a', { workload: workload(chart), ...props }));
    return one(objects, 'Service')['spec'].ports[0].targetPort;
  };
  assert.deepEqual([portWith({}), portWith({ port: 1 })], [3, 1]);
});

const refused: readonly (readonly [what: string, props: (chart: Chart) => object, says: RegExp])[] = [
  ['a Job', (chart) => ({ workload: new kplus.Job(chart, 'j', { containers }) }), /workload: .*with AgentRuntime/],
  ['a reference', () => ({ workload: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' } }), /be a construct/],
  ['an image too', (chart) => ({ workload: deployment(chart), image: 'i' }), /image: .*set it on the given workload/],
  ['no port', (chart) => ({ workload: deployment(chart, { containers: [{ image: 'i' }] }) }), /port: is missing/],
  ['no labels to select', (chart) => ({ workload: deployment(chart, { select: false }) }), /has no matchLabels/],
  [
    'a name that no Service can have',
    (chart) => ({ workload: deployment(chart, { metadata: { name: 'a.b' } }) }),
    /name: is missing, and the workload's name a\.b is not valid for a Service/,
  ],
  [
    'a Service in another namespace',
    (chart) => ({ workload: deployment(chart), service: new kplus.Service(chart, 's') }),
    /service: is not in the namespace of Deployment billing/,
  ],
];
for (const [what, props, says] of refused) {
  test(`refused with a given workload: ${what}`, () => {
    assert.throws(() => synthesized((chart) => new Agent(chart, 'a', props(chart) as AgentWorkloadProps)), says);
  });
}

const weather = (extend: (agent: Agent, chart: Chart) => unknown, props: Partial<AgentProps> = {}) =>
  synthesized((chart) => extend(new Agent(chart, 'weather', { image: 'w:1', namespace: 'team1', ...props }), chart));
const selector = { matchLabels: { 'app.kubernetes.io/name': 'weather' } };

for (const kind of ['Deployment', 'StatefulSet'] as const) {
  test(`a ${kind} in the words of cdk8s-plus stays as it is, and an autoscaler finds it`, () => {
    const plain = weather(() => {}, { kind });
    const objects = weather(
      (agent, chart) => {
        assert.equal(PlusService.of(agent), PlusService.of(agent));
        assert.equal(PlusWorkload.of(agent), PlusWorkload.of(agent));
        new kplus.HorizontalPodAutoscaler(chart, 'scale', { target: PlusWorkload.of(agent), maxReplicas: 5 });
      },
      { kind },
    );
    const scaler = one(objects, 'HorizontalPodAutoscaler');
    assert.deepEqual(scaler['spec'].scaleTargetRef, { apiVersion: 'apps/v1', kind, name: 'weather' });
    assert.deepEqual(
      objects.filter((each) => each !== scaler),
      plain,
    );
  });
}

test('an autoscaler refuses an agent with fixed replicas', () => {
  const scaled = (agent: Agent, chart: Chart) =>
    new kplus.HorizontalPodAutoscaler(chart, 'scale', { target: PlusWorkload.of(agent), maxReplicas: 5 });
  assert.throws(() => weather(scaled, { replicas: 2 }), /cannot have a fixed number of replicas \(2\)/);
});

test('an Ingress is in the agent’s namespace and leads to its Service, which takes further ports', () => {
  const objects = weather((agent) => {
    const service = PlusService.of(agent);
    service.exposeViaIngress('/a');
    service.exposeViaIngress('/b');
    service.bind(9090, { name: 'metrics' });
    service.selectLabel('example.com/track', 'stable');
  });
  const ingress = one(objects, 'Ingress', 'weather');
  assert.equal(ingress.metadata.namespace, 'team1');
  const backend = { service: { name: 'weather', port: { number: 8080 } } };
  assert.deepEqual(ingress['spec'].rules[0].http.paths[1], { path: '/b', pathType: 'Prefix', backend });
  const { ports, selector: labels } = one(objects, 'Service')['spec'];
  assert.deepEqual(ports[1], { name: 'metrics', port: 9090 });
  assert.deepEqual(labels, { ...selector.matchLabels, 'example.com/track': 'stable' });
});

test('the workload’s own Ingress is in the agent’s namespace too', () => {
  const objects = weather((agent) => PlusWorkload.of(agent).exposeViaIngress('/a'));
  assert.equal(one(objects, 'Ingress').metadata.namespace, 'team1');
});

test('the ports of a pod template keep their protocols', () => {
  const ports = [8080, 8125].map((containerPort) => ({ containerPort, protocol: 'UDP' }));
  const props = { podTemplate: { spec: { containers: [{ name: 'agent', ports }] } } };
  assert.deepEqual(
    weather((agent) => PlusWorkload.of(agent), props),
    weather(() => {}, props),
  );
});

test('scheduling, volumes, variables and labels are added to those of the props', () => {
  const spot = { key: 'spot', operator: 'Exists' } as const;
  const objects = weather(
    (agent, chart) => {
      const { scheduling, container, podMetadata } = PlusWorkload.of(agent);
      const secret = kplus.Secret.fromSecretName(chart, 'keys', 'keys');
      scheduling.tolerate(kplus.Node.tainted(kplus.NodeTaintQuery.exists('gpu')));
      scheduling.spread({ topology: kplus.Topology.ZONE });
      container.mount('/keys', kplus.Volume.fromSecret(chart, 'v', secret));
      container.mount('/cache', kplus.Volume.fromEmptyDir(chart, 'e', 'cache', { sizeLimit: Size.mebibytes(8) }));
      container.env.addVariable('KEY', secret.envValue('key'));
      podMetadata.addLabel('track', 'stable');
    },
    { tolerations: [spot] },
  );
  const { metadata: pod, spec } = one(objects, 'Deployment')['spec'].template;
  assert.deepEqual(pod.labels, { ...selector.matchLabels, 'protocol.rossoctl.io/a2a': '', track: 'stable' });
  assert.deepEqual(spec.tolerations, [spot, { key: 'gpu', operator: 'Exists' }]);
  assert.deepEqual(spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution, [
    { labelSelector: selector, namespaces: ['team1'], topologyKey: 'topology.kubernetes.io/zone' },
  ]);
  assert.deepEqual(spec.volumes.slice(1), [
    { name: 'secret-keys', secret: { secretName: 'keys' } },
    { name: 'cache', emptyDir: { sizeLimit: '8Mi' } },
  ]);
  assert.deepEqual(spec.containers[0].volumeMounts[1], { name: 'secret-keys', mountPath: '/keys' });
  assert.deepEqual(spec.containers[0].env[1], {
    name: 'KEY',
    valueFrom: { secretKeyRef: { name: 'keys', key: 'key' } },
  });
});

test('connections select the agent’s pods and port, and grants its account', () => {
  const objects = weather((agent, chart) => {
    const workload = PlusWorkload.of(agent);
    workload.connections.allowFrom(kplus.NetworkPolicyIpBlock.ipv4(chart, 'office', '10.0.0.0/8'));
    new kplus.ConfigMap(chart, 'prompts', { metadata: { namespace: 'team1' } }).permissions.grantRead(workload);
  });
  const { podSelector, ingress } = one(objects, 'NetworkPolicy')['spec'];
  assert.deepEqual([podSelector, ingress[0].ports], [selector, [{ port: 8080, protocol: 'TCP' }]]);
  assert.equal(one(objects, 'RoleBinding')['subjects'][0].name, 'weather');
});

test('what could not take effect is refused', () => {
  assert.throws(() => weather((agent) => PlusWorkload.of(agent).select()), /selected by the agent's name/);
  assert.throws(() => weather((agent) => PlusService.of(agent).select()), /narrow that with selectLabel/);
  assert.throws(() => weather((agent) => PlusService.of(agent).bind(1)), /port 1 needs a name/);
  const given = (chart: Chart) => PlusWorkload.of(new Agent(chart, 'a', { workload: deployment(chart) }));
  assert.throws(() => synthesized(given), /was created with the prop workload: use that workload directly/);
});

test('plusFor builds on the release that it is given, and release 28 is preferred where several are installed', () => {
  const current = plusFor(kplus33);
  const objects = synthesized((chart) => {
    const agent = new Agent(chart, 'weather', { image: 'w:1', namespace: 'team1' });
    const target = current.PlusWorkload.of(agent);
    assert.ok(target instanceof kplus33.Deployment && target instanceof current.PlusWorkload);
    new kplus33.HorizontalPodAutoscaler(chart, 'scale', { target, maxReplicas: 5 });
    current.PlusService.of(agent).exposeViaIngress('/weather');
  });
  assert.equal(one(objects, 'HorizontalPodAutoscaler')['spec'].scaleTargetRef.name, 'weather');
  assert.equal(one(objects, 'Ingress')['spec'].rules[0].http.paths[0].backend.service.name, 'weather');
  assert.equal(plusFor({ ...kplus }).PlusWorkload, PlusWorkload);
  assert.throws(() => plusFor(kplus.Deployment as never), /needs a whole release/);
});

test('every release that is looked for is an optional peer', () => {
  const optional = Object.keys(manifest.peerDependenciesMeta).filter((name) => name.startsWith('cdk8s-plus'));
  assert.deepEqual(plusPackages.toSorted(), optional.toSorted());
});

for (const [release, plus] of Object.entries({ 28: kplus, 33: kplus33 as unknown as typeof kplus })) {
  test(`env takes every EnvValue of release ${release}, and renders it as cdk8s-plus does`, () => {
    const variables = (chart: Chart) => ({
      KEY: plus.Secret.fromSecretName(chart, 'secret', 'openai').envValue('api-key'),
      URL: plus.EnvValue.fromConfigMap(plus.ConfigMap.fromConfigMapName(chart, 'map', 'urls'), 'a', { optional: true }),
      POD: plus.EnvValue.fromFieldRef(plus.EnvFieldPaths.POD_NAME),
      GREETING: plus.EnvValue.fromValue('I am $(POD)'),
      MEMORY: plus.EnvValue.fromResource(plus.ResourceFieldPaths.MEMORY_LIMIT, { divisor: '1Mi' }),
    });
    const envOf = (build: (chart: Chart) => unknown) =>
      one(synthesized(build), 'Deployment')['spec'].template.spec.containers[0].env;
    const ours = envOf((chart) => new Agent(chart, 'a', { image: 'a:1', env: variables(chart) }));
    const theirs = envOf(
      (chart) => new plus.Deployment(chart, 'a', { containers: [{ image: 'a:1', envVariables: variables(chart) }] }),
    );
    assert.deepEqual(ours, [{ name: 'PORT', value: '8080' }, ...theirs]);
  });
}

test('a source that cdk8s-plus does not make is refused', () => {
  const env = { KEY: { valueFrom: { vault: 'a' } } };
  assert.throws(() => synthesized((chart) => new Agent(chart, 'a', { image: 'a:1', env })), /env\.KEY/);
});
