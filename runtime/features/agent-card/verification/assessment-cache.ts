/** Caches the assessment of one card, so that an unchanged card is not verified again. */

import type { AgentCardStatus } from '../../../api/agent-card.ts';
import type { ReceivedBody } from '../../../polling/types.ts';
import type { Verification } from '../../../signature/verify.ts';
import type { Assessment, Judge, VerificationRules } from './assess.ts';

export interface AssessmentRequest {
  readonly received: ReceivedBody;
  /** Undefined: nothing is verified. */
  readonly rules: VerificationRules | undefined;
  readonly now: Date;
}

export interface CachedAssessment {
  /** Undefined: not known. */
  readonly assessment: Assessment | undefined;
  /** An assessment is due, but the body is no longer in memory. */
  readonly needsBody: boolean;
}

export interface AssessmentCache {
  of(request: AssessmentRequest): CachedAssessment;
  clear(): void;
}

interface Remembered {
  readonly key: string;
  readonly assessment: Assessment;
  /** When the entry expires. */
  readonly until: number;
}

/** How long a failed verification is cached. A certificate that is not valid yet becomes valid with time. */
export const recheckMs = 60_000;

/** `judge` is called only when document, bundle or rules have changed, or a date was crossed. */
export function createAssessmentCache(judge: Judge): AssessmentCache {
  let remembered: Remembered | undefined;
  return {
    of: ({ received, rules, now }) => {
      const key = keyOf(received, rules);
      const known = remembered?.key === key ? remembered : undefined;
      if (known !== undefined && now.getTime() <= known.until) return { ...known, needsBody: false };
      if (received.body === undefined) return { assessment: known?.assessment, needsBody: true };
      const assessment = judge(received.body, rules, now);
      remembered = { key, assessment, until: untilOf(assessment, now) };
      return { assessment, needsBody: false };
    },
    clear: () => {
      remembered = undefined;
    },
  };
}

/** Verifies the card that a status holds, if any. Unlike the verdict in a status, a signed card cannot be forged. */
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

function untilOf(assessment: Assessment, now: Date): number {
  if (assessment.kind === 'refused' || assessment.verification === undefined) return Number.POSITIVE_INFINITY;
  const { verification } = assessment;
  return verification.isValid ? verification.expires.getTime() : now.getTime() + recheckMs;
}
