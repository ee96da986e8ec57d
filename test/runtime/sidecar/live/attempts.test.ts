import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApplyOutcome } from '../../../../runtime/api/sidecar-stream.ts';
import { createAttempts } from '../../../../runtime/sidecar/live/attempts.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { hourMs, telemetry } from '../../process/fixtures.ts';

const inForce: ApplyOutcome = { outcome: 'in-force' };
const waiting = (sentence: string): ApplyOutcome => ({ outcome: 'waiting', fault: { sentence } });

function bed() {
  const clock = fakeClock();
  const answers: ApplyOutcome[] = [];
  const answer = (outcome: ApplyOutcome) => void answers.push(outcome);
  return { clock, answers, answer, attempts: createAttempts({ clock, log: telemetry().log }) };
}

test('what takes long is answered within a second with what it waits for, and again when it is in force', async () => {
  const { clock, answers, answer, attempts } = bed();
  const done = Promise.withResolvers<ApplyOutcome>();
  attempts.begin(({ waitingFor }) => {
    waitingFor({ sentence: 'keys' });
    return done.promise;
  }, answer);
  await clock.advance(999);
  assert.deepEqual(answers, [waiting('keys')]);
  done.resolve(inForce);
  await clock.advance(0);
  assert.deepEqual([answers, clock.timers], [[waiting('keys'), inForce], 0]);
});

test('what waits is tried again every 15 to 30 seconds, and the same answer is given once', async () => {
  const { clock, answers, answer, attempts } = bed();
  let tries = 0;
  attempts.begin(async () => waiting(tries++ < 2 ? 'down' : 'still down'), answer);
  await clock.advance(600_000);
  assert.ok(tries >= 20 && tries <= 45, `${tries} tries in ten minutes`);
  assert.deepEqual(answers, [waiting('down'), waiting('still down')]);
  attempts.withdraw();
  await clock.advance(0);
  assert.equal(clock.timers, 0);
});

test('a newer change aborts the one under way, begins after its end, and is the only one answered', async () => {
  const { clock, answers, answer, attempts } = bed();
  const steps: string[] = [];
  const undone = Promise.withResolvers<void>();
  attempts.begin(async ({ signal }) => {
    await undone.promise;
    steps.push(`first ends, aborted: ${signal.aborted}`);
    return waiting('first');
  }, answer);
  await clock.advance(0);
  for (const name of ['second', 'third']) attempts.begin(async () => (steps.push(name), inForce), answer);
  await clock.advance(0);
  undone.resolve();
  await clock.advance(hourMs);
  assert.deepEqual([steps, answers], [['first ends, aborted: true', 'third'], [inForce]]);
});

test('a bug refuses its change, and the next one is tried', async () => {
  const { clock, answers, answer, attempts } = bed();
  attempts.begin(() => Promise.reject(new Error('bug')), answer);
  await clock.advance(hourMs);
  attempts.begin(async () => inForce, answer);
  await clock.advance(0);
  assert.deepEqual(
    answers.map(({ outcome }) => outcome),
    ['refused', 'in-force'],
  );
});
