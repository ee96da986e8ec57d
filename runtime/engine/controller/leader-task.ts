/**
 * Runs a `LeaderTask` on the leader. The task starts once its watches have listed again, so that it sees everything
 * that the previous leader wrote.
 */

import type { Cache } from '../cache/cache.ts';
import type { LeaderTask, Log } from '../types.ts';
import { createCacheSync } from './cache-sync.ts';

export interface TaskOptions {
  readonly cache: Cache;
  readonly log: Log;
  readonly isLeading: () => boolean;
  /** Aborted when the lease is lost. */
  readonly signal: AbortSignal;
}

export function manageTask(task: LeaderTask, { cache, log, isLeading, signal }: TaskOptions) {
  const [primary, ...reads] = task.reads;
  const sync = createCacheSync({ primary, reads, triggers: [], optional: task.optional }, cache);
  let stop: (() => void) | undefined;
  let isEnded = false;
  return {
    watches: sync.watches,
    /** The task may only use lists that began at monotonic time `sinceMs` or later. */
    begin: async (sinceMs: number): Promise<void> => {
      const why = sync.needed();
      if (why !== undefined) log.warn('task waits', { task: task.name, reason: why });
      await sync.fresh(sinceMs, signal);
      if (isEnded) return;
      stop ??= task.start({
        reader: cache,
        subscribe: (watch, listener) => cache.subscribe(watch, listener),
        onWatchState: (listener) => cache.onState(listener),
        isLeading,
      });
    },
    end: (): void => {
      if (!isEnded) stop?.();
      isEnded = true;
    },
  };
}
