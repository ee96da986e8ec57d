/** Observed → Plan: the policy to apply, the policies to delete, one condition and its events. */

import type { AgentCardStatus } from '../../api/agent-card.ts';
import { stampConditions } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import type { NetworkPolicy } from '../../api/kubernetes.ts';
import type { ObjectRef, Plan } from '../../engine/types.ts';
import { conditionType, desiredPolicyOf, requeueMs } from './desired-policy.ts';
import { conditionEvents } from './events.ts';
import type { Observed } from './observed.ts';
import { isControlledByOther } from './ownership.ts';
import { networkPolicy, type PolicyFacts } from './policies.ts';

/** Pure. Applying the plan and observing again gives a plan that changes nothing. */
export function decide(observed: Observed, now: Date): Plan<AgentCardStatus> {
  const { card, own, name, awaited } = observed;
  if (observed.isTerminating) return {};
  if (observed.isAudit) return withdrawal(observed, own);
  // Another card takes a policy over in one write. Deleting it here would open the workload for a moment.
  const mine = own.filter((policy) => !awaited.has(policy.metadata.name ?? ''));
  const others = mine.filter(({ metadata }) => metadata.name !== name);
  if (!observed.counts) return withdrawal(observed, others);
  const { condition, policy, isWithdrawn = false, afterMs } = desiredPolicyOf(observed, now);
  const previous = card.status?.conditions?.filter(({ type }) => type === conditionType);
  return {
    ...(policy === undefined ? {} : written(policy, observed.policy)),
    remove: (isWithdrawn ? mine : others).map(refOf),
    status: { conditions: stampConditions([condition], now, card.metadata.generation) },
    events: conditionEvents(previous?.[0], condition),
    ...earliest(afterMs, awaited.size > 0 ? requeueMs : undefined),
  };
}

/**
 * An object has at most one controller reference, and an apply does not remove another manager's. So a foreign reference is replaced by a
 * patch first, and the next reconcile applies the policy.
 */
function written(facts: PolicyFacts, there: NetworkPolicy | undefined): Pick<Plan, 'apply' | 'patch'> {
  const fragment = networkPolicy(facts);
  if (there === undefined || !isControlledByOther(there, facts.card.metadata.uid)) return { apply: [fragment] };
  const { resourceVersion } = there.metadata;
  const { ownerReferences } = fragment.body.metadata;
  return { patch: [{ target: refOf(there), body: { metadata: { ownerReferences, resourceVersion } } }] };
}

export function release({ own }: Observed): Plan<AgentCardStatus> {
  return { remove: own.map(refOf) };
}

function earliest(...times: readonly (number | undefined)[]): { readonly afterMs?: number } {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? {} : { afterMs: Math.max(1, Math.ceil(Math.min(...known))) };
}

/** Deletes the policies and the condition that reports on them. */
function withdrawal({ card, awaited }: Observed, policies: readonly NetworkPolicy[]): Plan<AgentCardStatus> {
  const isReported = card.status?.conditions?.some(({ type }) => type === conditionType) === true;
  return {
    remove: policies.map(refOf),
    // An empty status would be null once nobody else's field is left in it, which the API server refuses.
    ...(isReported ? { status: { conditions: [] } } : {}),
    ...earliest(awaited.size > 0 ? requeueMs : undefined),
  };
}

function refOf({ metadata }: NetworkPolicy): ObjectRef {
  const { namespace, name = '', uid } = metadata;
  return { kind: kinds.networkPolicy, namespace, name, uid };
}
