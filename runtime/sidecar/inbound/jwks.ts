/** Reads the keys an issuer publishes (RFC 7517) and keeps those that a token can be checked with. */

import { createLocalJWKSet, type JWK } from 'jose';
import { sha256Hex } from '../../encoding/digest.ts';
import { isObject } from '../../encoding/json.ts';
import { type Json, type JsonObject, parseStrictJson } from '../../encoding/strict-json.ts';
import type { KeyFor } from './token.ts';

export interface KeySet {
  readonly keyFor: KeyFor;
  /** Changes when any usable key does. */
  readonly fingerprint: string;
  readonly count: number;
  /** The usable keys as JSON, which `readKeySet` reads again. */
  readonly text: string;
}

const limits = { bytes: 262_144, depth: 8 };
const maxKeys = 100;
const minRsaBytes = 256;

/** `problem` completes a sentence whose subject is the URL. */
export function readKeySet(body: Uint8Array): { readonly keys: KeySet } | { readonly problem: string } {
  const parsed = parseStrictJson(body, limits);
  if ('violation' in parsed) return { problem: `is no JSON: ${parsed.violation.message}` };
  const list = isObject(parsed.value) ? parsed.value['keys'] : undefined;
  if (!Array.isArray(list)) return { problem: 'is no key set: it has no list "keys"' };
  const usable = list.slice(0, maxKeys).filter(isUsable);
  if (usable.length === 0) return { problem: `has no key that can check a signature among its ${list.length}` };
  try {
    // jose checks each member when it imports a key. It would refuse a public key whose `key_ops` also has `sign`.
    const keyFor = createLocalJWKSet({ keys: usable.map((key) => ({ ...(key as JWK), key_ops: ['verify'] })) });
    const text = JSON.stringify({ keys: usable });
    return { keys: { keyFor, fingerprint: sha256Hex(text), count: usable.length, text } };
  } catch {
    return { problem: 'is no key set: a key in it has members that no key has' };
  }
}

/** Public signing keys only; RSA needs 2,048 bits (RFC 7518 section 3.3). Unknown keys are skipped. */
function isUsable(key: Json): key is JsonObject {
  if (!isObject(key) || Object.hasOwn(key, 'd')) return false;
  if (key['use'] !== undefined && key['use'] !== 'sig') return false;
  if (![key['key_ops'] ?? 'verify'].flat().includes('verify')) return false;
  // Lenient, because some issuers pad the modulus or use the standard alphabet.
  const isLongEnough = typeof key['n'] === 'string' && Buffer.from(key['n'], 'base64').length >= minRsaBytes;
  return key['kty'] === 'RSA' ? isLongEnough : key['kty'] === 'EC' || key['kty'] === 'OKP';
}
