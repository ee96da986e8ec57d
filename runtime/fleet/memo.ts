/**
 * Caches the results of asynchronous work for a fixed time. Concurrent callers with the same key share one computation.
 */

import type { Clock } from '../engine/types.ts';

export interface Memo<T> {
  /** Returns the cached value or calls `make`. Failures are not cached. */
  get(key: string, make: () => Promise<T>): Promise<T>;
  has(key: string): boolean;
}

/** The cache has no size limit, so the caller must limit how many keys it uses within `ttlMs`. */
export function createMemo<T>(clock: Pick<Clock, 'monotonicMs'>, ttlMs: number): Memo<T> {
  const making = new Map<string, Promise<T>>();
  /** The finished results, oldest first. */
  const kept = new Map<string, { readonly value: Promise<T>; readonly untilMs: number }>();

  function find(key: string): Promise<T> | undefined {
    for (const [oldest, { untilMs }] of kept) {
      if (clock.monotonicMs() < untilMs) break;
      kept.delete(oldest);
    }
    return making.get(key) ?? kept.get(key)?.value;
  }

  function begin(key: string, make: () => Promise<T>): Promise<T> {
    const value: Promise<T> = make()
      .then((made) => {
        kept.set(key, { value, untilMs: clock.monotonicMs() + ttlMs });
        return made;
      })
      .finally(() => making.delete(key));
    making.set(key, value);
    return value;
  }

  return { get: (key, make) => find(key) ?? begin(key, make), has: (key) => find(key) !== undefined };
}
