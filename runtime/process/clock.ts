/** An injectable clock: wall time for timestamps, monotonic time for durations. */

export interface Clock {
  /** Returns the wall time, which may jump in either direction. */
  now(): Date;
  /** Returns milliseconds since an arbitrary start. The value never decreases. */
  monotonicMs(): number;
  /** Calls `fn` once after `ms` and returns the cancel function. The timer keeps the process alive. */
  after(ms: number, fn: () => void): () => void;
}

/** `setTimeout` fires immediately if it is given a longer delay. */
const longestTimerMs = 2 ** 31 - 1;

export const systemClock: Clock = {
  now: () => new Date(),
  monotonicMs: () => performance.now(),
  after: (ms, fn) => {
    const timer = setTimeout(fn, Math.min(Math.max(ms, 0), longestTimerMs));
    return () => clearTimeout(timer);
  },
};

/** Resolves after `ms`, or as soon as `signal` is aborted. It never rejects, so the caller must check the signal. */
export function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      cancel();
      signal.removeEventListener('abort', end);
      resolve();
    };
    const cancel = clock.after(ms, end);
    signal.addEventListener('abort', end, { once: true });
  });
}
