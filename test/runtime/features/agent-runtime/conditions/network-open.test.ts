/** The condition NetworkOpen of an AgentRuntime, and when it is recomputed. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentCard } from '../../../../../runtime/api/agent-card.ts';
import { configWatches } from '../../../../../runtime/config/read.ts';
import type { Watch } from '../../../../../runtime/engine/types.ts';
import { networkOpen } from '../../../../../runtime/features/agent-runtime/conditions/network-open.ts';
import { triggers } from '../../../../../runtime/features/agent-runtime/triggers.ts';
import { agentCards } from '../../../../../runtime/workload/cards/agent-cards.ts';
import { agentRuntimes } from '../../../../../runtime/workload/watches.ts';
import { runtime } from '../fixtures.ts';
import { readerOf } from '../reader.ts';

type Said = Readonly<Record<string, readonly [status: 'True' | 'False', reason: string, message: string]>>;

const card = (said: Said): AgentCard => ({
  apiVersion: 'agent.rossoctl.dev/v1alpha1',
  kind: 'AgentCard',
  metadata: { namespace: 'team1', name: 'weather-card', uid: 'card' },
  spec: { targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather-agent' } },
  status: {
    conditions: Object.entries(said).map(([type, [status, reason, message]]) => ({
      type,
      status,
      reason,
      message,
      lastTransitionTime: '2026-01-01T00:00:00Z',
    })),
  },
});

const closed: Said = { NetworkPolicyReady: ['True', 'Restrictive', 'NetworkPolicy p lets it reach DNS alone.'] };
const head = 'The network is closed, so calls to and from this agent time out. Its card is not verified:';
const tail =
  'It opens automatically once the card is verified. For details, run: kubectl describe agentcard weather-card -n team1';

const rows: readonly (readonly [what: string, said: Said, expected: string])[] = [
  ['no policy follows the card', { Verified: ['False', 'NoSignature', 'The card has no signatures.'] }, 'nothing'],
  ['open', { NetworkPolicyReady: ['True', 'Permissive', 'It is open.'] }, 'True CardVerified: It is open.'],
  [
    'the card is not signed',
    { ...closed, Verified: ['False', 'NoSignature', 'The card has no signatures.'] },
    `False CardNotVerified: ${head} The card has no signatures. (NoSignature) ${tail}`,
  ],
  [
    'the card cannot be fetched',
    {
      ...closed,
      Verified: ['False', 'NotFetched', 'No card has been fetched yet.'],
      Synced: ['False', 'ConnectionFailed', 'Its port is closed.'],
    },
    `False CardNotVerified: ${head} Its port is closed. (ConnectionFailed) ${tail}`,
  ],
  [
    'the agent starts',
    {
      ...closed,
      Verified: ['False', 'NotFetched', 'No card has been fetched yet.'],
      Synced: ['False', 'WorkloadNotReady', 'No pod is ready.'],
    },
    'nothing',
  ],
  ['the card has no status yet', closed, 'nothing'],
  [
    'signatures are not verified, so every agent’s network is closed',
    { ...closed, Synced: ['True', 'CardSynced', 'It is served.'] },
    `False CardNotVerified: ${head} signatures are not verified. It stays closed until you set verification.requireSignature, or turn networkPolicies.enforce off and delete the policy.`,
  ],
  [
    'another policy opens it',
    { NetworkPolicyReady: ['False', 'Restrictive', 'Policies add up.'] },
    'True OpenedByOthers: Policies add up.',
  ],
  [
    'the policy is somebody else’s',
    { NetworkPolicyReady: ['False', 'NameTaken', 'Rename it.'] },
    'Unknown PolicyHindered: Rename it.',
  ],
];

for (const [what, said, expected] of rows) {
  test(`NetworkOpen: ${what}`, () => {
    const found = networkOpen(card(said));
    assert.equal(found === undefined ? 'nothing' : `${found.status} ${found.reason}: ${found.message}`, expected);
  });
}

test('a card enqueues its target’s AgentRuntime only when its network state changes', () => {
  const reader = readerOf(new Map([[agentRuntimes as Watch, [runtime()]]]));
  const trigger = triggers(configWatches('rossoctl-system')).find(({ watch }) => watch === (agentCards as unknown));
  const woken = (old: AgentCard | undefined, now: AgentCard | undefined) =>
    trigger?.affects({ old, now }, reader).map(({ name }) => name);
  const signed = card({ NetworkPolicyReady: ['True', 'Permissive', 'It is open.'] });
  const unsigned = card({ ...closed, Verified: ['False', 'NoSignature', 'x'] });
  assert.deepEqual(woken(unsigned, signed), ['weather']);
  assert.deepEqual(woken(unsigned, undefined), ['weather']);
  assert.deepEqual(woken(signed, { ...signed, status: { ...signed.status, cardHash: 'another' } }), []);
});
