/** Runs the making of views one after another, with rests, so that it takes a quarter of a core at most and admissions come between. */

import type { Clock } from '../engine/types.ts';

export interface Turns {
  take<T>(work: () => Promise<T>): Promise<T>;
  /** For `work` to call between its parts. */
  readonly breathe: () => Promise<void>;
}

const longestWorkMs = 2;
const restFactor = 3;
/** What looks like longer work is a stalled machine. */
const longestRestMs = 500;

export function createTurns(clock: Pick<Clock, 'monotonicMs' | 'after'>): Turns {
  let last: Promise<unknown> = Promise.resolve();
  let beganMs = 0;
  /** Since the last rest, without the part that runs. */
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
