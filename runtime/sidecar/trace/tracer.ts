/**
 * The entry point of this folder. It assigns each decided call to a trace, sets the trace headers, and passes the
 * call's spans to the sink when the call ends. It never waits and never throws, so tracing cannot delay or fail a call.
 */

import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { RandomIds } from '../../process/random-ids.ts';
import type { Log } from '../../process/types.ts';
import { type Decision, isQuiet, type RequestHead, requestIdHeader } from '../decision.ts';
import type { CallEndListener } from '../envoy/call-ends.ts';
import type { ProxySettings } from '../settings.ts';
import { type ApplicationExports, watchApplicationExports } from './application-exports.ts';
import { type Described, describeCall } from './attributes.ts';
import { createCauses, type Join, joins } from './causes.ts';
import { isOff, sampleCall } from './sampling.ts';
import type { SpanSink } from './sink.ts';
import { cutSpans, type Draft, endedSpans, refusedSpans, type Span } from './span.ts';
import { type Stamp, sentRequestId, sidecarContextHeader, untraced } from './stamp.ts';
import { contextOf, type SpanContext, traceparentOf } from './traceparent.ts';

export interface TracerOptions {
  /** Returns the settings that are in effect. */
  readonly settings: () => Described & Pick<ProxySettings, 'trace'>;
  readonly sink: Pick<SpanSink, 'admit' | 'hasCollector' | 'add' | 'drop'>;
  readonly ids: RandomIds;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
}

export interface Tracer {
  /** `begunMs` is the monotonic time at which the processor received the request. */
  readonly stamp: (head: RequestHead, decision: Decision, begunMs: number) => Stamp;
}

export function createTracer(options: TracerOptions): Tracer {
  const fail = failureReporter(options);
  const exports = watchApplicationExports(() => options.settings().trace.endpoint);
  const parts = { ...options, causes: createCauses(), exports, countJoin: joinCounter(options.metrics), fail };
  return {
    stamp: (head, decision, begunMs) => {
      try {
        return stamp(parts, { head, decision, begunMs });
      } catch (error) {
        fail(error);
        return untraced(head, options.ids);
      }
    },
  };
}

function joinCounter(metrics: Metrics): (by: Join['by']) => void {
  const total = metrics.counter<'by'>({
    name: 'rossoctl_sidecar_trace_joins_total',
    help: 'Outgoing calls by what joined them to the call they serve: context, request-id, token, trace, links, none.',
    labels: ['by'],
  });
  for (const by of joins) total.inc({ by }, 0);
  return (by) => total.inc({ by });
}

/** Returns a function that counts a span as dropped and logs the error, at most once a minute. */
function failureReporter({ sink, clock, log }: TracerOptions): (error: unknown) => void {
  let silentUntilMs = 0;
  return (error) => {
    sink.drop();
    if (clock.monotonicMs() < silentUntilMs) return;
    silentUntilMs = clock.monotonicMs() + 60_000;
    log.error('a call could not be traced; the call itself was not affected', { error });
  };
}

interface Parts extends TracerOptions {
  readonly causes: ReturnType<typeof createCauses>;
  readonly fail: (error: unknown) => void;
  readonly exports: ApplicationExports;
  readonly countJoin: (by: Join['by']) => void;
}

interface Request {
  readonly head: RequestHead;
  readonly decision: Decision;
  readonly begunMs: number;
}

function stamp(parts: Parts, request: Request): Stamp {
  const { head, decision } = request;
  if (head.direction === 'outbound' && decision.kind === 'pass') parts.exports.notice(head);
  if (isUntraced(request)) return untraced(head, parts.ids);
  const hasCollector = !isOff(parts.settings().trace) && parts.sink.hasCollector();
  const position = findPosition(parts, request);
  const { context, sentTraceId, requestId, draft } = position;
  // Without a collector the sidecar's trace is stored nowhere, so report the id of the application's own trace, which
  // can be looked up.
  const traceId = hasCollector || draft !== undefined ? context.traceId : sentTraceId;
  if (decision.kind === 'refuse') {
    if (draft !== undefined) parts.sink.add(refusedSpans(draft, decision, timesUntilNow(draft, parts.clock)));
    return { requestId, traceId };
  }
  const set: Record<string, string> = {};
  const stamped = { requestId, traceId, set, endListener: listenForEnd(parts, request, position) };
  if (head.values(requestIdHeader).length === 0) set[requestIdHeader] = requestId;
  if (head.direction === 'outbound' && hasCollector) set[sidecarContextHeader] = traceparentOf(context);
  if (!isParentForApplication(parts, head, position)) return stamped;
  set['traceparent'] = traceparentOf(context);
  // The request had no `traceparent`, so any `tracestate` on it does not belong to the one that is set here.
  return { ...stamped, remove: ['tracestate'] };
}

/** A CONNECT tunnel gets no span, because plain HTTP requests inside it are decided and traced on their own. */
function isUntraced({ head, decision }: Request): boolean {
  return (
    isQuiet(decision) || (decision.kind === 'pass' && (head.method === 'CONNECT' || decision.answer !== undefined))
  );
}

/** The position of a call in a trace. */
interface TracePosition {
  readonly context: SpanContext;
  /** The trace id in the request's own `traceparent`. */
  readonly sentTraceId: string | undefined;
  readonly requestId: string;
  /** Undefined if the call's span is not recorded. */
  readonly draft: Draft | undefined;
}

function findPosition(parts: Parts, request: Request): TracePosition {
  const { head, decision } = request;
  const sent = contextOf(head.values('traceparent'));
  const ownId = sentRequestId(head);
  const join = head.direction === 'inbound' ? joinInbound(request, sent) : joinOutbound(parts, request, sent, ownId);
  const requestId = ownId ?? join.requestId ?? parts.ids.uuid();
  const { context, isRecorded } = sampleCall(parts, join, decision.facts?.exchange === undefined ? 1 : 2);
  const draft = isRecorded ? draftOf(parts, request, { context, join, requestId }) : undefined;
  return { context, sentTraceId: sent?.traceId, requestId, draft };
}

/**
 * Decides whether the application gets the sidecar's span as its `traceparent`. An existing header is never replaced,
 * and a new one is set only if the application exports to the same collector as the sidecar.
 */
function isParentForApplication(
  { exports }: Parts,
  { direction, values }: RequestHead,
  { draft }: TracePosition,
): boolean {
  return direction === 'inbound' && draft !== undefined && values('traceparent').length === 0 && exports.areShared();
}

/**
 * Finds the parent of an inbound call. The span of the caller's sidecar takes precedence over the caller's own
 * `traceparent`. A refused caller must not be able to join a trace or force sampling, so its span is only linked.
 */
function joinInbound({ head, decision }: Request, sent: SpanContext | undefined): Join {
  const parent = contextOf(head.values(sidecarContextHeader)) ?? sent;
  if (parent === undefined) return { by: 'none' };
  if (decision.kind !== 'pass') return { by: 'links', links: [parent] };
  const links = sent === undefined || sent.traceId === parent.traceId ? [] : [sent];
  return { by: 'context', parent, trace: parent, links };
}

function joinOutbound(parts: Parts, { decision, begunMs }: Request, context?: SpanContext, requestId?: string): Join {
  const tokenDigest = parts.settings().trace.joinsByToken ? decision.facts?.tokenDigest : undefined;
  const join = parts.causes.find({
    context,
    isContextExported: parts.exports.areShared(),
    requestId,
    tokenDigest,
    begunMs,
  });
  parts.countJoin(join.by);
  return join;
}

function draftOf(
  { settings, ids }: Parts,
  { head, decision, begunMs }: Request,
  { context, join, requestId }: { readonly context: SpanContext; readonly join: Join; readonly requestId: string },
): Draft {
  const isServer = head.direction === 'inbound';
  const { name, attributes } = describeCall({ head, decision, requestId, join: join.by }, settings());
  const exchange = decision.facts?.exchange && { ...decision.facts.exchange, spanId: ids.hex(8) };
  return { name, attributes, isServer, context, parent: join.parent, links: join.links ?? [], begunMs, exchange };
}

/**
 * Returns the listener for the end of a call. It is needed if the call has a span, or if it is inbound and so may cause
 * other calls.
 */
function listenForEnd(
  { causes, sink, clock, fail }: Parts,
  { head: { direction }, decision, begunMs }: Request,
  { context, sentTraceId: callerTraceId, requestId, draft }: TracePosition,
): CallEndListener | undefined {
  const tokenDigest = decision.facts?.tokenDigest;
  const cause = direction === 'inbound' ? { context, callerTraceId, requestId, tokenDigest, begunMs } : undefined;
  if (cause === undefined && draft === undefined) return undefined;
  if (cause !== undefined) causes.begin(cause);
  const finish = (spansOf: (draft: Draft) => readonly Span[]): void => {
    try {
      if (cause !== undefined) causes.end(cause, clock.monotonicMs());
      if (draft !== undefined) sink.add(spansOf(draft));
    } catch (error) {
      fail(error);
    }
  };
  return {
    ended: (end) => finish((recorded) => endedSpans(recorded, end)),
    cut: () => finish((recorded) => cutSpans(recorded, timesUntilNow(recorded, clock))),
    lost: () => {
      if (cause !== undefined) causes.lose(cause, clock.monotonicMs());
      if (draft !== undefined) sink.drop();
    },
  };
}

function timesUntilNow({ begunMs }: Draft, clock: Clock) {
  const tookMs = clock.monotonicMs() - begunMs;
  return { begunAtMs: clock.now().getTime() - tookMs, tookMs };
}
