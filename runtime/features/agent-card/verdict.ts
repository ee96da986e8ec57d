/**
 * Decides whether a card counts as verified now. The verdict comes from the fetched card or, after a restart of the
 * operator, from the previous status.
 */

import { conditionReason } from '../../api/conditions.ts';
import { labels } from '../../api/names.ts';
import { sentence } from '../../encoding/sentence.ts';
import { profiles } from '../../signature/payloads.ts';
import type { Verification } from '../../signature/verify.ts';
import { type CardVerdict, judgedPart } from '../../workload/cards/verdicts.ts';
import type { Observed } from './observed.ts';
import { previousCondition } from './previous-status.ts';

export type ValidSignature = Extract<Verification, { readonly isValid: true }>;

export type SignatureVerdict =
  /** Signature verification is off. */
  | { readonly kind: 'off' }
  | { readonly kind: 'signed'; readonly signature: ValidSignature; readonly isVerified: boolean }
  /** The card is not verified. `reason` and `message` go into the Verified condition. */
  | { readonly kind: 'closed'; readonly reason: string; readonly message: string; readonly isVerified: false }
  /** An earlier process rejected the card, and the agent has not responded since. */
  | { readonly kind: 'previous'; readonly reason: string; readonly isVerified: false };

/**
 * A card is verified only if this process checked its signature, either on the fetched card or on the copy in the
 * status.
 */
export function signatureVerdictOf(observed: Observed, now: Date): SignatureVerdict {
  if (!observed.policy.isRequired) return { kind: 'off' };
  return (
    overridingVerdict(observed) ??
    fromAssessment(observed, now) ??
    fromPreviousStatus(observed, now) ??
    withoutAssessment(observed)
  );
}

/** Returns the verdict in the form that the network policy controller reads. */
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

/** Returns a negative verdict if something rules out verification, however good the signature is. */
function overridingVerdict({
  obstacle,
  bundle,
  binding,
  fetchStatus,
  quarantine,
}: Observed): SignatureVerdict | undefined {
  if (quarantine !== undefined) return closed('Quarantined', `The agent is in quarantine: ${quarantine}.`);
  if (obstacle?.isFinal === true) return closed('NotFetched', `No card is fetched: ${obstacle.message}`);
  if (bundle?.kind === 'unavailable') {
    return closed('TrustBundleUnavailable', `Signatures cannot be verified: ${bundle.message}`);
  }
  if ('unknown' in binding.trustDomain) {
    return closed('NotBound', `The expected trust domain is not known: ${binding.trustDomain.unknown}`);
  }
  if (fetchStatus.isLost && fetchStatus.received !== undefined) return lost;
  return undefined;
}

const lost = closed(
  'ContactLost',
  'The agent has not served its card for too long, so its last verdict was withdrawn. Condition Synced says why.',
);

function fromAssessment({ assessment, binding }: Observed, now: Date): SignatureVerdict | undefined {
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
  'A certificate of the signature has expired. Sign the card again. It is verified as soon as the agent serves it.',
);

function fromPreviousStatus(observed: Observed, now: Date): SignatureVerdict | undefined {
  const { fetchStatus } = observed;
  if (fetchStatus.answeredAt !== undefined) return undefined;
  const signature = stillValidSignature(observed, now);
  const verdict = signature ? ({ kind: 'signed', signature, isVerified: true } as const) : previousRefusal(observed);
  return verdict !== undefined && fetchStatus.isLost ? lost : verdict;
}

/** Reasons of the Verified condition that each reconcile can determine without a response from the agent. */
const recomputedReasons: readonly string[] = ['NotFetched', 'TrustBundleUnavailable', 'Quarantined'];

/**
 * Keeps a previous rejection until the agent responds. That is safe, because a rejection grants nothing, and it stops
 * the condition from flapping after a restart.
 */
function previousRefusal(observed: Observed): SignatureVerdict | undefined {
  const verified = previousCondition(observed.previousStatus, 'Verified');
  if (verified?.status !== 'False' || recomputedReasons.includes(verified.reason)) return undefined;
  return isOfThisSpec(observed) ? { kind: 'previous', reason: verified.reason, isVerified: false } : undefined;
}

/** The inputs of `isStillValid`. */
export type PreviousVerdict = Pick<
  Observed,
  'card' | 'target' | 'policy' | 'binding' | 'previousStatus' | 'previousSignature'
>;

/**
 * Returns whether the previous verdict still holds, so that restarting the operator does not cut off verified agents.
 * The card must have been verified before, its signature must be valid now, and the workload must have the label
 * (except in audit mode).
 */
export function isStillValid(observed: PreviousVerdict, now: Date): boolean {
  return stillValidSignature(observed, now) !== undefined;
}

function stillValidSignature(observed: PreviousVerdict, now: Date): ValidSignature | undefined {
  const { previousStatus, previousSignature: signature, binding } = observed;
  if (signature?.isValid !== true || now.getTime() > signature.expires.getTime()) return undefined;
  if (!signature.isBound && binding.isStrict) return undefined;
  if (!mayBeStillValid(observed)) return undefined;
  // The status holds only the signed part of the card, so the profile and the unsigned members are copied from it.
  const profile = profiles.find((one) => one === previousStatus.signatureProfile) ?? signature.profile;
  return { ...signature, profile, unsigned: previousStatus.unsignedMembers ?? [] };
}

/** Returns whether the stored card is worth verifying: it was verified before, for this spec and this workload. */
export function mayBeStillValid(observed: Omit<PreviousVerdict, 'previousSignature'>): boolean {
  return (
    previousCondition(observed.previousStatus, 'Verified')?.status === 'True' &&
    isOfThisSpec(observed) &&
    isOfThisWorkload(observed)
  );
}

/**
 * Returns whether the previous verdict was for the current spec. The sync period is ignored, so that editing it never
 * withdraws a verdict, even while the operator is down.
 */
function isOfThisSpec({ card, previousStatus }: Pick<PreviousVerdict, 'card' | 'previousStatus'>): boolean {
  const { verdictFor, observedGeneration } = previousStatus;
  // A status written by release 0.1.0 has only the generation.
  if (verdictFor === undefined) return observedGeneration === card.metadata.generation;
  return verdictFor === judgedPart(card);
}

/**
 * Uses the label to detect a workload that was recreated under the same name, since the new workload does not have it.
 */
function isOfThisWorkload({ target, policy }: Pick<PreviousVerdict, 'target' | 'policy'>): boolean {
  return 'found' in target && (policy.isAudit || target.found.labels[labels.signatureVerified] === 'true');
}

function withoutAssessment({ fetchStatus, previousStatus }: Observed): SignatureVerdict {
  if (fetchStatus.isLost && previousStatus.cardHash !== undefined) return lost;
  if (fetchStatus.received === undefined) return closed('NotFetched', 'No card has been fetched yet.');
  return closed('NotFetched', 'The card is large and must be fetched again before it can be verified.');
}
