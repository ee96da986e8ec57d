/** Caches the assessment of one card, so that an unchanged card is not verified again. */

import type { AgentCardStatus } from '../../../api/agent-card.ts';
import type { ReceivedBody } from '../../../polling/types.ts';
import type { Verification } from '../../../signature/verify.ts';
import type { Assessment, Assessor, VerificationRules } from './assess.ts';

export interface AssessmentRequest {
  readonly received: ReceivedBody;
  /** If undefined, the card is parsed but not verified. */
  readonly rules: VerificationRules | undefined;
  readonly now: Date;
}

export interface CachedAssessment {
  /** Undefined if the card has not been assessed under these rules and its body is no longer in memory. */
  readonly assessment: Assessment | undefined;
  /** True if the card must be assessed again, but its body is no longer in memory and must be fetched first. */
  readonly needsBody: boolean;
}

export interface AssessmentCache {
  of(request: AssessmentRequest): CachedAssessment;
  clear(): void;
}

interface CacheEntry {
  readonly key: string;
  readonly assessment: Assessment;
  /** When the entry expires, in epoch milliseconds. */
  readonly until: number;
}

/**
 * How long a failed verification is cached. It is retried because a certificate that is not valid yet may become valid.
 */
export const recheckMs = 60_000;

/** The cache assesses a card again only if the card, the trust bundle or the rules changed, or if the entry expired. */
export function createAssessmentCache(assessor: Assessor): AssessmentCache {
  let entry: CacheEntry | undefined;
  return {
    of: ({ received, rules, now }) => {
      const key = keyOf(received, rules);
      const known = entry?.key === key ? entry : undefined;
      if (known !== undefined && now.getTime() <= known.until) return { ...known, needsBody: false };
      if (received.body === undefined) return { assessment: known?.assessment, needsBody: true };
      const assessment = assessor(received.body, rules, now);
      entry = { key, assessment, until: expiryOf(assessment, now) };
      return { assessment, needsBody: false };
    },
    clear: () => {
      entry = undefined;
    },
  };
}

/**
 * Verifies the card that is stored in a status, if any. The verdict in a status can be forged, but a signed card
 * cannot.
 */
export function verifyStoredCard(
  cache: AssessmentCache,
  { card, cardHash: hash }: AgentCardStatus,
  request: Omit<AssessmentRequest, 'received'>,
): Verification | undefined {
  if (card === undefined || hash === undefined) return undefined;
  const assessed = (body?: Buffer) => cache.of({ ...request, received: { hash, path: '', body } });
  const cached = assessed();
  const { assessment } = cached.needsBody ? assessed(Buffer.from(JSON.stringify(card))) : cached;
  return assessment?.kind === 'read' ? assessment.verification : undefined;
}

function keyOf({ hash, path }: ReceivedBody, rules: VerificationRules | undefined): string {
  return JSON.stringify([hash, path, rules && { ...rules, bundle: rules.bundle.hash }]);
}

function expiryOf(assessment: Assessment, now: Date): number {
  if (assessment.kind === 'refused' || assessment.verification === undefined) return Number.POSITIVE_INFINITY;
  const { verification } = assessment;
  return verification.isValid ? verification.expires.getTime() : now.getTime() + recheckMs;
}
