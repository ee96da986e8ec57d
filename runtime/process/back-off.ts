/** Computes the delays of exponential back-off with jitter. */

export interface BackOff {
  readonly baseMs: number;
  readonly capMs: number;
  /** The random fraction of the delay, from 0 to 1. The result lies in `[delay × (1 − jitter), delay]`. */
  readonly jitter: number;
}

/** The back-off of watches. Its large jitter keeps many watches from reconnecting at the same moment. */
export const watchBackOff: BackOff = { baseMs: 800, capMs: 30_000, jitter: 0.5 };

/** The back-off of one key in a work queue. */
export const keyBackOff: BackOff = { baseMs: 5, capMs: 300_000, jitter: 0.2 };

/** The delay before retry `attempt` (0 is the first), in milliseconds. `random` is uniform in [0, 1). */
export function delayMs(backOff: BackOff, attempt: number, random: () => number): number {
  const full = Math.min(backOff.baseMs * 2 ** Math.min(attempt, 30), backOff.capMs);
  return full * (1 - backOff.jitter * random());
}
