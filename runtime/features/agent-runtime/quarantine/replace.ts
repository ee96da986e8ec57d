/** Replaces the pods of a workload when one of them does not confirm its quarantine or release. */

import { conditionOf } from '../../../api/conditions.ts';
import { sha256Hex } from '../../../encoding/digest.ts';
import { enrolled, takesManagedBy } from '../../../workload/enrolment.ts';
import type { Workload } from '../../../workload/workload.ts';
import { injectionOff } from '../injection-off.ts';
import type { Facts } from '../observed.ts';
import type { EnrolmentStep } from '../step.ts';
import type { QuarantineProgress } from './progress.ts';

/**
 * If a pod is late, gives the step a hash that is unique to this quarantine or release, so that the pods are replaced
 * exactly once. The restart does not wait for a rollout slot. The hash stays on the template until a configuration
 * change restarts the pods again.
 */
export function withQuarantineReplacement(
  step: EnrolmentStep,
  facts: Facts,
  progress: QuarantineProgress | undefined,
): EnrolmentStep {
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
  // A quarantine skips the dry run, because a pod that may still be open should end even if its replacement is refused.
  return { ...step, apply, pace: 'now', settled, skipsDryRun: progress.reason !== undefined };
}

/**
 * Whether a late pod can be fixed by replacing it. That includes a pod that was created without sidecars while the
 * platform was absent, because its replacement would start closed.
 */
function hasLatePod(facts: Facts, workload: Workload, { pods }: QuarantineProgress): boolean {
  const isBare = (name: string) =>
    facts.pods?.some((pod) => pod.name === name && !pod.isInjected && !pod.isGated) === true &&
    injectionOff(facts, workload) === undefined;
  return pods.some(
    ({ name, state, isLate }) => isLate && (state === 'unconfirmed' || (state === 'uncaptured' && isBare(name))),
  );
}

/**
 * Returns the text that the hash is made from. It includes the time of the stored condition, because two quarantines
 * may have the same reason. Returns undefined until that condition is stored.
 */
function causeOf({ runtime }: Facts, { reason }: QuarantineProgress): string | undefined {
  const condition = conditionOf(runtime.status, 'Quarantined');
  if (condition?.status !== (reason === undefined ? 'Unknown' : 'False')) return undefined;
  return `${reason === undefined ? 'release' : `quarantine ${reason}`} ${condition.lastTransitionTime}`;
}
