/** New pods that a real API server refuses, for every kind of target: running pods stay, and the refusal is reported until it ends. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds, type WorkloadKind } from '../../runtime/api/kinds.ts';
import type { PodTemplate } from '../../runtime/api/kubernetes.ts';
import { annotations, install, labels } from '../../runtime/api/names.ts';
import { member } from '../../runtime/encoding/json.ts';
import { mergePatched } from '../../runtime/encoding/merge-patch.ts';
import { isOperatorAllowed } from '../support/controllers-bed.ts';
import { eventually } from '../support/engine-bed.ts';
import { nothingCarried } from '../support/enrolments.ts';
import { eventsOf } from '../support/events.ts';
import { enforce } from '../support/pod-policies.ts';
import type { Rule } from '../support/service-account.ts';
import {
  bed,
  enrolmentOf,
  fastForward,
  newNamespace,
  patch,
  read,
  refusalMessage,
  uninjected,
  useEnrolmentBed,
  withEnrolledAgent,
} from './bed.ts';

useEnrolmentBed('refused', ['node-1', 'node-2']);

/** A namespace with a workload whose pods run, and that is not enrolled yet. */
async function withPods(namespace: string, kind: WorkloadKind, count: number, spec: object = {}) {
  const ns = await newNamespace(namespace);
  await ns.startKubelet();
  const agent = await ns.deploy({ spec: kind === 'DaemonSet' ? spec : { replicas: count, ...spec } }, 'weather', kind);
  // Until the workload's own status has them, an enrolment may scale them down as pods that never served.
  const ready = kind === 'DaemonSet' ? 'numberReady' : 'readyReplicas';
  await eventually(async () => member(await bed.cached(await read(agent)), 'status', ready) === count);
  return { ns, agent };
}

const uidsIn = async (ns: Awaited<ReturnType<typeof newNamespace>>) =>
  new Set((await ns.pods()).map(({ metadata }) => metadata.uid));

for (const [kind, spec] of [
  ['StatefulSet', {}],
  ['DaemonSet', {}],
  ['Deployment', { strategy: { type: 'Recreate' } }],
] as const) {
  test(`a ${kind} keeps its pods while a policy would refuse new ones, and is enrolled once it would not`, async () => {
    const { ns, agent } = await withPods(`kept-${kind.toLowerCase()}`, kind, 2, spec);
    await enforce(bed.client, 'kyverno', ns.name);
    const before = await uidsIn(ns);
    const { message = '' } = await ns.enrol(agent, 'Error/PodsRefused');
    assert.match(message, /would be refused: .*an agent needs the label team.* its pods are left alone/);
    const dryRuns = (await ns.writes('pods')).length;
    await ns.reconcile(5);
    assert.equal((await ns.writes('pods')).length, dryRuns, 'only time or a change repeats the dry run');
    assert.deepEqual([await uidsIn(ns), await enrolmentOf(agent)], [before, nothingCarried]);
    await ns.countsUninjected(2);

    await patch(agent, { spec: { template: { metadata: { labels: { team: 'blue' } } } } });
    await ns.reports('Active/Configured');
    await ns.serves(2);
  });
}

test('a webhook that cannot be called holds the enrolment, which goes on by itself when the webhook is gone', async () => {
  const { ns, agent } = await withPods('uncallable', 'StatefulSet', 1);
  const webhook = {
    name: 'gone.example.test',
    clientConfig: { service: { namespace: ns.name, name: 'gone' } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': ns.name } },
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
  };
  const { apiVersion, kind } = kinds.validatingWebhookConfiguration;
  await bed.create({ apiVersion, kind, metadata: { name: 'gone' }, webhooks: [webhook] });
  await eventually(() => assert.rejects(ns.probe, /failed calling webhook/));
  const { message = '' } = await ns.enrol(agent, 'Error/PodsRefused');
  assert.match(
    message,
    /failed calling webhook "gone.example.test".* Make sure that the API server can reach that webhook/,
  );
  assert.deepEqual(await enrolmentOf(agent), nothingCarried);
  await bed.client.remove({ kind: kinds.validatingWebhookConfiguration, name: 'gone' });
  await fastForward(ns.serves(1));
});

/** The tests that use it show what is reported when pods are refused after the workload was changed. */
const noDryRun = { metadata: { annotations: { [annotations.skipDryRun]: 'true' } } };

test('a Deployment whose new pods are refused: an error that quotes the refusal, and the old pod counts as uninjected', async () => {
  const { ns, agent } = await withPods('deployment', 'Deployment', 1);
  await ns.refusePods(true);
  const status = await fastForward(ns.enrol(agent, 'Error/PodsRefused', noDryRun));
  const { message = '', configuredPods } = status;
  assert.match(message, new RegExp(`${refusalMessage}.*from before its enrolment keep running without sidecars`));
  assert.doesNotMatch(message, /weather-[a-z0-9]+/);
  assert.partialDeepStrictEqual(conditionOf(status, 'PodsInjected'), {
    status: 'False',
    reason: 'PodsRefused',
    message,
  });
  assert.equal(configuredPods, 0);
  await ns.countsUninjected(1);

  const before = await ns.writes();
  const audit = bed.auditOf('system:serviceaccount:kube-system:replicaset-controller');
  const refusals = () => audit.requests().filter(({ responseStatus }) => responseStatus?.code === 403).length;
  const refused = refusals();
  await eventually(() => refusals() > refused);
  await ns.reconcile(10);
  assert.deepEqual(await ns.writes(), before, 'a refusal that goes on is written once');

  await ns.refusePods(false);
  // Kubernetes retries at intervals that double, and at once when a workload is scaled.
  await patch(agent, { spec: { replicas: 2 } });
  await ns.serves(2);
  await ns.countsUninjected(0);
});

async function withFullQuota(namespace: string, kind: WorkloadKind) {
  const { ns, agent } = await withPods(namespace, kind, 1);
  const metadata = { namespace: ns.name, name: 'few' };
  const quota = await bed.create({ apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard: { pods: '1' } } });
  await eventually(async () => member(await read(quota), 'status', 'used', 'pods') === '1');
  await eventually(() => assert.rejects(ns.probe, /exceeded quota/));
  return { ns, agent };
}

test('a full ResourceQuota holds a Deployment that must add a pod first', async () => {
  const { ns, agent } = await withFullQuota('quota', 'Deployment');
  const { message = '' } = await ns.enrol(agent, 'Error/PodsRefused');
  assert.match(message, /would be refused: exceeded quota: few.* Raise the quota/);
});

test('a full ResourceQuota does not hold a StatefulSet, which removes a pod first', async () => {
  const { ns, agent } = await withFullQuota('quota-freed', 'StatefulSet');
  await ns.enrol(agent);
  assert.equal((await enrolmentOf(agent)).templateLabel, 'agent');
});

for (const kind of ['StatefulSet', 'DaemonSet'] as const) {
  test(`a ${kind} whose new pods are refused says where to look; its remaining old pod counts as uninjected`, async () => {
    const { ns, agent } = await withPods(kind.toLowerCase(), kind, 2);
    await ns.refusePods(true);
    await fastForward(ns.enrol(agent, 'Pending/RolloutStalled', noDryRun));
    const command = `kubectl describe ${kind.toLowerCase()} weather -n ${ns.name}`;
    await ns.hasCondition('PodsInjected', new RegExp(`^False/RolloutStalled: .*${command}`));
    await ns.countsUninjected(1);
    await ns.refusePods(false);
    // Any change makes Kubernetes retry at once.
    await patch(agent, { metadata: { labels: { retry: 'now' } } });
    await ns.serves(2);
  });
}

test('a Job that is resumed and gets no pod, and a CronJob of which one run gets none', async () => {
  const ns = await newNamespace('jobs');
  await ns.refusePods(true);
  const [job, cron] = [await ns.deploy({}, 'job', 'Job'), await ns.deploy({}, 'cron', 'CronJob')];
  for (const target of [job, cron]) await ns.enrol(target);
  await patch(job, { spec: { suspend: false } });
  const owner = { apiVersion: 'batch/v1', kind: 'CronJob', name: 'cron', uid: cron.metadata.uid, controller: true };
  const spec = { suspend: false, template: { metadata: { labels: { [labels.type]: 'agent' } } } };
  await ns.deploy({ metadata: { ownerReferences: [owner] }, spec }, 'cron-1', 'Job');
  for (const [runtime, stuck] of Object.entries({ job: 'job', cron: 'cron-1' })) {
    const { message = '' } = await fastForward(ns.reports('Pending/RolloutStalled', runtime));
    assert.ok(message.includes(`kubectl describe job ${stuck} -n ${ns.name}`), message);
  }
});

test('pods from before the enrolment that nothing replaces are reported until a person replaces them', async () => {
  const set = await withPods('on-delete', 'StatefulSet', 1, { updateStrategy: { type: 'OnDelete' } });
  const paused = await withPods('paused', 'Deployment', 1);
  await patch(paused.agent, { spec: { paused: true } });
  for (const { ns, agent } of [set, paused]) {
    await ns.enrol(agent);
    await fastForward(ns.hasCondition('PodsInjected', /^False.PodsWithoutSidecars/));
    await ns.reports('Active/Configured');
  }
  // The successor has the enrolled template only if Kubernetes has seen that.
  await eventually(async () => member(await read(set.agent), 'status', 'observedGeneration') === 2);
  await bed.client.remove({ kind: kinds.pod, namespace: set.ns.name, name: 'weather-0' });
  await patch(paused.agent, { spec: { paused: false } });
  for (const { ns } of [set, paused]) await ns.serves(1);
});

test('pods that an Argo Rollout makes from an enrolled Deployment’s template are reported while they run', async () => {
  const { ns, agent } = await withEnrolledAgent('borrowed');
  // The garbage collector leaves alone what a kind owns that it does not know.
  const owner = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'canary', uid: 'u', controller: true };
  const hashed = { 'rollouts-pod-template-hash': '6b8c' };
  const enrolled = member(await read(agent), 'spec', 'template') as PodTemplate;
  const template = mergePatched(mergePatched(enrolled, uninjected), { metadata: { labels: hashed } });
  const replicaSet = await bed.create({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      namespace: ns.name,
      name: 'canary-6b8c',
      labels: { ...template.metadata?.labels },
      ownerReferences: [owner],
    },
    spec: { replicas: 1, selector: { matchLabels: hashed }, template },
  });
  await ns.hasCondition(
    'Healthy',
    /^False.PodsWithoutSidecars: Rollout canary runs pods from the template of Deployment/,
  );
  await patch(replicaSet, { spec: { replicas: 0 } });
  await ns.hasCondition('Healthy', /^Unknown.NoPods/);
});

test('a DaemonSet whose template is certain to be refused keeps its pods, and is enrolled when it is corrected', async () => {
  const template = { ...uninjected, spec: { ...uninjected.spec, hostNetwork: true } };
  const { ns, agent } = await withPods('certain', 'DaemonSet', 2, { template });
  const before = await uidsIn(ns);
  await ns.enrol(agent, 'Error/HostNetworkConflict');
  await ns.reconcile(2);
  assert.deepEqual(await uidsIn(ns), before);
  assert.deepEqual(await ns.writes('daemonsets'), []);
  await patch(agent, { spec: { template: { spec: { hostNetwork: null } } } });
  await eventually(async () => (await enrolmentOf(agent)).templateLabel === 'agent');
});

test('with the roles of an older release a workload is enrolled unchecked, and an event says so', async () => {
  const { ns, agent } = await withPods('older-roles', 'StatefulSet', 1);
  const kind = 'ClusterRole';
  const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind, metadata: { name: install.serviceAccount } };
  const rules = member(await read(role), 'rules') as readonly Rule[];
  await patch(role, {
    rules: rules.filter(({ resources, verbs }) => [...verbs, ...resources].join(' ') !== 'create pods'),
  });
  await eventually(async () => !(await isOperatorAllowed(bed.client, { verb: 'create', resource: 'pods' })));
  await ns.enrol(agent);
  await eventually(async () =>
    (await eventsOf(bed.client, ns.name)).some(({ reason }) => reason === 'DryRunUnavailable'),
  );
});
