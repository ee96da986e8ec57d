/** Every alert fires in a fault of the real operator or of a real sidecar, as a real Prometheus sees it (`npm run test:alerts`). */

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { alertRules } from '../support/prometheus.ts';
import { startAlertsBed } from './bed.ts';
import { callsSuite } from './calls.suite.ts';
import { identitySuite } from './identity.suite.ts';
import { operatorSuite } from './operator.suite.ts';

const bed = await startAlertsBed();
after(() => bed.stop());

describe('faults', { concurrency: true }, () => {
  describe('of the operator', { concurrency: 1 }, () => operatorSuite(bed));
  describe("of a sidecar's calls", { concurrency: true }, () => callsSuite(bed));
  describe("of a sidecar's keys and identity", { concurrency: 1 }, () => identitySuite(bed));
});

test('every alert has fired', () => {
  assert.deepEqual(
    alertRules.map(({ alert }) => alert).filter((alert) => !bed.fired.has(alert)),
    [],
  );
});

test('no sidecar has had more than 150 series', async (t) => {
  const [most] = await bed.query('max_over_time(max(count by (pod) ({job="rossoctl-sidecars"}))[10m:2s])');
  t.diagnostic(`at most ${most?.value}`);
  assert.ok(most !== undefined && most.value <= 150);
});
