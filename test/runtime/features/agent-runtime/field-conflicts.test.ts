/** When a removed label is repaired, when it counts as a conflict, how long writes back off, and which field manager is named. */

import assert from 'node:assert/strict';
import test from 'node:test';
import {
  createFieldConflicts,
  lastOtherManager,
  type WorkloadObservation,
} from '../../../../runtime/features/agent-runtime/field-conflicts.ts';

/** A workload whose version rises with each change somebody makes. */
function history() {
  const fieldConflicts = createFieldConflicts();
  let version = 1;
  const record = (carries: boolean, atMs: number, more: Partial<WorkloadObservation> = {}) =>
    fieldConflicts.record({ uid: 'u', wanted: 'agent h', resourceVersion: String(version), carries, ...more }, atMs);
  return {
    fieldConflicts,
    record,
    /** Our apply is visible in the cache. */
    seen: (atMs: number) => ((version += 1), record(true, atMs)),
    /** Somebody removes it again. */
    reverted: (atMs: number) => ((version += 1), record(false, atMs)),
  };
}

test('a first enrolment and a single removal by hand are no conflict', () => {
  const { record, seen, reverted } = history();
  assert.deepEqual(record(false, 0), { kind: 'none' });
  assert.deepEqual(seen(10), { kind: 'none' });
  assert.deepEqual(reverted(1_000), { kind: 'none' });
  assert.deepEqual(seen(1_010), { kind: 'none' });
});

test('the same version seen twice counts as one revert', () => {
  const { record, reverted } = history();
  record(false, 0);
  for (let i = 0; i < 10; i += 1) assert.deepEqual(record(false, i), { kind: 'none' });
  assert.deepEqual(reverted(20), { kind: 'none' });
  for (let i = 0; i < 10; i += 1) assert.deepEqual(record(false, 30 + i), { kind: 'none' });
});

test('an actor that strips every 3 s for 3 minutes causes few rollouts', () => {
  const { record, reverted, seen } = history();
  let applied = 0;
  let isCarried = false;
  let pausedFor: number[] = [];
  for (let atMs = 0; atMs < 180_000; atMs += 1_000) {
    const isStripped = atMs % 3_000 === 0 && isCarried;
    if (isStripped) isCarried = false;
    if (isCarried) continue;
    const state = isStripped ? reverted(atMs) : record(false, atMs);
    if (state.kind === 'paused') {
      if (state.isNew) pausedFor = [...pausedFor, state.forMs];
      continue;
    }
    applied += 1;
    isCarried = true;
    seen(atMs);
  }
  assert.deepEqual(pausedFor, [10_000, 20_000, 40_000, 80_000, 160_000]);
  assert.ok(applied <= 8, `${applied} rollouts`);
});

test('a conflict is over after two quiet minutes, and not before', () => {
  const { record, reverted, seen } = history();
  record(false, 0);
  for (const atMs of [1_000, 2_000, 3_000]) {
    seen(atMs - 500);
    reverted(atMs);
  }
  assert.equal(record(false, 12_999).kind, 'paused');
  assert.deepEqual(record(false, 13_000), { kind: 'probation', forMs: 120_000, manager: '' });
  assert.deepEqual(seen(14_000), { kind: 'probation', forMs: 119_000, manager: '' });
  assert.deepEqual(record(true, 133_000), { kind: 'none' });
  assert.deepEqual(reverted(134_000), { kind: 'none' });
});

test('the pause grows to five minutes and no further', () => {
  const { record, reverted, seen } = history();
  record(false, 0);
  let atMs = 1_000;
  let longest = 0;
  for (let i = 0; i < 12; i += 1) {
    seen(atMs - 500);
    const state = reverted(atMs);
    if (state.kind === 'paused') {
      longest = Math.max(longest, state.forMs);
      atMs += state.forMs;
      assert.equal(record(false, atMs).kind, 'probation');
    }
    atMs += 1_000;
  }
  assert.equal(longest, 300_000);
});

test('a new configuration is not a revert', () => {
  const { record, seen } = history();
  record(false, 0);
  seen(1);
  for (let i = 0; i < 5; i += 1) {
    assert.deepEqual(record(false, 2 + i, { wanted: `agent ${i}`, resourceVersion: `n${i}` }), { kind: 'none' });
  }
});

test('the identified field manager is kept until the conflict ends', () => {
  const { record, reverted, seen, fieldConflicts } = history();
  record(false, 0);
  for (const atMs of [1_000, 2_000, 3_000]) {
    seen(atMs - 500);
    reverted(atMs);
  }
  fieldConflicts.setManager('u', 'argocd-controller');
  const state = record(false, 4_000);
  assert.equal(state.kind === 'paused' && state.manager, 'argocd-controller');
});

test('the memory is bounded: the oldest history is dropped', () => {
  const { record, reverted } = history();
  record(false, 0);
  reverted(1);
  reverted(2);
  for (let i = 0; i < 10_000; i += 1) record(false, 3, { uid: `u${i}` });
  assert.deepEqual(reverted(4), { kind: 'none' });
});

test('the last manager that is neither ours nor Kubernetes is named', () => {
  const at = (manager: string, time: string, subresource?: string) => ({
    manager,
    time,
    ...(subresource === undefined ? {} : { subresource }),
  });
  const entries = [
    at('kubectl', '2026-01-01T00:00:00Z'),
    at('argocd-controller', '2026-01-01T00:02:00Z'),
    at('rossoctl-agent-runtime', '2026-01-01T00:03:00Z'),
    at('kube-controller-manager', '2026-01-01T00:04:00Z'),
    at('hpa', '2026-01-01T00:05:00Z', 'scale'),
  ];
  assert.equal(lastOtherManager(entries, 'rossoctl-agent-runtime'), 'argocd-controller');
  assert.equal(lastOtherManager([], 'rossoctl-agent-runtime'), undefined);
});
