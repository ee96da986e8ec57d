/** Remembers which tokens were verified, so that a call with a token seen before costs a digest instead of a signature. */

import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import type { Bearer, Facts } from '../decision.ts';

export interface Verified {
  /** Undefined unless this token was verified in this generation, of keys and client id, and is still good at `nowMs` (wall clock). */
  get(token: string, generation: string, nowMs: number): Facts | undefined;
  add(token: string, generation: string, valid: { readonly untilMs: number; readonly bearer: Bearer }): Facts;
  /** Whom the token with this digest stands for, even if it has expired since. */
  readonly bearerOf: (tokenDigest: string) => Bearer | undefined;
}

/** Tokens: each costs about 500 bytes. Their digest is kept, never they themselves. */
const maxTokens = 10_000;

/** Only valid tokens are cached, so a flood of invalid ones cannot evict them. */
export function createVerified(most = maxTokens): Verified {
  const entries = createLru<{ readonly untilMs: number; readonly facts: Facts }>(most);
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
      // Discards a result that finishes after its generation ended.
      if (generation === current) entries.set(facts.tokenDigest, { untilMs, facts });
      return facts;
    },
    bearerOf: (tokenDigest) => entries.get(tokenDigest)?.facts.bearer,
  };
}
