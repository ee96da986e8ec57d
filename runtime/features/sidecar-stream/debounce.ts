/**
 * Debounces work on a set of items. Marked items are refreshed once no mark has come for 50 ms, and at the latest 200
 * ms after the first mark, so that a burst of changes rebuilds each pod's documents only once.
 */

import type { Clock } from '../../engine/types.ts';

export interface DebouncerOptions<T> {
  readonly clock: Clock;
  /** `sinceMs` is the monotonic time at which the item was first marked. */
  readonly refresh: (item: T, sinceMs: number) => void;
  /** Called when all marked items have been refreshed. */
  readonly done: () => void;
}

export interface Debouncer<T> {
  /** Schedules the items for a refresh. `done` is called afterwards even if `items` is empty. */
  readonly mark: (items: Iterable<T>) => void;
  stop(): void;
}

const quietMs = 50;
const maxWaitMs = 200;
/** The work yields to the event loop after this many items. */
const maxItemsPerTurn = 256;

export function createDebouncer<T>({ clock, refresh, done }: DebouncerOptions<T>): Debouncer<T> {
  const marked = new Map<T, number>();
  let firstMs: number | undefined;
  let isWorking = false;
  let cancel = (): void => {};

  function work(): void {
    firstMs = undefined;
    let count = 0;
    for (const [item, sinceMs] of marked) {
      if (count === maxItemsPerTurn) break;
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
      cancel = clock.after(Math.min(quietMs, firstMs + maxWaitMs - nowMs), work);
    },
    stop: () => cancel(),
  };
}
