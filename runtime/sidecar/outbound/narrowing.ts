/**
 * Narrows a client credentials token to the audience of its route, so that the host that receives the token cannot
 * replay it at another service.
 */

import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import type { TokenOutcome } from '../../oauth/token-response.ts';
import type { Log } from '../../process/types.ts';

export interface TokenReply {
  readonly outcome: TokenOutcome;
  /** The provider's error text. For the log only, never for the caller. */
  readonly answered: string | undefined;
}

type Ask = (spec: TokenSpec) => Promise<TokenReply>;

/**
 * Keycloak ignores `audience` in a client credentials request but honours it in a token exchange, so a token with extra
 * audiences is exchanged for a narrower one. If the provider refuses that exchange, the original token is used and one
 * warning is logged for each audience. If the provider is down, the fetch fails, because the wider token would
 * otherwise be cached.
 */
export function createNarrowing(log: Log): (spec: TokenSpec, ask: Ask) => Promise<TokenReply> {
  const warned = new Set<string>();
  return async (spec, ask) => {
    const { audience, subject } = spec;
    const own = await ask(spec);
    if (subject !== undefined || own.outcome.kind !== 'token') return own;
    const { token } = own.outcome;
    const others = otherAudiences(token, audience);
    if (others.length === 0) return own;
    const exchanged = await ask({ ...spec, subject: { token, expiresAtMs: Infinity } });
    const { outcome, answered } = exchanged;
    if (outcome.kind === 'token' || (outcome.kind === 'unavailable' && outcome.isIsolated !== true)) return exchanged;
    if (!warned.has(audience)) log.warn(tooWide, { audience, others, answered, remedy });
    warned.add(audience);
    return own;
  };
}

const tooWide =
  "the agent's own token is sent with further audiences, since the identity provider does not exchange it";
const remedy = "turn on token exchange for the agent's client";

/**
 * Returns the token's audiences other than `audience` and `account`, which is Keycloak's own API. The list is empty if
 * the token lacks `audience`, because an exchange cannot add it.
 */
function otherAudiences(token: string, audience: string): readonly unknown[] {
  const named = [unverifiedClaims(token)?.['aud']].flat();
  return named.includes(audience) ? named.filter((each) => each !== audience && each !== 'account') : [];
}
