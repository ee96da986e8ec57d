/**
 * Keeps a new pod unready until it has the keys, client and identity that it needs to serve calls. Otherwise a rollout
 * would replace a working pod with one that refuses every call.
 */

import type { Check } from '../process/health.ts';
import type { SidecarHealth } from './health-checks.ts';
import type { PodState } from './live/topics.ts';
import { type Identity, readyLine } from './spiffe/identity.ts';
import type { Traffic } from './traffic.ts';

/**
 * The startup probe ignores these checks, so that the application starts, and a Job runs, even while the identity
 * provider is down.
 */
export const servingChecks = ['issuer-keys', 'oauth-client', 'client-identity'] as const;

export interface ReadinessParts {
  readonly health: SidecarHealth;
  readonly state: PodState;
  readonly traffic: Pick<Traffic, 'needs'>;
  /** Undefined if the pod has no SPIFFE identity. */
  readonly identity: Identity | undefined;
}

/**
 * Each check fails only until it has passed once. A later outage affects all pods of a workload alike. Removing them
 * all from their Service would also cut off the paths that need no token, and the error responses that say what is
 * wrong.
 */
export function checkServing({ health, state, traffic, identity }: ReadinessParts): void {
  let hasHadIdentity = false;
  const checks: Readonly<Record<(typeof servingChecks)[number], Check>> = {
    'issuer-keys': traffic.needs.keys,
    'oauth-client': traffic.needs.client,
    'client-identity': () => {
      hasHadIdentity ||= identity?.state.kind === 'held';
      const isAwaited = state.inForce.settings.clientAuth === 'jwt-spiffe' && !hasHadIdentity;
      return isAwaited && identity !== undefined ? readyLine(identity.state) : undefined;
    },
  };
  // A quarantined pod needs none of these things, and it must become ready to replace a pod that is not quarantined
  // yet.
  for (const name of servingChecks) health.ready(name, () => (state.quarantine === null ? checks[name]() : undefined));
}
