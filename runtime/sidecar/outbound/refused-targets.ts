/**
 * Tracks the routes for which the identity provider has recently refused a token, for the sidecar's health report. When
 * the operator sees this problem, it checks the OAuth clients of both the agent and the destination.
 */

import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import { isClientRefused, type TokenOutcome } from '../../oauth/token-response.ts';
import type { Clock } from '../../process/clock.ts';
import type { FetchToken } from './fetch.ts';

/**
 * A refusal is forgotten after this time unless it happens again. The sidecar cannot retest an exchange by itself,
 * because that needs a caller's token.
 */
const rememberedMs = 30_000;

/**
 * Wraps `fetchToken`. `problem` returns the oldest refusal, so that the health report stays the same while several
 * routes fail.
 */
export function watchTargets(fetchToken: FetchToken, clock: Clock) {
  const refused = new Map<string, { readonly why: string; readonly untilMs: number }>();
  return {
    fetchToken: async (spec: TokenSpec): Promise<TokenOutcome> => {
      const outcome = await fetchToken(spec);
      // A failure that involves a refresh token is not counted. An ordinary exchange follows a refused request for one.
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

/**
 * Returns what is wrong with the route's target. Returns undefined on success, and for failures caused by the caller's
 * token, an outage or the agent's own credentials.
 */
function faultOf({ audience, scopes, subject }: TokenSpec, outcome: TokenOutcome): string | undefined {
  if (outcome.kind === 'misconfigured') return isClientRefused(outcome) ? undefined : outcome.description;
  if (outcome.kind === 'refused')
    return outcome.code === 'invalid_scope'
      ? "the identity provider wants users' consent to this agent's client"
      : undefined;
  if (outcome.kind !== 'token' || subject !== undefined || audience === '' || scopes.length > 0) return undefined;
  // Keycloak, whose tokens have this `typ`, issues a client credentials token even if the audience is not granted.
  const { typ, aud } = unverifiedClaims(outcome.token) ?? {};
  if (typ !== 'Bearer' || [aud].flat().includes(audience)) return undefined;
  return `the identity provider gives this agent a token without the audience ${JSON.stringify(audience)}: see condition AudiencesGranted`;
}
