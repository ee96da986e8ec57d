/** The lifecycle and status server shared by the long-running roles. */

import { createHealth } from '../process/health.ts';
import { createMetrics, type Metrics } from '../process/metrics.ts';
import { type StatusServerOptions, serveStatus } from '../process/status-server.ts';
import type { SidecarHealth } from './health-checks.ts';

/** A role that has been started. */
export interface Running {
  /** Resolves with the reason of a fatal failure. */
  readonly failed: Promise<string>;
  /** Called when the pod starts terminating, while the application still runs. */
  podEnds?(): void;
  /** Lets what is under way finish, then ends everything. */
  stop(): Promise<void>;
}

/** Health and metrics. Opened first and closed last, so that a stopping role can report it. */
export interface Status {
  readonly health: SidecarHealth;
  readonly metrics: Metrics;
  /** Call once the role has registered its own checks; until then it is not ready. */
  begun(): void;
  close(): Promise<void>;
}

/** Listens on the port where the kubelet and Prometheus ask. */
export async function openStatus(
  port: number,
  more: Pick<StatusServerOptions, 'healthOf' | 'details' | 'servingChecks'> = {},
): Promise<Status> {
  const metrics = createMetrics();
  const health: SidecarHealth = createHealth();
  // Without any check it would be ready, and the application would be started before its proxy.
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
