/** What the prop `istioAmbient` adds to an install. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentPlatformProps } from '../../../constructs/index.ts';
import { platform } from '../synthesized.ts';

function added(props: Partial<AgentPlatformProps>): readonly string[] {
  const marks =
    /--enrol-istio-ambient=true|"resources":\[[^\]]*"namespaces"[^\]]*\],"verbs":\[[^\]]*"patch"|operator-limits/;
  return platform(props)
    .filter((object) => marks.test(JSON.stringify(object)))
    .map(({ kind, metadata }) => `${kind} ${metadata.namespace ?? metadata.name}`)
    .sort();
}

test('istioAmbient brings the flag, the right in the watched namespaces, and the policy; without it there is none', () => {
  assert.deepEqual(added({}), []);
  assert.deepEqual(
    added({ istioAmbient: true, instance: 'blue', watch: { kind: 'namespaced', namespaces: ['team'] } }),
    [
      'Deployment rossoctl-system',
      'Role team',
      'ValidatingAdmissionPolicy operator-limits-blue',
      'ValidatingAdmissionPolicyBinding operator-limits-blue',
    ],
  );
});
