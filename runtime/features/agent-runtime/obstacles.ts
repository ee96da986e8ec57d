/** Builds the obstacles that can block an enrolment. Each becomes the reason and message of the condition `Ready`. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { agentRuntimeReasons, DesiredCondition } from '../../api/conditions.ts';
import type { Layers } from '../../config/layers.ts';
import { sentences } from '../../encoding/sentence.ts';
import { enrolled } from '../../workload/enrolment.ts';
import { isWaitingJob } from '../../workload/scheduling-gate.ts';
import type { Workload } from '../../workload/workload.ts';

/**
 * Why `Ready` is False. The phase is `Error` if a person must act, and `Pending` if the operator is waiting for
 * something.
 */
export interface EnrolmentObstacle {
  readonly reason: (typeof agentRuntimeReasons.Ready)[number];
  readonly phase: 'Pending' | 'Error';
  readonly message: string;
}

export const error = (reason: EnrolmentObstacle['reason'], message: string): EnrolmentObstacle => ({
  reason,
  phase: 'Error',
  message,
});

export function blockedBy(type: string, { reason, message }: EnrolmentObstacle): DesiredCondition {
  return { type, status: 'False', reason, message };
}

/** The obstacle for an AgentRuntime in a namespace that is never injected. `never` is a clause that says why. */
export function systemNamespace(never: string): EnrolmentObstacle {
  return error(
    'SystemNamespace',
    `${never}, so nothing is enrolled. Delete this AgentRuntime; an agent belongs in another namespace.`,
  );
}

export function targetNotFound({ spec, metadata }: AgentRuntime): EnrolmentObstacle {
  const { kind, name } = spec.targetRef;
  const message = `${kind} ${name} does not exist in namespace ${metadata.namespace ?? ''}. Create it, or correct spec.targetRef. The operator enrols it as soon as it exists.`;
  return { reason: 'TargetNotFound', phase: 'Pending', message };
}

export function targetUnreadable({ spec }: AgentRuntime, why: string): EnrolmentObstacle {
  const { kind } = spec.targetRef;
  const message = `Objects of kind ${kind} cannot be read, so this AgentRuntime has to wait. Other kinds are not affected. Give the operator's ServiceAccount the missing permission. ${why}`;
  return error('TargetUnavailable', sentences([message]));
}

export function duplicate(winner: AgentRuntime, workload: Workload): EnrolmentObstacle {
  const name = winner.metadata.name ?? '';
  return error(
    'DuplicateTarget',
    `AgentRuntime ${name} is older and has ${workload.ref.kind} ${workload.name} as its target. Delete one of the two, or change spec.targetRef.`,
  );
}

export function immutable(workload: Workload): EnrolmentObstacle {
  if (isWaitingJob(workload) && enrolled(workload).configHash === undefined) {
    const message = `Job ${workload.name} was created before it could be enrolled, so its pods wait at the scheduling gate. The operator suspends it, enrols it and resumes it, unless the gate was removed from one of its pods.`;
    return { reason: 'TargetImmutable', phase: 'Pending', message };
  }
  return error(
    'TargetImmutable',
    `The pod template of ${workload.ref.kind} ${workload.name} cannot be changed any more. Delete the ${workload.ref.kind} and create it again. Because this AgentRuntime now exists, it will be enrolled from the start.`,
  );
}

export function selectorConflict(workload: Workload, type: string): EnrolmentObstacle {
  const { kind } = workload.ref;
  return error(
    'TargetImmutable',
    `The selector of ${kind} ${workload.name} requires the label rossoctl.io/type to have a value other than ${type}, and a selector cannot be changed. Recreate the ${kind} without that label in its selector.`,
  );
}

/** `why` gives the cause and ends with the next step, without a full stop. */
export function wouldBeRefused(
  workload: Workload,
  reason: EnrolmentObstacle['reason'],
  why: string,
): EnrolmentObstacle {
  const { kind, name } = workload.ref;
  const stays =
    enrolled(workload).configHash === undefined
      ? 'It is not enrolled until then, and its pods are left alone'
      : 'It stays enrolled, and the operator does not restart its pods until then';
  return error(reason, `New pods of ${kind} ${name} would be refused: ${why}. ${stays}.`);
}

/** Lists each problem of the layers, and says which values new pods are built from until it is fixed. */
export function configurationObstacle({
  problems,
  fallbacks = [],
}: Pick<Layers, 'problems' | 'fallbacks'>): EnrolmentObstacle {
  const isUnavailable = problems.some((problem) => problem.kind === 'unavailable');
  const messages = problems.map(({ message }) => fallbacks.find((sentence) => sentence.startsWith(message)) ?? message);
  return error(isUnavailable ? 'ConfigUnavailable' : 'ConfigInvalid', sentences(messages));
}

/** Whether the obstacle also keeps a change from reaching running pods, and not only from reaching the template. */
export function holdsBackSettings(obstacle: EnrolmentObstacle | undefined): boolean {
  return ['ConfigInvalid', 'ConfigUnavailable', 'ClientAwaited'].includes(obstacle?.reason ?? '');
}
