/**
 * Parses a fetched card, verifies its signature and returns the document to store in the status. This is the
 * controller's only call to the verifier, and it is pure.
 */

import { agentSummary } from '../../../api/a2a-card.ts';
import type { AgentSummary } from '../../../api/agent-card.ts';
import type { SignatureReason } from '../../../api/conditions.ts';
import type { JsonObject } from '../../../encoding/strict-json.ts';
import { readCard } from '../../../signature/document.ts';
import { cardHash, type Verification, type VerifyOptions, verifyCard } from '../../../signature/verify.ts';

export type Assessor = (body: Uint8Array, rules: VerificationRules | undefined, now: Date) => Assessment;

/** The parts of a card that are stored in the status. */
export interface StoredCard {
  /**
   * The signed part of the card if a signature is valid, otherwise the card as served. Undefined if it is too large to
   * store.
   */
  readonly card: JsonObject | undefined;
  readonly cardHash: string;
  readonly agent: AgentSummary;
}

export type Assessment =
  | { readonly kind: 'read'; readonly document: StoredCard; readonly verification: Verification | undefined }
  | {
      readonly kind: 'refused';
      /** The reason for the Synced condition. */
      readonly reason: 'NotJSON' | 'NotACard';
      readonly signatureReason: SignatureReason;
      readonly detail: string;
    };

export type VerificationRules = Omit<VerifyOptions, 'now'>;

/**
 * Larger cards are not stored, because an object in the API server is limited to 1.5 MiB and the status is read often.
 */
const maxStoredBytes = 256 * 1024;

/** Parses `body` and, if `rules` is given, verifies it. Never throws, whatever the bytes are. */
export function assess(body: Uint8Array, rules: VerificationRules | undefined, now: Date): Assessment {
  const read = readCard(body);
  if ('refused' in read) {
    const reason = read.refused === 'not-json' ? 'NotJSON' : 'NotACard';
    return { kind: 'refused', reason, signatureReason: read.reason, detail: read.detail };
  }
  const verification = rules === undefined ? undefined : verifyCard(read.card, { ...rules, now });
  // Drop unsigned members, because an attacker between the agent and the operator could have added them.
  const card = verification?.isValid === true ? verification.card : read.card;
  return { kind: 'read', document: documentOf(card), verification };
}

function documentOf(card: JsonObject): StoredCard {
  const isTooLarge = Buffer.byteLength(JSON.stringify(card)) > maxStoredBytes;
  return { card: isTooLarge ? undefined : card, cardHash: cardHash(card), agent: agentSummary(card) };
}
