/** Shares the making of a value among all who ask for it, and keeps it for a while. */

import type { Clock } from '../engine/types.ts';

export interface Memo<T> {
  /** A failure is not kept. */
  get(key: string, make: () => Promise<T>): Promise<T>;
  has(key: string): boolean;
}

/** The caller bounds how many keys come in `keptMs`. */
export function createMemo<T>(clock: Pick<Clock, 'monotonicMs'>, keptMs: number): Memo<T> {
  const making = new Map<string, Promise<T>>();
  /** The oldest first. */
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
        kept.set(key, { value, untilMs: clock.monotonicMs() + keptMs });
        return made;
      })
      .finally(() => making.delete(key));
    making.set(key, value);
    return value;
  }

  return { get: (key, make) => find(key) ?? begin(key, make), has: (key) => find(key) !== undefined };
}
