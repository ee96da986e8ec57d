/** Lets calls wait for the grant of an audience that a live change has just brought. The operator sends both at the same moment. */

import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import { isClientRefused, type TokenOutcome } from '../../oauth/token-response.ts';
import { type Clock, pause } from '../../process/clock.ts';
import type { FetchToken } from './fetch.ts';

/** For this long an audience is new. */
const newMs = 30_000;
/** Between the attempts of one fetch. Together they leave it time to end before the call's deadline. */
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

/** Without the grant Keycloak refuses an exchange, but gives the agent its own token for the other audiences. */
function lacksGrant({ audience, subject }: TokenSpec, outcome: TokenOutcome): boolean {
  if (outcome.kind !== 'token') return outcome.kind === 'misconfigured' && !isClientRefused(outcome);
  const claims = subject === undefined ? unverifiedClaims(outcome.token) : undefined;
  return claims !== undefined && ![claims['aud']].flat().includes(audience);
}
