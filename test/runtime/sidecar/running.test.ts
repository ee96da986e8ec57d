/** The readiness of every role during its startup. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { openStatus } from '../../../runtime/sidecar/running.ts';

test('a role is not ready before its checks are registered, or the application would start without a proxy', async (t) => {
  const status = await openStatus(0);
  t.after(() => status.close());
  const before = status.health.readyz();
  assert.deepEqual(before.checks, [{ name: 'starting', ok: false, reason: 'the program is starting' }]);
  status.health.ready('envoy', () => undefined);
  status.begun();
  assert.deepEqual(status.health.readyz().checks, [{ name: 'envoy', ok: true }]);
});
