/** Tells the user how to stop an agent by hand when a quarantine cannot be confirmed. */

import type { TargetRef } from '../../api/target-ref.ts';
import { stopCommand } from '../../workload/stop-command.ts';

const scalers =
  'Argo CD, Flux and KEDA scale a stopped workload up again unless you suspend them; a HorizontalPodAutoscaler does not.';

const cautions: Readonly<Record<string, string>> = {
  Deployment: scalers,
  StatefulSet: `${scalers} If its persistentVolumeClaimRetentionPolicy has whenScaled: Delete, change that first, or it loses its volumes.`,
};

/**
 * Returns lines for standard error. The command is alone on the last line, so that it is easy to copy. `target` is
 * undefined if the AgentRuntime could not be read.
 */
export function stopAdvice(namespace: string, target: TargetRef | undefined): readonly string[] {
  const command = target && stopCommand(namespace, target);
  if (target === undefined || command === undefined) {
    return [
      `To stop it now, somebody who can reach the cluster and may change namespace ${namespace} has to scale its workload to zero, or suspend its Job. Failing that, stop its containers on their nodes, and disable its OAuth client at the identity provider.`,
    ];
  }
  const caution =
    cautions[target.kind] ?? 'Argo CD and Flux may start a stopped workload again unless you suspend them.';
  return [`${caution} To stop the agent now, which ends its pods:`, command];
}
