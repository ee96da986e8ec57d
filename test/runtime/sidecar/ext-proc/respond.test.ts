/** Tests the processor's response near Envoy's header limits, and when a recorder throws. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Decide, Decided } from '../../../../runtime/sidecar/decision.ts';
import { createResponder } from '../../../../runtime/sidecar/ext-proc/respond.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { telemetry } from '../../process/fixtures.ts';
import { requestBytes } from './fixtures.ts';

const pass: Decide = () => ({ kind: 'pass', reason: 'test' });
const trace = () => ({ requestId: 'r-1', traceId: 't-1', set: { traceparent: 'ours' } });

/** Answers a request with that many headers. */
function answered(count: number, onDecided: (decided: Decided) => void) {
  const parts = { ...telemetry(), clock: fakeClock(), rules: { inbound: pass, outbound: pass } };
  const headers = Array.from({ length: count }, (_, at) => ({ key: `x-${at}`, rawValue: Buffer.from('a') }));
  const message = Buffer.from(requestBytes({ request: { case: 'requestHeaders', value: { headers: { headers } } } }));
  const answers: (string | number)[] = [];
  createResponder('inbound', { ...parts, trace, onDecided })(message, (answer) => void answers.push(answer));
  return { answers, lines: parts.lines };
}

for (const [what, count, reason, isStamped] of [
  ['with room for our headers is traced', 198, 'test', true],
  ['without room for them passes untraced', 200, 'test', false],
  ['with too many headers is refused', 201, 'headers_too_large', false],
] as const) {
  test(`a request ${what}`, () => {
    const reasons: string[] = [];
    const { answers } = answered(count, ({ decision }) => void reasons.push(decision.reason));
    assert.deepEqual([reasons, String(answers[0]).includes('traceparent')], [[reason], isStamped]);
  });
}

test('a recorder that throws changes no answer', () => {
  const { answers, lines } = answered(1, () => assert.fail('broken'));
  assert.deepEqual(answers, answered(1, () => undefined).answers);
  assert.match(lines.join(), /could not be recorded/);
});
