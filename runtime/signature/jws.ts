/**
 * Parses one entry of a card's `signatures` as a JWS (RFC 7515). Values are taken only from the protected header, never
 * from the unprotected header.
 */

import { bytesOfBase64Url } from '../encoding/base64.ts';
import { isObject } from '../encoding/json.ts';
import { plainText } from '../encoding/plain-text.ts';
import { type Json, type JsonObject, type JsonViolation, parseStrictJson } from '../encoding/strict-json.ts';
import { type Algorithm, algorithmNamed, algorithmNames } from './algorithms.ts';
import { refusal, type SignatureRefusal } from './refusal.ts';

export interface Signature {
  /** The encoded protected header exactly as served, because it is part of the signing input. */
  readonly protected: string;
  readonly signature: Uint8Array;
  /** The signature in base64url, exactly as served. */
  readonly encoded: string;
  readonly algorithm: Algorithm;
  /** The certificate chain, which is never empty. Its entries are parsed later, when the path is built. */
  readonly x5c: readonly string[];
  /** The `kid`, truncated to 256 characters. It is only reported and does not affect verification. */
  readonly keyId: string | undefined;
}

/** The limits for the decoded header. In practice the size limit of the card applies first. */
const limits = { bytes: 1024 * 1024, depth: 16 };

/** Parses an entry, and never throws. `jku`, `x5u`, `jwk` and unknown members are ignored. */
export function readSignature(entry: Json): Signature | SignatureRefusal {
  if (!isObject(entry)) return malformed('an entry of signatures is not an object');
  const { protected: encoded, signature: encodedSignature, header: unprotected = {} } = entry;
  if (typeof encoded !== 'string') return malformed('protected is missing or not a string');
  const header = decodedHeader(encoded);
  if ('refused' in header) return header.refused;
  if (!isObject(unprotected)) return malformed('header is not an object');
  const { members } = header;
  return (
    criticalRefusal(members) ??
    criticalRefusal(unprotected) ??
    overlapRefusal(members, unprotected) ??
    fieldsOf(members, encoded, encodedSignature)
  );
}

function malformed(detail: string): SignatureRefusal {
  return refusal('malformed-signature', detail);
}

/**
 * Decodes the protected header. The result wraps the untrusted members, so that a member named `refused` cannot pass
 * for our own.
 */
function decodedHeader(encoded: string): { readonly members: JsonObject } | { readonly refused: SignatureRefusal } {
  const bytes = bytesOfBase64Url(encoded);
  if (bytes === undefined) return { refused: malformed('protected is not base64url without padding') };
  const parsed = parseStrictJson(bytes, limits);
  if ('violation' in parsed) return { refused: headerRefusal(parsed.violation) };
  if (isObject(parsed.value)) return { members: parsed.value };
  return { refused: malformed('the protected header is not a JSON object') };
}

function headerRefusal({ kind, message }: JsonViolation): SignatureRefusal {
  const detail = `the protected header cannot be read: ${message}`;
  if (kind === 'duplicate') return refusal('duplicate-member', detail);
  return kind === 'limit' ? refusal('limit-exceeded', detail) : malformed(detail);
}

/**
 * Rejects `crit` (RFC 7515 section 4.1.11) and `b64` (RFC 7797). These extensions change what is verified, and none is
 * supported.
 */
function criticalRefusal(header: JsonObject): SignatureRefusal | undefined {
  const found = ['crit', 'b64'].find((name) => Object.hasOwn(header, name));
  return found === undefined
    ? undefined
    : refusal('crit-not-supported', `the header has ${found}, which is not supported`);
}

/** Rejects a member that appears in both headers (RFC 7515 section 7.2.1). */
function overlapRefusal(members: JsonObject, unprotected: JsonObject): SignatureRefusal | undefined {
  const name = Object.keys(unprotected).find((each) => Object.hasOwn(members, each));
  return name === undefined
    ? undefined
    : malformed(`${plainText(name, 64)} is in the protected and in the unprotected header`);
}

function fieldsOf(
  members: JsonObject,
  encoded: string,
  encodedSignature: Json | undefined,
): Signature | SignatureRefusal {
  const own = (name: string): Json | undefined => (Object.hasOwn(members, name) ? members[name] : undefined);
  const alg = own('alg');
  const algorithm = algorithmNamed(alg);
  if (algorithm === undefined) {
    const given = typeof alg === 'string' ? plainText(alg, 32) : 'missing or not a string';
    return refusal('alg-not-allowed', `alg is ${given}; allowed are ${algorithmNames.join(', ')}`);
  }
  const x5c = certificatesOf(own('x5c'));
  if ('reason' in x5c) return x5c;
  const text = typeof encodedSignature === 'string' ? encodedSignature : '';
  const signature = bytesOfBase64Url(text);
  if (signature === undefined || signature.length === 0) return malformed('signature is not base64url without padding');
  const kid = own('kid');
  const keyId = typeof kid === 'string' ? plainText(kid, 256) : undefined;
  return { protected: encoded, signature, encoded: text, algorithm, x5c, keyId };
}

function certificatesOf(x5c: Json | undefined): readonly string[] | SignatureRefusal {
  if (x5c === undefined) return refusal('x5c-missing', 'the protected header has no x5c, the chain of certificates');
  if (!Array.isArray(x5c)) return refusal('x5c-malformed', 'x5c is not a list');
  if (x5c.length === 0) return refusal('x5c-missing', 'x5c is empty');
  const texts = (x5c as readonly Json[]).filter((each) => typeof each === 'string');
  return texts.length === x5c.length ? texts : refusal('x5c-malformed', 'x5c has an entry that is not a string');
}

/**
 * Returns the bytes that a signature covers (RFC 7515 section 5.2): the header as served, a dot, and the payload. The
 * payload is always rebuilt from the card.
 */
export function signingInput(encodedHeader: string, encodedPayload: string): Buffer {
  return Buffer.from(`${encodedHeader}.${encodedPayload}`, 'latin1');
}
