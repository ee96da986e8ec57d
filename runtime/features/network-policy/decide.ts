/**
 * Turns the observed state of an AgentCard into a plan: the NetworkPolicy to apply, the policies to delete, the
 * NetworkPolicyReady condition and its events.
 */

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

/** This function is pure. Once its plan is applied, the next reconcile changes nothing. */
export function decide(observed: Observed, now: Date): Plan<AgentCardStatus> {
  const { card, own, name, awaited } = observed;
  if (observed.isTerminating) return {};
  if (observed.isAudit) return withdrawal(observed, own);
  // Keep a policy that another card is about to take over. Deleting it would leave the workload unrestricted for a
  // moment.
  const mine = own.filter((policy) => !awaited.has(policy.metadata.name ?? ''));
  const others = mine.filter(({ metadata }) => metadata.name !== name);
  if (!observed.takesPrecedence) return withdrawal(observed, others);
  const { condition, policy, isWithdrawn = false, afterMs } = desiredPolicyOf(observed, now);
  const previous = card.status?.conditions?.filter(({ type }) => type === conditionType);
  return {
    ...(policy === undefined ? {} : policyWrite(policy, observed.policy)),
    remove: (isWithdrawn ? mine : others).map(refOf),
    status: { conditions: stampConditions([condition], now, card.metadata.generation) },
    events: conditionEvents(previous?.[0], condition),
    ...earliest(afterMs, awaited.size > 0 ? requeueMs : undefined),
  };
}

/**
 * Returns the write that brings the policy up to date. An object can have only one controller reference, and an apply
 * does not remove a reference that another manager set. Such a reference is therefore replaced by a patch first, and
 * the next reconcile applies the policy.
 */
function policyWrite(facts: PolicyFacts, existing: NetworkPolicy | undefined): Pick<Plan, 'apply' | 'patch'> {
  const fragment = networkPolicy(facts);
  if (existing === undefined || !isControlledByOther(existing, facts.card.metadata.uid)) return { apply: [fragment] };
  const { resourceVersion } = existing.metadata;
  const { ownerReferences } = fragment.body.metadata;
  return { patch: [{ target: refOf(existing), body: { metadata: { ownerReferences, resourceVersion } } }] };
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
    // Apply an empty list. An empty status would become null if no other manager has a field in it, and the API server
    // rejects that.
    ...(isReported ? { status: { conditions: [] } } : {}),
    ...earliest(awaited.size > 0 ? requeueMs : undefined),
  };
}

function refOf({ metadata }: NetworkPolicy): ObjectRef {
  const { namespace, name = '', uid } = metadata;
  return { kind: kinds.networkPolicy, namespace, name, uid };
}
