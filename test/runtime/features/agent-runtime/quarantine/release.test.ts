/** Tests whether a quarantined workload loses its enrolment. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { release } from '../../../../../runtime/features/agent-runtime/decide.ts';
import type { Quarantine } from '../../../../../runtime/workload/quarantine.ts';
import { enrolledWorkload, observed, runtime } from '../fixtures.ts';

const closed: Quarantine = { kind: 'closed', reason: 'leaks' };
const open: Quarantine = { kind: 'open' };

test('deleting the AgentRuntime of a closed agent leaves its workload enrolled, and so does an uninstall', () => {
  const patches = (quarantine: Quarantine, deleted: boolean) =>
    release(observed({ runtime: runtime({ deleted }), target: { found: enrolledWorkload() }, quarantine })).patch
      ?.length;
  assert.deepEqual(
    [patches(closed, true), patches(open, true), patches(closed, false), patches(open, false)],
    [0, 1, 0, 1],
  );
});
