/**
 * Tracks whether the identity provider rejects the agent's own client credentials, for the sidecar's health report. The
 * problem is cleared when the credentials are accepted or replaced.
 */

import type { TokenSpec } from '../../oauth/token-request.ts';
import { isClientRefused } from '../../oauth/token-response.ts';
import { type BackOff, delayMs } from '../../process/back-off.ts';
import { type Clock, pause } from '../../process/clock.ts';
import type { FetchToken } from './fetch.ts';

const retries: BackOff = { baseMs: 2_000, capMs: 30_000, jitter: 0.3 };

interface Refusal {
  readonly used: unknown;
  readonly why: string;
  /**
   * The request with which the credentials are tested again. It goes to the same endpoint and contains no caller's
   * token.
   */
  readonly trial: TokenSpec;
}

/**
 * Wraps `fetchToken`. `credentials` must return the same value until the credentials change. If a `clock` is given,
 * rejected credentials are retried in the background until `stop` is called, so that the problem clears even if the
 * agent makes no more calls.
 */
export function watchClient(fetchToken: FetchToken, credentials: () => unknown, clock?: Clock) {
  const stopping = new AbortController();
  let refused: Refusal | undefined;
  let isTrying = false;
  const current = (): Refusal | undefined => (refused?.used === credentials() ? refused : undefined);

  async function retryUntilAccepted(time: Clock): Promise<void> {
    isTrying = true;
    for (let tries = 0; current() !== undefined; tries += 1) {
      await pause(time, delayMs(retries, tries, Math.random), stopping.signal);
      const tried = current();
      if (tried === undefined || stopping.signal.aborted) break;
      const outcome = await fetchToken(tried.trial);
      // Any other error shows that the credentials were accepted. For example, the client may not be allowed to use
      // this grant type.
      if (outcome.kind !== 'unavailable' && !isClientRefused(outcome) && refused === tried) refused = undefined;
    }
    isTrying = false;
  }

  return {
    fetchToken: async (spec: TokenSpec) => {
      const used = credentials();
      const outcome = await fetchToken(spec);
      if (outcome.kind === 'token') refused = undefined;
      if (outcome.kind === 'misconfigured' && isClientRefused(outcome)) {
        const trial = { tokenUrl: spec.tokenUrl, scopes: spec.scopes, audience: '', subject: undefined };
        refused = { used, why: outcome.description, trial };
        if (clock !== undefined && !isTrying) void retryUntilAccepted(clock);
      }
      return outcome;
    },
    problem: () => current()?.why,
    stop: () => stopping.abort(),
  };
}
