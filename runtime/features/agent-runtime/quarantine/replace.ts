/** Replaces the pods of a workload when one of them does not confirm its quarantine or release. */

import { conditionOf } from '../../../api/conditions.ts';
import { sha256Hex } from '../../../encoding/digest.ts';
import { enrolled, takesManagedBy } from '../../../workload/enrolment.ts';
import type { Workload } from '../../../workload/workload.ts';
import { injectionOff } from '../injection-off.ts';
import type { Facts } from '../observed.ts';
import type { EnrolmentStep } from '../step.ts';
import type { Progress } from './progress.ts';

/**
 * The step with a hash of its own for each quarantine and each release, so that pods are replaced once. It waits for no rollout slot.
 * The hash stays on the template afterwards, until a change of the configuration restarts pods.
 */
export function withReplacement(step: EnrolmentStep, facts: Facts, progress: Progress | undefined): EnrolmentStep {
  const { owns: workload } = step;
  if (progress === undefined || workload === undefined || !workload.row.restartsPods) return step;
  if (!enrolled(workload).complete || !hasLatePod(facts, workload, progress)) return step;
  const cause = causeOf(facts, progress);
  if (cause === undefined) return step;
  const configHash = sha256Hex(cause);
  const settled = step.apply === undefined ? step.settled : undefined;
  const isWritten = enrolled(workload).configHash === configHash;
  if (isWritten && (step.apply === undefined || step.pace === 'rollout')) {
    return { ...step, apply: undefined, pace: 'now', settled };
  }
  const apply = { type: facts.runtime.spec.type, configHash, managedBy: takesManagedBy(workload) };
  // To lose an open pod of a closed agent is no harm.
  return { ...step, apply, pace: 'now', settled, skipsDryRun: progress.reason !== undefined };
}

/** A pod that was created while the platform was absent has no sidecars, and its successor would be closed. */
function hasLatePod(facts: Facts, workload: Workload, { pods }: Progress): boolean {
  const isBare = (name: string) =>
    facts.pods?.some((pod) => pod.name === name && !pod.isInjected && !pod.isGated) === true &&
    injectionOff(facts, workload) === undefined;
  return pods.some(
    ({ name, state, isLate }) => isLate && (state === 'unconfirmed' || (state === 'uncaptured' && isBare(name))),
  );
}

/** The stored condition dates it, since two quarantines may have the same reason. Undefined until that is stored. */
function causeOf({ runtime }: Facts, { reason }: Progress): string | undefined {
  const condition = conditionOf(runtime.status, 'Quarantined');
  if (condition?.status !== (reason === undefined ? 'Unknown' : 'False')) return undefined;
  return `${reason === undefined ? 'release' : `quarantine ${reason}`} ${condition.lastTransitionTime}`;
}
