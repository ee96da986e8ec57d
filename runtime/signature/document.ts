/** Parses an agent's response body into a card. */

import type { SignatureReason } from '../api/conditions.ts';
import { isObject } from '../encoding/json.ts';
import { plainText } from '../encoding/plain-text.ts';
import { type JsonObject, type JsonViolation, parseStrictJson } from '../encoding/strict-json.ts';

/** The maximum size and JSON nesting depth of a card. */
export const cardLimits = Object.freeze({ bytes: 1024 * 1024, depth: 64 });

export type ReadCard =
  | {
      readonly card: JsonObject;
      /** True if the card was unwrapped from a sigstore-a2a envelope. */
      readonly isEnveloped: boolean;
    }
  | {
      /**
       * `not-json` means that the body is not UTF-8 JSON, so it may not be meant as a card. `not-a-card` means that it
       * is JSON but not a valid card.
       */
      readonly refused: 'not-json' | 'not-a-card';
      readonly reason: SignatureReason;
      /** An explanation of at most 1,000 characters, without a full stop or control characters. */
      readonly detail: string;
    };

const refusalsByKind: Readonly<
  Record<JsonViolation['kind'], readonly [refused: 'not-json' | 'not-a-card', reason: SignatureReason]>
> = {
  encoding: ['not-json', 'malformed-json'],
  syntax: ['not-json', 'malformed-json'],
  value: ['not-a-card', 'malformed-json'],
  duplicate: ['not-a-card', 'duplicate-member'],
  limit: ['not-a-card', 'limit-exceeded'],
};

/**
 * Accepts any unambiguous JSON object within `cardLimits`, of any A2A version. Skips a byte order mark and unwraps a
 * sigstore-a2a envelope. Never throws.
 */
export function readCard(body: Uint8Array): ReadCard {
  const parsed = parseStrictJson(withoutByteOrderMark(body), cardLimits);
  if ('violation' in parsed) {
    const { kind, message } = parsed.violation;
    const [refused, reason] = refusalsByKind[kind];
    return { refused, reason, detail: plainText(message, 1000) };
  }
  if (isObject(parsed.value)) {
    const card = unwrapped(parsed.value);
    return { card, isEnveloped: card !== parsed.value };
  }
  return { refused: 'not-a-card', reason: 'malformed-json', detail: 'it is JSON, but not an object' };
}

function withoutByteOrderMark(body: Uint8Array): Uint8Array {
  return body[0] === 0xef && body[1] === 0xbb && body[2] === 0xbf ? body.subarray(3) : body;
}

/**
 * Returns the card inside an envelope, or the value itself. An envelope has only `agentCard` and `attestations` or
 * `verificationMaterial`. An object with more members is not unwrapped, because a client that ignores envelopes would
 * read those unsigned members as the card.
 */
function unwrapped(value: JsonObject): JsonObject {
  const { agentCard } = value;
  return isEnvelope(value) && isObject(agentCard) ? agentCard : value;
}

function isEnvelope(value: JsonObject): boolean {
  const others = Object.keys(value).filter((name) => name !== 'agentCard');
  return others.length > 0 && others.every((name) => name === 'attestations' || name === 'verificationMaterial');
}
