/** A clock that stands still until the test advances it. */

import type { Clock } from '../../runtime/process/clock.ts';

export interface FakeClock extends Clock {
  /** Moves time forward. Timers that become due fire in order, and the promises that they start get a chance to run. */
  advance(ms: number): Promise<void>;
  /** Time passes and no timer fires, as in a stalled event loop. */
  stall(ms: number): void;
  /** Sets the wall clock alone. */
  jump(ms: number): void;
  readonly timers: number;
}

export function fakeClock(start = new Date('2026-01-02T03:04:05.678Z')): FakeClock {
  let nowMs = 0;
  let offsetMs = start.getTime();
  /** Sorted: the next to fire is last. */
  const timers: { readonly at: number; readonly fn: () => void }[] = [];
  const turn = async (): Promise<void> => {
    for (let i = 0; i < 20; i += 1) await Promise.resolve();
  };
  return {
    now: () => new Date(offsetMs + nowMs),
    monotonicMs: () => nowMs,
    after: (ms, fn) => {
      const timer = { at: nowMs + Math.max(0, ms), fn };
      timers.splice(countLater(timers, timer.at), 0, timer);
      return () => {
        const index = timers.indexOf(timer, countLater(timers, timer.at));
        if (index >= 0) timers.splice(index, 1);
      };
    },
    advance: async (ms) => {
      const end = nowMs + ms;
      await turn();
      for (;;) {
        const due = timers.at(-1);
        if (due === undefined || due.at > end) break;
        timers.pop();
        nowMs = Math.max(nowMs, due.at);
        due.fn();
        await turn();
      }
      nowMs = end;
      await turn();
    },
    stall: (ms) => void (nowMs += ms),
    jump: (ms) => void (offsetMs += ms),
    get timers() {
      return timers.length;
    },
  };
}

/** How many of the sorted timers are due after `at`. Tests of the poller set thousands, hence a binary search. */
function countLater(timers: readonly { readonly at: number }[], at: number): number {
  let low = 0;
  for (let high = timers.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if ((timers[middle]?.at ?? at) > at) low = middle + 1;
    else high = middle;
  }
  return low;
}
