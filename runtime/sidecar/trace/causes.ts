/**
 * Finds the inbound call that caused an outbound call, so that both spans end up in one trace. It matches by trace
 * context, then by request id, then by the caller's token. If several inbound calls could be the cause, it names none
 * of them as the parent.
 */

import { type Cause, createEndedCalls, type EndedCalls, maxLinks, rememberedMs } from './ended-calls.ts';
import type { SpanContext } from './traceparent.ts';

/** The values of an outbound call by which it can be matched. */
export interface Clues {
  /** The `traceparent` that the application sent. */
  readonly context: SpanContext | undefined;
  /** Whether the collector also gets the application's spans, so that `context` can be used as a parent. */
  readonly isContextExported: boolean;
  readonly requestId: string | undefined;
  readonly tokenDigest: string | undefined;
  readonly begunMs: number;
}

/**
 * The ways in which a call can be joined to a trace. `context`, `request-id` and `token` name the value that matched.
 * With `trace`, several calls of one trace had the token, so the trace is known but the parent is not. With `links`,
 * the trace is uncertain too, and the candidates are only linked.
 */
export const joins = ['context', 'request-id', 'token', 'trace', 'links', 'none'] as const;

/** Where a call belongs in a trace, and how that was found. */
export interface Join {
  readonly by: (typeof joins)[number];
  readonly parent?: SpanContext;
  /** Any span of the trace that the call belongs to. Undefined if the call starts a new trace. */
  readonly trace?: SpanContext | undefined;
  /** No inbound call is known for `trace`, so no caller or sidecar has made a sampling decision for it. */
  readonly isBegunByApplication?: boolean;
  /** The inbound calls that may have caused this call, and the application's span if that is in another trace. */
  readonly links?: readonly SpanContext[];
  /** The request id of the inbound call that this call serves, if that is certain. */
  readonly requestId?: string | undefined;
}

interface Candidates {
  /** The calls, oldest first. Of the calls that have ended, only the latest are included. */
  readonly calls: readonly Cause[];
  readonly isOneTrace: boolean;
  /** False if a call that could be a candidate may have been forgotten. */
  readonly isComplete: boolean;
}

export type Causes = ReturnType<typeof createCauses>;

/** `maxKeys` is passed to `createEndedCalls`, for the tokens and for the request ids. */
export function createCauses(maxKeys?: number) {
  const byToken = { inFlight: createIndex(), ended: createEndedCalls(maxKeys) };
  const byRequestId = { inFlight: createIndex(), ended: createEndedCalls(maxKeys) };
  const byTrace = createIndex();
  /**
   * The agent has made an outbound call after it answered the inbound one, as A2A tasks do. From then on, ended calls
   * are always candidates.
   */
  let continuesAfterReply = false;
  let lostUntilMs = 0;

  function candidates(by: { inFlight: Index; ended: EndedCalls }, key: string, atMs: number): Candidates {
    const inFlight = by.inFlight.get(key).filter(({ begunMs }) => begunMs <= atMs);
    const includesEnded = continuesAfterReply || inFlight.length === 0;
    const ended = includesEnded ? by.ended.get(key, atMs) : undefined;
    if (ended !== undefined && inFlight.length === 0) continuesAfterReply = true;
    const calls = ended === undefined ? inFlight : [...ended.newest, ...inFlight];
    return {
      calls,
      isOneTrace: ended?.isOneTrace !== false && sharedValue(calls, ({ context }) => context.traceId) !== undefined,
      isComplete: atMs >= lostUntilMs && (!includesEnded || by.ended.isComplete(atMs)),
    };
  }

  function end(cause: Cause, nowMs: number): void {
    byTrace.remove(traceSeenIn(cause), cause);
    byRequestId.inFlight.remove(cause.requestId, cause);
    byRequestId.ended.add(cause.requestId, cause, nowMs);
    if (cause.tokenDigest === undefined) return;
    byToken.inFlight.remove(cause.tokenDigest, cause);
    byToken.ended.add(cause.tokenDigest, cause, nowMs);
  }

  function findCall({ context, requestId, tokenDigest, begunMs }: Clues): Join {
    const served = context === undefined ? [] : byTrace.get(context.traceId);
    const [first] = served;
    if (first !== undefined && served.length === 1) return childOf(first, 'context');
    if (first !== undefined && sharedValue(served, (cause) => cause.context.traceId) !== undefined) {
      return { by: 'context', trace: first.context, requestId: sharedValue(served, (cause) => cause.requestId) };
    }
    const [named, other] = requestId === undefined ? [] : candidates(byRequestId, requestId, begunMs).calls;
    if (named !== undefined && other === undefined) return childOf(named, 'request-id');
    return tokenDigest === undefined ? { by: 'none' } : joinOf(candidates(byToken, tokenDigest, begunMs));
  }

  return {
    begin: (cause: Cause): void => {
      byTrace.add(traceSeenIn(cause), cause);
      byRequestId.inFlight.add(cause.requestId, cause);
      if (cause.tokenDigest !== undefined) byToken.inFlight.add(cause.tokenDigest, cause);
    },
    end,
    /**
     * Stops tracking a call whose end was never reported. Since it may still be in flight, matches by token are
     * uncertain for a while.
     */
    lose: (cause: Cause, nowMs: number): void => {
      end(cause, nowMs);
      lostUntilMs = nowMs + rememberedMs;
    },
    find: (clues: Clues): Join => withContext(findCall(clues), clues),
  };
}

/** Returns the id of the trace that the application continues while it serves the call. */
function traceSeenIn({ callerTraceId, context }: Cause): string {
  return callerTraceId ?? context.traceId;
}

/**
 * Combines the match with the application's own `traceparent`. To keep the sidecars' trace free of gaps, the
 * application's span becomes the parent only if the collector receives it or if there is no other parent.
 */
function withContext(call: Join, { context, isContextExported }: Clues): Join {
  if (context === undefined) return call;
  const { trace, requestId } = call;
  if (trace === undefined) return { by: 'context', parent: context, trace: context, isBegunByApplication: true };
  if (trace.traceId !== context.traceId) return { ...call, links: [...(call.links ?? []), context] };
  return isContextExported || call.parent === undefined ? { by: 'context', parent: context, trace, requestId } : call;
}

function joinOf({ calls, isOneTrace, isComplete }: Candidates): Join {
  const [first] = calls;
  if (first === undefined) return { by: 'none' };
  if (isComplete && calls.length === 1) return childOf(first, 'token');
  const links = calls.slice(-maxLinks).map(({ context }) => context);
  if (!isComplete || !isOneTrace) return { by: 'links', links };
  return { by: 'trace', trace: first.context, links, requestId: sharedValue(calls, ({ requestId }) => requestId) };
}

function childOf({ context, requestId }: Cause, by: Join['by']): Join {
  return { by, parent: context, trace: context, requestId };
}

/** Returns the value that all of the calls share, or undefined if they differ. */
function sharedValue(calls: readonly Cause[], valueOf: (cause: Cause) => string): string | undefined {
  const value = calls[0] && valueOf(calls[0]);
  return calls.every((cause) => valueOf(cause) === value) ? value : undefined;
}

type Index = ReturnType<typeof createIndex>;

/** An index of the calls in flight by one of their keys. The calls of a key are ordered oldest first. */
function createIndex() {
  const calls = new Map<string, Cause[]>();
  return {
    get: (key: string): readonly Cause[] => calls.get(key) ?? [],
    add: (key: string, cause: Cause): void => {
      if (calls.get(key)?.push(cause) === undefined) calls.set(key, [cause]);
    },
    remove: (key: string, cause: Cause): void => {
      const same = calls.get(key) ?? [];
      if (same.length > 1) same.splice(same.indexOf(cause), 1);
      else calls.delete(key);
    },
  };
}
