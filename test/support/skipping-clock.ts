/** A clock that runs like the real one, and that a test can put forward. */

import { type Clock, systemClock } from '../../runtime/process/clock.ts';

export interface SkippingClock extends Clock {
  /** Timers that become due fire at once, earliest first. */
  skip(ms: number): void;
}

export function skippingClock(): SkippingClock {
  let skippedMs = 0;
  const timers = new Set<{ readonly atMs: number; readonly arm: () => void }>();
  const monotonicMs = () => systemClock.monotonicMs() + skippedMs;
  return {
    monotonicMs,
    now: () => new Date(Date.now() + skippedMs),
    after: (ms, fn) => {
      let cancel = (): void => {};
      const timer = {
        atMs: monotonicMs() + ms,
        arm: () => {
          cancel();
          cancel = systemClock.after(timer.atMs - monotonicMs() + 1, () => timers.delete(timer) && fn());
        },
      };
      timers.add(timer);
      timer.arm();
      return () => void (timers.delete(timer) && cancel());
    },
    skip: (ms) => {
      skippedMs += ms;
      for (const timer of [...timers].sort((a, b) => a.atMs - b.atMs)) timer.arm();
    },
  };
}
