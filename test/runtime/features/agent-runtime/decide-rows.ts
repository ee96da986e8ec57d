/**
 * Runs the tables of the `decide-*.test.ts` files. Each row is decided once, and again after its plan has been applied.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import { settledStatus } from '../../../../runtime/engine/controller/plan.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import { after, now, observed, planOf } from './fixtures.ts';

export interface Row {
  readonly reason: string;
  readonly given: Partial<Observed>;
  /** Default: `Active`, and then `Ready` must be True. */
  readonly phase?: 'Pending' | 'Error';
  /** `Type=Status/Reason` of each condition that matters here. */
  readonly says?: readonly string[];
  readonly message?: RegExp;
  /** Kind and name of each object applied. */
  readonly applies?: readonly string[];
  /** Reasons of the events. */
  readonly events?: readonly string[];
}

export function expectRows(rows: readonly Row[]): void {
  for (const row of rows) {
    test(`decide: ${row.reason}`, () => {
      const plan = planOf(observed(row.given));
      const conditions = (plan.status?.conditions ?? []).map(
        ({ type, status, reason }) => `${type}=${status}/${reason}`,
      );
      assert.equal(plan.status?.phase, row.phase ?? 'Active');
      assert.equal(conditions.includes('Ready=True/Configured'), row.phase === undefined);
      for (const said of row.says ?? []) assert.ok(conditions.includes(said), `${said} not in ${conditions.join(' ')}`);
      if (row.message !== undefined) assert.match(plan.status?.message ?? '', row.message);
      const applied = (plan.apply ?? []).map(({ body }) => `${body.kind} ${body.metadata.name}`);
      if (row.applies !== undefined) assert.deepEqual(applied, row.applies);
      if (row.events !== undefined) assert.deepEqual(plan.events?.map(({ reason }) => reason).sort(), row.events);
    });

    test(`decide is idempotent: ${row.reason}`, () => {
      const before = observed(row.given);
      const next = after(before, planOf(before));
      const later = new Date(now.getTime() + 1_000);
      const plan = planOf(next, later);
      assert.deepEqual(plan.apply, []);
      assert.deepEqual(plan.events, []);
      assert.deepEqual(
        settledStatus(next.runtime.status, plan.status ?? next.runtime.status, later),
        next.runtime.status,
      );
    });
  }
}
