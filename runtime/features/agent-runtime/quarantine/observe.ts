/**
 * Reads whether an agent is quarantined, and defines the triggers that a quarantine needs. Later in the reconcile,
 * `progress.ts` tracks which pods have confirmed, and `replace.ts` replaces the pods if one does not.
 */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import { conditionOf } from '../../../api/conditions.ts';
import type { ConfigMap, Pod } from '../../../api/kubernetes.ts';
import { keyOf } from '../../../encoding/object-key.ts';
import type { Change, ObjectKey, Reader, Trigger, Watch } from '../../../engine/types.ts';
import { podTargets } from '../../../workload/owner-targets.ts';
import { existingPodsOf } from '../../../workload/pods.ts';
import { quarantineOf, runtimesConcerned } from '../../../workload/quarantine.ts';
import { isSame, targetQueries, trigger } from '../../../workload/trigger.ts';
import { agentRuntimes, enrolledPods } from '../../../workload/watches.ts';
import type { Workload } from '../../../workload/workload.ts';

/** The pods are listed only during a quarantine, and afterwards until all of them have confirmed the release. */
export function observeQuarantine(
  runtime: AgentRuntime,
  workload: Workload | undefined,
  reader: Reader,
  list: Watch<ConfigMap>,
) {
  const quarantine = quarantineOf(reader, list, runtime);
  const isConcerned = workload !== undefined && (quarantine.kind === 'closed' || isReported(runtime));
  return { quarantine, existingPods: isConcerned ? existingPodsOf(reader, workload) : [] };
}

export function quarantineTriggers(list: Watch<ConfigMap>): readonly Trigger[] {
  return [trigger(list, runtimesConcerned), trigger(enrolledPods, ofPod), trigger(agentRuntimes, ofCondition)];
}

const reportedReason = (runtime: AgentRuntime | undefined) => conditionOf(runtime?.status, 'Quarantined')?.reason;
const isReported = (runtime: AgentRuntime | undefined) => reportedReason(runtime) !== undefined;

/**
 * A quarantine depends on when a terminating pod is gone and when a pending pod starts. No other condition does, so the
 * usual pod trigger ignores these changes.
 */
function ofPod(change: Change<Pod>, reader: Reader): readonly ObjectKey[] {
  if (isSame(change, ({ status }) => [status?.phase])) return [];
  const keys = targetQueries(agentRuntimes).targeting(reader, change, podTargets(change, reader));
  return keys.filter((key) => isReported(reader.get(agentRuntimes, key)));
}

/**
 * Reconciles again once the condition is stored. The agent may have been released in the meantime, and `replace.ts`
 * needs the condition's timestamp.
 */
function ofCondition({ old, now }: Change<AgentRuntime>): readonly ObjectKey[] {
  return now === undefined || reportedReason(now) === reportedReason(old) ? [] : [keyOf(now)];
}
