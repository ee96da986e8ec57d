/** The processor's metrics: what was decided in each direction, why, and how long it took. */

import { sidecarFailures } from '../../api/monitoring.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Decision, Direction, RequestHead } from '../decision.ts';

export function processorMeter(metrics: Metrics, direction: Direction) {
  const total = metrics.counter<'direction' | 'decision' | 'reason' | 'mtls'>({
    name: 'rossoctl_sidecar_decisions_total',
    help: 'Requests by direction, decision (pass, refuse, gone), its reason, and whether they came (inbound) or leave (outbound) by mutual TLS.',
    labels: ['direction', 'decision', 'reason', 'mtls'],
  });
  const took = metrics.histogram<'direction'>({
    name: 'rossoctl_sidecar_decision_seconds',
    help: 'Time taken to decide about a request, in seconds.',
    labels: ['direction'],
  });
  const active = metrics.gauge<'direction'>({
    name: 'rossoctl_sidecar_decisions_active',
    help: 'Requests that are being decided.',
    labels: ['direction'],
  });
  active.add({ direction }, 0);
  // Starts the series at 0. Prometheus sees no increase in a series that first appears with 1, so an alert would miss
  // the first failure.
  for (const mtls of direction === 'inbound' ? ['false', 'true'] : ['false']) {
    for (const reason of sidecarFailures[direction]) total.inc({ direction, decision: 'refuse', reason, mtls }, 0);
  }
  return {
    /** Counts only asynchronous decisions, because a scrape can never run during a synchronous one. */
    waiting: (change: 1 | -1): void => active.add({ direction }, change),
    /** `decision` is undefined if the caller went away first. */
    decided: ({ isTls }: RequestHead, decision: Decision | undefined, tookMs: number): void => {
      took.observe({ direction }, tookMs / 1000);
      const { kind, reason } = decision ?? { kind: 'gone', reason: 'caller_gone' };
      const leaves = decision?.kind === 'pass' && decision.isMtls === true;
      total.inc({ direction, decision: kind, reason, mtls: String(isTls || leaves) });
    },
  };
}
