/**
 * Finds the caller's token in the `Authorization` header of an outbound request. Token exchange (RFC 8693) calls this
 * token the subject token.
 */

import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import type { Bearer } from '../decision.ts';
import { bearerOf } from '../facts/bearer.ts';

export interface Subject {
  readonly token: NonNullable<TokenSpec['subject']>;
  readonly digest: string;
  /** The user and client according to the token's claims. The signature has not been verified. */
  readonly claimed: Bearer;
}

/** A cached result. It stores the token's position in the header instead of the token. */
interface Found extends Omit<Subject, 'token'> {
  readonly start: number;
  readonly end: number;
  readonly expiresAtMs: number;
}

/** Each cache entry takes about 600 bytes. */
const maxHeaders = 10_000;

/**
 * Returns a function that finds the first JWT of one of these issuers in a header, whatever the authentication scheme.
 * Results are cached by the header's digest.
 */
export function createSubjectOf(issuers: readonly unknown[]): (value: string | undefined) => Subject | undefined {
  const known = createLru<Found>(maxHeaders);

  function find(value: string, key: string): Found | undefined {
    for (const { 0: token, index: start } of value.matchAll(/[^\s,="]+/g)) {
      const claims = unverifiedClaims(token);
      if (claims === undefined || !issuers.includes(claims['iss'])) continue;
      const { exp } = claims;
      const expiresAtMs = typeof exp === 'number' ? exp * 1000 : 0;
      const end = start + token.length;
      const found = { start, end, expiresAtMs, digest: sha256Hex(token), claimed: bearerOf(claims) };
      known.set(key, found);
      return found;
    }
    return undefined;
  }

  return (value) => {
    // A JWT has dots, so this skips most API keys.
    if (value?.includes('.') !== true) return undefined;
    const key = sha256Hex(value);
    const found = known.get(key) ?? find(value, key);
    if (found === undefined) return undefined;
    const { start, end, expiresAtMs, digest, claimed } = found;
    return { token: { token: value.slice(start, end), expiresAtMs }, digest, claimed };
  };
}

/**
 * Returns true if a comma starts a second credential, as happens when Envoy joins two headers. Within one credential, a
 * comma is either inside quotes or followed by `name=` (RFC 9110, section 11.4).
 */
export function hasSeveralCredentials(value: string): boolean {
  if (!value.includes(',')) return false;
  const [, ...further] = value.replaceAll(/"(?:[^"\\]|\\.)*"?/g, '""').split(',');
  return further.some((part) => !/^(?:$|[^\s=]+\s*=)/.test(part.trim()));
}
