/** Finds the caller's token in the `Authorization` of a request that the agent makes. */

import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import type { Bearer } from '../decision.ts';
import { bearerOf } from '../facts/bearer.ts';

export interface Subject {
  readonly token: NonNullable<TokenSpec['subject']>;
  readonly digest: string;
  /** What the token says of itself. Nobody has checked its signature yet. */
  readonly claimed: Bearer;
}

/** Where a token is in its header. */
interface Found extends Omit<Subject, 'token'> {
  readonly start: number;
  readonly end: number;
  readonly expiresAtMs: number;
}

/** Each costs about 600 bytes. */
const maxHeaders = 10_000;

/** The first JWT of one of these issuers, under any scheme. A header seen before is not parsed again; only its digest is kept. */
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
    // Most API keys end here: a JWT has dots.
    if (value?.includes('.') !== true) return undefined;
    const key = sha256Hex(value);
    const found = known.get(key) ?? find(value, key);
    if (found === undefined) return undefined;
    const { start, end, expiresAtMs, digest, claimed } = found;
    return { token: { token: value.slice(start, end), expiresAtMs }, digest, claimed };
  };
}

/**
 * Whether a comma begins a further credential, as where Envoy has joined two headers. Within one credential a comma is inside
 * quotes, or is followed by `name=` (RFC 9110, section 11.4).
 */
export function hasSeveralCredentials(value: string): boolean {
  if (!value.includes(',')) return false;
  const [, ...further] = value.replaceAll(/"(?:[^"\\]|\\.)*"?/g, '""').split(',');
  return further.some((part) => !/^(?:$|[^\s=]+\s*=)/.test(part.trim()));
}
