/** How often the refusals that sidecars report have clients checked. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createChecks } from '../../../../runtime/features/client-registration/realm/checks.ts';
import type { Registration } from '../../../../runtime/features/client-registration/registration.ts';
import { fakeClock } from '../../../support/fake-clock.ts';

function bed() {
  const clock = fakeClock();
  const checked: string[] = [];
  const members = { calleesOf: () => ['callee'] };
  return { clock, checked, checks: createChecks({ members, clock, random: () => 0, check: (id) => checked.push(id) }) };
}

const agent = (name: string, message?: string, isOfRoute = false) =>
  ({ key: { namespace: 'a', name }, identity: name, refusal: message && { message, isOfRoute } }) as Registration;

test('a refusal is checked at once, then after 5, 10, 20 and every 30 seconds, until it ends', async () => {
  const { clock, checked, checks } = bed();
  checks.follow(agent('a', 'no', true), agent('a'));
  assert.deepEqual(checked, ['a', 'callee']);
  await clock.advance(95_000);
  assert.equal(checked.length, 2 * 6);
  checks.follow(agent('a'), agent('a', 'no', true));
  await clock.advance(600_000);
  assert.deepEqual([checked.length, clock.timers], [2 * 6, 0]);
});

test('a thousand refused agents cost about five checks a second, and each has its turn', async () => {
  const { clock, checked, checks } = bed();
  for (let i = 0; i < 1_000; i += 1) checks.follow(agent(`${i}`, 'no'), undefined);
  await clock.advance(199_000);
  assert.deepEqual([checked.length, new Set(checked).size], [1_000, 1_000]);
  checks.stop();
  assert.equal(clock.timers, 0);
});
