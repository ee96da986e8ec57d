/** What an admission reads: nothing from the API server with a warm cache, one confirmation on a miss, and a failure that denies. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { kinds } from '../../../../runtime/api/kinds.ts';
import type { Pod } from '../../../../runtime/api/kubernetes.ts';
import { configWatches } from '../../../../runtime/config/read.ts';
import { mergePatched } from '../../../../runtime/encoding/merge-patch.ts';
import type { AdmissionRequest, KubeObject, Reader } from '../../../../runtime/engine/types.ts';
import { gather, type Sources } from '../../../../runtime/features/injection/gather.ts';
import { createInjectionWebhook } from '../../../../runtime/features/injection/webhook.ts';
import { agentPod, injectedPod, layers, weatherRuntime } from './fixtures.ts';

const namespace: KubeObject = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team1', labels: { x: 'y' } } };
const csiDriver: KubeObject = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'CSIDriver',
  metadata: { name: 'csi.spiffe.io' },
};
const replicaSet = (deployment: string): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: {
    namespace: 'team1',
    name: 'weather-agent-7d9f8c6b5',
    uid: '0f7c4c1e-1111-4222-8333-000000000001',
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: deployment, uid: 'd', controller: true }],
  },
});
const warm = [namespace, csiDriver, replicaSet('weather-agent'), weatherRuntime()];

const isIn = (object: KubeObject, kind: string, where?: string) =>
  object.kind === kind && (where === undefined || object.metadata.namespace === where);

/** A cache of these objects. */
function reader(objects: readonly KubeObject[]): Reader {
  return {
    get: (watch, { namespace: where, name }) =>
      objects.find((object) => isIn(object, watch.kind.kind, where) && object.metadata.name === name) as never,
    list: (watch, where) =>
      objects
        .filter((object) => isIn(object, watch.kind.kind, where?.namespace))
        .filter((object) => {
          const { index } = where ?? {};
          return index === undefined || watch.indexes?.[index.name]?.(object as never).includes(index.value);
        }) as never,
  };
}

function sources(cached: readonly KubeObject[], live: readonly KubeObject[] | Error, gates = {}) {
  const requests: string[] = [];
  const answered = (what: string) => {
    requests.push(what);
    if (live instanceof Error) throw live;
    return reader(live);
  };
  const given: Sources = {
    reader: reader(cached),
    live: {
      get: async (kind, key) => answered(`get ${kind.plural}`).get({ id: '', kind }, key),
      list: async (kind, where) => answered(`list ${kind.plural}`).list({ id: '', kind }, where),
    },
    layers: { read: () => layers(gates), lastGood: () => layers(gates) },
    nativeSidecars: () => true,
    quarantine: configWatches('rossoctl-system').quarantine,
    operatorNamespace: 'rossoctl-system',
  };
  return { requests, given };
}

function request(pod: Pod = agentPod(), parts: Partial<AdmissionRequest<Pod>> = {}): AdmissionRequest<Pod> {
  return {
    uid: '1',
    operation: 'CREATE',
    namespace: 'team1',
    name: '',
    object: pod,
    dryRun: false,
    user: 'u',
    ...parts,
  };
}

test('with a warm cache no request is made, with dryRun neither', async () => {
  const { requests, given } = sources(warm, new Error('no API server'));
  const snapshot = await gather(request(agentPod(), { dryRun: true }), given);
  assert.equal(snapshot.runtime?.metadata.name, 'weather');
  assert.deepEqual(snapshot.owner, { kind: 'Deployment', name: 'weather-agent' });
  assert.deepEqual([snapshot.csiDriver, snapshot.namespaceLabels], [true, { x: 'y' }]);
  assert.deepEqual(requests, []);
});

test('an AgentRuntime the cache does not know is found by one live list', async () => {
  const { requests, given } = sources(warm.slice(0, 3), [weatherRuntime()]);
  assert.equal((await gather(request(), given)).runtime?.metadata.name, 'weather');
  assert.deepEqual(requests, ['list agentruntimes']);
});

test('a read that fails denies: the review throws', async () => {
  const { given } = sources(warm.slice(0, 3), new Error('connection refused'));
  await assert.rejects(async () => createInjectionWebhook(given).review(request()), /connection refused/);
});

test('a decision from labels and gates needs no API request', async () => {
  const optedOut = agentPod({ labels: { 'rossoctl.io/inject': 'disabled' } });
  const cases: readonly (readonly [Pod, Record<string, boolean>, string])[] = [
    [optedOut, {}, 'OptedOut'],
    [agentPod(), { globalEnabled: false }, 'InjectionOff'],
    [agentPod({ labels: { 'rossoctl.io/type': 'tool' } }), {}, 'ToolsNotInjected'],
  ];
  for (const [pod, gates, reason] of cases) {
    const { given } = sources([], new Error('no API server'), gates);
    assert.equal((await createInjectionWebhook(given).review(request(pod))).reason, reason);
  }
});

test('the ReplicaSet names its Deployment; a name alone does not', async () => {
  const forWeather = weatherRuntime({ targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather' } });
  const { given } = sources([namespace, csiDriver, replicaSet('weather'), forWeather, weatherRuntime({}, 'other')], []);
  assert.equal((await gather(request(), given)).runtime?.metadata.name, 'weather');
});

test('an uncached ReplicaSet is read once; a missing one is resolved by its template hash', async () => {
  const { requests, given } = sources([namespace, csiDriver, weatherRuntime()], [replicaSet('weather-agent')]);
  assert.equal((await gather(request(), given)).runtime?.metadata.name, 'weather');
  assert.deepEqual(requests, ['get replicasets']);
  const gone = sources([namespace, csiDriver, weatherRuntime()], []);
  assert.equal((await gather(request(), gone.given)).runtime?.metadata.name, 'weather');
});

test('bare pods and unknown owners are admitted, not crashed on', async () => {
  const { ownerReferences: _, generateName: __, ...bare } = agentPod().metadata;
  const foreign = [{ apiVersion: 'corp.example/v1', kind: 'Batch', name: 'b', uid: 'u', controller: true }];
  for (const metadata of [bare, { ...bare, name: 'solo' }, { ...bare, ownerReferences: foreign }]) {
    const { given } = sources(warm, warm);
    const decision = await createInjectionWebhook(given).review(request({ ...agentPod(), metadata }));
    assert.deepEqual([decision.kind, decision.reason], ['allow', 'NoAgentRuntime']);
  }
});

test("a CronJob is found through the pod's Job", async () => {
  const owner = (kind: string, name: string) => [{ apiVersion: 'batch/v1', kind, name, uid: 'j', controller: true }];
  const job: KubeObject = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { namespace: 'team1', name: 'n-1', uid: 'j', ownerReferences: owner('CronJob', 'n') },
  };
  const runtime = weatherRuntime({ targetRef: { apiVersion: 'batch/v1', kind: 'CronJob', name: 'n' } });
  const { given } = sources([namespace, csiDriver, runtime], [job]);
  const pod = { ...agentPod(), metadata: { ...agentPod().metadata, ownerReferences: owner('Job', 'n-1') } };
  assert.equal((await gather(request(pod), given)).runtime?.metadata.name, 'weather');
});

test('of two AgentRuntimes with one target the older counts, then the smaller uid', async () => {
  const older = mergePatched(weatherRuntime({}, 'zz'), { metadata: { creationTimestamp: '2025-01-01T00:00:00Z' } });
  const twin = mergePatched(weatherRuntime({}, 'b'), { metadata: { uid: 'a' } });
  const leaving = mergePatched(older, { metadata: { name: 'old', deletionTimestamp: '2026-01-02T00:00:00Z' } });
  const name = async (objects: readonly KubeObject[]) =>
    (await gather(request(), sources([...warm.slice(0, 3), ...objects], []).given)).runtime?.metadata.name;
  assert.equal(await name([weatherRuntime(), older]), 'zz');
  assert.equal(await name([weatherRuntime(), twin]), 'b');
  assert.equal(await name([leaving, weatherRuntime()]), 'weather');
  assert.equal(await name([leaving]), 'old');
});

const { uid: ownerUid = '' } = replicaSet('weather-agent').metadata;
const clean = { metadata: { labels: { app: 'weather-agent' } }, spec: { containers: [{ name: 'agent' }] } };
const marked = { ...clean, metadata: { annotations: { 'rossoctl.io/injected': 'envoy-proxy' } } };
const ours = { ...clean, spec: { ...clean.spec, initContainers: [{ name: 'envoy-proxy' }] } };

/** The object with the pod template for that kind of owner; a StatefulSet's is a ControllerRevision. */
function holder(kind: string, template: object | undefined, uid = ownerUid): KubeObject {
  const apiVersion = kind === 'Job' ? 'batch/v1' : 'apps/v1';
  if (kind !== 'StatefulSet') {
    return { apiVersion, kind, metadata: { namespace: 'team1', name: 'owner', uid }, spec: { template } } as KubeObject;
  }
  const ownerReferences = [{ apiVersion, kind, name: 'owner', uid, controller: true }];
  const metadata = { namespace: 'team1', name: 'owner-r2', uid: 'revision', ownerReferences };
  return { apiVersion, kind: 'ControllerRevision', metadata, data: { spec: { template } } } as KubeObject;
}
const account = (name: string) => `system:serviceaccount:kube-system:${name}`;
const replicas = account('replicaset-controller');
const stateful = account('statefulset-controller');

const origins: readonly (readonly [what: string, kind: string, held: KubeObject, user: string, isAdded: boolean])[] = [
  ['a ReplicaSet’s clean template', 'ReplicaSet', holder('ReplicaSet', clean), replicas, true],
  ['one account for all', 'ReplicaSet', holder('ReplicaSet', clean), 'system:kube-controller-manager', true],
  ['a person’s pod under the same owner', 'ReplicaSet', holder('ReplicaSet', clean), 'alice', false],
  ['another controller’s account', 'ReplicaSet', holder('ReplicaSet', clean), account('job-controller'), false],
  ['a template with our marker', 'ReplicaSet', holder('ReplicaSet', marked), replicas, false],
  ['a template with a container of our name', 'ReplicaSet', holder('ReplicaSet', ours), replicas, false],
  ['a namesake of the owner', 'ReplicaSet', holder('ReplicaSet', clean, 'other'), replicas, false],
  ['no template', 'ReplicaSet', holder('ReplicaSet', undefined), replicas, false],
  ['a template of another shape', 'ReplicaSet', holder('ReplicaSet', { spec: {} }), replicas, false],
  ['a DaemonSet', 'DaemonSet', holder('DaemonSet', clean), account('daemon-set-controller'), true],
  ['a Job', 'Job', holder('Job', clean), account('job-controller'), true],
  ['a StatefulSet’s revision', 'StatefulSet', holder('StatefulSet', clean), stateful, true],
  ['a StatefulSet’s revision with our containers', 'StatefulSet', holder('StatefulSet', ours), stateful, false],
  ['a revision of another StatefulSet', 'StatefulSet', holder('StatefulSet', clean, 'other'), stateful, false],
  ['an owner of no kind that makes pods', 'Widget', holder('ReplicaSet', clean), replicas, false],
];
for (const [what, kind, held, user, isAdded] of origins) {
  test(`were our containers added at admission: ${what}`, async () => {
    const pod = injectedPod();
    const apiVersion = kind === 'Job' ? 'batch/v1' : 'apps/v1';
    const owner = { apiVersion, kind, name: 'owner', uid: ownerUid, controller: true };
    const labels = { ...pod.metadata.labels, 'controller-revision-hash': 'owner-r2' };
    const asked = { ...pod, metadata: { ...pod.metadata, labels, ownerReferences: [owner] } };
    const { given } = sources([namespace, csiDriver], [held]);
    assert.equal((await gather(request(asked, { user }), given)).isAddedAtAdmission, isAdded);
  });
}

test('the operator’s dry run is judged by the template of the workload; nobody else’s, and no real pod', async () => {
  const pod = injectedPod();
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'owner-abc', uid: ownerUid, controller: true };
  const labels = { ...pod.metadata.labels, 'pod-template-hash': 'abc' };
  const asked = { ...pod, metadata: { ...pod.metadata, labels, ownerReferences: [owner] } };
  const isAdded = async (template: object, user: string, dryRun: boolean) => {
    const { given } = sources([namespace, csiDriver], [holder('Deployment', template)]);
    return (await gather(request(asked, { user, dryRun }), given)).isAddedAtAdmission;
  };
  const operator = 'system:serviceaccount:rossoctl-system:rossoctl-operator';
  assert.equal(await isAdded(clean, operator, true), true);
  assert.equal(await isAdded(ours, operator, true), false);
  assert.equal(await isAdded(clean, operator, false), false);
  assert.equal(await isAdded(clean, 'alice', true), false);
});

test('a template that cannot be read denies; that of a pod without our containers is not read', async () => {
  const { given, requests } = sources(warm, new Error('connection refused'));
  const user = replicas;
  await assert.rejects(gather(request(injectedPod(), { user }), given), /connection refused/);
  requests.length = 0;
  assert.equal((await gather(request(agentPod(), { user }), given)).isAddedAtAdmission, false);
  assert.deepEqual(requests, []);
});

test('the webhook is served at its path and reviews Pods', () => {
  const webhook = createInjectionWebhook(sources([], []).given);
  assert.deepEqual(
    [webhook.name, webhook.path, webhook.kind],
    ['inject.rossoctl.io', '/mutate-workloads-authbridge', kinds.pod],
  );
});

const closing = (data: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'rossoctl-system', name: 'rossoctl-quarantine' },
  data,
});

test('the kill switch and a deleted AgentRuntime let no pod of a closed agent in, and all others', async () => {
  const reasonWith = async (cached: readonly KubeObject[], gates = {}) =>
    (await createInjectionWebhook(sources(cached, [], gates).given).review(request())).reason;
  const own = closing({ 'team1.weather': 'x\nworkload: Deployment/weather-agent' });
  const other = closing({ 'team1.other': 'x\nworkload: Deployment/other' });
  assert.equal(await reasonWith([...warm, own], { globalEnabled: false }), 'Quarantined');
  assert.equal(await reasonWith([...warm, other], { globalEnabled: false }), 'InjectionOff');
  assert.equal(await reasonWith([...warm.slice(0, 3), own]), 'Quarantined');
  assert.equal(await reasonWith([...warm.slice(0, 3), other]), 'NoAgentRuntime');
});
