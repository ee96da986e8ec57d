/** Enrolment and release on a real API server: every kind of target, what is written and how often, what is left as it was. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, configMaps, finalizer, install, labels, managedBy } from '../../runtime/api/names.ts';
import { member } from '../../runtime/encoding/json.ts';
import { mergePatched } from '../../runtime/encoding/merge-patch.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { isReady } from '../../runtime/workload/pods.ts';
import { enrolledPods } from '../../runtime/workload/watches.ts';
import { isOperatorAllowed } from '../support/controllers-bed.ts';
import { eventually } from '../support/engine-bed.ts';
import { nothingCarried } from '../support/enrolments.ts';
import { eventsOf } from '../support/events.ts';
import { runtimeFor } from '../support/workload-objects.ts';
import {
  bed,
  clock,
  enrolmentOf,
  inNamespace,
  newNamespace,
  operator,
  patch,
  read,
  uninjected,
  useEnrolmentBed,
  withEnrolledAgent,
} from './bed.ts';

useEnrolmentBed('enrolment');

/** Without the fields that Kubernetes maintains. */
function asOwned(object: KubeObject): unknown {
  const annotations = { 'deployment.kubernetes.io/revision': null };
  const metadata = { resourceVersion: null, generation: null, managedFields: null, annotations };
  return mergePatched(object, { metadata, status: null });
}

const nextEnrolment = ['agentruntimes', 'deployments', 'agentruntimes/status', 'events'];
/** The first in a namespace also writes the ConfigMap that its pods need. */
const firstEnrolment = nextEnrolment.toSpliced(1, 0, 'configmaps');

test('without the webhook an enrolment costs four writes, in this order: finalizer, labels, status, event', async () => {
  const { ns, agent } = await withEnrolledAgent('budget', 1);
  const { configHash: hash = '', target } = await ns.status();
  assert.match(hash, /^[0-9a-f]{64}$/);
  assert.equal(target?.uid, agent.metadata.uid);
  assert.deepEqual(await enrolmentOf(agent), { label: 'agent', templateLabel: 'agent', hash, managedBy });
  assert.deepEqual((await read(runtimeFor(agent))).metadata.finalizers, [finalizer]);
  await ns.reconcile(2);
  assert.deepEqual(await ns.writes(), firstEnrolment);

  await ns.enrol(await bed.cached(await ns.deploy({}, 'second')));
  await ns.reconcile(2, 'second');
  assert.deepEqual(await ns.writes(), [...firstEnrolment, ...nextEnrolment]);
});

test('pods that start cost one more status write, and ten reconciles in the steady state cost none', async () => {
  const ns = await newNamespace('counted');
  await ns.startKubelet();
  // `minReadySeconds` holds back the end of the rollout, so that the watch on Deployments cannot overtake that on pods.
  const agent = await ns.deploy({ spec: { replicas: 3, minReadySeconds: 500, strategy: { type: 'Recreate' } } });
  await ns.enrol(await bed.cached(agent));
  await eventually(() => operator.cache.list(enrolledPods, { namespace: ns.name }).filter(isReady).length === 3);
  await patch(agent, { spec: { minReadySeconds: 0 } });
  await ns.serves(3);
  await ns.reconcile(10);
  assert.deepEqual((await ns.writes()).sort(), [...firstEnrolment, 'agentruntimes/status'].sort());
});

test('kubectl rollout restart survives, and causes no further write to the workload', async () => {
  const { ns, agent } = await withEnrolledAgent('restart');
  const metadata = { annotations: { 'kubectl.kubernetes.io/restartedAt': '2026-01-01T00:00:00Z' } };
  await bed.cached(await patch(agent, { spec: { template: { metadata } } }));
  await ns.reconcile(5);
  assert.partialDeepStrictEqual(await read(agent), { spec: { template: { metadata } } });
  assert.equal((await ns.writes('deployments')).length, 1);
});

test('a missing target is reported with one event, and is enrolled without polling when it comes back', async () => {
  const { ns, agent } = await withEnrolledAgent('missing');
  await bed.client.remove({ kind: kinds.deployment, ...keyOf(agent) });
  await ns.reports('Pending/TargetNotFound');
  await ns.hasCondition('TargetResolved', /^False.TargetNotFound/);
  const before = await ns.writes();
  await clock.advance(3_600_000);
  await ns.reconcile(10);
  assert.deepEqual(await ns.writes(), before);
  const events = await eventsOf(bed.client, ns.name);
  assert.deepEqual(events.map(({ reason }) => reason).sort(), ['Configured', 'TargetNotFound']);

  await ns.deploy();
  await ns.reports('Active/Configured');
  assert.equal((await enrolmentOf(agent)).label, 'agent');
  assert.equal((await ns.writes('events')).length, 3);
  assert.equal(
    operator.log.lines.find(({ level }) => level === 'error'),
    undefined,
  );
});

for (const manager of [undefined, 'Helm', 'pulumi']) {
  test(`after deletion a workload managed by ${manager ?? 'no tool'} is as before, with one more rollout`, async () => {
    const ns = await newNamespace(`release-${manager?.toLowerCase()}`);
    const metadata = {
      labels: { 'rossoctl.io/team': 'blue', [labels.managedBy]: manager ?? null },
      annotations: { 'rossoctl.io/skills': '["forecast"]', 'rossoctl.io/other': 'kept' },
    };
    const agent = await ns.deploy({ metadata });
    await ns.enrol(agent);
    assert.equal((await enrolmentOf(agent)).managedBy, manager ?? managedBy);
    await bed.cached(await bed.client.get(kinds.configMap, { namespace: ns.name, name: configMaps.authBridge.name }));
    await ns.release();
    const released = await read(agent);
    assert.deepEqual(asOwned(released), asOwned(agent));
    assert.equal(released.metadata.generation, 3);
    assert.equal(await ns.hasSettings(), false);
  });
}

for (const kind of ['StatefulSet', 'DaemonSet', 'CronJob', 'Job'] as const) {
  test(`a ${kind} is enrolled and released`, async () => {
    const ns = await newNamespace(kind.toLowerCase());
    const agent = await ns.deploy({}, 'weather', kind);
    await ns.enrol(agent);
    assert.equal((await enrolmentOf(agent)).templateLabel, 'agent');
    await ns.release();
    assert.deepEqual(await enrolmentOf(agent), nothingCarried);
  });
}

test('a Job that has started cannot be enrolled; one that was enrolled before stays Active; both can be released', async () => {
  const ns = await newNamespace('started');
  const [early, late] = [await ns.deploy({}, 'early', 'Job'), await ns.deploy({}, 'late', 'Job')];
  await ns.enrol(early);
  for (const job of [early, late]) {
    await patch(job, { spec: { suspend: false } });
    await eventually(async () => member(await bed.cached(await read(job)), 'status', 'startTime') !== undefined);
  }
  await ns.enrol(late, 'Error/TargetImmutable');
  await ns.reconcile(1, 'early');
  await ns.reports('Active/Configured', 'early');
  for (const name of ['early', 'late']) await ns.release(name);
});

test('targetRef may change: the old workload is released, the new one enrolled', async () => {
  const { ns, agent } = await withEnrolledAgent('moving');
  const next = await ns.deploy({}, 'next');
  await patch(runtimeFor(agent), { spec: { targetRef: { name: 'next' } } });
  await eventually(async () => (await ns.status()).target?.name === 'next');
  assert.deepEqual(await enrolmentOf(agent), nothingCarried);
  assert.equal((await enrolmentOf(next)).templateLabel, 'agent');
});

test('a ServiceAccount that the template names is there before the pods are; it is never taken over', async () => {
  const ns = await newNamespace('accounts');
  const account = (name: string) => ({
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { namespace: ns.name, name },
  });
  await bed.cached(await bed.create(account('mine')));
  for (const name of ['mine', 'new']) {
    await ns.enrol(await ns.deploy({ spec: { template: { spec: { serviceAccountName: name } } } }, name));
  }
  assert.equal((await read(account('mine'))).metadata.labels, undefined);
  assert.deepEqual((await read(account('new'))).metadata.labels, { [labels.managedBy]: managedBy });
});

test('pods without sidecars are named, and no longer when they are gone', async () => {
  const ns = await newNamespace('uninjected');
  await ns.startKubelet();
  const agent = await ns.deploy({ spec: { template: uninjected } });
  await ns.enrol(agent);
  await patch(agent, { spec: { replicas: 1 } });
  await ns.hasCondition('PodsInjected', /^False.PodsWithoutSidecars/);
  const pod = (await ns.pods()).find(({ metadata }) => metadata.labels?.[labels.type] === 'agent');
  await ns.hasCondition('PodsInjected', new RegExp(`without sidecars: ${pod?.metadata.name}`));
  await ns.countsUninjected(1);
  await patch(agent, { spec: { replicas: 0 } });
  await ns.hasCondition('PodsInjected', /^True.AllInjected/);
});

for (const namespace of ['kube-system', install.namespace]) {
  test(`in ${namespace} nothing is written, and what was enrolled there is released`, async () => {
    const ns = inNamespace(namespace);
    const agent = await ns.deploy();
    await ns.enrol(agent, 'Error/SystemNamespace');
    await ns.hasCondition('TargetResolved', /^False.SystemNamespace/);
    assert.deepEqual(await ns.writes('deployments'), []);
    assert.equal(await ns.hasSettings(), false);

    // As an earlier release of the operator left it.
    const type = { [labels.type]: 'agent' };
    await patch(agent, {
      metadata: { labels: type },
      spec: { template: { metadata: { labels: type, annotations: { [annotations.configHash]: 'f'.repeat(64) } } } },
    });
    await eventually(async () => assert.deepEqual(await enrolmentOf(agent), nothingCarried));
    assert.equal((await ns.writes('deployments')).length, 1);
    await ns.reports('Error/SystemNamespace');
    await ns.release();
  });
}

test('the declared permissions sufficed for all of this, and reach no other ConfigMap', async () => {
  assert.deepEqual(bed.forbidden(), []);
  const attributes = { verb: 'patch', resource: 'configmaps', namespace: 'budget', name: 'defaults' };
  assert.equal(await isOperatorAllowed(bed.client, attributes), false);
});
