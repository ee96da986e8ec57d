/** Computes a success rate, a call rate and latency percentiles from the recent calls that pods report. */

import type { CallStats } from '../api/fleet.ts';
import { latencyBoundsMs, type RecentCalls, recentWindowMs } from '../api/recent-calls.ts';

export interface Reported {
  readonly row: RecentCalls;
  /** For how long the pod's sidecar has been counting. */
  readonly countedMs: number;
}

const minuteMs = 60_000;

/** Returns undefined if there were no calls. All rows must have the same direction. */
export function callStats(reported: readonly Reported[]): CallStats | undefined {
  const sum = (of: (each: Reported) => number): number => reported.reduce((total, each) => total + of(each), 0);
  const [succeeded, failed, refused] = [
    sum(({ row }) => row.succeeded),
    sum(({ row }) => row.failed),
    sum(({ row }) => row.refused),
  ];
  if (succeeded + failed + refused === 0) return undefined;
  // Anybody can send a call that gets refused, so refused inbound calls do not lower the agent's success rate.
  const rated = succeeded + failed + sum(({ row }) => (row.direction === 'outbound' ? row.refused : 0));
  const histogram = latencyBoundsMs.map((_, at) => sum(({ row }) => row.latency[at] ?? 0));
  const [p50, p95, p99] = [percentile(histogram, 0.5), percentile(histogram, 0.95), percentile(histogram, 0.99)];
  return {
    succeeded,
    failed,
    refused,
    ...(rated > 0 && { successRate: succeeded / rated }),
    perMinute: rounded(sum(perMinute)),
    ...(p50 > 0 && { latencyMs: { p50, p95, p99 } }),
  };
}

function perMinute({ row, countedMs }: Reported): number {
  const minutes = Math.min(Math.max(countedMs, minuteMs), recentWindowMs) / minuteMs;
  return (row.succeeded + row.failed + row.refused) / minutes;
}

/** Interpolates within a bucket, as Prometheus does. Zero for an empty histogram. */
function percentile(histogram: readonly number[], share: number): number {
  let rank = share * histogram.reduce((total, count) => total + count, 0);
  for (const [at, count] of histogram.entries()) {
    const [lowerMs, upperMs] = [latencyBoundsMs[at - 1] ?? 0, latencyBoundsMs[at] ?? 0];
    if (count > 0 && rank <= count) return rounded(lowerMs + ((upperMs - lowerMs) * rank) / count);
    rank -= count;
  }
  return 0;
}

function rounded(value: number): number {
  return Number(value.toFixed(1));
}
