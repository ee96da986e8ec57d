/** Collects what changes have touched, and works it off once they have come to rest. */

import type { Clock } from '../../engine/types.ts';

export interface MarksOptions<T> {
  readonly clock: Clock;
  /** `sinceMs`: the monotonic time of the item's first mark. */
  readonly refresh: (item: T, sinceMs: number) => void;
  /** Every mark has been worked off. */
  readonly done: () => void;
}

export interface Marks<T> {
  /** `done` follows also if there are no items. */
  readonly mark: (items: Iterable<T>) => void;
  stop(): void;
}

const quietMs = 50;
const longestWaitMs = 200;
/** Then the event loop is given back. */
const itemsInOneTurn = 256;

export function createMarks<T>({ clock, refresh, done }: MarksOptions<T>): Marks<T> {
  const marked = new Map<T, number>();
  let firstMs: number | undefined;
  let isWorking = false;
  let cancel = (): void => {};

  function work(): void {
    firstMs = undefined;
    let count = 0;
    for (const [item, sinceMs] of marked) {
      if (count === itemsInOneTurn) break;
      marked.delete(item);
      refresh(item, sinceMs);
      count += 1;
    }
    isWorking = marked.size > 0;
    if (isWorking) cancel = clock.after(0, work);
    else done();
  }

  return {
    mark: (items) => {
      const nowMs = clock.monotonicMs();
      for (const item of items) if (!marked.has(item)) marked.set(item, nowMs);
      if (isWorking) return;
      firstMs ??= nowMs;
      cancel();
      cancel = clock.after(Math.min(quietMs, firstMs + longestWaitMs - nowMs), work);
    },
    stop: () => cancel(),
  };
}
