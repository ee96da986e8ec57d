/** Which card of a workload was generated, which of several counts, and how they are found by target. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentCard } from '../../../../runtime/api/agent-card.ts';
import { apiVersion, generatedCardName } from '../../../../runtime/api/names.ts';
import { agentCards, firstCard, isGenerated } from '../../../../runtime/workload/cards/agent-cards.ts';
import { card, generated } from '../../features/agent-card-sync/fixtures.ts';

const first = '2026-01-01T00:00:00Z';
const second = '2026-01-02T00:00:00Z';

const targeting = (kind: string, name: string, metadata = {}): AgentCard => ({
  ...generated(metadata),
  spec: { targetRef: { apiVersion: 'apps/v1', kind, name } },
});

const long = 'w'.repeat(250);
const specless = { apiVersion, kind: 'AgentCard', metadata: { name: 'old', namespace: 'team1' } } as AgentCard;

const origins: readonly (readonly [reason: string, card: AgentCard, is: boolean])[] = [
  ['our label and the generated name of its Deployment', generated(), true],
  ['the same for a StatefulSet', targeting('StatefulSet', 'weather', { name: 'weather-statefulset-card' }), true],
  [
    'a long workload name, which is cut',
    targeting('Deployment', long, { name: generatedCardName('Deployment', long) }),
    true,
  ],
  ['the generated name without our label: adopted, not generated', generated({ labels: {} }), false],
  ['our label under a name of its own', generated({ name: 'weather' }), false],
  ['the generated name of another workload', targeting('Deployment', 'news'), false],
  ['the generated name of another kind', targeting('StatefulSet', 'weather'), false],
  ['no target at all, older than the schema', specless, false],
];

for (const [reason, object, is] of origins) {
  test(`isGenerated: ${reason}`, () => assert.equal(isGenerated(object), is));
}

const handMade = card({ name: 'mine', creationTimestamp: second });
const winners: readonly (readonly [reason: string, cards: readonly AgentCard[], name: string | undefined])[] = [
  ['none', [], undefined],
  ['the only one', [generated()], 'weather-deployment-card'],
  ['hand-made before generated, however young', [generated(), handMade], 'mine'],
  ['the older of two hand-made ones', [handMade, card({ name: 'older', creationTimestamp: first })], 'older'],
  ['the lesser uid of two of one second', [card({ name: 'a', uid: '2' }), card({ name: 'b', uid: '1' })], 'b'],
  [
    'one that is being deleted does not count',
    [generated(), card({ name: 'mine', deletionTimestamp: second })],
    generated().metadata.name,
  ],
  ['all of them being deleted', [generated({ deletionTimestamp: second })], undefined],
];

for (const [reason, cards, name] of winners) {
  test(`winner: ${reason}`, () => {
    assert.equal(firstCard(cards)?.metadata.name, name);
    assert.equal(firstCard(cards.toReversed())?.metadata.name, name);
  });
}

test('agentCards: found by the group, kind and name of the target, whatever the version', () => {
  const index = agentCards.indexes?.['target'];
  assert.deepEqual(index?.(generated()), ['apps/Deployment/weather']);
  assert.deepEqual(index?.(specless), []);
});
