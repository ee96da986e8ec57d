/** The longest that a sidecar waits before it connects again. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createRetries, type Ending } from '../../../../runtime/sidecar/live/retries.ts';

function waits(random: number) {
  const time = { nowMs: 0 };
  const retries = createRetries(
    () => time.nowMs,
    () => random,
  );
  const after = (kind: Ending['kind'], count = 1, lastedMs = 0) =>
    Array.from({ length: count }, () => retries.delayMs({ kind, why: '', lastedMs }));
  return { time, after };
}

test('it asks at least every four seconds during a failover, and every thirty after two minutes', () => {
  const { time, after } = waits(0);
  assert.deepEqual(after('unreached', 5), [1_000, 2_000, 4_000, 4_000, 4_000]);
  time.nowMs = 120_000;
  assert.deepEqual(after('unreached'), [30_000]);
  assert.deepEqual(after('failed', 1, 100), [30_000], 'a stream that ends at once is no success');
  assert.deepEqual([...after('failed', 1, 60_000), ...after('unreached', 3)], [1_000, 2_000, 4_000, 4_000]);
});

test('a pod that the operator does not know comes again at once, eight times', () => {
  assert.deepEqual(waits(0.5).after('unknown', 10), [...Array<number>(8).fill(125), 500, 1_000]);
});
