/**
 * The Prometheus metrics of the pod's SPIFFE identity: when it expires, how often it was updated, and whether the SPIRE
 * agent responds.
 */

import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import { type SvidReason, svidReasons } from './svid.ts';

/** Every series is exported from the start, before the first update. */
export function identityMeters(metrics: Metrics, clock: Clock) {
  let end: number | undefined;
  metrics.gauge({
    name: 'rossoctl_sidecar_svid_expiry_seconds',
    help: 'Seconds until the X.509-SVID of this pod expires. It is negative after the expiry, and 0 until the first SVID arrives.',
    collect: (it) => {
      if (end !== undefined) it.set({}, (end - clock.now().getTime()) / 1000);
    },
  });
  const updates = metrics.counter({
    name: 'rossoctl_sidecar_svid_updates_total',
    help: 'X.509-SVID updates from the SPIRE agent, by outcome: taken, or the reason why the update was rejected.',
    labels: ['outcome'],
  });
  const connected = metrics.gauge({
    name: 'rossoctl_sidecar_workload_api_connected',
    help: '1 while the SPIRE agent responds, even if it has no entry for this pod. 0 while it cannot be reached.',
  });
  for (const outcome of ['taken', ...svidReasons]) updates.inc({ outcome }, 0);
  return {
    taken: (notAfter: number) => {
      end = notAfter;
      updates.inc({ outcome: 'taken' });
    },
    withdrawn: () => {
      end = Math.min(end ?? Infinity, clock.now().getTime());
    },
    refused: (reason: SvidReason) => updates.inc({ outcome: reason }),
    connected: (isConnected: boolean) => connected.set({}, isConnected ? 1 : 0),
  };
}
