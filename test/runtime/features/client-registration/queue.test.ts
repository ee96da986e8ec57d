/** The order, concurrency and pauses of a realm's queue. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { RegistrationFailure } from '../../../../runtime/features/client-registration/failure.ts';
import { createQueue, type Job, type JobResult } from '../../../../runtime/features/client-registration/realm/queue.ts';
import { fakeClock } from '../../../support/fake-clock.ts';

const outage = new RegistrationFailure('ProviderUnavailable', 'It is down.', 'realm');

/** Each job takes a second. The shortest possible pauses are drawn. */
function bed(limit: number) {
  const clock = fakeClock();
  const state = { failure: undefined as RegistrationFailure | undefined, running: 0, most: 0 };
  const [begun, done] = [[] as string[], [] as string[]];
  const queue = createQueue<Job & { run(): JobResult }>({
    limit,
    clock,
    random: () => 0.999,
    run: (job) => job.run(),
    exclusive: () => undefined,
    onFailure: () => {},
  });
  const add = (namespace: string, count: number) => {
    for (let i = 0; i < count; i += 1) {
      const run = async () => {
        begun.push(`${namespace}${i}`);
        state.most = Math.max(state.most, (state.running += 1));
        await new Promise<void>((resolve) => clock.after(1_000, resolve));
        state.running -= 1;
        if (state.failure === undefined) done.push(`${namespace}${i}`);
        return state.failure;
      };
      queue.add({ namespace, run });
    }
  };
  return { clock, state, begun, done, queue, add };
}

test('namespaces take turns, however many jobs one of them has', async () => {
  const { add, clock, done, state } = bed(2);
  add('a', 100);
  add('b', 2);
  add('c', 1);
  await clock.advance(3_000);
  assert.deepEqual([done, state.most], [['a0', 'b0', 'c0', 'a1', 'b1', 'a2'], 2]);
});

test('ten minutes of outage cost at most 30 attempts, one at a time, and no job is lost', async () => {
  const { add, clock, begun, done, state, queue } = bed(8);
  state.failure = outage;
  add('a', 40);
  await clock.advance(1_000);
  state.most = 0;
  await clock.advance(599_000);
  assert.ok(begun.length <= 30, `${begun.length} attempts`);
  assert.deepEqual([state.most, queue.failure], [1, outage]);
  state.failure = undefined;
  await clock.advance(45_000 + 6_000);
  assert.deepEqual(
    [new Set(done).size, done.length, state.most, queue.failure, queue.pending],
    [40, 40, 8, undefined, 0],
  );
});

test('a pause is never shorter than Retry-After, and a stopped queue starts nothing', async () => {
  const { add, clock, begun, state, queue } = bed(1);
  state.failure = new RegistrationFailure('ClientPending', 'Slow down.', 'realm', 120_000);
  add('a', 1);
  await clock.advance(120_999);
  assert.equal(begun.length, 1);
  await clock.advance(1_001);
  assert.equal(begun.length, 2);
  queue.stop();
  assert.equal(clock.timers, 0);
});

test('an urgent job is tried once during a pause, before the others, unless the provider has named a time to wait', async () => {
  for (const [retryAfterMs, expected] of [
    [0, 1],
    [60_000, 0],
  ] as const) {
    const { add, clock, begun, state, queue } = bed(1);
    state.failure = new RegistrationFailure('RightMissing', 'No.', 'realm', retryAfterMs);
    add('a', 3);
    await clock.advance(1_000);
    let attempts = 0;
    const run = async () => {
      [attempts, job.isUrgent] = [attempts + 1, false];
      return state.failure;
    };
    const job = { namespace: 'a', isUrgent: true, run };
    queue.add(job);
    await clock.advance(10_000);
    assert.deepEqual([attempts, begun], [expected, ['a0']]);
  }
});
