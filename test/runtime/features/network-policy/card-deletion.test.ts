/** What happens before an AgentCard is deleted: which pods stay closed, and what the deletion waits for. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentCard } from '../../../../runtime/api/agent-card.ts';
import type { NetworkPolicy } from '../../../../runtime/api/kubernetes.ts';
import { operatorPodLabels } from '../../../../runtime/api/names.ts';
import type { Controller, KubeObject, ObjectMeta, ObserveContext, Watch } from '../../../../runtime/engine/types.ts';
import { closingOnDelete } from '../../../../runtime/features/network-policy/card-deletion/controller.ts';
import { gatherDeletion } from '../../../../runtime/features/network-policy/card-deletion/gather.ts';
import { restrictiveRules } from '../../../../runtime/features/network-policy/policies.ts';
import { networkPolicies } from '../../../../runtime/features/network-policy/watch.ts';
import { agentCards } from '../../../../runtime/workload/cards/agent-cards.ts';
import { namespaces } from '../../../../runtime/workload/watches.ts';
import { readerOf } from '../agent-runtime/reader.ts';
import { card, condition, permissive, policy, policySettings, selector, workload } from './fixtures.ts';

interface World {
  /** Metadata of the deleted card, and the reason of its condition. */
  readonly card?: object;
  readonly reason?: string;
  readonly otherCard?: AgentCard;
  readonly policies?: readonly NetworkPolicy[];
  /** The workload in the cache, and on the API server. */
  readonly cached?: KubeObject;
  readonly live?: KubeObject;
  readonly pods?: readonly KubeObject[];
  readonly namespace?: KubeObject;
  readonly operatorNamespace?: string;
}

const withMeta = <T extends KubeObject>(of: T, more: object = {}): T => ({
  ...of,
  metadata: { ...of.metadata, ...more },
});
const terminating = { deletionTimestamp: '2026-01-01T01:00:00Z' };
const foreground = { ...terminating, finalizers: ['foregroundDeletion'] };
const { object, row } = workload();
const going = withMeta(object, terminating);
const inForeground = withMeta(object, foreground);

function pod(name: string, more: ObjectMeta = {}, phase = 'Running') {
  const labels = { app: 'weather', 'pod-template-hash': 'abc' };
  const metadata = { name, uid: `uid-${name}`, labels, creationTimestamp: '2026-01-01T00:00:00Z', ...more };
  return { apiVersion: 'v1', kind: 'Pod', metadata, status: { phase } };
}

function ownedBy(kind: string, name: string, uid = `uid-${kind}-${name}`): ObjectMeta {
  return { ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid, controller: true }] };
}

function setUp(world: World) {
  const { reason = 'Restrictive', pods = [pod('a')], operatorNamespace = 'rossoctl-system' } = world;
  const conditions = [condition('NetworkPolicyReady', 'True', { reason })];
  const deleted = withMeta(card({ deleted: true, status: { conditions } }), world.card);
  const listOf = (one?: KubeObject) => (one === undefined ? [] : [one]);
  const cache = new Map<Watch, readonly KubeObject[]>([
    [networkPolicies, world.policies ?? [policy()]],
    [agentCards, [deleted, ...listOf(world.otherCard)]],
    [namespaces, listOf(world.namespace)],
    [row.watch, listOf(world.cached)],
  ]);
  const asked: string[] = [];
  const list = ({ kind }: KubeObject, where: { labels?: string; fields?: string }) => {
    asked.push(`${kind} ${where.labels ?? where.fields}`);
    return Promise.resolve(kind === 'Pod' ? pods : listOf(world.live));
  };
  const context = { reader: readerOf(cache), live: { list } } as unknown as ObserveContext;
  const read = () => ({ config: [], gates: [], problems: [], warnings: [] });
  return { deleted, context, asked, options: { layers: { read, lastGood: read }, operatorNamespace } };
}

async function gather(world: World) {
  const { deleted, context, options, asked } = setUp(world);
  const plan = await gatherDeletion(deleted, context, options);
  const created = plan.create?.[0]?.body as NetworkPolicy | undefined;
  return { ...plan, asked, created, owners: created?.metadata.ownerReferences?.map(({ name }) => name) };
}

const later = { creationTimestamp: '2026-01-01T02:00:00Z' };
const twoAges = [pod('a'), pod('b', later)];
const successor = withMeta(object, { uid: 'next', ...later });
const generated = ownedBy('Deployment', 'weather');
const staying = { cached: object, live: object };

const rows: readonly (readonly [what: string, world: World, owners?: string])[] = [
  ['the workload is gone', { pods: twoAges }, 'a,b'],
  ['it is terminating', { cached: going, live: going }, 'a'],
  ['it is gone and the cache is behind', { cached: object }, 'a'],
  ['it is terminating and the cache is behind', { cached: object, live: going }, 'a'],
  ['it stays', staying],
  ['it stays, owns the card, and is not cached yet', { live: object, card: generated }],
  ['it was recreated', { cached: successor, live: successor, card: generated, pods: twoAges }, 'a'],
  ['it was recreated and the card has no owner', { cached: going, live: successor, pods: twoAges }, 'a'],
  ['no pod is left', { pods: [], cached: inForeground }],
  ['the pods have completed', { pods: [pod('a', {}, 'Succeeded'), pod('b', {}, 'Failed')] }],
  ['a terminating pod in any phase', { pods: [pod('a', terminating, 'Failed')] }, 'a'],
  ['a pod of its ReplicaSet', { pods: [pod('a', ownedBy('ReplicaSet', 'weather-abc'))] }, 'a'],
  ['only pods of another workload', { pods: [pod('a', ownedBy('StatefulSet', 'weather'))] }],
  ['the namespace is terminating', { namespace: withMeta(going, { name: 'team1', namespace: undefined }) }],
  ['a policy whose condition is not written yet', { reason: '' }, 'a'],
  ['the policy was collected first', { policies: [], cached: going }, 'a'],
  ['the same, and the workload is not cached', { policies: [], live: going, card: generated }, 'a'],
  ['the same, under an invalid configuration', { policies: [], cached: going, reason: 'ConfigInvalid' }, 'a'],
  ['policy and workload are gone', { policies: [] }],
  ['the policy was edited to select everything', { policies: [policy({ podSelector: {} })] }],
  ['in the operator’s namespace', { operatorNamespace: 'team1' }, 'a'],
  ['it selects the operator', { operatorNamespace: 'team1', pods: [pod('a', { labels: operatorPodLabels })] }],
];
for (const [what, world, owners] of rows) {
  test(`${what}: ${owners ?? 'no pod'} is closed`, async () => {
    const plan = await gather(world);
    assert.deepEqual([plan.owners?.join(), plan.pending, plan.events], [owners, undefined, undefined]);
  });
}

test('only a deleted card that had a policy causes an API request', async () => {
  assert.deepEqual((await gather({})).asked, ['Deployment metadata.name=weather', 'Pod app=weather']);
  assert.deepEqual((await gather(staying)).asked, ['Deployment metadata.name=weather']);
  assert.deepEqual((await gather({ card: { deletionTimestamp: undefined } })).asked, []);
  for (const reason of ['', 'NameTaken', 'NameHeld', 'SelectsOperator', 'NoPodSelector', 'TargetUnsupported']) {
    assert.deepEqual((await gather({ policies: [], cached: going, reason })).asked, []);
  }
});

test('the policy is restrictive whatever the verdict was, has the workload’s selector and a name of its own', async () => {
  const { created } = await gather({ policies: [permissive({ podSelector: {} })], cached: going });
  const rules = restrictiveRules(policySettings());
  assert.deepEqual(created?.spec, { podSelector: selector, policyTypes: ['Ingress', 'Egress'], ...rules });
  const { name = '', ownerReferences } = created.metadata;
  assert.deepEqual(ownerReferences, [{ apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'uid-a' }]);
  assert.match(name, /^weather-signature-policy-[0-9a-f]{8}$/);
  assert.equal((await gather({})).created?.metadata.name, name);
  assert.notEqual((await gather({ card: { uid: 'other' }, cached: going })).created?.metadata.name ?? name, name);
});

test('the hundred longest-living pods own it', async () => {
  const pods = Array.from({ length: 119 }, (_, i) => pod(`p${i}`, { deletionTimestamp: new Date(i).toISOString() }));
  const { owners = [] } = await gather({ pods: [...pods, pod('stays')] });
  assert.deepEqual([owners.length, owners.slice(0, 2), owners.at(-1)], [100, ['stays', 'p118'], 'p20']);
});

test('pods of other workloads neither own nor delay it, and an event names the workloads', async () => {
  const others = ['ReplicaSet', 'Rollout', 'DaemonSet', 'StatefulSet'].map((kind) => pod(kind, ownedBy(kind, 'x-abc')));
  const { owners, pending, events } = await gather({ cached: inForeground, pods: [pod('a', terminating), ...others] });
  assert.deepEqual([owners, pending, events?.[0]?.reason], [['a'], undefined, 'NetworkPolicySelectsOthers']);
  assert.match(events?.[0]?.note ?? '', /the pods of DaemonSet x-abc, Deployment x, Rollout x-abc and 1 more, which/);
});

test('a foreground deletion waits until all pods are terminating', async () => {
  for (const world of [{ cached: object, live: inForeground }, { cached: inForeground }]) {
    const pending = async (b: ObjectMeta) =>
      (await gather({ ...world, pods: [pod('a', terminating), pod('b', b)] })).pending;
    for (const b of [{}, foreground]) assert.match((await pending(b)) ?? '', /not all being deleted yet/);
    assert.equal(await pending(terminating), undefined);
  }
});

test('a deletion waits until the workload’s next card has taken over the policy', async () => {
  const next = card({ name: 'next' });
  assert.match((await gather({ ...staying, otherCard: next })).pending ?? '', /has not taken over the policy/);
  for (const world of [
    { otherCard: next, policies: [policy({ card: next })] },
    { otherCard: withMeta(next, terminating) },
    { otherCard: card({ name: 'next', spec: { targetRef: { ...next.spec.targetRef, name: 'other' } } }) },
  ]) {
    assert.equal((await gather({ ...staying, ...world })).pending, undefined);
  }
});

test('the card is held for half a minute at most, then released with both plans', async (t) => {
  const { deleted, context, options } = setUp({ cached: inForeground });
  const cards = { observe: () => Promise.resolve('seen'), release: (seen: string) => ({ patch: [seen] }) };
  const controller = closingOnDelete(cards as unknown as Controller<AgentCard>, options);
  assert.deepEqual(controller.optional, [networkPolicies, namespaces]);
  t.mock.timers.enable({ apis: ['Date'], now: Date.parse(terminating.deletionTimestamp) + 29_999 });
  await assert.rejects(controller.observe(deleted, context), /not all being deleted yet/);
  t.mock.timers.tick(1);
  const plan = controller.release?.(await controller.observe(deleted, context));
  assert.deepEqual([plan?.patch, plan?.create?.length], [['seen'], 1]);
});
