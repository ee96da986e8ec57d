/**
 * Tracks forwarded calls until Envoy reports their end, so that their span and outcome can be recorded. Each call has a
 * key that only the processor and Envoy know.
 */

import type { CallEndListener, CallEnds } from '../envoy/call-ends.ts';

export interface ActiveCalls extends CallEnds {
  /**
   * Starts tracking a call, and returns the key to give to Envoy. `bytes` is the size of the request's headers, which
   * the listener may keep in memory.
   */
  add(endListener: CallEndListener, bytes: number): string;
}

export interface ActiveCallLimits {
  readonly calls: number;
  readonly bytes: number;
}

/**
 * Envoy never reports the end of a call whose client disconnected while the processor's response was in transit. To
 * bound memory, the oldest calls are dropped when a limit is exceeded.
 */
export function createActiveCalls(limits: ActiveCallLimits = { calls: 10_000, bytes: 8 * 1024 * 1024 }): ActiveCalls {
  const calls = new Map<string, { readonly endListener: CallEndListener; readonly bytes: number }>();
  let added = 0;
  let heldBytes = 0;

  function take(key: string): CallEndListener | undefined {
    const call = calls.get(key);
    if (call === undefined) return undefined;
    calls.delete(key);
    heldBytes -= call.bytes;
    return call.endListener;
  }

  const isOverfull = (): boolean => calls.size > limits.calls || heldBytes > limits.bytes;

  return {
    add: (endListener, bytes) => {
      added += 1;
      const key = added.toString(36);
      calls.set(key, { endListener, bytes });
      heldBytes += bytes;
      while (isOverfull()) take(calls.keys().next().value ?? '')?.lost();
      return key;
    },
    ended: (key, end) => take(key)?.ended(end),
    allEnded: () => {
      for (const key of calls.keys()) take(key)?.cut();
    },
  };
}
