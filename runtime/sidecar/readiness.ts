/** Keeps a new pod from being ready until it can serve calls, so that it does not take the place of a pod that can. */

import type { Check } from '../process/health.ts';
import type { SidecarHealth } from './health-checks.ts';
import type { PodState } from './live/topics.ts';
import { type Identity, readyLine } from './spiffe/identity.ts';
import type { Traffic } from './traffic.ts';

/** The startup probe leaves these out: the application starts, and a Job runs, while the identity provider is down. */
export const servingChecks = ['issuer-keys', 'oauth-client', 'client-identity'] as const;

export interface ReadinessParts {
  readonly health: SidecarHealth;
  readonly state: PodState;
  readonly traffic: Pick<Traffic, 'needs'>;
  /** Undefined: the pod has no SPIFFE identity. */
  readonly identity: Identity | undefined;
}

/**
 * Each check waits only for the first time. A later loss hits all pods of a workload alike, and taking them all out of their Service
 * would end the open paths and the answers that say what is wrong.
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
  // A closed pod needs none of them, and must be able to replace one that is still open.
  for (const name of servingChecks) health.ready(name, () => (state.quarantine === null ? checks[name]() : undefined));
}
