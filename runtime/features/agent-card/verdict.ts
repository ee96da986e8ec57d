/** Decides whether a card is verified now, from its assessment or, after a restart, from the previous status. */

import { conditionReason } from '../../api/conditions.ts';
import { labels } from '../../api/names.ts';
import { sentence } from '../../encoding/sentence.ts';
import { profiles } from '../../signature/payloads.ts';
import type { Verification } from '../../signature/verify.ts';
import { type CardVerdict, judgedPart } from '../../workload/cards/verdicts.ts';
import type { Observed } from './observed.ts';
import { previousCondition } from './previous-status.ts';

export type Valid = Extract<Verification, { readonly isValid: true }>;

export type SignatureVerdict =
  /** Signatures are not verified. */
  | { readonly kind: 'off' }
  | { readonly kind: 'signed'; readonly signature: Valid; readonly isVerified: boolean }
  /** Reason and sentence of condition Verified. */
  | { readonly kind: 'closed'; readonly reason: string; readonly message: string; readonly isVerified: false }
  /** A refusal of an earlier process, and no answer has come since. */
  | { readonly kind: 'previous'; readonly reason: string; readonly isVerified: false };

/** A card is verified only if this process checked its signature, on the served card or on the one in the status. */
export function signatureVerdictOf(observed: Observed, now: Date): SignatureVerdict {
  if (!observed.policy.isRequired) return { kind: 'off' };
  return impossible(observed) ?? judged(observed, now) ?? fromPreviousStatus(observed, now) ?? unknown(observed);
}

/** The verdict in the form that the network policy controller reads. */
export function cardVerdictOf(observed: Observed, now: Date): CardVerdict {
  const verdict = signatureVerdictOf(observed, now);
  const about = judgedPart(observed.card);
  switch (verdict.kind) {
    case 'off':
      return { isVerified: false, reason: 'NotRequired', about };
    case 'signed': {
      const reason = verdict.isVerified ? 'SignatureVerified' : 'NotBound';
      return { isVerified: verdict.isVerified, reason, about, expires: verdict.signature.expires.toISOString() };
    }
    default:
      return { isVerified: false, reason: verdict.reason, about };
  }
}

const closed = (reason: string, message: string): SignatureVerdict => ({
  kind: 'closed',
  reason,
  message,
  isVerified: false,
});

/** What makes any verdict void, however good a signature is. */
function impossible({ obstacle, bundle, binding, fetchStatus, quarantine }: Observed): SignatureVerdict | undefined {
  if (quarantine !== undefined) return closed('Quarantined', `The agent is in quarantine: ${quarantine}.`);
  if (obstacle?.isFinal === true) return closed('NotFetched', `No card is fetched: ${obstacle.message}`);
  if (bundle?.kind === 'unavailable') {
    return closed('TrustBundleUnavailable', `Signatures cannot be verified: ${bundle.message}`);
  }
  if ('unknown' in binding.trustDomain) {
    return closed('NotBound', `Which trust domain counts is not known: ${binding.trustDomain.unknown}`);
  }
  if (fetchStatus.isLost && fetchStatus.received !== undefined) return lost;
  return undefined;
}

const lost = closed(
  'ContactLost',
  'The agent has not served its card for too long, so its last verdict does not stand any more. Condition Synced says why.',
);

function judged({ assessment, binding }: Observed, now: Date): SignatureVerdict | undefined {
  if (assessment === undefined) return undefined;
  if (assessment.kind === 'refused')
    return closed(conditionReason(assessment.signatureReason), sentence(assessment.detail));
  const { verification } = assessment;
  if (verification === undefined) return undefined;
  if (!verification.isValid) return closed(conditionReason(verification.reason), sentence(verification.detail));
  if (now.getTime() > verification.expires.getTime()) return expired;
  return { kind: 'signed', signature: verification, isVerified: verification.isBound || !binding.isStrict };
}

const expired = closed(
  'Expired',
  'A certificate of the signature has ended. Sign the card anew; it is verified when it is served.',
);

function fromPreviousStatus(observed: Observed, now: Date): SignatureVerdict | undefined {
  const { fetchStatus } = observed;
  if (fetchStatus.answeredAt !== undefined) return undefined;
  const signature = stillValidSignature(observed, now);
  const verdict = signature ? ({ kind: 'signed', signature, isVerified: true } as const) : previousRefusal(observed);
  return verdict !== undefined && fetchStatus.isLost ? lost : verdict;
}

/** Reasons of condition Verified that each reconcile determines afresh, without an answer from the agent. */
const recomputedReasons: readonly string[] = ['NotFetched', 'TrustBundleUnavailable', 'Quarantined'];

/** A previous refusal opens nothing, so it stays until the agent answers. Withdrawing it for a moment would only be noise. */
function previousRefusal(observed: Observed): SignatureVerdict | undefined {
  const verified = previousCondition(observed.previousStatus, 'Verified');
  if (verified?.status !== 'False' || recomputedReasons.includes(verified.reason)) return undefined;
  return isOfThisSpec(observed) ? { kind: 'previous', reason: verified.reason, isVerified: false } : undefined;
}

/** What `isStillValid` reads. */
export type PreviousVerdict = Pick<
  Observed,
  'card' | 'target' | 'policy' | 'binding' | 'previousStatus' | 'previousSignature'
>;

/**
 * Whether the previous verdict still holds, so that a restart closes nothing. The card must have been verified, its signature must be
 * valid now, and the workload must have the label.
 */
export function isStillValid(observed: PreviousVerdict, now: Date): boolean {
  return stillValidSignature(observed, now) !== undefined;
}

function stillValidSignature(observed: PreviousVerdict, now: Date): Valid | undefined {
  const { previousStatus, previousSignature: signature, binding } = observed;
  if (signature?.isValid !== true || now.getTime() > signature.expires.getTime()) return undefined;
  if (!signature.isBound && binding.isStrict) return undefined;
  if (!mayBeStillValid(observed)) return undefined;
  // The served bytes are gone, so profile and unsigned members come from the status.
  const profile = profiles.find((one) => one === previousStatus.signatureProfile) ?? signature.profile;
  return { ...signature, profile, unsigned: previousStatus.unsignedMembers ?? [] };
}

/** Whether the stored card is worth verifying: it was verified before, for this spec and this workload. */
export function mayBeStillValid(observed: Omit<PreviousVerdict, 'previousSignature'>): boolean {
  return (
    previousCondition(observed.previousStatus, 'Verified')?.status === 'True' &&
    isOfThisSpec(observed) &&
    isOfThisWorkload(observed)
  );
}

/** Ignores the sync period, so that editing it closes nothing, even while the operator is down. */
function isOfThisSpec({ card, previousStatus }: Pick<PreviousVerdict, 'card' | 'previousStatus'>): boolean {
  const { verdictFor, observedGeneration } = previousStatus;
  // A status written by release 0.1.0 has only the generation.
  if (verdictFor === undefined) return observedGeneration === card.metadata.generation;
  return verdictFor === judgedPart(card);
}

/** A recreated workload of the same name does not have the label. */
function isOfThisWorkload({ target, policy }: Pick<PreviousVerdict, 'target' | 'policy'>): boolean {
  return 'found' in target && (policy.isAudit || target.found.labels[labels.signatureVerified] === 'true');
}

function unknown({ fetchStatus, previousStatus }: Observed): SignatureVerdict {
  if (fetchStatus.isLost && previousStatus.cardHash !== undefined) return lost;
  if (fetchStatus.received === undefined) return closed('NotFetched', 'No card has been fetched yet.');
  return closed('NotFetched', 'The card is large and must be fetched anew before it can be judged.');
}
