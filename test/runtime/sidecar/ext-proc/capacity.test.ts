/** Tests the limits on concurrent decisions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCapacity } from '../../../../runtime/sidecar/ext-proc/capacity.ts';

test('concurrent requests are limited, and a finished one frees its slot', () => {
  const capacity = createCapacity({ requests: 2, bytes: 1_000 });
  const [first, second] = [capacity.take(10), capacity.take(10)];
  assert.ok(first !== undefined && second !== undefined);
  assert.equal(capacity.take(10), undefined);
  first();
  assert.notEqual(capacity.take(10), undefined);
  assert.equal(capacity.take(10), undefined);
});

test('large headers use more of the capacity', () => {
  const capacity = createCapacity({ requests: 10, bytes: 1_000 });
  const large = capacity.take(900);
  assert.equal(capacity.take(200), undefined);
  assert.notEqual(capacity.take(100), undefined);
  large?.();
  assert.notEqual(capacity.take(900), undefined);
});
