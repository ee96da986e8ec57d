/**
 * Limits the building of fleet views to a quarter of a CPU core, so that admission requests are not delayed. Views are
 * built one at a time, with pauses.
 */

import type { Clock } from '../engine/types.ts';

export interface CpuThrottle {
  run<T>(work: () => Promise<T>): Promise<T>;
  /** Pauses if enough work has been done since the last pause. `work` should call it between its steps. */
  readonly yieldCpu: () => Promise<void>;
}

const maxWorkMs = 2;
const pauseFactor = 3;
/** Caps the pause, so that the time during which the process was stalled does not count as work. */
const maxPauseMs = 500;

export function createCpuThrottle(clock: Pick<Clock, 'monotonicMs' | 'after'>): CpuThrottle {
  let last: Promise<unknown> = Promise.resolve();
  let beganMs = 0;
  /** The time worked since the last pause, excluding the current step. */
  let workedMs = 0;

  async function yieldCpu(): Promise<void> {
    workedMs += clock.monotonicMs() - beganMs;
    if (workedMs >= maxWorkMs) {
      const pauseMs = Math.min(maxPauseMs, pauseFactor * workedMs);
      await new Promise<void>((resolve) => void clock.after(pauseMs, resolve));
      workedMs = 0;
    }
    beganMs = clock.monotonicMs();
  }

  return {
    yieldCpu,
    run: (work) => {
      const done = last.then(() => {
        beganMs = clock.monotonicMs();
        return work();
      });
      last = done.then(yieldCpu, yieldCpu);
      return done;
    },
  };
}
