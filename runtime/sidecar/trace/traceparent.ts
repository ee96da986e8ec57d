/** Parses and formats the `traceparent` header of W3C Trace Context. */

import { copyOf } from '../facts/text.ts';

export interface SpanContext {
  /** 32 hex digits. */
  readonly traceId: string;
  /** 16 hex digits. */
  readonly spanId: string;
  readonly isSampled: boolean;
  /** The `random-trace-id` flag, which is passed on unchanged throughout a trace. */
  readonly isRandom: boolean;
}

/** The length of the header in version 00. */
export const traceparentLength = 55;

/** Versions after 00 may append more fields. */
const form = /^(?!ff)[\da-f]{2}-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2}(?:$|(?<!^00.*)-[^,]*$)/;

/** Returns undefined unless the header has exactly one value and that value is valid. */
export function contextOf(values: readonly string[]): SpanContext | undefined {
  const [text] = values;
  if (text === undefined || values.length > 1 || !form.test(text)) return undefined;
  const flags = Number.parseInt(text.slice(53, traceparentLength), 16);
  const own = text.length === traceparentLength ? text : copyOf(text.slice(0, traceparentLength));
  return { traceId: own.slice(3, 35), spanId: own.slice(36, 52), isSampled: flags % 2 === 1, isRandom: flags % 4 > 1 };
}

export function traceparentOf({ traceId, spanId, isSampled, isRandom }: SpanContext): string {
  return `00-${traceId}-${spanId}-0${Number(isSampled) + 2 * Number(isRandom)}`;
}
