/**
 * The validation rules for AgentRuntimes and AgentCards that their CRD schemas cannot express. `webhook.ts` applies
 * them.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import { webhooks } from '../../api/names.ts';
import { syncPeriodProblem } from '../../api/sync-period.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import { pastedValues } from '../../config/rules/pasted-values.ts';
import type { Kind, KubeObject } from '../../engine/types.ts';
import { isGenerated } from '../../workload/cards/agent-cards.ts';
import { rowOf, workloadRows } from '../../workload/kinds.ts';

/** A resource that targets one workload. */
export type Targeted = KubeObject & { readonly spec: { readonly targetRef: TargetRef } };

/** The rules for one kind of resource. All of them are pure functions. */
export interface ValidationRules<T extends Targeted> {
  readonly webhook: { readonly name: string; readonly path: string };
  readonly kind: Kind<T>;
  /**
   * Returns the reason to reject the spec, starting with the field's path. Violations that `before` already had are
   * tolerated.
   */
  refusal?(spec: T['spec'], before: T['spec'] | undefined): string | undefined;
  /** Returns warnings about the spec, each starting with the field's path. */
  warnings(spec: T['spec']): readonly string[];
  /** Warns about the effect of a deletion on the workload. The deletion proceeds regardless. */
  deletionWarning?(resource: T): string | undefined;
  /**
   * Whether `other`, which has the same target, prevents `candidate` from being admitted. If this rule is omitted, it
   * always does.
   */
  conflictsWith?(candidate: T, other: T): boolean;
}

/**
 * Warns about an unsupported kind of target. `cannot` describes the consequence. This is not an error, because the
 * resource is harmless and its status reports the same. Whether the target exists is not checked, because objects may
 * be created in any order.
 */
function kindWarning(ref: TargetRef, cannot: string): readonly string[] {
  if (rowOf(ref) !== undefined) return [];
  const list = workloadRows.map(({ kind, watch }) => `${kind} (${watch.kind.apiVersion})`).join(', ');
  return [`spec.targetRef: ${ref.kind} of ${ref.apiVersion} ${cannot}; supported are ${list}.`];
}

export const agentRuntimeRules: ValidationRules<AgentRuntime> = {
  webhook: webhooks.agentRuntime,
  kind: kinds.agentRuntime,
  warnings: (spec) => [
    ...kindWarning(spec.targetRef, 'cannot be enrolled'),
    ...samplingWarning(spec.trace?.sampling),
    ...pastedValues(spec, 'spec'),
  ],
  deletionWarning,
};

/**
 * Describes what deleting the AgentRuntime does to its workload. The status shows whether the pods have a proxy that
 * enforces tokens.
 */
function deletionWarning({ spec, status }: AgentRuntime): string | undefined {
  const { kind, name } = spec.targetRef;
  const reasonOf = (asked: string) => conditionOf(status, asked)?.reason;
  if (![undefined, 'Opening'].includes(reasonOf('Quarantined'))) {
    return `${kind} ${name} is in quarantine, so it keeps its pods and gets no new ones; after rossoctl release it runs without its proxy, unless it has an AgentRuntime again`;
  }
  const injected = reasonOf('PodsInjected');
  if (injected === undefined || injected === 'InjectionOff' || kind === kinds.job.kind) return undefined;
  const how = kind === kinds.cronJob.kind ? 'runs without its proxy from now on' : 'restarts without its proxy';
  const isUnenforced = ['ExplicitProxy', 'ProxyOff'].includes(reasonOf('TrafficCaptured') ?? '');
  const isOpened = kind !== kinds.cronJob.kind && !isUnenforced;
  if (!isOpened) return `${kind} ${name} ${how}`;
  return `${kind} ${name} ${how}, and then answers everybody who reaches it; if that is not wanted, scale it to 0 or delete it`;
}

function samplingWarning(sampling: NonNullable<AgentRuntime['spec']['trace']>['sampling']): readonly string[] {
  if (sampling?.rate === undefined || sampling.type === undefined || sampling.type === 'probabilistic') return [];
  return [`spec.trace.sampling.rate: has no effect with type ${sampling.type}; remove it, or use type probabilistic.`];
}

export const agentCardRules: ValidationRules<AgentCard> = {
  webhook: webhooks.agentCard,
  kind: kinds.agentCard,
  refusal: ({ syncPeriod }, before) => {
    const problem = syncPeriod === before?.syncPeriod ? undefined : syncPeriodProblem(syncPeriod);
    // Reject the period at admission, so that the user does not have to find the error in the status.
    return problem && `spec.syncPeriod: ${problem}.`;
  },
  warnings: ({ targetRef }) => kindWarning(targetRef, 'cannot have its card fetched'),
  // A generated card does not block a user's card, because the operator deletes the generated card once the user's
  // exists.
  conflictsWith: (candidate, other) => isGenerated(candidate) || !isGenerated(other),
};
