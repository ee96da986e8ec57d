/** The verified label on a pod that no card covers is always removed, and reported only if the operator did not set it. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { AgentCard } from '../../../../runtime/api/agent-card.ts';
import { userAgent } from '../../../../runtime/api/names.ts';
import type { Change, KubeObject, ManagedFields, OwnerReference, Watch } from '../../../../runtime/engine/types.ts';
import { verifiedPods } from '../../../../runtime/features/agent-card/labelled-pods.ts';
import { decideLabel, labelOriginOf, labelTriggers } from '../../../../runtime/features/agent-card/orphaned-label.ts';
import { agentCards } from '../../../../runtime/workload/cards/agent-cards.ts';
import { workloadRows } from '../../../../runtime/workload/kinds.ts';
import { enrolledReplicaSets } from '../../../../runtime/workload/watches.ts';
import { readerOf } from '../agent-runtime/reader.ts';
import { card, verified, workload } from './card-fixtures.ts';

const wrote = (manager: string, label: string): ManagedFields => ({
  manager,
  operation: 'Update',
  fieldsV1: { 'f:metadata': { 'f:labels': { [`f:${label}`]: {} } } },
});
const podOf = (managedFields?: readonly ManagedFields[]): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    namespace: 'team1',
    name: 'a',
    uid: 'uid-a',
    labels: { [verified]: 'true' },
    ...(managedFields && { managedFields }),
  },
});

const rows: readonly (readonly [
  who: string,
  record: readonly ManagedFields[] | undefined,
  events: readonly string[],
])[] = [
  ['the operator', [wrote('kubelet', 'app'), wrote(userAgent, verified)], []],
  ['the operator and somebody else', [wrote('kubectl', verified), wrote(userAgent, verified)], []],
  ['somebody else', [wrote('kubectl', verified)], ['UnvouchedLabelRemoved']],
  [
    'somebody else, the operator another label',
    [wrote('kubectl', verified), wrote(userAgent, 'app')],
    ['UnvouchedLabelRemoved'],
  ],
  ['nobody that is recorded', [{ manager: 'odd', fieldsV1: null }], ['UnvouchedLabelRemoved']],
  ['nobody, where there is no record', undefined, ['UnvouchedLabelRemoved']],
];
for (const [who, record, events] of rows) {
  test(`a label that ${who} has set is removed when no card covers the pod`, () => {
    const cached = verifiedPods.keep?.(podOf(record)) ?? assert.fail('the record is not kept');
    const plan = decideLabel(labelOriginOf(cached, readerOf(new Map())));
    assert.deepEqual(
      plan.patch?.map(({ target, body }) => [target.uid, body]),
      [['uid-a', { metadata: { labels: { [verified]: null } } }]],
    );
    assert.deepEqual(
      (plan.events ?? []).map(({ reason }) => reason),
      events,
    );
  });
}

test('of managedFields, only the names of the label’s managers are cached', () => {
  const cached = verifiedPods.keep?.(podOf([wrote('kubelet', 'app'), wrote('kubectl', verified)]));
  assert.deepEqual(cached?.metadata.managedFields, [{ manager: 'kubectl' }]);
  assert.deepEqual(cached?.metadata.labels, { [verified]: 'true' });
});

const { object } = workload();
const replicaSet: KubeObject = {
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { namespace: 'team1', name: 'rs', uid: 'uid-rs', ownerReferences: [controlledBy(object)] },
};
const made = podOf([wrote(userAgent, verified)]);
const owned: KubeObject = { ...made, metadata: { ...made.metadata, ownerReferences: [controlledBy(replicaSet)] } };
const staying = card();
const going: AgentCard = { ...staying, metadata: { ...staying.metadata, deletionTimestamp: '2026-01-01T01:00:00Z' } };
const successor: AgentCard = { ...staying, metadata: { ...staying.metadata, name: 'successor', uid: 'uid-successor' } };

function controlledBy({ apiVersion, kind, metadata: { name = '', uid = '' } }: KubeObject): OwnerReference {
  return { apiVersion, kind, name, uid, controller: true };
}

const readerWith = (...cards: readonly AgentCard[]) =>
  readerOf(
    new Map<Watch, readonly KubeObject[]>([
      [agentCards as Watch, cards],
      [verifiedPods, [owned]],
      [enrolledReplicaSets, [replicaSet]],
      ...workloadRows.map(({ watch, kind }): [Watch, readonly KubeObject[]] => [
        watch,
        kind === object.kind ? [object] : [],
      ]),
    ]),
  );

describe('a terminating card that a finalizer holds', () => {
  const vouching: readonly (readonly [what: string, cards: readonly AgentCard[], boolean])[] = [
    ['a card that stays', [staying], true],
    ['one that is being deleted', [going], false],
    ['one that is being deleted and one that stays', [going, successor], true],
  ];
  for (const [what, cards, expected] of vouching)
    test(`${what} covers its workload’s pod: ${expected}`, () => {
      assert.equal(labelOriginOf(owned, readerWith(...cards)).isCoveredByCard, expected);
    });

  const changes: readonly (readonly [what: string, Change<AgentCard>, pods: number])[] = [
    ['its deletion began', { old: staying, now: going }, 1],
    ['it is gone', { old: going }, 1],
    ['it is still being deleted', { old: going, now: { ...going, status: {} } }, 0],
    ['it stays', { old: staying, now: { ...staying, status: {} } }, 0],
    ['it came', { now: staying }, 0],
  ];
  for (const [what, change, pods] of changes)
    test(`pods are enqueued when ${what}: ${pods}`, () => {
      const [ofCards] = labelTriggers();
      assert.equal(ofCards?.affects(change, readerWith(...(change.now ? [change.now] : []))).length, pods);
    });
});
