/** Parses the issuer's JSON Web Key Set (RFC 7517), and keeps the keys that can verify a token's signature. */

import { createLocalJWKSet, type JWK } from 'jose';
import { sha256Hex } from '../../encoding/digest.ts';
import { isObject } from '../../encoding/json.ts';
import { type Json, type JsonObject, parseStrictJson } from '../../encoding/strict-json.ts';
import type { KeyFor } from './token.ts';

export interface KeySet {
  readonly keyFor: KeyFor;
  /** A hash that changes when any usable key changes. */
  readonly fingerprint: string;
  readonly count: number;
  /** The usable keys as JSON, in a form that `readKeySet` accepts. */
  readonly text: string;
}

const limits = { bytes: 262_144, depth: 8 };
const maxKeys = 100;
const minRsaBytes = 256;

/** A `problem` is worded to follow the key set's URL in a message. */
export function readKeySet(body: Uint8Array): { readonly keys: KeySet } | { readonly problem: string } {
  const parsed = parseStrictJson(body, limits);
  if ('violation' in parsed) return { problem: `is not valid JSON: ${parsed.violation.message}` };
  const list = isObject(parsed.value) ? parsed.value['keys'] : undefined;
  if (!Array.isArray(list)) return { problem: 'is not a key set: it has no list "keys"' };
  const usable = list.slice(0, maxKeys).filter(isUsable);
  if (usable.length === 0) return { problem: `has no key that can check a signature (it lists ${list.length})` };
  try {
    // jose validates each key when it imports it. `key_ops` is overwritten because jose would reject a public key that
    // also lists `sign`.
    const keyFor = createLocalJWKSet({ keys: usable.map((key) => ({ ...(key as JWK), key_ops: ['verify'] })) });
    const text = JSON.stringify({ keys: usable });
    return { keys: { keyFor, fingerprint: sha256Hex(text), count: usable.length, text } };
  } catch {
    return { problem: 'is not a key set: one of its keys is malformed' };
  }
}

/** Accepts only public signing keys of a known type. An RSA key needs at least 2,048 bits (RFC 7518 section 3.3). */
function isUsable(key: Json): key is JsonObject {
  if (!isObject(key) || Object.hasOwn(key, 'd')) return false;
  if (key['use'] !== undefined && key['use'] !== 'sig') return false;
  if (![key['key_ops'] ?? 'verify'].flat().includes('verify')) return false;
  // The decoding is lenient, because some issuers pad the modulus or use standard base64 instead of base64url.
  const isLongEnough = typeof key['n'] === 'string' && Buffer.from(key['n'], 'base64').length >= minRsaBytes;
  return key['kty'] === 'RSA' ? isLongEnough : key['kty'] === 'EC' || key['kty'] === 'OKP';
}
