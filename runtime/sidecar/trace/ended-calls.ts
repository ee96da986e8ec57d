/**
 * Remembers inbound calls for ten minutes after they end, by token or request id, because an agent may keep working
 * after it has responded. Memory grows with the number of keys and not with the number of calls.
 */

import type { SpanContext } from './traceparent.ts';

/** An inbound call that was allowed, and so may cause outbound calls. */
export interface Cause {
  readonly context: SpanContext;
  /** The trace id in the caller's `traceparent`, which may differ from that of the sidecar's span. */
  readonly callerTraceId?: string | undefined;
  readonly requestId: string;
  readonly tokenDigest: string | undefined;
  /** All times in this file are monotonic. */
  readonly begunMs: number;
}

/** The ended calls with one key. */
interface Ended {
  /** The latest `maxLinks` calls, oldest first. */
  readonly newest: Cause[];
  /** Whether all calls with this key, including those dropped from `newest`, belong to one trace. */
  isOneTrace: boolean;
  untilMs: number;
}

/** How long a key is remembered after its last call has ended. */
export const rememberedMs = 10 * 60_000;

export const maxLinks = 8;

export type EndedCalls = ReturnType<typeof createEndedCalls>;

/**
 * Keeps two generations of up to `maxKeys` keys each. When the young generation is full, the old one is discarded as a
 * whole.
 */
export function createEndedCalls(maxKeys = 1_000) {
  let young = { keys: new Map<string, Ended>(), untilMs: 0 };
  let old = { keys: new Map<string, Ended>(), untilMs: 0 };
  let incompleteUntilMs = 0;

  function get(key: string, nowMs: number): Ended | undefined {
    const ended = young.keys.get(key) ?? old.keys.get(key);
    return ended !== undefined && ended.untilMs > nowMs ? ended : undefined;
  }

  function keep(key: string, ended: Ended): void {
    old.keys.delete(key);
    young.keys.set(key, ended);
    young.untilMs = ended.untilMs;
    if (young.keys.size < maxKeys) return;
    if (old.keys.size > 0) incompleteUntilMs = old.untilMs;
    old = young;
    young = { keys: new Map(), untilMs: 0 };
  }

  return {
    get,
    /** Returns false if a key that should still be remembered may have been discarded for lack of room. */
    isComplete: (nowMs: number): boolean => nowMs >= incompleteUntilMs,
    add: (key: string, cause: Cause, nowMs: number): void => {
      const untilMs = nowMs + rememberedMs;
      const ended = get(key, nowMs);
      if (ended === undefined) return keep(key, { newest: [cause], isOneTrace: true, untilMs });
      ended.isOneTrace &&= ended.newest[0]?.context.traceId === cause.context.traceId;
      ended.untilMs = untilMs;
      if (ended.newest.push(cause) > maxLinks) ended.newest.shift();
      keep(key, ended);
    },
  };
}
