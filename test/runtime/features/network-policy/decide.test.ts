/** Observation → plan: which policy is applied or deleted and what is reported; idempotence; closing at certificate expiry. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { NetworkPolicy } from '../../../../runtime/api/kubernetes.ts';
import { annotations } from '../../../../runtime/api/names.ts';
import { settledStatus } from '../../../../runtime/engine/controller/plan.ts';
import { decide } from '../../../../runtime/features/network-policy/decide.ts';
import type { Observed } from '../../../../runtime/features/network-policy/observed.ts';
import { judgedPart } from '../../../../runtime/workload/cards/verdicts.ts';
import { name, onHost, removed, reported, rows, unverified, verified, written } from './decide-rows.ts';
import { after, card, condition, foreignPolicy, now, observed, statusOf, workload } from './fixtures.ts';

describe('decide', () => {
  for (const [what, over, { applied, gone, condition }] of rows) {
    test(what, () => {
      const plan = decide(observed(over), now);
      assert.deepEqual(written(plan), applied);
      assert.deepEqual(removed(plan), gone);
      assert.equal(reported(plan), condition);
    });

    test(`${what}: a second reconcile changes nothing`, () => {
      const before = observed(over);
      const settled = after(before, decide(before, now));
      const plan = decide(settled, now);
      assert.deepEqual(removed(plan), []);
      assert.deepEqual(plan.events ?? [], []);
      for (const { body } of plan.apply ?? []) {
        const live = settled.own.find(({ metadata }) => metadata.name === body.metadata.name);
        assert.deepEqual(live?.spec, (body as NetworkPolicy).spec);
        assert.deepEqual(live?.metadata.annotations, body.metadata.annotations);
      }
      if (plan.status !== undefined && reported(plan) !== '') {
        const own = settled.card.status?.conditions?.filter(({ type }) => type === 'NetworkPolicyReady');
        assert.deepEqual(plan.status, { conditions: own });
      }
    });
  }
});

describe('the policy follows the certificate', () => {
  const until = (minutes: number) =>
    card({
      status: statusOf('True', { certificateExpires: new Date(now.getTime() + minutes * 60_000).toISOString() }),
    });
  const at = (minutes: number) => new Date(now.getTime() + minutes * 60_000);

  test('open until the certificate expires and closed from then on, without a change to the card', () => {
    const before = observed({ card: until(2) });
    const open = decide(before, at(1));
    assert.deepEqual(written(open), [`${name} permissive`]);
    assert.equal(open.afterMs, 60_000);
    const settled = after(before, open);
    for (const minutes of [2, 3, 60]) {
      const closed = decide(settled, at(minutes));
      assert.deepEqual(written(closed), [`${name} restrictive`]);
      assert.equal(closed.afterMs, undefined);
      assert.deepEqual(
        closed.events?.map(({ reason }) => reason),
        ['NetworkClosed'],
      );
    }
  });

  test('a fraction of a millisecond causes a wait, not a busy loop', () => {
    const plan = decide(observed({ card: until(1) }), new Date(now.getTime() + 60_000 - 1));
    assert.equal(plan.afterMs, 1);
  });
});

describe('annotation and events', () => {
  test('a policy’s annotation names the spec that it is open for, or none', () => {
    const of = (which: typeof verified) => decide(observed({ card: which }), now).apply?.[0]?.body.metadata.annotations;
    assert.deepEqual(of(verified), { [annotations.verdictFor]: judgedPart(verified) });
    assert.deepEqual(of(unverified), { [annotations.verdictFor]: 'none' });
  });

  test('an edit of the sync period neither closes nor writes', () => {
    const before = observed({ card: verified });
    const open = after(before, decide(before, now));
    const edited = {
      ...open.card,
      metadata: { ...open.card.metadata, generation: 2 },
      spec: { ...open.card.spec, syncPeriod: '5m' },
    };
    const plan = decide({ ...open, card: edited }, now);
    assert.deepEqual(written(plan), [`${name} permissive`]);
    assert.deepEqual(plan.apply, decide(open, now).apply);
  });

  for (const [from, over, events] of [
    [undefined, {}, []],
    [undefined, { card: verified }, ['Normal NetworkOpened']],
    ['Restrictive', { card: verified }, ['Normal NetworkOpened']],
    ['Permissive', { card: verified }, []],
    ['Permissive', { card: unverified }, ['Warning NetworkClosed']],
    ['Restrictive', { card: unverified }, []],
    ['Permissive', { policy: foreignPolicy(), own: [] }, ['Warning NetworkPolicyNameTaken']],
    ['NameTaken', { policy: foreignPolicy(), own: [] }, []],
    ['NameTaken', { card: unverified }, []],
    [undefined, { target: { missing: true } }, []],
    [undefined, { target: { found: workload('CronJob', {}) } }, ['Warning NetworkPolicyNoPodSelector']],
    ['Permissive', { target: { found: onHost } }, ['Warning NetworkPolicyHostNetwork']],
    ['HostNetwork', { target: { found: onHost } }, []],
  ] as const) {
    test(`from ${from ?? 'nothing'}: ${events.join() || 'no event'}`, () => {
      const of = observed(over as Partial<Observed>);
      const previous = from === undefined ? [] : [condition('NetworkPolicyReady', 'True', { reason: from })];
      const status = { ...of.card.status, conditions: [...(of.card.status?.conditions ?? []), ...previous] };
      const plan = decide({ ...of, card: { ...of.card, status } }, now);
      assert.deepEqual(
        (plan.events ?? []).map(({ type, reason }) => `${type} ${reason}`),
        events,
      );
    });
  }

  test('the condition is removed once from a superseded card, and in audit mode', () => {
    const reported = card({ status: { conditions: [condition('NetworkPolicyReady', 'True')] } });
    for (const over of [{ takesPrecedence: false }, { isAudit: true }]) {
      assert.deepEqual(decide(observed({ ...over, card: reported }), now).status, { conditions: [] });
      assert.equal(decide(observed({ ...over, card: verified }), now).status, undefined);
    }
  });

  test('the condition keeps the time of its last change', () => {
    const before = observed({
      card: card({ status: { conditions: [condition('NetworkPolicyReady', 'True', { reason: 'Permissive' })] } }),
    });
    const written = settledStatus(before.card.status, decide(before, now).status, now);
    assert.partialDeepStrictEqual(written, { conditions: [{ lastTransitionTime: '2026-01-01T00:00:00Z' }] });
  });
});
