/**
 * Tests that neither the condition `ConfigPropagated` nor the `/sidecars` page ever credits a pod with a version that
 * it lacks.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import { conditionOf } from '../../../../../runtime/api/conditions.ts';
import { createFleet, following } from '../fleet.ts';

const refusal = { sentence: 'no' };

test('whatever the order of changes, answers and lost streams, True is never written while a pod has another version', () => {
  const steps = fc.tuple(
    fc.constantFrom('change', 'lag', 'answer', 'refuse', 'apply', 'disconnect', 'connect', 'wait'),
    fc.nat(2),
  );
  fc.assert(
    fc.property(fc.array(steps, { maxLength: 20 }), (all) => {
      const fleet = following();
      for (const [step, at] of all) {
        const pod = fleet.pod(at === 0 ? 'a' : 'b');
        const spec = { identity: { allowedAudiences: ['x', 'y'].slice(0, at) } };
        if (step === 'change' || step === 'lag') fleet.edit(spec, { isSent: step === 'change' });
        else if (step === 'refuse') pod.answer({ outcome: 'refused', fault: refusal });
        else if (step !== 'wait') pod[step]();
        const written = fleet.pass(step === 'wait' ? 20_000 : 0).status;
        const isEverywhere = ['a', 'b'].every((name) => fleet.pod(name).has() === fleet.pod(name).wanted());
        assert.ok(isEverywhere || conditionOf(written, 'ConfigPropagated')?.status !== 'True');
        assert.ok(isEverywhere || !fleet.page().pods.every(({ isCurrent }) => isCurrent));
      }
    }),
    { numRuns: 40 },
  );
});

test('while the operator does not listen, a pod has what it was built with, and the network is not blamed', () => {
  const fleet = createFleet();
  fleet.closePort();
  fleet.add('a');
  fleet.pass();
  assert.equal(fleet.says(), 'True InForce');
  fleet.pass(30_000);
  assert.match(fleet.message(), /port for sidecars is turned off, or cannot be opened/);
  assert.deepEqual(fleet.rows(), ['a disconnected current']);
});
