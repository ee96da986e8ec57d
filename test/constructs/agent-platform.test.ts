/** AgentPlatform: the objects of an install, whose names and selectors depend only on its props. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { App, Chart } from 'cdk8s';
import { Construct } from 'constructs';
import { celString } from '../../constructs/admission-policies/cel.ts';
import { AgentPlatform } from '../../constructs/index.ts';
import { one, platform, type Synthesized, synthesized } from './synthesized.ts';

const container = (objects: readonly Synthesized[]) => one(objects, 'Deployment')['spec'].template.spec.containers[0];

test('names and selectors survive another chart id and a level of nesting', () => {
  const deeper = (id: string, depth: number): readonly Synthesized[] => {
    const chart = new Chart(new App(), id);
    let scope: Construct = chart;
    for (let level = 0; level < depth; level++) scope = new Construct(scope, `level-${level}`);
    const made = new AgentPlatform(scope, `platform-of-${id}`, {
      image: 'i',
      watch: { kind: 'namespaced', namespaces: ['team1'] },
      config: { spiffe: { trustDomain: 'x.example' } },
      featureGates: { injectTools: true },
    });
    made.watchNamespace('team2');
    return chart.toJson() as readonly Synthesized[];
  };
  const key = ({ kind, metadata }: Synthesized) => `${kind}/${metadata.namespace ?? ''}/${metadata.name}`;
  const sorted = (objects: readonly Synthesized[]) => [...objects].sort((a, b) => (key(a) < key(b) ? -1 : 1));
  assert.deepEqual(sorted(deeper('one', 0)), sorted(deeper('quite-another', 3)));
});

test('a namespace on the chart moves no object', () => {
  const build = (chart: Chart) => new AgentPlatform(chart, 'rossoctl', { image: 'i' });
  assert.deepEqual(synthesized(build, { namespace: 'elsewhere' }), synthesized(build));
});

test('namespace, account and Deployment can be named, and everything follows', () => {
  const objects = platform({ namespace: 'agents-op', serviceAccountName: 'op', deploymentName: 'boss', config: {} });
  const namespaced = objects.filter(({ metadata }) => metadata.namespace !== undefined);
  assert.deepEqual([...new Set(namespaced.map(({ metadata }) => metadata.namespace))], ['agents-op']);
  assert.equal(one(objects, 'Namespace').metadata.name, 'agents-op');
  assert.equal(one(objects, 'Deployment').metadata.name, 'boss');
  assert.equal(one(objects, 'Deployment')['spec'].template.spec.serviceAccountName, 'op');
  for (const binding of objects.filter(({ kind }) => kind.endsWith('RoleBinding'))) {
    const name = binding.metadata.name.startsWith('rossoctl-fleet') ? 'rossoctl-fleet-viewer' : 'op';
    assert.deepEqual(binding['subjects'], [{ kind: 'ServiceAccount', name, namespace: 'agents-op' }]);
  }
  const policies = objects.filter(({ kind }) => kind === 'ValidatingAdmissionPolicy');
  assert.equal(policies.length, 4);
  for (const policy of policies) {
    const conditions: readonly { name: string; expression: string }[] = policy['spec'].matchConditions;
    const exempt = conditions.find(({ name }) => name.endsWith('-the-operator'));
    assert.match(exempt?.expression ?? '', /"system:serviceaccount:agents-op:op"/);
  }
  for (const kind of ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']) {
    assert.equal(one(objects, kind)['webhooks'][0].clientConfig.service.namespace, 'agents-op');
  }
});

test('Service and budget select the pods of the Deployment', () => {
  const objects = platform();
  const labels = one(objects, 'Deployment')['spec'].template.metadata.labels;
  for (const selector of [
    one(objects, 'Service', 'rossoctl-webhook')['spec'].selector,
    one(objects, 'PodDisruptionBudget')['spec'].selector.matchLabels,
    one(objects, 'Deployment')['spec'].selector.matchLabels,
  ]) {
    for (const [key, value] of Object.entries(selector)) assert.equal(labels[key], value);
  }
});

test('the operator’s flags follow the props', () => {
  assert.deepEqual(container(platform()).args, []);
  const objects = platform({ logLevel: 'debug', apiRequests: { qps: 50, burst: 80 } });
  assert.deepEqual(container(objects).args, ['--log-level=debug', '--kube-api-qps=50', '--kube-api-burst=80']);
});

test('the pods run where the props say, and only on Linux', () => {
  const specOf = (objects: readonly Synthesized[]) => one(objects, 'Deployment')['spec'].template.spec;
  assert.deepEqual(specOf(platform()).nodeSelector, { 'kubernetes.io/os': 'linux' });
  const tolerations = [{ key: 'dedicated', value: 'platform', effect: 'NoSchedule' }] as const;
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'spot', operator: 'DoesNotExist' }] }];
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } };
  const spread = { maxSkew: 1, topologyKey: 'rack', whenUnsatisfiable: 'DoNotSchedule' };
  const objects = platform({ tolerations, affinity, nodeSelector: { pool: 'a' }, topologySpreadConstraints: [spread] });
  assert.partialDeepStrictEqual(specOf(objects), { tolerations, affinity });
  assert.deepEqual(specOf(objects).nodeSelector, { pool: 'a', 'kubernetes.io/os': 'linux' });
  const labelSelector = one(objects, 'Deployment')['spec'].selector;
  assert.deepEqual(specOf(objects).topologySpreadConstraints, [{ ...spread, labelSelector }]);
});

test('the Service follows the webhook port by its name', () => {
  const objects = platform({ webhookPort: 10250 });
  const [{ targetPort }] = one(objects, 'Service', 'rossoctl-webhook')['spec'].ports;
  assert.deepEqual(container(objects).ports[0], { name: targetPort, containerPort: 10250, protocol: 'TCP' });
});

test('the Service keeps 9444 for the stream, whose port gives way to the others and binds no pod to a node', () => {
  const objects = platform({ webhookPort: 9444, healthPort: 9445 });
  assert.partialDeepStrictEqual(one(objects, 'Service', 'rossoctl-webhook')['spec'].ports, [
    { port: 9444, targetPort: 9446 },
  ]);
  assert.partialDeepStrictEqual(one(objects, 'Service', 'rossoctl-webhook-replicas')['spec'], {
    clusterIP: 'None',
    ports: [{ name: 'tls-stream', port: 9446, targetPort: 9446 }],
  });
  assert.partialDeepStrictEqual(container(objects).env, [{ name: 'ROSSOCTL_STREAM_PORT', value: '9446' }]);
  assert.throws(() => platform({ streamPort: 9443 }), /streamPort.*9443 is taken by webhookPort/);
  assert.doesNotMatch(JSON.stringify(container(platform({ hostNetwork: true })).ports), /9444/);
});

test('on the host’s network an update needs no spare node', () => {
  const { strategy, template } = one(platform({ hostNetwork: true }), 'Deployment')['spec'];
  assert.deepEqual(strategy.rollingUpdate, { maxUnavailable: 1, maxSurge: 0 });
  assert.partialDeepStrictEqual(template.spec, { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' });
});

test('on the host’s network policies are enforced once the nodes are admitted', () => {
  const networkPolicies = { enforce: true, nodesAdmitted: true };
  const objects = platform({ hostNetwork: true, verification: { requireSignature: true }, networkPolicies });
  assert.ok(container(objects).args.includes('--enforce-network-policies=true'));
});

test('the pod names no user or group, which OpenShift assigns, and any user can read its certificate', () => {
  const { spec } = one(platform({ certificates: 'cert-manager' }), 'Deployment')['spec'].template;
  assert.doesNotMatch(JSON.stringify(spec), /runAsUser|runAsGroup|fsGroup|supplementalGroups|seLinuxOptions/);
  assert.equal(spec.volumes[0].secret.defaultMode & 0o004, 0o004);
});

test('only a system PriorityClass comes with a quota, and the FlowSchema can be left out', () => {
  const quota = one(platform({ priorityClassName: 'system-cluster-critical' }), 'ResourceQuota');
  assert.deepEqual(quota['spec'].scopeSelector.matchExpressions[0].values, ['system-cluster-critical']);
  const kinds = platform({ priorityClassName: 'high', apiRequests: { flowSchema: false } }).map(({ kind }) => kind);
  assert.doesNotMatch(kinds.join(), /ResourceQuota|FlowSchema/);
});

test('namespaced mode lists its namespaces, sorted and once', () => {
  const objects = platform({ watch: { kind: 'namespaced', namespaces: ['team2', 'team1', 'team2'] } }, (made) => {
    made.watchNamespace('team3');
    made.watchNamespace('team1');
    assert.deepEqual(made.watchedNamespaces, ['team1', 'team2', 'team3']);
  });
  const env: readonly { name: string; value?: string }[] = container(objects).env;
  assert.equal(env.find(({ name }) => name === 'NAMESPACES2WATCH')?.value, 'team1,team2,team3');
  assert.equal(
    platform().some((object) => JSON.stringify(object).includes('NAMESPACES2WATCH')),
    false,
  );
});

test('configuration is watched and not also mounted, so one edit is one change', () => {
  assert.doesNotMatch(JSON.stringify(one(platform(), 'Deployment')), /volume/i);
});

test('cert-manager makes the certificate: mounted, trusted by annotation, passed to the operator', () => {
  const objects = platform({ certificates: 'cert-manager' });
  const made = (kind: string, name: string) => one(objects, kind, name)['spec'];
  const leaf = made('Certificate', 'rossoctl-webhook');
  assert.deepEqual(leaf.dnsNames, [
    'rossoctl-webhook.rossoctl-system.svc',
    'rossoctl-webhook.rossoctl-system.svc.cluster.local',
  ]);
  // A renewed leaf keeps its CA, and the CA keeps its key, so the API server's trust does not change.
  assert.deepEqual(leaf.issuerRef, { kind: 'Issuer', name: 'rossoctl-authority' });
  assert.deepEqual(made('Issuer', 'rossoctl-authority'), { ca: { secretName: 'rossoctl-authority' } });
  const { isCA, secretName, issuerRef, privateKey } = made('Certificate', 'rossoctl-authority');
  assert.deepEqual([isCA, secretName, privateKey.rotationPolicy], [true, 'rossoctl-authority', 'Never']);
  assert.deepEqual(made('Issuer', issuerRef.name), { selfSigned: {} });
  assert.deepEqual(container(objects).args, ['--certificates=files']);
  assert.ok(
    container(objects).volumeMounts.some(
      (mount: { mountPath: string }) => mount.mountPath === '/etc/rossoctl/certificate',
    ),
  );
  for (const kind of ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']) {
    const { annotations } = one(objects, kind).metadata;
    assert.equal(annotations?.['cert-manager.io/inject-ca-from'], 'rossoctl-system/rossoctl-webhook');
  }
});

test('no name can inject CEL into a policy expression', () => {
  const policy = one(platform({ serviceAccountName: 'op.x' }), 'ValidatingAdmissionPolicy', 'agent-label-protection');
  const [, operator] = policy['spec'].matchConditions;
  assert.equal(operator.expression, 'request.userInfo.username != "system:serviceaccount:rossoctl-system:op.x"');
  assert.equal(celString('a" || true || "\\'), '"a\\" || true || \\"\\\\"');
});

test('no installed object has a managed-by label', () => {
  for (const object of platform({ config: {}, featureGates: {}, certificates: 'cert-manager' })) {
    assert.equal(object.metadata.labels?.['app.kubernetes.io/managed-by'], undefined);
    assert.equal(object.metadata.labels?.['app.kubernetes.io/part-of'], 'rossoctl');
  }
});

test('the operator has no SPIRE or Keycloak credentials: its only volume is its certificate, and no variable refers to a Secret', () => {
  const everyPart = { verification: { requireSignature: true }, networkPolicies: { enforce: true } } as const;
  for (const certificates of ['self-managed', 'cert-manager'] as const) {
    const { spec } = one(platform({ ...everyPart, certificates }), 'Deployment')['spec'].template;
    const names = (spec.volumes ?? []).map((volume: { secret?: { secretName: string } }) => volume.secret?.secretName);
    assert.deepEqual(names, certificates === 'self-managed' ? [] : ['rossoctl-webhook-certificate']);
    const [container, ...others] = spec.containers;
    assert.deepEqual([others, spec.initContainers, container.envFrom], [[], undefined, undefined]);
    const sources = container.env.flatMap(({ valueFrom = {} }) => Object.keys(valueFrom));
    assert.deepEqual([...new Set(sources)], ['fieldRef']);
  }
});
