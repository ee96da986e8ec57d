/**
 * Limits the building of fleet views to a quarter of a CPU core, so that admission requests are not delayed. Views are
 * built one at a time, with pauses.
 */

import type { Clock } from '../engine/types.ts';

export interface Turns {
  take<T>(work: () => Promise<T>): Promise<T>;
  /** Pauses if enough work has been done since the last pause. `work` should call it between its steps. */
  readonly breathe: () => Promise<void>;
}

const longestWorkMs = 2;
const restFactor = 3;
/** Caps the pause, so that the time during which the process was stalled does not count as work. */
const longestRestMs = 500;

export function createTurns(clock: Pick<Clock, 'monotonicMs' | 'after'>): Turns {
  let last: Promise<unknown> = Promise.resolve();
  let beganMs = 0;
  /** The time worked since the last pause, excluding the current step. */
  let workedMs = 0;

  async function breathe(): Promise<void> {
    workedMs += clock.monotonicMs() - beganMs;
    if (workedMs >= longestWorkMs) {
      const restMs = Math.min(longestRestMs, restFactor * workedMs);
      await new Promise<void>((resolve) => void clock.after(restMs, resolve));
      workedMs = 0;
    }
    beganMs = clock.monotonicMs();
  }

  return {
    breathe,
    take: (work) => {
      const done = last.then(() => {
        beganMs = clock.monotonicMs();
        return work();
      });
      last = done.then(breathe, breathe);
      return done;
    },
  };
}
