/**
 * Computes the conditions of an AgentCard (Synced, Verified, Bound, Ready and Reachable) from the observed state and
 * the verdict on its signature.
 */

import { type agentCardReasons, type DesiredCondition, fetchReasons } from '../../api/conditions.ts';
import { sentence } from '../../encoding/sentence.ts';
import { reachableCondition } from './advertised-url.ts';
import type { Observed } from './observed.ts';
import { previousCondition } from './previous-status.ts';
import type { SignatureVerdict } from './verdict.ts';

type Reasons = typeof agentCardReasons;

/** Returns the conditions that apply to this card. Only Synced and Ready are always present. */
export function conditionsOfCard(observed: Observed, verdict: SignatureVerdict): readonly DesiredCondition[] {
  const synced = syncedCondition(observed);
  const verified = withAuditPrefix(observed, verifiedCondition(observed, verdict));
  const bound = withAuditPrefix(observed, boundCondition(observed, verdict));
  const ready = readyCondition(observed, synced, verified);
  return [synced, verified, bound, ready, urlCondition(observed)].filter((one) => one !== undefined);
}

/**
 * Reachable describes the card in the status, so the previous condition is kept while there is no pod to fetch from.
 */
function urlCondition(observed: Observed): DesiredCondition | undefined {
  const { assessment, previousStatus, endpointResult, services = [] } = observed;
  if (endpointResult === undefined || !('found' in endpointResult)) return carriedOver('Reachable', observed);
  const stored = assessment?.kind === 'read' ? assessment.document : previousStatus;
  return reachableCondition(stored, endpointResult.found[0], services);
}

const isFalse = (type: string, reason: string, message: string): DesiredCondition => ({
  type,
  status: 'False',
  reason,
  message,
});
const notSynced = (reason: Reasons['Synced'][number], message: string) => isFalse('Synced', reason, message);
const notReady = (reason: Reasons['Ready'][number], message: string) => isFalse('Ready', reason, message);

function syncedCondition(observed: Observed): DesiredCondition {
  const { obstacle, fetchStatus, assessment, blockingAdvice } = observed;
  if (obstacle !== undefined) return notSynced(obstacle.reason, obstacle.message);
  if (fetchStatus.failure !== undefined) {
    const { reason, message } = fetchStatus.failure;
    return notSynced(reason, [sentence(message), blockingAdvice].filter((text) => text !== undefined).join(' '));
  }
  if (!fetchStatus.isAnswered)
    return previousSynced(observed) ?? notSynced('Fetching', `The card is being fetched: ${fetchStatus.via}.`);
  if (assessment?.kind === 'refused') return notSynced(assessment.reason, sentence(assessment.detail));
  const message = `The card is served at ${fetchStatus.received?.path ?? ''} (${fetchStatus.via}).`;
  return { type: 'Synced', status: 'True', reason: 'CardSynced', message };
}

/** After a restart or a change of address, the result of the last fetch is kept until the next fetch ends. */
function previousSynced({ previousStatus }: Observed): DesiredCondition | undefined {
  const old = previousCondition(previousStatus, 'Synced');
  if (old === undefined || !['CardSynced', 'Fetching', ...fetchReasons].includes(old.reason)) return undefined;
  return { type: 'Synced', status: old.status, reason: old.reason, message: old.message };
}

const audit = 'Audit mode: ';

function verifiedCondition(observed: Observed, verdict: SignatureVerdict): DesiredCondition | undefined {
  switch (verdict.kind) {
    case 'off':
      return undefined;
    case 'previous':
      return carriedOver('Verified', observed);
    case 'closed':
      return isFalse('Verified', verdict.reason, verdict.message);
    default: {
      const { signature, isVerified } = verdict;
      const signer = `Signed by ${signature.spiffeId} (${signature.algorithm}).`;
      const message = signature.isBound ? signer : `${signer} ${sentence(signature.binding.message)}`;
      if (!isVerified) return isFalse('Verified', 'NotBound', message);
      return { type: 'Verified', status: 'True', reason: 'SignatureVerified', message };
    }
  }
}

function boundCondition(observed: Observed, verdict: SignatureVerdict): DesiredCondition | undefined {
  if (!observed.binding.hasBoundCondition) return undefined;
  if (verdict.kind === 'previous') return carriedOver('Bound', observed);
  if (verdict.kind === 'off') return isFalse('Bound', 'NoIdentity', 'Signatures are not verified in this install.');
  if (verdict.kind === 'closed') return isFalse('Bound', 'NoIdentity', verdict.message);
  const { reason, message } = verdict.signature.binding;
  return { type: 'Bound', status: verdict.signature.isBound ? 'True' : 'False', reason, message: sentence(message) };
}

/** Returns the previous condition of this type. Its audit prefix is removed, because the mode may have changed. */
function carriedOver(type: string, { previousStatus }: Observed): DesiredCondition | undefined {
  const old = previousCondition(previousStatus, type);
  if (old === undefined) return undefined;
  const message = old.message.startsWith(audit) ? old.message.slice(audit.length) : old.message;
  return { type, status: old.status, reason: old.reason, message };
}

function withAuditPrefix({ policy }: Observed, condition?: DesiredCondition): DesiredCondition | undefined {
  if (condition === undefined || !policy.isAudit || !policy.isRequired) return condition;
  return { ...condition, message: `${audit}${condition.message}` };
}

/** Ready says whether clients can rely on the card. In audit mode, a failed verification does not make it False. */
function readyCondition(observed: Observed, synced: DesiredCondition, verified?: DesiredCondition): DesiredCondition {
  if (synced.status !== 'True') return notReady('NotSynced', synced.message);
  if (isTooLarge(observed)) return notReady('CardTooLarge', tooLarge);
  if (verified?.status === 'False' && !observed.policy.isAudit) return notReady('NotVerified', verified.message);
  const message = verified?.status === 'False' ? unverifiedInAudit : 'The card is fetched and can be relied on.';
  return { type: 'Ready', status: 'True', reason: 'CardReady', message };
}

const unverifiedInAudit =
  'The card is fetched. It is not verified: without audit mode it could not be relied on. Condition Verified says why.';

/** A hash without a stored card means that the card was too large to store. */
function isTooLarge({ assessment, previousStatus }: Observed): boolean {
  const { card, cardHash } = assessment?.kind === 'read' ? assessment.document : previousStatus;
  return cardHash !== undefined && card === undefined;
}

const tooLarge =
  'The card is larger than 256 KiB and is not stored in status.card. The fields agent and cardHash and the verdict still describe it. Make it smaller.';
