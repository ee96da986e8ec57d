/** Waits until a controller's watches are synced and recent enough, and explains which are not. */

import { untilAborted } from '../../process/until-aborted.ts';
import type { Cache } from '../cache/cache.ts';
import type { Controller, Watch } from '../types.ts';

export interface CacheSync {
  /** All watches of the controller, without duplicates. */
  readonly watches: readonly Watch[];
  /** Resolves when every watch can be skipped or has a complete list that began at monotonic time `sinceMs` or later, or when `signal` aborts. */
  fresh(sinceMs: number, signal: AbortSignal): Promise<void>;
  /** Names the unsynced watches with their reasons; undefined if there are none. */
  missing(): string | undefined;
  /** Like `missing`, but only the watches that block the controller. */
  needed(): string | undefined;
  /** Names the watches that have no list from `sinceMs` or later; undefined if there are none. */
  old(sinceMs: number): string | undefined;
  /** Whether the API server refuses a required watch. */
  readonly isRefused: boolean;
}

/** Creating the object starts no watch. The watches start when its methods are first called. */
export function createCacheSync(
  controller: Pick<Controller, 'primary' | 'reads' | 'triggers' | 'optional' | 'hints'>,
  cache: Cache,
): CacheSync {
  const { primary, reads = [], triggers } = controller;
  const watches = [...new Set<Watch>([primary, ...reads, ...triggers.map(({ watch }) => watch)])];
  const optional = new Set<Watch>(controller.optional);
  const hints = new Set<Watch>(controller.hints);
  /** An optional watch is skipped only if every namespace refuses it. */
  const isSkipped = (watch: Watch): boolean =>
    (optional.has(watch) && cache.isRefused(watch)) || (hints.has(watch) && cache.state(watch).reason !== undefined);
  const describe = (isMeant: (watch: Watch) => boolean, otherwise?: string) =>
    describeWatches(cache, watches.filter(isMeant), otherwise);
  const freshOrSkipped = async (watch: Watch, sinceMs: number, signal: AbortSignal): Promise<void> => {
    const fresh = cache.fresh(watch, sinceMs);
    if (isSkipped(watch)) return;
    const skipped = Promise.withResolvers<void>();
    const unsubscribe = cache.onState(
      ({ id }) => id === watch.id && !signal.aborted && isSkipped(watch) && skipped.resolve(),
    );
    await untilAborted(Promise.race([fresh, skipped.promise]), signal);
    unsubscribe();
  };
  return {
    watches,
    fresh: async (sinceMs, signal) => {
      await Promise.all(watches.map((watch) => freshOrSkipped(watch, sinceMs, signal)));
    },
    missing: () => describe((watch) => cache.state(watch).phase !== 'synced'),
    needed: () => describe((watch) => !cache.isFresh(watch, -Infinity) && !isSkipped(watch)),
    old: (sinceMs) =>
      describe(
        (watch) => !cache.isFresh(watch, sinceMs),
        'it has not completed a list since this replica became the leader',
      ),
    get isRefused() {
      return watches.some((watch) => cache.isRefused(watch) && !isSkipped(watch));
    },
  };
}

/** Names the watches with their reasons; undefined if there are none. */
export function describeWatches(cache: Cache, watches: readonly Watch[], otherwise = 'its first list is not complete') {
  if (watches.length === 0) return undefined;
  return watches.map((watch) => `watch ${watch.id}: ${cache.state(watch).reason ?? otherwise}`).join('; ');
}
