/**
 * Strips a pod's readiness details down before the pod is cached. A healthy pod keeps almost nothing, and any other pod
 * keeps the reports of the kubelet and the scheduler.
 */

import type { ContainerState, ContainerStatus, PodCondition, PodStatus } from '../../api/kubernetes.ts';
import { withoutUndefined } from '../../encoding/json.ts';

type Readiness = Pick<PodStatus, 'conditions' | 'initContainerStatuses' | 'containerStatuses'>;

/** The conditions that explain why a pod is not ready. */
const explanatoryTypes: readonly string[] = ['Ready', 'ContainersReady', 'PodScheduled'];
const maxMessageLength = 1024;

export function keepReadiness({ conditions = [], ...status }: PodStatus = {}): Readiness {
  const ready = conditions.find((condition) => condition.type === 'Ready' && condition.status === 'True');
  const initContainerStatuses = kept(status.initContainerStatuses);
  const containerStatuses = kept(status.containerStatuses);
  return {
    conditions: ready
      ? [readySince(ready)]
      : conditions.filter(({ type }) => explanatoryTypes.includes(type)).map(condition),
    ...(initContainerStatuses.length === 0 ? {} : { initContainerStatuses }),
    ...(containerStatuses.length === 0 ? {} : { containerStatuses }),
  };
}

function readySince({ lastTransitionTime }: PodCondition): PodCondition {
  return { type: 'Ready', status: 'True', ...withoutUndefined({ lastTransitionTime }) };
}

function condition({ type, status, reason, message, lastTransitionTime }: PodCondition): PodCondition {
  if (status === 'True') return { type, status };
  return { type, status, ...explanation({ reason, message }), ...withoutUndefined({ lastTransitionTime }) };
}

/** Keeps the containers that are not ready or have restarted. */
function kept(statuses: readonly ContainerStatus[] = []): readonly ContainerStatus[] {
  return statuses
    .filter((status) => !status.ready || status.restartCount > 0)
    .map(({ name, ready: isReady, started, restartCount, state, lastState }) => ({
      name,
      ready: isReady,
      restartCount,
      ...withoutUndefined({ started, state: keptState(state), lastState: keptState(lastState) }),
    }));
}

function keptState({ waiting, running, terminated }: ContainerState = {}): ContainerState | undefined {
  if (waiting !== undefined) return { waiting: explanation(waiting) };
  if (running !== undefined) return { running: withoutUndefined({ startedAt: running.startedAt }) };
  if (terminated === undefined) return undefined;
  const { exitCode, startedAt, finishedAt } = terminated;
  return { terminated: { exitCode, ...explanation(terminated), ...withoutUndefined({ startedAt, finishedAt }) } };
}

/** Keeps the end of a message, which has a log's last line or a pull error's cause. */
function explanation({ reason, message }: Pick<PodCondition, 'reason' | 'message'>) {
  return withoutUndefined({ reason, message: message?.slice(-maxMessageLength).toWellFormed() });
}
