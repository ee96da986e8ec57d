/**
 * Detects a wrong `identity.issuer` setting, for the sidecar's health report. It reports a problem if no token has been
 * accepted yet, and a token has arrived that is valid except for its `iss` claim.
 */

import { plainText } from '../../encoding/plain-text.ts';
import { unverifiedClaims } from '../../oauth/bearer.ts';
import { verifyToken } from './token.ts';

export interface IssuerMismatch {
  /** Wraps `verifyToken` and returns the same result. */
  readonly verify: typeof verifyToken;
  /** Returns the message for the health report, or undefined if there is no mismatch. */
  readonly problem: () => string | undefined;
}

/**
 * Only a token that is signed with the issuer's keys and has this agent's audience counts, so an outsider cannot make
 * the agent look broken.
 */
export function createIssuerMismatch(): IssuerMismatch {
  let hasPassed = false;
  let problem: string | undefined;
  return {
    verify: async (token, keyFor, expectations, now) => {
      const verdict = await verifyToken(token, keyFor, expectations, now);
      if (verdict.kind === 'valid') hasPassed = true;
      else if (verdict.violation === 'issuer' && !hasPassed && problem === undefined) {
        const issuer = unverifiedClaims(token)?.['iss'] as string;
        const { kind } = await verifyToken(token, keyFor, { ...expectations, issuer }, now);
        if (kind === 'valid') {
          problem = `no token has passed yet: callers' tokens name the issuer ${plainText(issuer, 200)}, and ${expectations.issuer} is expected`;
        }
      }
      return verdict;
    },
    problem: () => (hasPassed ? undefined : problem),
  };
}
