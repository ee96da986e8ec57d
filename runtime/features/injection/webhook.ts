/**
 * The mutating webhook that injects sidecars into new pods. `gather.ts` reads the cluster's state and `judge.ts` makes
 * the decision.
 */

import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { webhooks } from '../../api/names.ts';
import type { AdmissionDecision, Watch, Webhook } from '../../engine/types.ts';
import { agentRuntimes, csiDrivers, enrolledReplicaSets, namespaces } from '../../workload/watches.ts';
import { gather, type Sources } from './gather.ts';
import { judge } from './judge.ts';
import { withGateDecided } from './scheduling-gate.ts';

/** Watches that must be synced before the webhook can answer, besides those of the configuration. */
export const injectionWatches: readonly Watch[] = Object.freeze([
  agentRuntimes as Watch,
  csiDrivers,
  enrolledReplicaSets,
  namespaces,
]);

/** An older webhook configuration may send other kinds. They pass unchanged. */
export const notAPod: AdmissionDecision<Pod> = Object.freeze({
  kind: 'allow',
  reason: 'NotAPod',
  note: 'the request is not about a Pod',
});

/**
 * The webhook has no side effects, so a dry run needs no special handling. A failed read throws, which denies the pod.
 */
export function createInjectionWebhook(sources: Sources): Webhook<Pod> {
  const { name, path } = webhooks.inject;
  return {
    name,
    path,
    kind: kinds.pod,
    otherKinds: notAPod,
    review: async (request) => {
      const snapshot = await gather(request, sources);
      return withGateDecided(judge(snapshot).decision, snapshot);
    },
  };
}
