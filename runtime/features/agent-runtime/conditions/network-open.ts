/**
 * Computes the `NetworkOpen` condition. It repeats the state of the AgentCard's NetworkPolicy on the AgentRuntime,
 * where users look when calls time out.
 */

import type { AgentCard } from '../../../api/agent-card.ts';
import { conditionOf, type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';

const condition = runtimeCondition('NetworkOpen');

/** Returns undefined if the card has no policy or has not been fetched yet. */
export function networkOpen(card: AgentCard | undefined): DesiredCondition | undefined {
  const policy = conditionOf(card?.status, 'NetworkPolicyReady');
  if (card === undefined || policy === undefined) return undefined;
  if (policy.reason === 'Permissive') return condition('True', 'CardVerified', policy.message);
  if (policy.reason !== 'Restrictive') return condition('Unknown', 'PolicyHindered', policy.message);
  if (policy.status !== 'True') return condition('True', 'OpenedByOthers', policy.message);
  const why = whyClosed(card);
  if (why === undefined) return undefined;
  const remedy =
    why === unverified
      ? 'It stays closed until you set verification.requireSignature, or turn networkPolicies.enforce off and delete the policy.'
      : `It opens automatically once the card is verified. For details, run: kubectl describe agentcard ${card.metadata.name} -n ${card.metadata.namespace}`;
  const message = `The network is closed, so calls to and from this agent time out. Its card is not verified: ${why} ${remedy}`;
  return condition('False', 'CardNotVerified', message);
}

const unverified = 'signatures are not verified.';

/** Reasons that mean the first fetch is still pending. */
const awaited: readonly string[] = ['Fetching', 'WorkloadNotReady'];

/** Returns undefined while the first fetch is pending. */
function whyClosed(card: AgentCard): string | undefined {
  const verified = conditionOf(card.status, 'Verified');
  if (verified !== undefined && verified.reason !== 'NotFetched') return `${verified.message} (${verified.reason})`;
  const synced = conditionOf(card.status, 'Synced');
  if (synced === undefined || awaited.includes(synced.reason)) return undefined;
  return synced.status === 'False' ? `${synced.message} (${synced.reason})` : unverified;
}
