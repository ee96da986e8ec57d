/** The status of a pod that is ready again after its container has crashed. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionOf } from '../../../../runtime/api/conditions.ts';
import { configuration, enrolledWorkload, noLayers, now, observed, planOf, pod, runtime } from './fixtures.ts';

const open = runtime({ spec: { identity: { allowedAudiences: ['weather'] } } });
const crash = { reason: 'CrashLooping', what: 'it runs again', why: '', step: '', fromMs: 0 } as const;

function statusAt(servesFromMs: number) {
  const troubles = [{ ...crash, untilMs: Date.parse('2027-01-01'), servesFromMs }];
  const pods = [pod('a', { troubles, sidecar: { kind: 'reported', failedChecks: [] } })];
  const target = { found: enrolledWorkload() };
  const { status } = planOf(observed({ target, runtime: open, configuration: configuration(noLayers, open), pods }));
  const [ready, healthy] = [conditionOf(status, 'PodsReady'), conditionOf(status, 'Healthy')];
  return [ready?.status, healthy?.status, ready?.message];
}

test('a container that has served for a while since its crash makes no error, and is still named', () => {
  assert.deepEqual(statusAt(now.getTime() + 1), ['False', 'False', 'Pod a: it runs again.']);
  assert.deepEqual(statusAt(now.getTime()), ['True', 'True', 'Pod a: it runs again.']);
});
