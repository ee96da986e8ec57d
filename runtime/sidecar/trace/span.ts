/**
 * Builds the finished spans of a call. The tracer makes a `Draft` when the call is decided, and these functions
 * complete it when the call ends. A call that waited for a token gets a child span for the exchange.
 */

import type { CallRefusal, Exchange } from '../decision.ts';
import type { CallEnd } from '../envoy/call-ends.ts';
import { type Attributes, addEnd, addError, addRefusal } from './attributes.ts';
import type { SpanContext } from './traceparent.ts';

/** A finished span, ready for export. */
export interface Span {
  readonly name: string;
  readonly isServer: boolean;
  readonly context: SpanContext;
  readonly parent: SpanContext | undefined;
  readonly links: readonly SpanContext[];
  readonly attributes: Attributes;
  /** The start time by the wall clock. */
  readonly begunAtMs: number;
  readonly tookMs: number;
  readonly hasFailed: boolean;
}

/** The span of a call that has been decided but has not ended. */
export interface Draft extends Omit<Span, 'begunAtMs' | 'tookMs' | 'hasFailed'> {
  /** The start time by the monotonic clock. */
  readonly begunMs: number;
  readonly exchange: (Exchange & { readonly spanId: string }) | undefined;
}

type Times = Pick<Span, 'begunAtMs' | 'tookMs'>;

export function endedSpans(draft: Draft, end: CallEnd): readonly Span[] {
  return finished(draft, end, addEnd(draft.attributes, end, draft.isServer));
}

export function refusedSpans(draft: Draft, refusal: CallRefusal, times: Times): readonly Span[] {
  return finished(draft, times, addRefusal(draft.attributes, refusal, draft.isServer));
}

/** Finishes the spans of a call that was in flight when the Envoy process ended. */
export function cutSpans(draft: Draft, times: Times): readonly Span[] {
  return finished(draft, times, addError(draft.attributes, 'proxy-ended'));
}

function finished(draft: Draft, { begunAtMs, tookMs }: Times, hasFailed: boolean): readonly Span[] {
  const { name, isServer, context, parent, links, attributes, exchange } = draft;
  const span = { name, isServer, context, parent, links, attributes, begunAtMs, tookMs, hasFailed };
  if (exchange === undefined) return [span];
  const own: Attributes = {};
  const child = {
    name: 'exchange token',
    isServer: false,
    context: { ...context, spanId: exchange.spanId },
    parent: context,
    links: [],
    attributes: own,
    begunAtMs: begunAtMs + exchange.begunMs - draft.begunMs,
    tookMs: exchange.tookMs,
    hasFailed: exchange.outcome !== 'token' && addError(own, exchange.outcome),
  };
  return [span, child];
}
