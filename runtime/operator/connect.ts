/**
 * Connects the operator to the API server. Controllers, urgent requests and the Lease each get their own client, so
 * that they cannot delay each other.
 */

import { userAgent } from '../api/names.ts';
import { type Client, createClient } from '../engine/client/client.ts';
import { type Connection, inClusterConnection, kubeconfigConnection } from '../engine/client/kubeconfig.ts';
import { createLimiter, unlimited } from '../engine/client/limiter.ts';
import { createTransport, type Transport } from '../engine/client/transport.ts';
import type { Clock } from '../process/clock.ts';
import type { Metrics } from '../process/metrics.ts';
import type { Settings } from './settings.ts';

/** Uses the kubeconfig if one is given, else the pod's service account. Throws `InvalidKubeconfig`. */
export async function connect(settings: Settings, clock: Clock): Promise<Connection> {
  const { kubeconfig, context, apiServerHost, apiServerPort } = settings;
  // The flag names one file, whereas the environment variable may list several.
  const path = kubeconfig === process.env['KUBECONFIG'] ? undefined : kubeconfig;
  if (kubeconfig !== '') return kubeconfigConnection({ path, context }, clock);
  return inClusterConnection({ host: apiServerHost, port: apiServerPort }, clock);
}

export interface Clients {
  readonly work: Client;
  /**
   * An unthrottled client for admission, TokenReviews and shutdown, which must not queue behind the controllers'
   * requests.
   */
  readonly urgent: Client;
  /** A client only for the Lease, so that renewals never wait behind other requests. */
  readonly lease: Client;
  readonly transport: Transport;
  close(): Promise<void>;
}

export function createClients(options: {
  readonly connection: Connection;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly settings: Settings;
}): Clients {
  const { connection, clock, metrics, settings } = options;
  const shared = { connection, clock, metrics, userAgent: `${userAgent}/${settings.podName}` };
  const transport = createTransport({
    ...shared,
    limiter: createLimiter({ perSecond: settings.qps, burst: settings.burst }, clock),
  });
  const urgentTransport = createTransport({ ...shared, limiter: unlimited });
  const leaseTransport = createTransport({
    ...shared,
    limiter: createLimiter({ perSecond: 10, burst: 20 }, clock),
    deadlineMs: 5_000,
  });
  const work = createClient(transport);
  const urgent = createClient(urgentTransport);
  const lease = createClient(leaseTransport);
  return {
    work,
    urgent,
    lease,
    transport,
    close: async () => {
      await Promise.all([work, urgent, lease].map((client) => client.close()));
    },
  };
}
