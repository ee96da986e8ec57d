/** Which installs have rights over the SPIRE operands. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { AgentPlatform, type AgentPlatformProps } from '../../../constructs/index.ts';
import { platform, testRefusedProps } from '../synthesized.ts';

const watch = { kind: 'namespaced', namespaces: ['team1'] } as const;

function verbsOf(props: Partial<AgentPlatformProps>): readonly string[] {
  const rules: readonly { apiGroups: string[]; verbs: string[] }[] = platform(props).flatMap(
    (one) => one['rules'] ?? [],
  );
  const ours = rules.filter(({ apiGroups }) => apiGroups.includes('operator.openshift.io'));
  return ours.flatMap(({ verbs }) => verbs).sort();
}

test('cluster mode may create and patch the operands, and never delete them', () => {
  assert.deepEqual([...new Set(verbsOf({}))], ['create', 'get', 'list', 'patch', 'watch']);
  assert.deepEqual(verbsOf({ watch, spireOperands: 'auto' }), verbsOf({}));
});

test('namespaced mode, and spireOperands: false, have no rights over SPIRE', () => {
  for (const props of [{ watch }, { spireOperands: false }] as const) {
    assert.doesNotMatch(JSON.stringify(platform(props)), /operator\.openshift\.io/);
  }
});

test('two installs of an app cannot both manage SPIRE', () => {
  const second = { image: 'example.test/rossoctl:1', instance: 'blue', namespace: 'blue', crds: 'shared' } as const;
  const both = (more: Partial<AgentPlatformProps>) =>
    platform({ watch, spireOperands: 'auto' }, (_, chart) => {
      new AgentPlatform(chart, 'blue', { ...second, watch: { ...watch, namespaces: ['team2'] }, ...more });
    });
  assert.doesNotThrow(() => both({}));
  assert.throws(() => both({ spireOperands: 'auto' }), /spireOperands: .* manages SPIRE already/);
});

testRefusedProps('AgentPlatform', platform, [[{ spireOperands: true }, /spireOperands: .*one of auto, false/]]);
