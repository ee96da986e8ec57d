/**
 * Authenticates the token of a fleet API request and works out which namespaces its user may see. Anyone who can reach
 * the port can send tokens, so the results are cached and reviews of unknown tokens are rate-limited.
 */

import type { FleetError } from '../../api/fleet.ts';
import { fleet, fleetAudience } from '../../api/fleet-access.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import { accountNamespace, type TokenUser } from '../../engine/client/token-review.ts';
import type { Clock } from '../../engine/types.ts';
import { createMemo } from '../memo.ts';
import type { Scope, Viewer } from '../viewer.ts';

/** The TokenReview and SubjectAccessReview calls. Both throw if the request to the API server fails. */
export interface Reviews {
  /** Returns undefined unless the token is valid for this install's audience. */
  readonly userOf: (token: string) => Promise<TokenUser | undefined>;
  /** Whether the user has the permission in the namespace, or in all namespaces if it is undefined. */
  readonly may: (user: TokenUser, permission: 'sees' | 'details', namespace: string | undefined) => Promise<boolean>;
}

export interface AccessOptions {
  readonly reviews: Reviews;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly operatorNamespace: string;
  /** The namespaces that the install watches. An empty list means all. */
  readonly watched: readonly string[];
}

/** `address` is the client's IP address. */
export type Access = (token: string | undefined, address: string) => Promise<Viewer | FleetError>;

const reviewTtlMs = 60_000;
/**
 * The rate limit for reviews of unknown tokens. The limit per address keeps a pod that floods the port from locking out
 * users who come through the API server's proxy.
 */
const allowance = { periodMs: 10_000, perAddress: 30, all: 200 } as const;
const maxConcurrentReviews = 8;

const busy: FleetError = {
  error: 'busy',
  message: 'Too many unknown tokens are being sent. Try again in ten seconds.',
};

export function createAccess(options: AccessOptions): Access {
  const { clock, operatorNamespace } = options;
  const reviewed = createMemo<Viewer | FleetError>(clock, reviewTtlMs);
  /**
   * Tokens that were granted access before. They are exempt from the rate limit, so that a flood cannot lock out an
   * open page.
   */
  const proven = createLru<true>(500);
  const spend = createAllowance(clock);
  const invalid: FleetError = {
    error: 'token',
    message: `The header ${fleet.tokenHeader} must hold a valid token for the audience ${fleetAudience(operatorNamespace)}. Run: rossoctl dashboard`,
  };
  return async (token, address) => {
    if (token === undefined || token === '') return invalid;
    const key = sha256Hex(token);
    if (!reviewed.has(key) && proven.get(key) === undefined && !spend(address)) return busy;
    return await reviewed.get(key, async () => {
      const user = await options.reviews.userOf(token);
      const viewer = user === undefined ? invalid : await viewerOf(user, options);
      if ('sees' in viewer) proven.set(key, true);
      else proven.delete(key);
      return viewer;
    });
  };
}

function createAllowance(clock: AccessOptions['clock']): (address: string) => boolean {
  let period = { untilMs: -Infinity, all: 0, by: new Map<string, number>() };
  return (address) => {
    const nowMs = clock.monotonicMs();
    if (nowMs >= period.untilMs) period = { untilMs: nowMs + allowance.periodMs, all: 0, by: new Map() };
    const own = period.by.get(address) ?? 0;
    if (own >= allowance.perAddress || period.all >= allowance.all) return false;
    period.by.set(address, own + 1);
    period.all += 1;
    return true;
  };
}

/**
 * Checks for cluster-wide permission first. Failing that, an account in the operator's namespace is checked in each
 * watched namespace, and any other account only in its own.
 */
async function viewerOf(user: TokenUser, options: AccessOptions): Promise<Viewer | FleetError> {
  const { reviews, operatorNamespace, watched } = options;
  const { username: account = '' } = user;
  const home = accountNamespace(user) ?? '';
  const isWatched = home !== '' && (watched.length === 0 || watched.includes(home));
  const candidates = home === operatorNamespace ? watched : isWatched ? [home] : [];
  const scopeOf = async (permission: 'sees' | 'details'): Promise<Scope> => {
    if (await reviews.may(user, permission, undefined)) return 'all';
    const granted: string[] = [];
    for (let at = 0; at < candidates.length; at += maxConcurrentReviews) {
      const some = candidates.slice(at, at + maxConcurrentReviews);
      const verdicts = await Promise.all(some.map((namespace) => reviews.may(user, permission, namespace)));
      granted.push(...some.filter((_, index) => verdicts[index]));
    }
    return granted;
  };
  const sees = await scopeOf('sees');
  if (sees === 'all' || sees.length > 0) return { account, home, sees, details: await scopeOf('details') };
  const message = `${account} may not list agentruntimes in its own namespace, or the install in ${operatorNamespace} does not watch that namespace. Give the namespace an AgentNamespace with fleetViewer: true, or choose another install with --operator-namespace.`;
  return { error: 'forbidden', message };
}
