/** Remembers that the identity provider refused the agent's own credentials, until it takes them or they are replaced. */

import type { TokenSpec } from '../../oauth/token-request.ts';
import { isClientRefused } from '../../oauth/token-response.ts';
import { type BackOff, delayMs } from '../../process/back-off.ts';
import { type Clock, pause } from '../../process/clock.ts';
import type { FetchToken } from './fetch.ts';

const retries: BackOff = { baseMs: 2_000, capMs: 30_000, jitter: 0.3 };

interface Refusal {
  readonly used: unknown;
  readonly why: string;
  /** A request for the agent's own token at the same endpoint. It holds no caller's token. */
  readonly trial: TokenSpec;
}

/**
 * `credentials` gives the same value until they change. `problem` is for the health report. With a `clock` the credentials are tried
 * again until `stop`, so that the problem ends even if the agent makes no further call.
 */
export function watchClient(fetchToken: FetchToken, credentials: () => unknown, clock?: Clock) {
  const stopping = new AbortController();
  let refused: Refusal | undefined;
  let isTrying = false;
  const current = (): Refusal | undefined => (refused?.used === credentials() ? refused : undefined);

  async function tryUntilTaken(time: Clock): Promise<void> {
    isTrying = true;
    for (let tries = 0; current() !== undefined; tries += 1) {
      await pause(time, delayMs(retries, tries, Math.random), stopping.signal);
      const tried = current();
      if (tried === undefined || stopping.signal.aborted) break;
      const outcome = await fetchToken(tried.trial);
      // Any other error shows that the credentials were taken: the client may not be allowed this grant.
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
        if (clock !== undefined && !isTrying) void tryUntilTaken(clock);
      }
      return outcome;
    },
    problem: () => current()?.why,
    stop: () => stopping.abort(),
  };
}
