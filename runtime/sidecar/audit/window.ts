/**
 * A sliding window that counts the calls of the last five minutes by result, and keeps a histogram of their latencies.
 */

import { latencyBoundsMs, type RecentCalls, recentWindowMs } from '../../api/recent-calls.ts';

export type CallResult = 'succeeded' | 'failed' | 'refused';

type Totals = Pick<RecentCalls, CallResult | 'latency'>;

/** All times are monotonic. */
export interface CallWindow {
  readonly add: (nowMs: number, result: CallResult, latencyMs?: number) => void;
  readonly totals: (nowMs: number) => Totals;
  readonly isEmpty: (nowMs: number) => boolean;
}

interface Slice extends Record<CallResult, number> {
  readonly fromMs: number;
  readonly latency: Uint32Array;
}

/** The window moves in steps of this length. */
const sliceMs = 15_000;

export function createWindow(): CallWindow {
  /** The slices, oldest first. A period without calls has no slice. */
  const slices: Slice[] = [];

  function current(nowMs: number): readonly Slice[] {
    while (slices[0] !== undefined && nowMs - slices[0].fromMs >= recentWindowMs) slices.shift();
    return slices;
  }

  function sliceAt(nowMs: number): Slice {
    const newest = current(nowMs).at(-1);
    if (newest !== undefined && nowMs - newest.fromMs < sliceMs) return newest;
    const slice = {
      fromMs: nowMs,
      succeeded: 0,
      failed: 0,
      refused: 0,
      latency: new Uint32Array(latencyBoundsMs.length),
    };
    slices.push(slice);
    return slice;
  }

  return {
    add: (nowMs, result, latencyMs) => {
      const slice = sliceAt(nowMs);
      slice[result] += 1;
      if (latencyMs === undefined) return;
      const found = latencyBoundsMs.findIndex((boundMs) => latencyMs <= boundMs);
      const at = found === -1 ? latencyBoundsMs.length - 1 : found;
      slice.latency[at] = (slice.latency[at] ?? 0) + 1;
    },
    totals: (nowMs) => {
      const all = current(nowMs);
      const sum = (of: (slice: Slice) => number): number => all.reduce((total, slice) => total + of(slice), 0);
      const latency = latencyBoundsMs.map((_, at) => sum((slice) => slice.latency[at] ?? 0));
      return {
        succeeded: sum((slice) => slice.succeeded),
        failed: sum((slice) => slice.failed),
        refused: sum((slice) => slice.refused),
        latency: latency.slice(0, latency.findLastIndex((count) => count > 0) + 1),
      };
    },
    isEmpty: (nowMs) => current(nowMs).length === 0,
  };
}
