/** Pods that outlive their workload, on a real API server with its garbage collector: they stay closed until they have ended, and nothing does after. */

import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { NetworkPolicy, Pod } from '../../runtime/api/kubernetes.ts';
import { generatedCardName, labels, managedBy } from '../../runtime/api/names.ts';
import { isNotFound } from '../../runtime/engine/errors.ts';
import { ownerOf } from '../card-cluster/objects.ts';
import { kubectl } from '../policy-cluster/kubectl.ts';
import { eventually } from '../support/engine-bed.ts';
import { workload } from '../support/workload-objects.ts';
import { inNamespace, type PolicyBed, startPolicyBed, stateOf, withPodLabels } from './bed.ts';

let bed: PolicyBed;
before(async () => {
  bed = await startPolicyBed('network-policy-outliving');
  await bed.startOperator({ beside: 'agentcard' });
});
after(() => bed.stop());

const finalizer = 'example.test/grace';

type Namespace = Awaited<ReturnType<typeof inNamespace>>;

/** A Deployment whose pods are deleted only when `end` lets them, as a long grace period would; and its card, which goes with it. */
async function agentWithPod(ns: Namespace, { app = 'weather', replicas = 1, nodeName = '' } = {}) {
  const object = workload('Deployment', ns.namespace, 'weather');
  const template = {
    metadata: { labels: { app }, finalizers: [finalizer] },
    spec: { nodeName, containers: [{ name: 'c', image: 'i' }] },
  };
  const spec = { replicas, selector: { matchLabels: { app } }, template };
  const owner = ownerOf(await ns.create({ ...object, spec }));
  const pods = async () => (await bed.client.list(kinds.pod, { namespace: ns.namespace, labels: `app=${app}` })).items;
  await eventually(async () => assert.equal((await pods()).length, replicas));
  await ns.card('weather', { owners: [owner] });
  await ns.until('Restrictive');
  await cardIsHeld(ns);
  return {
    pods,
    /** Lets all pods end, except `survivor`. */
    end: async (survivor?: Pod) => {
      for (const pod of (await pods()).filter(({ metadata }) => metadata.uid !== survivor?.metadata.uid)) {
        const ref = { kind: kinds.pod, namespace: ns.namespace, name: pod.metadata.name ?? '' };
        if (nodeName !== '') await deletePod(ns, ref.name, '--force', '--grace-period=0');
        await bed.client.mergePatch(ref, { metadata: { finalizers: null } });
      }
    },
  };
}

async function deletePod({ namespace }: Namespace, ...how: readonly string[]): Promise<void> {
  const { code, stderr } = await kubectl(bed.plane, ['-n', namespace, 'delete', 'pod', '--wait=false', ...how]);
  assert.equal(code, 0, stderr);
}

/** Every policy that selects these pods. */
async function selecting(ns: Namespace, app = 'weather'): Promise<readonly NetworkPolicy[]> {
  return (await ns.policies()).filter(({ spec }) => spec?.podSelector.matchLabels?.['app'] === app);
}

/** Waits until the card has its finalizer, and the operator has its policy in the cache. */
async function cardIsHeld(ns: Namespace): Promise<void> {
  await eventually(async () => assert.deepEqual((await ns.cardOf()).metadata.finalizers, ['rossoctl.io/cleanup']));
  await ns.settled();
}

const cardGoes = (ns: Namespace) => eventually(() => assert.rejects(ns.cardOf(), isNotFound));
const policiesGo = (ns: Namespace) => eventually(async () => assert.deepEqual(await ns.policies(), []));

/** The operator holds a deleted card for 30 s of wall time at most, which a stalled garbage collector could exceed. */
const freezeDate = (t: TestContext) => t.mock.timers.enable({ apis: ['Date'], now: Date.now() });

test('an unverified Deployment that is deleted: its pods stay closed throughout, until the last has ended; then nothing is left', async () => {
  const ns = await inNamespace(bed, 'deleted');
  const agent = await agentWithPod(ns);
  await ns.judge('False');
  await ns.remove('deployment', 'weather');
  let wasOpen = false;
  await eventually(async () => {
    const found = await selecting(ns);
    wasOpen ||= !found.some((policy) => stateOf(policy) === 'restrictive');
    return found.every(({ metadata }) => metadata.name !== 'weather-signature-policy');
  });
  assert.equal(wasOpen, false);
  await cardGoes(ns);
  const [policy, ...more] = await ns.policies();
  assert.deepEqual(more, []);
  assert.equal(stateOf(policy), 'restrictive');
  assert.deepEqual(new Set(policy?.metadata.ownerReferences?.map(({ kind }) => kind)), new Set(['Pod']));
  await ns.settled();
  const writes = ns.writes().filter((write) => /networkpolicies/.test(write));
  assert.equal(new Set(writes).size, 2, 'the card’s, and the one that outlives it');
  await agent.end();
  await policiesGo(ns);
});

test('a verified one: the verdict ends with the card, and what is left of it is closed', async () => {
  const ns = await inNamespace(bed, 'verified');
  const agent = await agentWithPod(ns);
  await ns.judge('True');
  await ns.becomes('permissive');
  await ns.remove('deployment', 'weather');
  await ns.becomes('absent');
  assert.deepEqual((await selecting(ns)).map(stateOf), ['restrictive']);
  await agent.end();
});

test('deleted in the foreground, where the collector takes the policy first: what the workload selected is closed again, until the last pod has ended', async (t) => {
  freezeDate(t);
  const ns = await inNamespace(bed, 'foreground');
  // Only a pod on a node has a grace period, during which the API server ignores a second deletion.
  const { metadata: node } = await ns.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'node' } });
  const agent = await agentWithPod(ns, { replicas: 4, nodeName: node.name });
  const pods = await agent.pods();
  const uids = pods.map(({ metadata }) => metadata.uid);
  const how = ['--cascade=foreground', '--wait=false'];
  const { code, stderr } = await kubectl(bed.plane, ['-n', ns.namespace, 'delete', 'deployment', 'weather', ...how]);
  assert.equal(code, 0, stderr);
  await cardGoes(ns);
  await ns.becomes('absent');
  // An operator that sees the policy's deletion before the card's restores it once, and the collector deletes it again.
  const owners = async () => {
    const found = await selecting(ns);
    assert.deepEqual(found.map(stateOf), ['restrictive']);
    return new Set(found[0]?.metadata.ownerReferences?.map(({ uid }) => uid));
  };
  // A ReplicaSet controller whose cache lags may have replaced a terminating pod, so there can be more owners.
  await eventually(async () => assert.partialDeepStrictEqual(await owners(), new Set(uids)));
  // A garbage collector whose cache lags deletes the pods again, in the foreground now that they own the policy.
  await deletePod(ns, '--all', '--cascade=foreground');
  await agent.end(pods[0]);
  await eventually(async () => assert.deepEqual([...(await owners())], [uids[0]]));
  await agent.end();
  await policiesGo(ns);
});

test('pods of another workload with the same labels own nothing: the policy ends with the pods that it is for, and an event names the other', async () => {
  const ns = await inNamespace(bed, 'shared');
  const agent = await agentWithPod(ns);
  await ns.create(withPodLabels(workload('StatefulSet', ns.namespace, 'other', { replicas: 1 }), { app: 'weather' }));
  await eventually(async () => assert.equal((await agent.pods()).length, 2));
  const [lasting] = (await agent.pods()).filter(({ metadata }) => metadata.name === 'other-0');
  await ns.remove('deployment', 'weather');
  await ns.becomes('absent');
  const [policy] = await selecting(ns);
  assert.equal(
    policy?.metadata.ownerReferences?.some(({ uid }) => uid === lasting?.metadata.uid),
    false,
  );
  await eventually(async () => assert.ok((await ns.events()).includes('NetworkPolicySelectsOthers')));
  await agent.end();
  await policiesGo(ns);
});

test('a second workload of the name at once, of other pods: its own policy beside what the first one left', async () => {
  const ns = await inNamespace(bed, 'second');
  const agent = await agentWithPod(ns);
  await ns.remove('deployment', 'weather');
  await cardGoes(ns);
  const second = await agentWithPod(ns, { app: 'second' });
  const names = async () => (await selecting(ns, 'second')).map(({ metadata }) => metadata.name);
  await eventually(async () => assert.deepEqual(await names(), ['weather-signature-policy']));
  assert.deepEqual((await selecting(ns)).map(stateOf), ['restrictive']);
  await ns.judge('True');
  await ns.becomes('permissive');
  assert.deepEqual((await selecting(ns)).map(stateOf), ['restrictive']);
  await agent.end();
  await eventually(async () => assert.deepEqual(await selecting(ns), []));
  assert.equal((await selecting(ns, 'second')).length, 1);
  await second.end();
});

test('a card that a person deletes leaves its workload open like any other; a namespace ends with all that is in it', async () => {
  const ns = await inNamespace(bed, 'alive');
  const agent = await agentWithPod(ns);
  await ns.remove('agentCard', 'weather');
  await cardGoes(ns);
  await policiesGo(ns);
  await ns.card();
  await ns.until('Restrictive');
  // Pods first, then all else, by an API server of today.
  await bed.client.remove({ kind: kinds.namespace, name: ns.namespace });
  await agent.end();
  await eventually(() => assert.rejects(bed.client.get(kinds.namespace, { name: ns.namespace }), isNotFound));
});

test('a card that is deleted while another one is next for its workload: the policy passes on, and is never gone', async (t) => {
  freezeDate(t);
  const ns = await inNamespace(bed, 'successor');
  await ns.agent();
  await ns.until('Restrictive');
  const policy = await ns.becomes('restrictive');
  await cardIsHeld(ns);
  // A generated card comes second even if both were created within the same second.
  const generated = { target: 'weather', labels: { [labels.managedBy]: managedBy } };
  const successor = await ns.card(generatedCardName('Deployment', 'weather'), generated);
  await ns.remove('agentCard', 'weather');
  await cardGoes(ns);
  const owners = (await ns.policyOf())?.metadata.ownerReferences?.map(({ uid }) => uid);
  assert.deepEqual(owners, [successor.metadata.uid]);
  assert.equal((await ns.policyOf())?.metadata.uid, policy.metadata.uid);
});
