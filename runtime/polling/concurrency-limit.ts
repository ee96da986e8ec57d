/**
 * Limits the poller's concurrent requests in such a way that neither slow pods nor a namespace with many pods delay the
 * others.
 */

import { createFairQueue } from '../encoding/fair-queue.ts';
import type { Clock } from './types.ts';

export interface Requester {
  readonly namespace: string;
  /** The target's previous poll was slow, hung or hit a size limit. */
  readonly isSlow: boolean;
  /** The target's previous poll succeeded. */
  readonly isAnswering: boolean;
}

/** Runs `request`, which must not reject, once a slot is free. Resolves to undefined if `signal` aborts first. */
export type ConcurrencyLimit = <T>(
  requester: Requester,
  signal: AbortSignal,
  request: (abort: AbortController) => Promise<T>,
) => Promise<T | undefined>;

/**
 * Slow requesters share a quarter of the slots, and those that answer take turns with those that do not. Namespaces
 * take turns for the other slots. A request that takes longer than `quickMs` moves to a slow slot. If none is free, it
 * is aborted and queued for one.
 */
export function createConcurrencyLimit(limit: number, quickMs: number, time: Clock): ConcurrencyLimit {
  const slowSlots = Math.max(1, Math.floor(limit / 4));
  const quick = createPool(Math.max(1, limit - slowSlots));
  const slow = createPool(slowSlots);

  const run: ConcurrencyLimit = async (requester, signal, request) => {
    const takeSlow = (): Slot => slow.take(requester.isAnswering ? 'answering' : 'silent');
    const abort = new AbortController();
    let slot = requester.isSlow ? takeSlow() : quick.take(requester.namespace);
    let isEvicted = false;
    const cancel = (): void => {
      abort.abort();
      slot.release();
    };
    const demote = (): void => {
      isEvicted = slow.isFull();
      if (isEvicted) return cancel();
      slot.release();
      slot = takeSlow();
    };
    signal.addEventListener('abort', cancel);
    await slot.ready;
    if (signal.aborted) return undefined;
    const cancelDemotion = requester.isSlow ? undefined : time.after(quickMs, demote);
    const result = await request(abort);
    cancelDemotion?.();
    slot.release();
    signal.removeEventListener('abort', cancel);
    return isEvicted && !signal.aborted ? run({ ...requester, isSlow: true }, signal, request) : result;
  };
  return run;
}

interface Slot {
  /** Resolves when the slot is granted, or released before that. */
  readonly ready: Promise<void>;
  /** Frees the slot, or stops waiting for it. It may be called more than once. */
  release(): void;
}

/** A semaphore that serves groups round-robin, and each group in order of arrival. */
function createPool(size: number) {
  // A slot is identified by the function that grants it.
  const granted = new Set<() => void>();
  const waiting = createFairQueue<() => void>();
  const isFull = (): boolean => granted.size >= size;

  function grantFreeSlots(): void {
    for (let grant = waiting.peek(); grant !== undefined && !isFull(); grant = waiting.peek()) {
      waiting.take(grant);
      granted.add(grant);
      grant();
    }
  }

  function take(group: string): Slot {
    const { promise: ready, resolve: grant } = Promise.withResolvers<void>();
    waiting.add(group, grant);
    grantFreeSlots();
    const release = (): void => {
      waiting.delete(grant);
      granted.delete(grant);
      grant();
      grantFreeSlots();
    };
    return { ready, release };
  }

  return { take, isFull };
}
