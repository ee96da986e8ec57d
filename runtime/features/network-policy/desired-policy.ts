/**
 * Decides which NetworkPolicy an AgentCard should have, or why it cannot have one, and builds the NetworkPolicyReady
 * condition that explains the result.
 */

import type { agentCardReasons, DesiredCondition } from '../../api/conditions.ts';
import type { LabelSelector, NetworkPolicy } from '../../api/kubernetes.ts';
import { operatorPodLabels } from '../../api/names.ts';
import { isSameTarget } from '../../api/target-ref.ts';
import { judgedPart } from '../../workload/cards/verdicts.ts';
import type { Target } from '../../workload/find.ts';
import { isEverything, isSameSelector, selectorOf, selects } from '../../workload/selector.ts';
import { networkVerdictOf } from './network-verdict.ts';
import type { Observed } from './observed.ts';
import { othersOpen } from './other-policies.ts';
import { controllingCard, isUnrecorded } from './ownership.ts';
import { openedFor, type PolicyFacts, permissiveRules, restrictiveRules } from './policies.ts';

export const conditionType = 'NetworkPolicyReady';
export type NetworkPolicyReason = (typeof agentCardReasons)[typeof conditionType][number];

export interface DesiredPolicy {
  readonly condition: DesiredCondition;
  /** The policy to apply. If absent, any existing policy is not updated. */
  readonly policy?: PolicyFacts;
  /** True if the card's policy no longer applies and must be deleted. */
  readonly isWithdrawn?: boolean;
  /** The delay after which to reconcile again, for results that can change without a watch event. */
  readonly afterMs?: number | undefined;
}

/**
 * The retry interval for changes that may cause no watch event: a kind becomes readable again, or another card frees
 * the name.
 */
export const requeueMs = 30_000;

/** Call this only for the card that takes precedence among the workload's cards. */
export function desiredPolicyOf(observed: Observed, now: Date): DesiredPolicy {
  const { policy, isOurs } = observed;
  if (policy !== undefined && !isOurs) return notOurs(policy);
  const selection = selectionOf(observed);
  if ('condition' in selection) return selection;
  const outcome = policyForVerdict(observed, selection, now);
  return usesHostNetwork(observed.target) ? { ...outcome, condition: unenforced(observed) } : outcome;
}

/**
 * Reports a policy that has the card's policy name but not our field manager. A restored copy of our policy differs
 * from a user's policy only in its labels, which anyone can set, so neither is taken over.
 */
function notOurs(policy: NetworkPolicy): DesiredPolicy {
  const { name } = policy.metadata;
  if (!isUnrecorded(policy)) {
    const remedy = 'rename or delete it, and the operator creates the agent’s policy';
    return obstacle('NameTaken', `NetworkPolicy ${name} is not the operator’s and is left as it is: ${remedy}.`);
  }
  const why = 'the API server has no record that the operator wrote it, as after a restore or a copy';
  const message = `NetworkPolicy ${name} has the operator’s labels, but ${why}. It is left as it is, so it does not follow the verdict. Delete it, and the operator creates the agent’s policy.`;
  return obstacle('Unenforced', message);
}

function usesHostNetwork(target: Target): boolean {
  return 'found' in target && target.found.row.template(target.found.object)?.spec?.hostNetwork === true;
}

/**
 * Reports that the workload uses the host network. The policy is still written, so that it applies as soon as a pod
 * stops using the host network.
 */
function unenforced({ card }: Observed): DesiredCondition {
  const { kind, name } = card.spec.targetRef;
  const message = `${kind} ${name} uses the host’s network, where no NetworkPolicy applies. Its pods have the same network access as their node, whether or not the card is verified. Remove spec.template.spec.hostNetwork.`;
  return { type: conditionType, status: 'False', reason: 'HostNetwork' satisfies NetworkPolicyReason, message };
}

function obstacle(
  reason: NetworkPolicyReason,
  message: string,
  more: Omit<DesiredPolicy, 'condition'> = {},
): DesiredPolicy {
  return { condition: { type: conditionType, status: 'False', reason, message }, ...more };
}

/**
 * Returns the selector of the pods that the policy applies to, or the result that explains why there is no selector.
 */
function selectionOf(observed: Observed): LabelSelector | DesiredPolicy {
  const { card, target, otherOwner, name, policySettings } = observed;
  if ('unsupported' in target) return obstacle('TargetUnsupported', `${target.unsupported}.`, { isWithdrawn: true });
  const { kind, name: workload } = card.spec.targetRef;
  const selector = 'found' in target ? selectorOf(target.found) : existingSelector(observed);
  if (selector === undefined) return unselected(observed);
  if (isEverything(selector)) return withoutSelector(kind, workload);
  if (otherOwner !== undefined && !mayTakeOver(observed, selector)) {
    const message = `NetworkPolicy ${name} still belongs to AgentCard ${otherOwner.metadata.name ?? ''}. Waiting for that card to release it.`;
    return obstacle('NameHeld', message, { afterMs: requeueMs });
  }
  const isOperator =
    card.metadata.namespace === policySettings.operatorNamespace && selects(selector, operatorPodLabels);
  if (!isOperator) return selector;
  const message = `${kind} ${workload} selects the operator’s own pods, which no policy may cut off.`;
  return obstacle('SelectsOperator', message, { isWithdrawn: true });
}

/** Pods may outlive their workload, so the existing policy keeps its selector and still follows the verdict. */
function existingSelector({ card, policy, otherOwner }: Observed): LabelSelector | undefined {
  const isHeldByOther = otherOwner !== undefined && !isSameTarget(otherOwner.spec.targetRef, card.spec.targetRef);
  return isHeldByOther ? undefined : policy?.spec?.podSelector;
}

function unselected({ card, target }: Observed): DesiredPolicy {
  const { kind, name } = card.spec.targetRef;
  return 'unreadable' in target
    ? obstacle('TargetUnavailable', `${kind} ${name} cannot be read: ${target.unreadable}.`, { afterMs: requeueMs })
    : obstacle('TargetNotFound', `${kind} ${name} does not exist. Its policy is created when it does.`);
}

function withoutSelector(kind: string, name: string): DesiredPolicy {
  const message = `${kind} ${name} has no pod selector of its own, so a policy cannot select only its pods.`;
  return obstacle('NoPodSelector', message, { isWithdrawn: true });
}

/**
 * Returns whether this card may take over another card's policy. It may if both cards have the same target, or if the
 * policy already selects this card's pods.
 */
function mayTakeOver({ card, otherOwner, policy }: Observed, selector: LabelSelector): boolean {
  const ref = otherOwner?.spec.targetRef;
  if (ref !== undefined && isSameTarget(ref, card.spec.targetRef)) return true;
  return isSameSelector(policy?.spec?.podSelector, selector);
}

function policyForVerdict(observed: Observed, podSelector: LabelSelector, now: Date): DesiredPolicy {
  const { card, name, policy, policySettings, problems } = observed;
  const isMine = policy !== undefined && controllingCard(policy)?.uid === card.metadata.uid;
  const opened = isMine ? openedFor(policy) : undefined;
  const verdict = networkVerdictOf(card, now, { reached: observed.verdict, opened });
  const facts = { card, name, podSelector, uid: policy?.metadata.uid };
  const closed: PolicyFacts = { ...facts, rules: restrictiveRules(policySettings) };
  if (!verdict.isOpen) return { condition: restrictive(observed, closed, verdict.why), policy: closed };
  const { afterMs } = verdict;
  const [problem] = problems;
  if (problem !== undefined) {
    const isAlreadyOpen = opened !== undefined && isSameSelector(policy?.spec?.podSelector, podSelector);
    // The permissive rules depend on the configuration. While that is invalid, an open policy stays as it is and a
    // closed policy stays closed.
    return isAlreadyOpen
      ? obstacle('ConfigInvalid', `NetworkPolicy ${name} stays open as it is: ${problem.message}`, { afterMs })
      : obstacle('ConfigInvalid', `The network stays closed: ${problem.message}`, { policy: closed });
  }
  const open: PolicyFacts = { ...facts, rules: permissiveRules(policySettings), verdictFor: judgedPart(card) };
  return { condition: permissive(observed, open), policy: open, afterMs };
}

/**
 * Builds the condition for a restrictive policy. It is False if another policy allows more traffic, because the verdict
 * is then not enforced.
 */
function restrictive({ card, others }: Observed, { name, rules }: PolicyFacts, why: string): DesiredCondition {
  const { kind, name: workload } = card.spec.targetRef;
  const opened = othersOpen(others, rules);
  const own = `NetworkPolicy ${name} lets ${kind} ${workload} reach DNS and the operator alone, and admits no other callers: ${why}.`;
  const reason = 'Restrictive' satisfies NetworkPolicyReason;
  if (opened === undefined) return { type: conditionType, status: 'True', reason, message: own };
  const message = `${own} The network is still not closed, because policies add up: ${opened}.`;
  return { type: conditionType, status: 'False', reason, message };
}

/**
 * Builds the condition for a permissive policy. It stays True if other policies admit more callers, because a namespace
 * is free to do that and those callers still need a token.
 */
function permissive({ card, others }: Observed, { name, rules }: PolicyFacts): DesiredCondition {
  const { kind, name: workload } = card.spec.targetRef;
  const opened = othersOpen(others, rules);
  const more = opened === undefined ? '' : `; ${opened}`;
  const message = `NetworkPolicy ${name} opens ${kind} ${workload} to verified agents${more}.`;
  return { type: conditionType, status: 'True', reason: 'Permissive' satisfies NetworkPolicyReason, message };
}
