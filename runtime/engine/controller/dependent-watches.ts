/** Starts and stops the watches that a controller needs only in some states of the cluster. */

import { keyOf } from '../../encoding/object-key.ts';
import type { Cache } from '../cache/cache.ts';
import type { Controller, ObjectKey, Watch } from '../types.ts';

/** Keeps `Controller.dependentWatches` running. Returns the stop function. */
export function followDependentWatches(
  { primary, dependentWatches }: Controller,
  cache: Cache,
  wake: (key: ObjectKey) => void,
): () => void {
  if (dependentWatches === undefined) return () => {};
  const running = new Map<Watch, () => void>();
  let isStopped = false;

  const keepOnly = (needed: readonly Watch[]): void => {
    for (const [watch, unsubscribe] of running) {
      if (needed.includes(watch)) continue;
      unsubscribe();
      cache.drop(watch);
      running.delete(watch);
    }
    for (const watch of needed) if (!running.has(watch)) running.set(watch, cache.subscribe(watch, changed));
  };
  /**
   * Updates the watches in a microtask, because this listener is called from inside the cache and by `subscribe`
   * itself.
   */
  const changed = (): void =>
    queueMicrotask(() => {
      if (isStopped) return;
      keepOnly(dependentWatches(cache));
      for (const object of cache.list(primary)) wake(keyOf(object));
    });

  const subscriptions = [
    cache.subscribe(primary, changed),
    cache.onState(({ id }) => [...running.keys()].some((watch) => watch.id === id) && changed()),
  ];
  return () => {
    isStopped = true;
    for (const unsubscribe of [...subscriptions, ...running.values()]) unsubscribe();
  };
}
