/** Tests the condition `TokensReady`. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { tokensReady } from '../../../../../runtime/features/agent-runtime/conditions/tokens-ready.ts';
import { inForce } from '../../../../../runtime/features/agent-runtime/configuration.ts';
import { enrolledWorkload, pod } from '../fixtures.ts';
import { settled } from '../settled.ts';

test('a message that is carried over between the runs of a Job stays the same', () => {
  const used = inForce(settled({ spec: { identity: { allowedAudiences: ['a'] } } }).configuration);
  assert.ok(used);
  const input = { workload: enrolledWorkload(), effective: used.effective, off: undefined, isLasting: false };
  const failedChecks = [{ check: 'oauth-client', says: 'no client', isBlocking: false }];
  const previous = tokensReady({
    ...input,
    pods: [pod('a', { sidecar: { kind: 'reported', failedChecks } })],
    previous: undefined,
  });
  assert.equal(previous?.reason, 'OAuthClientMissing');
  assert.deepEqual(tokensReady({ ...input, pods: [], previous }), previous);
});
