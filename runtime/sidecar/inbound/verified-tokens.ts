/** Caches verified tokens, so that another call with the same token costs a hash instead of a signature check. */

import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import type { Bearer, Facts } from '../decision.ts';

export interface VerifiedTokens {
  /**
   * Returns the facts about a cached token that is still valid at `nowMs` (wall clock). `generation` identifies the
   * current keys and client id, and the cache is cleared when it changes.
   */
  get(token: string, generation: string, nowMs: number): Facts | undefined;
  add(token: string, generation: string, valid: { readonly untilMs: number; readonly bearer: Bearer }): Facts;
  /** Returns the user and client of the cached token with this digest, even if the token has expired. */
  readonly bearerOf: (tokenDigest: string) => Bearer | undefined;
}

/** Each entry takes about 500 bytes. It stores the token's digest, never the token. */
const maxTokens = 10_000;

/** Only valid tokens are cached, so a flood of invalid ones cannot evict them. */
export function createVerifiedTokens(maxEntries = maxTokens): VerifiedTokens {
  const entries = createLru<{ readonly untilMs: number; readonly facts: Facts }>(maxEntries);
  let current = '';
  return {
    get: (token, generation, nowMs) => {
      if (generation !== current) entries.clear();
      current = generation;
      const entry = entries.get(sha256Hex(token));
      return entry !== undefined && entry.untilMs > nowMs ? entry.facts : undefined;
    },
    add: (token, generation, { untilMs, bearer }) => {
      const facts = { bearer, tokenDigest: sha256Hex(token) };
      // Does not cache the result if the keys or the client id changed during the verification.
      if (generation === current) entries.set(facts.tokenDigest, { untilMs, facts });
      return facts;
    },
    bearerOf: (tokenDigest) => entries.get(tokenDigest)?.facts.bearer,
  };
}
