/** The loop behind every `--wait`. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { changePrinter, polling, waitUntil } from '../../../runtime/cli/wait.ts';

const cases = [
  ['the first state is already the desired one', { doneAt: 0, timeoutMs: 60_000 }, 0, []],
  ['a later state is the desired one', { doneAt: 3, timeoutMs: 60_000 }, 3, [0, 1, 2]],
  ['the timeout is 0', { doneAt: 3, timeoutMs: 0 }, 0, []],
] as const;

for (const [name, { doneAt, timeoutMs }, last, reported] of cases) {
  test(`waitUntil returns the last state and reports the earlier ones when ${name}`, async () => {
    let reads = 0;
    const seen: number[] = [];
    const state = await waitUntil({
      first: 0,
      next: polling(() => Promise.resolve(++reads), { firstMs: 1, maxMs: 1 }),
      isDone: (each) => each === doneAt,
      timeoutMs,
      onWaiting: (each) => seen.push(each),
    });
    assert.deepEqual([state, seen], [last, reported]);
  });
}

test('a pause never lasts longer than the remaining time', { timeout: 60_000 }, async () => {
  const next = polling(() => Promise.resolve('read'), { firstMs: 3_600_000, maxMs: 3_600_000 });
  assert.equal(await next(1), 'read');
});

test('changePrinter skips a line that repeats the previous one', () => {
  const printed: string[] = [];
  const print = changePrinter({ err: (line) => void printed.push(line) });
  for (const line of ['a', 'a', 'b', 'a']) print(line);
  assert.deepEqual(printed, ['a', 'b', 'a']);
});
