/** The bounds of an AgentCard's sync period: the message for a value outside them, and the value used if one is already stored. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentCard } from '../../../runtime/api/agent-card.ts';
import { syncPeriodProblem } from '../../../runtime/api/sync-period.ts';
import { periodOf } from '../../../runtime/features/agent-card/fetching/sync-period.ts';

const day = 86_400_000;
const rows: readonly (readonly [period: string | undefined, problem: string | undefined, takenForMs: number])[] = [
  [undefined, undefined, 30_000],
  ['soon', undefined, 30_000],
  ['4s999ms', '4s999ms is too short; the shortest is 5s', 5_000],
  ['4s1000ms', undefined, 5_000],
  ['24h', undefined, day],
  ['1440m', undefined, day],
  ['24h1s', '24h1s is too long; the longest is 24h', day],
  ['999999999h', '999999999h is too long; the longest is 24h', day],
];
for (const [period, problem, takenForMs] of rows) {
  test(`a sync period of ${period}`, () => {
    assert.equal(syncPeriodProblem(period), problem);
    assert.equal(periodOf({ spec: { syncPeriod: period } } as AgentCard), takenForMs);
  });
}
