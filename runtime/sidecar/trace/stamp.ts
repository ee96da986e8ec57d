/** The ids that a decided request is known by, and the headers that carry them on. */

import type { RandomIds } from '../../process/random-ids.ts';
import { type RequestHead, requestIdHeader, requestIdLength } from '../decision.ts';
import type { Follower } from '../envoy/call-ends.ts';
import { copyOf } from '../facts/text.ts';

export interface Stamp {
  /** Printable ASCII, at most 64 characters. */
  readonly requestId: string;
  /** Undefined: the request is part of no trace, as a probe is. */
  readonly traceId?: string | undefined;
  /** Headers that a request gets if it passes. */
  readonly set?: Readonly<Record<string, string>>;
  readonly remove?: readonly string[];
  /** Wants to hear how a forwarded call ends. */
  readonly follower?: Follower | undefined;
}

/**
 * Carries the context from one sidecar to the next, in the format of `traceparent`. No application behind a sidecar sees it, and no
 * SDK reads it, so our sampling and our spans have no effect on an application's own tracing.
 */
export const sidecarContextHeader = 'x-rossoctl-trace';

/** The most that a stamp adds to the headers of a request: a context and `x-request-id`. */
export const stampSize = { count: 2, bytes: 160 } as const;

/** The id that came with a request, unless it is unfit for a log. */
export function sentRequestId({ values }: RequestHead): string | undefined {
  const [sent = ''] = values(requestIdHeader);
  const id = sent.length > requestIdLength ? copyOf(sent.slice(0, requestIdLength)) : sent;
  return /^[!-~]+$/.test(id) ? id : undefined;
}

/** For a request that is not traced: it goes on as it is. */
export function untraced(head: RequestHead, ids: RandomIds): Stamp {
  return { requestId: sentRequestId(head) ?? ids.uuid() };
}
