/** Tracks our writes until the cache reflects them, so that a reconcile on stale data never repeats one. */

import type { Clock } from '../../process/clock.ts';
import type { Cache } from '../cache/cache.ts';
import type { Kind, ObjectKey } from '../types.ts';

/** One write that succeeded. */
export interface Written {
  readonly kind: Kind;
  readonly key: ObjectKey;
  readonly uid?: string | undefined;
  /** The resourceVersion in the API server's response. It is absent if the write deleted the object. */
  readonly resourceVersion?: string | undefined;
}

export interface Expectations {
  wrote(key: string, write: Written): void;
  /**
   * Whether the cache may not yet reflect a write made for this key. It returns false five seconds after the write at
   * the latest.
   */
  isBehind(key: string): boolean;
  forget(key: string): void;
}

/** An object that is missing from the cache may never match its selectors, so wait for it only briefly. */
const appearanceMs = 300;
const longestMs = 5_000;

export function createExpectations(cache: Pick<Cache, 'peek' | 'watches'>, clock: Clock): Expectations {
  const pending = new Map<string, readonly (Written & { readonly at: number })[]>();
  const isOpen = (write: Written & { readonly at: number }): boolean => {
    const age = clock.monotonicMs() - write.at;
    if (age > longestMs) return false;
    const seen = cache.peek(write.kind, write.key)?.object.metadata;
    if (write.resourceVersion === undefined) {
      return seen !== undefined && seen.uid === write.uid && seen.deletionTimestamp === undefined;
    }
    if (seen === undefined) return age < appearanceMs && cache.watches(write.kind);
    return seen.uid === write.uid && !isAtLeast(seen.resourceVersion ?? '', write.resourceVersion);
  };
  return {
    wrote: (key, write) => {
      pending.set(key, [...(pending.get(key) ?? []), { ...write, at: clock.monotonicMs() }]);
    },
    isBehind: (key) => {
      const open = (pending.get(key) ?? []).filter(isOpen);
      if (open.length === 0) pending.delete(key);
      else pending.set(key, open);
      return open.length > 0;
    },
    forget: (key) => void pending.delete(key),
  };
}

/** Whether resourceVersion `a` is `b` or newer. Versions that are not integers are compared for equality only. */
export function isAtLeast(a: string, b: string): boolean {
  if (a === b) return true;
  const isNumber = /^[1-9]\d*$/;
  if (!isNumber.test(a) || !isNumber.test(b)) return false;
  return a.length === b.length ? a > b : a.length > b.length;
}
