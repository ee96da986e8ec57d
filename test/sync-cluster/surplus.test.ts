/** Cards too many beside a real API server: two for one workload, and those that `kubectl delete --cascade=orphan` leaves behind. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentCard } from '../../runtime/api/agent-card.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { liveReader } from '../../runtime/engine/client/client.ts';
import { createAgentCardValidator } from '../../runtime/features/validation/webhook.ts';
import { firstCard, isGenerated } from '../../runtime/workload/cards/agent-cards.ts';
import { installRefusal } from '../support/controllers-bed.ts';
import { eventually } from '../support/engine-bed.ts';
import {
  bed,
  failedReconciles,
  generated,
  handMade,
  inNamespace,
  operator,
  type Space,
  startOperator,
  useSyncBed,
} from './bed.ts';

useSyncBed('card-conflicts');

const size = 20;
const targets = Array.from({ length: size }, (_, i) => `d${i}`);

/** As the API server asks before it stores. */
async function admitted(object: AgentCard): Promise<boolean> {
  const { namespace = '', name = '' } = object.metadata;
  const validator = createAgentCardValidator({ live: liveReader(bed.client), operatorNamespace: install.namespace });
  const request = { uid: 'r', operation: 'CREATE', namespace, name, object, dryRun: false, user: 'dev' } as const;
  const decision = await validator.review(request);
  if (decision.kind === 'deny') assert.match(decision.note, /^an AgentCard already targets Deployment d\d+ /);
  return decision.kind === 'allow';
}

async function createIfAdmitted(object: AgentCard): Promise<boolean> {
  const isAdmitted = await admitted(object);
  if (isAdmitted) await bed.client.create(kinds.agentCard, object);
  return isAdmitted;
}

const pairs = async (namespace: string) => {
  const { items } = await bed.client.list(kinds.agentCard, { namespace });
  return targets.map((name) => items.filter(({ spec }) => spec.targetRef.name === name));
};

test('of 20 pairs of cards created at once there are never two winners, and the loser takes over when the winner goes', async () => {
  const ns = await inNamespace('at-once');
  await Promise.all(
    targets.flatMap((target) =>
      ['a', 'b'].map((side) => createIfAdmitted(handMade(ns.namespace, `${side}-${target}`, target))),
    ),
  );
  for (const [i, pair] of (await pairs(ns.namespace)).entries()) {
    assert.ok(pair.length === 1 || pair.length === 2, `${pair.length} cards of d${i}`);
    const first = firstCard(pair);
    assert.ok(first !== undefined);
    for (const order of [pair, pair.toReversed()]) assert.equal(firstCard(order), first);
    for (const other of pair.filter((card) => card !== first)) {
      const key = ({ metadata }: AgentCard) => `${metadata.creationTimestamp} ${metadata.uid}`;
      assert.ok(key(first) < key(other));
      assert.equal(firstCard(pair.filter((card) => card !== first)), other);
    }
  }
  for (const target of targets) assert.equal(await admitted(handMade(ns.namespace, `late-${target}`, target)), false);
});

test('of 20 pairs sent one after the other every second one is refused', async () => {
  const ns = await inNamespace('in-turn');
  for (const target of targets) {
    assert.equal(await createIfAdmitted(handMade(ns.namespace, `a-${target}`, target)), true);
    assert.equal(await createIfAdmitted(handMade(ns.namespace, `b-${target}`, target)), false);
  }
  for (const pair of await pairs(ns.namespace)) assert.equal(pair.length, 1);
});

test('a card by hand and the generated one created at once, 20 times: the one made by hand counts and stays', async () => {
  const ns = await inNamespace('with-discovery');
  await Promise.all(
    targets.flatMap((target) => [
      ns.create('Deployment', target),
      createIfAdmitted(handMade(ns.namespace, `mine-${target}`, target)).then((is) => assert.equal(is, true)),
    ]),
  );
  await ns.has(...targets.map((target) => `mine-${target}`));
  for (const target of targets) await ns.reconcile(1, target);
  await eventually(async () => !(await ns.cards()).some(isGenerated));
});

test('a generated card that loses to one made at the same moment is no failure', async () => {
  // An admission policy stands in for our validating webhook.
  await installRefusal(
    bed.client,
    'agentcards',
    'an AgentCard already targets Deployment weather in namespace lost: mine',
  );
  const ns = await inNamespace('lost', { refuses: 'agentcards' });
  const probe = () => ns.createCard('probe', 'storm').then(() => ns.removeCard('probe'));
  await eventually(() => assert.rejects(probe, /already targets/));
  const before = failedReconciles();
  await ns.create('Deployment', 'weather');
  await eventually(async () => (await ns.writes()).length > 0);
  await ns.reconcile();
  assert.deepEqual(await ns.names(), []);
  assert.deepEqual(failedReconciles(), before);
});

/** The garbage collector takes the owner away, and then the workload is gone. */
async function orphan(ns: Space): Promise<void> {
  await ns.create('Deployment', 'weather');
  await ns.has(generated);
  await operator.stop();
  await ns.patchCard(generated, { metadata: { ownerReferences: null } });
}

test('a generated card without owner goes as soon as its workload is gone, and a card made by hand stays', async () => {
  const ns = await inNamespace('left');
  await orphan(ns);
  await ns.createCard('mine', 'storm');
  await ns.removeWorkload('Deployment', 'weather');
  await startOperator();
  await ns.has('mine');
  await eventually(async () => assert.equal((await ns.events()).length, 1));
  const [event = ''] = await ns.events();
  assert.match(event, /^CardWithdrawn: Deployment weather is gone, and nobody owns its generated AgentCard/);
});

test('while the workload is there the card stays, and is owned again', async () => {
  const ns = await inNamespace('owned');
  await orphan(ns);
  await startOperator();
  await eventually(async () => assert.equal((await ns.card(generated)).metadata.ownerReferences?.length, 1));
  assert.ok((await ns.writes()).every((write) => !write.startsWith('delete')));
});

test('one whose spec somebody else has written stays, and the event says how to delete it', async () => {
  const ns = await inNamespace('applied');
  await orphan(ns);
  const body = handMade(ns.namespace, generated, 'weather', { syncPeriod: '5m' });
  await bed.client.apply({ kind: kinds.agentCard, body: body as never }, { fieldManager: 'kubectl' });
  await ns.removeWorkload('Deployment', 'weather');
  await startOperator();
  await eventually(async () => assert.equal((await ns.events()).length, 1));
  const [event = ''] = await ns.events();
  assert.match(
    event,
    /^CardNotWithdrawn: .*kubectl has written its spec.*kubectl -n applied delete agentcard weather-deployment-card$/,
  );
  assert.deepEqual(await ns.names(), [generated]);
});
