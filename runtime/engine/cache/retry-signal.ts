/** Wakes watches from their back-off when the API server or a missing kind becomes available. */

import { type Clock, pause } from '../../process/clock.ts';

/** `answered` means that another watch has connected. `there` means that a missing kind has probably been installed. */
export type Announcement = 'answered' | 'there';

export interface RetrySignal {
  announce(what: Announcement): void;
  /** Waits `ms`, or until the next announcement plus up to a second of jitter. Resolves to that announcement. */
  pause(ms: number, signal: AbortSignal): Promise<Announcement | undefined>;
}

export function createRetrySignal(clock: Clock, random: () => number): RetrySignal {
  const waiting = new Set<(what: Announcement) => void>();
  return {
    announce: (what) => {
      for (const wake of waiting) wake(what);
    },
    pause: async (ms, signal) => {
      const woken = new AbortController();
      let announced: Announcement | undefined;
      const end = (what: Announcement): void => {
        if (announced !== 'there') announced = what;
        woken.abort();
      };
      waiting.add(end);
      const begun = clock.monotonicMs();
      await pause(clock, ms, AbortSignal.any([woken.signal, signal]));
      const leftMs = ms - (clock.monotonicMs() - begun);
      if (leftMs > 0 && !signal.aborted) await pause(clock, Math.min(leftMs, 1_000 * random()), signal);
      waiting.delete(end);
      return announced;
    },
  };
}
