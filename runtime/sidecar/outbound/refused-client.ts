/** Remembers that the identity provider refused the agent's own credentials, until it gives a token or they are replaced. */

import type { TokenSpec } from '../../oauth/token-request.ts';
import { isClientRefused } from '../../oauth/token-response.ts';
import type { FetchToken } from './fetch.ts';

/** `credentials` gives the same value until they change. `problem` is for the health report. */
export function watchClient(fetchToken: FetchToken, credentials: () => unknown) {
  let refused: { readonly used: unknown; readonly why: string } | undefined;
  return {
    fetchToken: async (spec: TokenSpec) => {
      const used = credentials();
      const outcome = await fetchToken(spec);
      if (outcome.kind === 'token') refused = undefined;
      if (outcome.kind === 'misconfigured' && isClientRefused(outcome)) {
        refused = { used, why: outcome.description };
      }
      return outcome;
    },
    problem: () => (refused !== undefined && refused.used === credentials() ? refused.why : undefined),
  };
}
