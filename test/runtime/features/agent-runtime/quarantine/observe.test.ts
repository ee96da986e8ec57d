/** Tests which changes trigger a reconcile of an AgentRuntime because of its quarantine. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configWatches } from '../../../../../runtime/config/read.ts';
import type { Change, KubeObject, Watch } from '../../../../../runtime/engine/types.ts';
import { quarantineTriggers } from '../../../../../runtime/features/agent-runtime/quarantine/observe.ts';
import { agentRuntimes, enrolledPods, enrolledReplicaSets } from '../../../../../runtime/workload/watches.ts';
import { owned, podOf, replicaSet } from '../cluster.ts';
import { runtime } from '../fixtures.ts';
import { readerOf } from '../reader.ts';

test('a change of the condition is looked at again, and so is the end of a terminating pod', () => {
  const status = (said: string) => ({
    conditions: [
      {
        type: 'Quarantined',
        status: 'False',
        reason: said,
        message: '',
        lastTransitionTime: '2026-01-01T00:00:00Z',
      } as const,
    ],
  });
  const [closing, opening] = ['Closing', 'Opening'].map((said) => runtime({ status: status(said) }));
  const triggers = quarantineTriggers(configWatches('rossoctl-system').quarantine);
  const woken = (watch: Watch, change: Change, cached = closing) => {
    const reader = readerOf(
      new Map<Watch, readonly KubeObject[]>([
        [agentRuntimes, cached ? [cached] : []],
        [enrolledReplicaSets, [replicaSet]],
      ]),
    );
    return triggers.filter((each) => each.watch === watch).flatMap((each) => each.affects(change, reader)).length;
  };
  assert.deepEqual(
    [woken(agentRuntimes, { old: closing, now: opening }), woken(agentRuntimes, { old: closing, now: closing })],
    [1, 0],
  );
  const old = podOf('a', owned('ReplicaSet', replicaSet.metadata.name ?? '', replicaSet.metadata.uid ?? ''));
  assert.deepEqual([woken(enrolledPods, { old }), woken(enrolledPods, { old }, runtime())], [1, 0]);
});
