/**
 * Creates the controller manager with leader election and event recording. Its controllers run only while this process
 * holds the install's Lease.
 */

import { defaultLeaseTimes, type LeaseTimes } from '../api/lease-times.ts';
import { annotations, install } from '../api/names.ts';
import type { Client } from '../engine/client/client.ts';
import { createEvents } from '../engine/controller/events.ts';
import { createLeaderElection } from '../engine/controller/leader.ts';
import { createManager, type Manager, type ManagerOptions } from '../engine/controller/manager.ts';

export interface ElectedManagerOptions extends Omit<ManagerOptions, 'events' | 'election'> {
  /** Used only for the Lease, so that renewals never queue behind other requests. */
  readonly leaseClient: Client;
  /** Namespace of the Lease, which is the operator's own. */
  readonly namespace: string;
  /** The `reportingInstance` of events. */
  readonly name: string;
  /** The Lease's holder identity. It must be unique to this process. */
  readonly identity: string;
  /**
   * The `HOST:PORT` of this replica's webhook server. It is published on the Lease so that other replicas can reach the
   * leader.
   */
  readonly address?: string | undefined;
  /** If false, the controllers run without the Lease. */
  readonly isElected: boolean;
  readonly times?: LeaseTimes;
}

export function createElectedManager(options: ElectedManagerOptions): Manager {
  const { leaseClient, namespace, name, identity, address, isElected, times = defaultLeaseTimes, ...manager } = options;
  const { clock, log, metrics } = manager;
  const lease = { namespace, name: install.lease };
  const election = {
    client: leaseClient,
    clock,
    log,
    metrics,
    lease,
    identity,
    annotations: address === undefined ? undefined : { [annotations.address]: address },
    durationMs: times.leaseDurationSeconds * 1000,
    renewDeadlineMs: times.renewDeadlineSeconds * 1000,
    retryMs: times.retryPeriodSeconds * 1000,
  };
  const events = createEvents({ client: manager.client, clock, log, metrics, instance: name });
  return createManager({
    ...manager,
    events,
    ...(isElected ? { election: (on) => createLeaderElection({ ...on, ...election }) } : {}),
  });
}
