/** A verdict from before an operator restart stays valid only if all its inputs are unchanged. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentCardStatus } from '../../../../runtime/api/agent-card.ts';
import { settledStatus } from '../../../../runtime/engine/controller/plan.ts';
import { decide } from '../../../../runtime/features/agent-card/decide.ts';
import type { Observed } from '../../../../runtime/features/agent-card/observed.ts';
import { cardVerdictOf } from '../../../../runtime/features/agent-card/verdict.ts';
import {
  agent,
  card,
  condition,
  deploymentMark,
  fetchStatus,
  later,
  now,
  observed,
  patches,
  podMark,
  read,
  valid,
  verified,
  workload,
} from './card-fixtures.ts';
import { audit, labelled, silent, unbound } from './situations.ts';

const target = { found: workload({ ...agent, [verified]: 'true' }) };
const before = decide(observed({ ...labelled, target }), now).status;
const restarted = (over: Partial<Observed> = {}, status: AgentCardStatus | undefined = before) =>
  observed({
    ...labelled,
    target,
    card: card({}, status),
    fetchStatus: silent,
    assessment: undefined,
    previousSignature: valid,
    ...over,
  });

test('a stored verdict holds until the agent has been polled, and nothing is written', () => {
  const plan = decide(restarted(), later(1_000));
  assert.deepEqual(settledStatus(before, plan.status, later(1_000)), before);
  assert.deepEqual([patches(plan), plan.events], [[], []]);
  assert.equal(plan.afterMs, 3_599_001);
});

test('it holds although the sync period was edited while the operator was down', () => {
  const edited = card({ syncPeriod: '5m' }, before);
  const plan = decide(restarted({ card: { ...edited, metadata: { ...edited.metadata, generation: 2 } } }), now);
  assert.equal(condition(plan, 'Verified'), 'True/SignatureVerified');
  assert.deepEqual([patches(plan), plan.events], [[], []]);
});

test('a new pod is labelled while a stored verdict holds', () => {
  const plan = decide(restarted({ labelTargets: [...labelled.labelTargets, podMark('b')] }), now);
  assert.deepEqual(patches(plan), ['+b']);
});

const untrusted = { isValid: false, reason: 'untrusted-chain', detail: 'by nobody that is trusted' } as const;

const invalidations: readonly (readonly [string, Partial<Observed>, AgentCardStatus?])[] = [
  ['its signature is not good by the bundle of now', { previousSignature: untrusted }],
  ['the status has no card whose signature could be verified', { previousSignature: undefined }],
  ['the bundle is gone', { bundle: { kind: 'unavailable', message: 'gone' } }],
  ['the spec that it applies to has changed', {}, { ...before, verdictFor: 'other' }],
  [
    'it is of an earlier release and of another generation',
    {},
    { ...before, verdictFor: undefined as never, observedGeneration: 0 },
  ],
  ['the certificate has ended', { previousSignature: { ...valid, expires: later(-1) } }],
  ['nobody was verified', {}, { ...before, conditions: [] }],
  [
    'it is about another target',
    {},
    { ...before, targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' } },
  ],
  ['the workload is another of that name', { target: { found: workload() } }],
  ['contact is lost', { fetchStatus: { ...silent, isLost: true } }],
  ['another identity would have to sign', { previousSignature: unbound }],
];

for (const [name, over, status] of invalidations) {
  test(`it does not hold when ${name}`, () => {
    const plan = decide(restarted(over, status), now);
    assert.match(condition(plan, 'Verified'), /^False\//);
    assert.deepEqual(patches(plan), ['-weather', '-a']);
  });
}

const invalid = { isValid: false, reason: 'no-signature', detail: 'it has no signature' } as const;
const tooLarge = { kind: 'read', document: { card: undefined, cardHash: 'h', agent: {} } } as const;
const bindings = card({ identityBinding: {} });

const refusals: readonly (readonly [situation: string, when: Partial<Observed>, says: string])[] = [
  ['a signature that is missing', { assessment: read(invalid) }, 'False/NoSignature'],
  ['an identity that may not sign', { assessment: read(unbound) }, 'False/NotBound'],
  ['an identity that may not sign, by its card', { card: bindings, assessment: read(unbound) }, 'False/NotBound'],
  ['a certificate that has ended', { assessment: read({ ...valid, expires: later(-1) }) }, 'False/Expired'],
  [
    'what is no card',
    { assessment: { kind: 'refused', reason: 'NotACard', signatureReason: 'duplicate-member', detail: 'twice' } },
    'False/DuplicateMember',
  ],
  [
    'contact that is lost',
    { fetchStatus: { ...fetchStatus, isLost: true, failure: { reason: 'Timeout', message: 'gave no answer' } } },
    'False/ContactLost',
  ],
  ['a card that is too large', { assessment: { ...tooLarge, verification: invalid } }, 'False/NoSignature'],
  ['in audit mode', { assessment: read(invalid), policy: audit }, 'False/NoSignature'],
];

for (const [situation, when, says] of refusals) {
  test(`after a restart nothing is written for an unverified card until the agent answers: ${situation}`, () => {
    const was = decide(observed(when), now).status;
    const { policy = observed().policy, card: of = card() } = when;
    const unasked = observed({
      card: { ...of, ...(was && { status: was }) },
      policy,
      fetchStatus: silent,
      assessment: undefined,
    });
    const plan = decide(unasked, later(1_000));
    assert.equal(condition(plan, 'Verified'), says);
    assert.deepEqual(settledStatus(was, plan.status, later(1_000)), was);
    assert.deepEqual([patches(plan), plan.events, plan.afterMs], [[], [], undefined]);
    const lost = decide({ ...unasked, fetchStatus: { ...silent, isLost: true } }, later(90_000));
    assert.equal(condition(lost, 'Verified'), 'False/ContactLost');
  });
}

test('a card that is too large to store is verified only after a fetch', () => {
  const was = decide(observed({ ...labelled, target, assessment: { ...tooLarge, verification: valid } }), now).status;
  const plan = decide(restarted({ previousSignature: undefined }, was), now);
  assert.equal(condition(plan, 'Verified'), 'False/NotFetched');
  assert.equal(condition(plan, 'Ready'), 'False/CardTooLarge');
  assert.deepEqual(patches(plan), ['-weather', '-a']);
});

test('expiry and signer come from the signature, not from the stored status', () => {
  const forged = {
    ...before,
    certificateExpires: '2037-01-01T00:00:00Z',
    signatureSpiffeId: 'spiffe://cluster.local/x',
  };
  const plan = decide(restarted({}, forged), now);
  assert.deepEqual(plan.status, before);
  assert.equal(cardVerdictOf(restarted({}, forged), now).expires, valid.expires.toISOString());
});

const refused = decide(observed({ assessment: read(invalid) }), now).status;
const changes: readonly (readonly [change: string, over: Partial<Observed>, status: AgentCardStatus, says: string])[] =
  [
    ['the spec', {}, { ...refused, verdictFor: 'other' }, 'False/NotFetched'],
    [
      'the bundle, which is gone',
      { bundle: { kind: 'unavailable', message: 'gone' } },
      refused ?? {},
      'False/TrustBundleUnavailable',
    ],
    [
      'the workload, which is no longer an agent',
      { target: { found: workload({}) } },
      refused ?? {},
      'False/NotFetched',
    ],
  ];
for (const [change, over, status, says] of changes) {
  test(`a stored refusal does not hold after a change of ${change}`, () => {
    assert.equal(condition(decide(restarted({ labelTargets: [], ...over }, status), now), 'Verified'), says);
  });
}

test('after lost contact only an answer reopens the network, also in a new process', () => {
  const lost = decide(observed({ ...labelled, target, fetchStatus: { ...fetchStatus, isLost: true } }), now).status;
  const marks = { labelTargets: [deploymentMark(), podMark('a')], target: { found: workload() } };
  const patient = { ...card({ syncPeriod: '1h' }, lost), metadata: { ...card().metadata, generation: 2 } };
  for (const one of [card({}, lost), patient]) {
    const plan = decide(restarted({ ...marks, card: one }, lost), now);
    assert.match(condition(plan, 'Verified'), /^False/);
    assert.deepEqual(patches(plan), []);
  }
  assert.deepEqual(patches(decide(restarted({ ...marks, fetchStatus, assessment: read(valid) }, lost), now)), [
    '+weather',
    '+a',
  ]);
});

test('the audit prefix follows the current mode', () => {
  const plan = decide(restarted({ policy: audit }), now);
  const message = plan.status?.conditions?.find(({ type }) => type === 'Verified')?.message ?? '';
  assert.match(message, /^Audit mode: Signed by/);
  const again = decide(restarted({ policy: audit, target: { found: workload() } }, plan.status), now);
  assert.deepEqual(again.status, plan.status);
});

test('it is replaced by what the agent serves', () => {
  const plan = decide(
    restarted({ fetchStatus, assessment: read({ ...valid, spiffeId: 'spiffe://cluster.local/x' }) }),
    now,
  );
  assert.equal(plan.status?.signatureSpiffeId, 'spiffe://cluster.local/x');
});

test('a closed agent is not verified, whatever it has signed, and is again when it is released', () => {
  const closed = observed({ ...labelled, target, card: card({}, before), quarantine: 'leaks data' });
  const plan = decide(closed, now);
  assert.match(condition(plan, 'Verified'), /^False.Quarantined/);
  assert.deepEqual(patches(plan), ['-weather', '-a']);
  assert.deepEqual([cardVerdictOf(closed, now).isVerified, cardVerdictOf(closed, now).reason], [false, 'Quarantined']);
  assert.equal(cardVerdictOf(observed({ card: card({}, plan.status) }), now).isVerified, true);
  assert.equal(cardVerdictOf(restarted({}, plan.status), now).reason, 'NotFetched');
});
