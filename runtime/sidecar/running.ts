/**
 * The lifecycle interface of the sidecar's long-running roles, and the server for health and metrics that the proxy and
 * the SPIFFE helper open.
 */

import { createHealth } from '../process/health.ts';
import { createMetrics, type Metrics } from '../process/metrics.ts';
import { type StatusServerOptions, serveStatus } from '../process/status-server.ts';
import type { SidecarHealth } from './health-checks.ts';

/** A role that has been started. */
export interface Running {
  /** Resolves with the reason of a fatal failure. */
  readonly failed: Promise<string>;
  /** Called when the pod starts terminating, while the application is still running. */
  podEnds?(): void;
  /** Lets work in progress finish, and then stops everything. */
  stop(): Promise<void>;
}

/**
 * The server for health and metrics. A role opens it first and closes it last, so that it can report that it is
 * starting or stopping.
 */
export interface Status {
  readonly health: SidecarHealth;
  readonly metrics: Metrics;
  /** Call this once the role has registered its own checks. Until then the container is not ready. */
  begun(): void;
  close(): Promise<void>;
}

/** Starts listening on the port that the kubelet probes and Prometheus scrapes. */
export async function openStatus(
  port: number,
  more: Pick<StatusServerOptions, 'healthOf' | 'details' | 'servingChecks'> = {},
): Promise<Status> {
  const metrics = createMetrics();
  const health: SidecarHealth = createHealth();
  // With no check at all the container would count as ready, and the application would start before its proxy.
  const begun = health.ready('starting', () => 'the program is starting');
  const server = await serveStatus({ port, health, metrics, metricsAgeMs: 1_000, ...more });
  return {
    health,
    metrics,
    begun,
    close: async () => {
      health.stop();
      await server.close();
    },
  };
}
