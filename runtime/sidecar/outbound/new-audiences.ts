/**
 * Retries token fetches for an audience that a live configuration change has just added. The operator sends the new
 * route to the sidecar and grants the audience in the identity provider at the same time, so the first calls may come
 * before the grant.
 */

import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import { isClientRefused, type TokenOutcome } from '../../oauth/token-response.ts';
import { type Clock, pause } from '../../process/clock.ts';
import type { FetchToken } from './fetch.ts';

/** How long after a change an audience counts as new. */
const newMs = 30_000;
/** The pauses between attempts. They add up to five seconds, so that the fetch can end before the call's deadline. */
const pausesMs = [250, 500, 750, 1_500, 2_000];

export function awaitGrants(fetchToken: FetchToken, clock: Clock) {
  const newUntilMs = new Map<string, number>();
  const isNew = (audience: string): boolean => clock.monotonicMs() < (newUntilMs.get(audience) ?? -Infinity);
  return {
    expect: (audiences: readonly string[]): void => {
      for (const audience of newUntilMs.keys()) if (!isNew(audience)) newUntilMs.delete(audience);
      for (const audience of audiences) newUntilMs.set(audience, clock.monotonicMs() + newMs);
    },
    fetchToken: async (spec: TokenSpec): Promise<TokenOutcome> => {
      let outcome = await fetchToken(spec);
      for (const ms of pausesMs) {
        if (!isNew(spec.audience) || !lacksGrant(spec, outcome)) break;
        await pause(clock, ms, new AbortController().signal);
        outcome = await fetchToken(spec);
      }
      return outcome;
    },
  };
}

/**
 * Without the grant, Keycloak refuses a token exchange. A client credentials request succeeds, but its token lacks the
 * audience.
 */
function lacksGrant({ audience, subject }: TokenSpec, outcome: TokenOutcome): boolean {
  if (outcome.kind !== 'token') return outcome.kind === 'misconfigured' && !isClientRefused(outcome);
  const claims = subject === undefined ? unverifiedClaims(outcome.token) : undefined;
  return claims !== undefined && ![claims['aud']].flat().includes(audience);
}
