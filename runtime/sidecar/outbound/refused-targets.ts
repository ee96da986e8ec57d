/** Remembers for half a minute that the identity provider refused a token for a route. The operator then checks both clients. */

import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import { isClientRefused, type TokenOutcome } from '../../oauth/token-response.ts';
import type { Clock } from '../../process/clock.ts';
import type { FetchToken } from './fetch.ts';

/** Only a caller's token could prove that an exchange works again, so a refusal that is not repeated is forgotten. */
const rememberedMs = 30_000;

/** `problem` is for the health report. It names the oldest refusal, so that it stays the same while several routes fail. */
export function watchTargets(fetchToken: FetchToken, clock: Clock) {
  const refused = new Map<string, { readonly why: string; readonly untilMs: number }>();
  return {
    fetchToken: async (spec: TokenSpec): Promise<TokenOutcome> => {
      const outcome = await fetchToken(spec);
      // A refused refresh token is followed by an ordinary exchange.
      if (spec.refresh !== undefined && outcome.kind !== 'token') return outcome;
      const key = JSON.stringify([spec.audience, spec.scopes, spec.tokenUrl, spec.subject === undefined]);
      const why = faultOf(spec, outcome);
      if (why !== undefined) refused.set(key, { why, untilMs: clock.monotonicMs() + rememberedMs });
      else if (outcome.kind === 'token') refused.delete(key);
      return outcome;
    },
    problem: (): string | undefined => {
      for (const [key, { untilMs }] of refused) if (clock.monotonicMs() >= untilMs) refused.delete(key);
      return refused.values().next().value?.why;
    },
  };
}

/** Undefined if all is well, or if the fault is a caller's, the provider's, or in the agent's own credentials. */
function faultOf({ audience, scopes, subject }: TokenSpec, outcome: TokenOutcome): string | undefined {
  if (outcome.kind === 'misconfigured') return isClientRefused(outcome) ? undefined : outcome.description;
  if (outcome.kind === 'refused')
    return outcome.code === 'invalid_scope'
      ? "the identity provider wants users' consent to this agent's client"
      : undefined;
  if (outcome.kind !== 'token' || subject !== undefined || audience === '' || scopes.length > 0) return undefined;
  // Keycloak, whose tokens have this `typ`, gives the agent its own token even without the audience.
  const { typ, aud } = unverifiedClaims(outcome.token) ?? {};
  if (typ !== 'Bearer' || [aud].flat().includes(audience)) return undefined;
  return `the identity provider gives this agent a token without the audience ${JSON.stringify(audience)}: see condition AudiencesGranted`;
}
