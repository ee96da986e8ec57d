/** Formats the statistics of recent calls for `rossoctl status` and the fleet page. */

/** Formats a share from 0 to 1. It never rounds to 100% or 0%, so that a single failure or success stays visible. */
export function successText(share: number): string {
  if (share === 0 || share === 1) return `${100 * share}%`;
  return `${Math.min(Math.max(100 * share, 0.1), 99.9).toFixed(1)}%`;
}

export function perMinuteText(calls: number): string {
  return calls < 10 ? calls.toFixed(1) : String(Math.round(calls));
}

export function latencyText(ms: number): string {
  if (ms < 1) return '<1ms';
  if (ms < 999.5) return `${Math.round(ms)}ms`;
  return `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)}s`;
}
