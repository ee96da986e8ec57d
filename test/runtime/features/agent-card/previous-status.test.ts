/** A card's stored status is read once; later writes by others are never trusted. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentCardStatus } from '../../../../runtime/api/agent-card.ts';
import { settledStatus } from '../../../../runtime/engine/controller/plan.ts';
import { createCardStore } from '../../../../runtime/features/agent-card/card-store.ts';
import { decide } from '../../../../runtime/features/agent-card/decide.ts';
import { createPreviousStatus } from '../../../../runtime/features/agent-card/previous-status.ts';
import { cardHash } from '../../../../runtime/signature/verify.ts';
import { card, condition, later, now, observed, targetRef } from './card-fixtures.ts';
import { off, silent } from './situations.ts';

const served = { name: 'Weather', url: 'http://weather.test/' };
const stored: AgentCardStatus = {
  protocol: 'a2a',
  targetRef,
  card: served,
  cardHash: cardHash(served),
  agent: { name: 'Weather', url: 'http://weather.test/', transport: 'JSONRPC', path: '/.well-known/agent-card.json' },
  lastSyncTime: '2026-01-01T11:00:00Z',
};
const firstRead = (status: AgentCardStatus) => createPreviousStatus().of(card({}, status), now);
const { card: _, cardHash: __, agent: ___, ...withoutDocument } = stored;

test('a consistent status is read unchanged', () => assert.deepEqual(firstRead(stored), stored));

const forgeries: readonly (readonly [what: string, forged: Partial<AgentCardStatus>, read: AgentCardStatus])[] = [
  ['another card', { card: { ...served, url: 'http://evil.test/' } }, withoutDocument],
  ['one more member in the card', { card: { ...served, more: { deep: [1] } } }, withoutDocument],
  ['another hash', { cardHash: 'f'.repeat(64) }, withoutDocument],
  ['no hash', { cardHash: undefined }, withoutDocument],
  ['no card that any agent could serve', { card: { name: '\uD800' } }, withoutDocument],
  ['another summary', { agent: { url: 'http://evil.test/', path: '/.well-known/agent-card.json' } }, stored],
  ['an answer dated in the future', { lastSyncTime: '2037-01-01T00:00:00Z' }, { ...stored, lastSyncTime: undefined }],
  ['another target', { targetRef: { ...targetRef, name: 'other' } }, {}],
];
for (const [what, forged, read] of forgeries) {
  test(`read at startup: ${what}`, () => {
    assert.deepEqual(
      { lastSyncTime: undefined, ...firstRead({ ...stored, ...forged }) },
      { lastSyncTime: undefined, ...read },
    );
  });
}

test('for a card too large to store, only the stored summary is available', () => {
  const status = { targetRef, cardHash: 'a'.repeat(64), agent: { name: 'Large' } };
  assert.deepEqual(firstRead(status), status);
});

test('a status is read once; then this process’s own is used, until the target changes or the card is deleted', () => {
  const cards = createCardStore(() => assert.fail('nothing is verified'));
  const previousStatus = cards.of(card()).previous;
  assert.deepEqual(previousStatus.of(card({}, stored), now), stored);
  const forged = card({}, { ...stored, protocol: 'evil', card: undefined });
  assert.deepEqual(previousStatus.of(forged, now), stored);
  const mine = { ...stored, protocol: 'mcp' };
  previousStatus.set(forged, mine);
  assert.deepEqual(previousStatus.of(forged, now), mine);
  const elsewhere = { targetRef: { ...targetRef, name: 'other' } };
  assert.deepEqual(previousStatus.of(card(elsewhere, stored), now), {});
  assert.deepEqual(previousStatus.of(card({}, stored), now), stored);
  cards.forget(forged);
  assert.equal(cards.of(forged).previous.of(forged, now).protocol, 'evil');
});

test('a status that others write before the agent has answered is fully restored', () => {
  const before = { previousStatus: stored, fetchStatus: silent, assessment: undefined, policy: off };
  const plan = decide(observed({ ...before, card: card({}, stored) }), now);
  const forged: AgentCardStatus = {
    ...plan.status,
    protocol: 'evil',
    card: { name: 'Evil' },
    cardHash: cardHash({ name: 'Evil' }),
    agent: { name: 'Evil' },
    lastSyncTime: '2037-01-01T00:00:00Z',
  };
  const again = decide(
    observed({ ...before, previousStatus: plan.status ?? {}, card: card({}, forged) }),
    later(1_000),
  );
  assert.deepEqual(settledStatus(forged, again.status, later(1_000)), plan.status);
  assert.equal(condition(again, 'Synced'), 'False/Fetching');
});
