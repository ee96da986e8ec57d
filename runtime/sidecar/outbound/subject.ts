/** Finds the caller's token in the `Authorization` of a request that the agent makes. */

import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';

/** Where a token is in its header. */
interface Found {
  readonly start: number;
  readonly end: number;
  readonly expiresAtMs: number;
}

/** Each costs about 200 bytes. */
const maxHeaders = 10_000;

/** The first JWT of one of these issuers, under any scheme. A header seen before is not parsed again; only its digest is kept. */
export function createSubjectOf(issuers: readonly unknown[]): (value: string | undefined) => TokenSpec['subject'] {
  const known = createLru<Found>(maxHeaders);

  function find(value: string, key: string): Found | undefined {
    for (const { 0: token, index: start } of value.matchAll(/[^\s,="]+/g)) {
      const claims = unverifiedClaims(token);
      if (claims === undefined || !issuers.includes(claims['iss'])) continue;
      const { exp } = claims;
      const found = { start, end: start + token.length, expiresAtMs: typeof exp === 'number' ? exp * 1000 : 0 };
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
    return found && { token: value.slice(found.start, found.end), expiresAtMs: found.expiresAtMs };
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
