/** Decisions about an AgentCard in each situation, and that each is idempotent. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionReason, signatureReasons } from '../../../../runtime/api/conditions.ts';
import { apiVersion, labels, managedBy } from '../../../../runtime/api/names.ts';
import { decide, release } from '../../../../runtime/features/agent-card/decide.ts';
import type { Observed } from '../../../../runtime/features/agent-card/observed.ts';
import {
  after,
  agent,
  card,
  condition,
  fetchStatus,
  later,
  messageOf,
  now,
  observed,
  patches,
  podMark,
  read,
  targetRef,
  valid,
  workload,
} from './card-fixtures.ts';
import { audit, closing, labelled, rows, silent, unbound } from './situations.ts';

for (const { name, when, says, writes } of rows) {
  test(name, () => {
    const before = observed(when);
    const plan = decide(before, now);
    const actual = Object.fromEntries(Object.keys(says).map((type) => [type, condition(plan, type)]));
    assert.deepEqual(actual, says);
    assert.deepEqual(patches(plan), writes);
    const again = decide(after(before, plan), now);
    assert.deepEqual(again.status, plan.status);
    assert.deepEqual([patches(again), again.events], [[], []]);
  });
}

test('every reason for which a signature fails is a reason of the condition and of an event', () => {
  const actual = signatureReasons.map((reason) => {
    const plan = decide(observed({ assessment: read({ isValid: false, reason, detail: 'why' }) }), now);
    const event = plan.events?.find(({ action }) => action === 'VerifySignature');
    assert.equal(event?.reason, conditionReason(reason));
    assert.equal(event?.type, 'Warning');
    return condition(plan, 'Verified');
  });
  assert.equal(new Set(actual).size, signatureReasons.length);
});

test('a verdict expires with the certificate, to the millisecond', () => {
  const end = valid.expires;
  assert.equal(condition(decide(observed({ ...labelled }), end), 'Verified'), 'True/SignatureVerified');
  const after = decide(observed({ ...labelled }), new Date(end.getTime() + 1));
  assert.equal(condition(after, 'Verified'), 'False/Expired');
  assert.deepEqual(patches(after), closing);
  assert.equal(decide(observed({ ...labelled }), now).afterMs, 3_600_001);
});

test('only a signature that is not yet valid is requeued', () => {
  const of = (reason: 'not-yet-valid' | 'untrusted-chain') =>
    decide(observed({ assessment: read({ isValid: false, reason, detail: 'why' }) }), now).afterMs;
  assert.ok((of('not-yet-valid') ?? 0) <= 61_000);
  assert.equal(of('untrusted-chain'), undefined);
});

test('status holds what was signed and names what was not', () => {
  const signature = { ...valid, unsigned: ['/url', '/vendor'] };
  const { status } = decide(observed({ assessment: read(signature) }), now);
  assert.deepEqual(status?.card, { name: 'Weather' });
  assert.deepEqual(status?.unsignedMembers, ['/url', '/vendor']);
});

test('the last fetch time is updated with any other change, otherwise hourly', () => {
  const first = decide(observed(labelled), now).status;
  const at = (ms: number, more: Partial<Observed> = {}) =>
    decide(
      observed({ ...labelled, card: card({}, first), fetchStatus: { ...fetchStatus, answeredAt: later(ms) }, ...more }),
      later(ms),
    ).status?.lastSyncTime;
  assert.equal(first?.lastSyncTime, '2026-01-01T12:00:00Z');
  assert.equal(at(1_800_000), '2026-01-01T12:00:00Z');
  assert.equal(at(1_800_000, { assessment: read(valid, 'Other') }), '2026-01-01T12:30:00Z');
  assert.equal(at(3_600_000), '2026-01-01T13:00:00Z');
});

test('a changed card causes an event, the first card does not', () => {
  const first = decide(observed(labelled), now);
  const reasons = (plan: typeof first) => plan.events?.map(({ reason }) => reason);
  assert.deepEqual(reasons(first), ['CardSynced', 'SignatureVerified']);
  const second = decide(observed({ card: card({}, first.status), assessment: read(valid, 'Other') }), now);
  assert.deepEqual(reasons(second), ['CardChanged']);
});

test('a disallowed signer causes the same single event, with or without an identity binding', () => {
  const binding = { ...observed().binding, trustDomain: { unknown: 'spiffe.trustDomain is not set.' } };
  for (const over of [
    { card: card({ identityBinding: {} }), assessment: read(unbound) },
    { assessment: read(unbound) },
    { binding },
    { binding: { ...binding, hasBoundCondition: true } },
  ]) {
    const plan = decide(observed(over), now);
    const reasons = (plan.events ?? []).map(({ reason }) => reason);
    assert.deepEqual(reasons.toSorted(), ['BindingFailed', 'CardSynced']);
  }
});

test('for a workload that is not an agent, the remedy depends on its AgentRuntime', () => {
  const synced = (type?: 'agent' | 'tool') => {
    const metadata = { namespace: 'team1', name: 'weather-runtime' };
    const runtime = type && ({ apiVersion, kind: 'AgentRuntime', metadata, spec: { type, targetRef } } as const);
    const { status } = decide(observed({ target: { found: workload({}) }, runtime }), now);
    return status?.conditions?.find(({ reason }) => reason === 'NotAgentWorkload')?.message ?? '';
  };
  assert.match(synced(), /Create an AgentRuntime of type agent for it/);
  assert.match(synced('agent'), /AgentRuntime weather-runtime names it: see why its condition Ready is not True/);
  assert.match(synced('tool'), /AgentRuntime weather-runtime names it as a tool/);
});

test('audit mode does not say that an unverified card can be relied on', () => {
  const ready = (over: Partial<Observed>) => messageOf(decide(observed({ policy: audit, ...over }), now), 'Ready');
  assert.match(ready({}), /can be relied on/);
  assert.match(ready({ assessment: read(unbound) }), /not verified/);
});

test('a condition of another controller is neither copied nor a change', () => {
  const { status } = decide(observed(labelled), now);
  const foreign = {
    type: 'NetworkPolicyReady',
    status: 'True',
    reason: 'Permissive',
    message: '',
    lastTransitionTime: '2026-01-01T00:00:00Z',
  } as const;
  const known = { ...status, conditions: [...(status?.conditions ?? []), foreign] };
  const plan = decide(
    observed({ ...labelled, card: card({}, known), fetchStatus: { ...fetchStatus, answeredAt: later(60_000) } }),
    later(60_000),
  );
  assert.equal(plan.status?.lastSyncTime, status?.lastSyncTime);
  assert.equal(condition(plan, 'NetworkPolicyReady'), 'absent');
});

test('a status for another target is not carried over', () => {
  const old = decide(observed(labelled), now).status;
  const status = { ...old, targetRef: { ...targetRef, name: 'old' } };
  const plan = decide(observed({ card: card({}, status), fetchStatus: silent, assessment: undefined }), now);
  assert.equal(plan.status?.card, undefined);
  assert.equal(plan.status?.cardHash, undefined);
  assert.equal(condition(plan, 'Synced'), 'False/Fetching');
});

test('deletion removes the label everywhere, or only from a previous target if another card remains', () => {
  const all = observed({
    ...labelled,
    strays: [podMark('ending', 'true')],
    ofPreviousTarget: [podMark('old', 'true')],
  });
  assert.deepEqual(patches(release(all)), ['-old', '-ending', '-weather', '-a']);
  assert.deepEqual(patches(release({ ...all, winner: card() })), ['-old']);
});

test('an inactive card reports a remedy, also if it was generated', () => {
  const first = { ...card(), metadata: { ...card().metadata, name: 'mine' } };
  const synced = (over: Partial<Observed>) => messageOf(decide(observed(over), now), 'Synced');
  const generated = {
    ...card(),
    metadata: { ...card().metadata, name: 'weather-deployment-card', labels: { [labels.managedBy]: managedBy } },
  };
  assert.match(synced({ winner: first }), /AgentCard mine .*comes first\. Delete one of the two/);
  assert.match(
    synced({ winner: first, card: generated }),
    /AgentCard mine .*This card was generated\. .*, delete it\.$/,
  );
  assert.match(synced({ target: { found: workload({}) } }), /or delete this AgentCard\.$/);
  assert.match(synced({ target: { found: workload({ 'rossoctl.io/type': 'agent' }) } }), /or delete this AgentCard\.$/);
});

test('a2a is reported first among several protocols', () => {
  const spoken = { ...agent, 'protocol.rossoctl.io/acp': '', 'protocol.rossoctl.io/zzz': '' };
  const plan = decide(observed({ target: { found: workload(spoken) }, protocols: ['a2a', 'acp', 'zzz'] }), now);
  assert.equal(plan.status?.protocol, 'a2a');
});
