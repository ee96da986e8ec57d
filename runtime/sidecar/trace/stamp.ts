/**
 * Defines the "stamp" that the tracer puts on each decided request: its request id and trace id, and the headers that
 * carry them to the next hop.
 */

import type { RandomIds } from '../../process/random-ids.ts';
import { type RequestHead, requestIdHeader, requestIdLength } from '../decision.ts';
import type { CallEndListener } from '../envoy/call-ends.ts';
import { copyOf } from '../facts/text.ts';

export interface Stamp {
  /** Printable ASCII, at most 64 characters. */
  readonly requestId: string;
  /** Undefined if the request is not part of a trace, for example a probe. */
  readonly traceId?: string | undefined;
  /** The headers to set on the request if it passes. */
  readonly set?: Readonly<Record<string, string>>;
  readonly remove?: readonly string[];
  /** Is notified when the forwarded call ends. */
  readonly endListener?: CallEndListener | undefined;
}

/**
 * Carries the trace context from one sidecar to the next, in the format of `traceparent`. An application behind a
 * sidecar never sees this header and no SDK reads it, so the sidecars' sampling and spans do not affect an
 * application's own tracing.
 */
export const sidecarContextHeader = 'x-rossoctl-trace';

/** The most that a stamp can add to the headers of a request: one trace context and `x-request-id`. */
export const stampSize = { count: 2, bytes: 160 } as const;

/** Returns the request's own `x-request-id`, truncated, or undefined if it is missing or not printable ASCII. */
export function sentRequestId({ values }: RequestHead): string | undefined {
  const [sent = ''] = values(requestIdHeader);
  const id = sent.length > requestIdLength ? copyOf(sent.slice(0, requestIdLength)) : sent;
  return /^[!-~]+$/.test(id) ? id : undefined;
}

/** Returns the stamp for a request that is not traced. It has a request id but changes no headers. */
export function untraced(head: RequestHead, ids: RandomIds): Stamp {
  return { requestId: sentRequestId(head) ?? ids.uuid() };
}
