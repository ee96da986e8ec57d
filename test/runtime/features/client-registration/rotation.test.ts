/** When the secret of a client is due for rotation, what holds a rotation back, and the order of its steps. */

import assert from 'node:assert/strict';
import test from 'node:test';
import {
  nextStep,
  type RotationState,
  type RotationStep,
  stagedNote,
} from '../../../../runtime/features/client-registration/realm/rotation.ts';

const [hourMs, dayMs] = [3_600_000, 86_400_000];
const usual = { ageMs: 0, served: '', request: '', secretDays: 90, maker: undefined as string | undefined, pod: '' };

const rows: readonly (readonly [string, Partial<typeof usual>, string, (number | undefined)?, RegExp?])[] = [
  ['a young secret', { ageMs: 90 * dayMs - 1 }, 'stop'],
  ['an old secret', { ageMs: 90 * dayMs }, 'reserve-slot'],
  ['an old secret with secretDays 0', { ageMs: 900 * dayMs, secretDays: 0 }, 'stop'],
  ['a first request', { request: 'a' }, 'stage'],
  ['a request that was served', { request: 'a', served: 'a' }, 'stop'],
  ['a second request within an hour', { request: 'b', served: 'a', ageMs: hourMs - 5 }, 'stop', 5, /an hour/],
  ['a second request after an hour', { request: 'b', served: 'a', ageMs: hourMs }, 'stage'],
  ['an old secret that Helm wrote', { ageMs: 90 * dayMs, maker: 'helm' }, 'stop', undefined, /helm/],
  ['a request for a secret that Helm wrote', { request: 'a', maker: 'helm' }, 'stage'],
  ['an old secret with an old sidecar', { ageMs: 90 * dayMs, pod: 'p-1' }, 'stop', undefined, /pod p-1/],
  ['a request with an old sidecar', { request: 'a', pod: 'p-1' }, 'stop', 30_000, /pod p-1/],
];

function stepOf(state: RotationState, given: Partial<typeof usual>): RotationStep {
  const { ageMs, served, pod, ...rest } = { ...usual, ...given };
  const secret = { value: 's', sinceMs: 0, request: served };
  return nextStep(state, {
    ...rest,
    secret,
    nowMs: ageMs,
    monotonicMs: 100,
    unfitPods: () => (pod === '' ? [] : [pod]),
  });
}

for (const [what, given, kind, afterMs, note = /^$/] of rows) {
  test(`${what}: ${kind}`, () => {
    const step = stepOf({ phase: 'idle' }, given);
    assert.deepEqual([step.kind, 'afterMs' in step ? step.afterMs : undefined], [kind, afterMs]);
    assert.match(('note' in step && step.note) || '', note);
  });
}

const old = { ageMs: 90 * dayMs };
const staged = { phase: 'staged', current: 's', next: 'n' } as const;

for (const [what, state, given, expected] of [
  ['waits for its slot', { phase: 'waiting', slotMs: 105 }, old, { kind: 'wait', afterMs: 5 }],
  ['starts at its slot', { phase: 'waiting', slotMs: 100 }, old, { kind: 'stage' }],
  ['starts before its slot on request', { phase: 'waiting', slotMs: 105 }, { request: 'a' }, { kind: 'stage' }],
  ['waits for the pods', { ...staged, switchAtMs: 105 }, old, { kind: 'wait', note: stagedNote, afterMs: 5 }],
  ['switches after that wait', { ...staged, switchAtMs: 100 }, old, { kind: 'switch', next: 'n' }],
  ['stops when it is no longer due', { ...staged, switchAtMs: 100 }, {}, { kind: 'stop' }],
] as const) {
  test(`a rotation ${what}`, () => assert.deepEqual(stepOf(state, given), expected));
}
