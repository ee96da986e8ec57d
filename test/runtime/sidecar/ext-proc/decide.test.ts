/** Tests what the processor decides when the rules are slow, throw, or are cancelled. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Decide, Decision } from '../../../../runtime/sidecar/decision.ts';
import { createDecider } from '../../../../runtime/sidecar/ext-proc/decide.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { telemetry } from '../../process/fixtures.ts';
import { head } from '../inbound/fixtures.ts';

const pass: Decision = { kind: 'pass', reason: 'inbound' };

function bed(rule: Decide) {
  const clock = fakeClock();
  const { log, lines } = telemetry();
  const outbound: Decide = () => ({ ...pass, reason: 'outbound' });
  const decide = createDecider({ rules: { inbound: rule, outbound }, clock, log });
  const first = decide(head());
  const { decision, cancel } = first.kind === 'pending' ? first : { decision: first, cancel: assert.fail };
  return { clock, lines, decide, cancel, decided: decision };
}

test('the rule of the direction decides; a synchronous decision is returned at once', () => {
  const { decided, clock } = bed(() => pass);
  assert.equal(decided, pass);
  assert.equal(clock.timers, 0);
});

test('an asynchronous decision leaves no timer running', async () => {
  const { decided, clock } = bed(async () => pass);
  assert.equal(await decided, pass);
  assert.equal(clock.timers, 0);
});

test("a request's end aborts no other request's signal", () => {
  const signals: AbortSignal[] = [];
  const { decide, cancel } = bed((_head, signal) => (signals.push(signal) === 2 ? pass : new Promise(() => undefined)));
  decide(head());
  decide(head());
  cancel();
  decide(head());
  assert.deepEqual(
    signals.map(({ aborted }) => aborted),
    [true, false, false, false],
  );
});

test('a decision times out with 503 after eight seconds, and its signal is aborted', async () => {
  let ruleSignal: AbortSignal | undefined;
  const { decided, clock, lines } = bed((_head, signal) => {
    ruleSignal = signal;
    return new Promise(() => undefined);
  });
  await clock.advance(7_999);
  assert.equal(ruleSignal?.aborted, false);
  await clock.advance(1);
  const decision = await decided;
  assert.ok(decision?.kind === 'refuse');
  assert.deepEqual([decision.status, decision.reason], [503, 'deadline']);
  assert.equal(ruleSignal?.aborted, true);
  assert.deepEqual(lines, []);
});

for (const [how, rule] of [
  ['throws', () => assert.fail('mistake')],
  ['rejects', () => Promise.reject(new Error('mistake'))],
] as const satisfies readonly (readonly [string, Decide])[]) {
  test(`a rule that ${how} is a 500 whose cause is not sent to the caller`, async () => {
    const { decided, lines } = bed(rule);
    const decision = await decided;
    assert.ok(decision?.kind === 'refuse');
    assert.deepEqual([decision.status, decision.error], [500, 'server_error']);
    assert.doesNotMatch(decision.description, /mistake/);
    assert.match(lines.join(''), /mistake/);
  });
}

test('a caller that disconnects aborts the signal, and the resulting rejection is not an error', async () => {
  const { decided, cancel, lines, clock } = bed(
    (_head, signal) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener('abort', () => reject(new Error('aborted')));
      }),
  );
  cancel();
  assert.equal(await decided, undefined);
  await clock.advance(0);
  assert.deepEqual(lines, []);
  assert.equal(clock.timers, 0);
});
