/**
 * Extracts a request id or trace id from text that a user pastes, and matches calls against that id. `rossoctl why`,
 * the fleet API and the fleet page share this code.
 */

import { fleet } from './fleet-access.ts';

/** A sidecar keeps at most this many characters of a request id that the caller supplied. */
export const maxIdLength = 64;

/** `problem` explains why the text cannot be the id of any request, so that a search would be pointless. */
export type PastedId = { readonly id: string } | { readonly problem: string };

/**
 * Patterns for an id that follows the name of a header or field. They are tried in order, so a request id wins over a
 * trace id.
 */
const labelled: readonly RegExp[] = [
  String.raw`(?:x-)?request[-_ ]?id`,
  String.raw`traceparent|traceresponse|b3|(?:x-b3-|uber-)?trace[-_ ]?id`,
].map((name) => new RegExp(String.raw`(?:^|[^\w-])(?:${name})\\*["']?(?:\s*[:=]\s*|\s+)\\*["']?([^\s"'\\]+)`, 'i'));

/** The formats that contain a trace id: W3C traceparent, B3, Jaeger's header, and MLflow's name for a trace. */
const traceForms: readonly RegExp[] = [
  /^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}(?:-|$)/i,
  /^([0-9a-f]{32})-[0-9a-f]{16}(?:-|$)/i,
  /^([0-9a-f]{16,32}):[0-9a-f]{1,16}:[0-9a-f]{1,16}:[0-9a-f]{1,2}$/i,
  /^tr-([0-9a-f]{32})$/i,
];

const opening = /^[\s"'`“‘<([{]+/;
const closing = /[\s"'`”’>)\]},;.…]/;

/**
 * Accepts an id or its prefix, either alone or inside a header line, a refusal's JSON, a log line or a client's error
 * message.
 */
export function pastedId(pasted: string): PastedId {
  const value = labelled.map((label) => label.exec(pasted)?.[1]).find((found) => found !== undefined);
  const text = withoutPunctuation(value ?? pasted).replace(/^(?:request|trace) +/i, '');
  if (/[^!-~]/.test(text)) return { problem: 'An id contains only ASCII characters and no spaces.' };
  if (text.length < fleet.shortestId) return { problem: `Give at least ${fleet.shortestId} characters of the id.` };
  const traceId = traceForms.map((form) => form.exec(text)?.[1]).find((found) => found !== undefined);
  return { id: traceId?.toLowerCase() ?? text.slice(0, maxIdLength) };
}

function withoutPunctuation(text: string): string {
  let end = text.length;
  while (end > 0 && closing.test(text.charAt(end - 1))) end -= 1;
  return text.slice(0, end).replace(opening, '');
}

/** Whether the request id or trace id of a call begins with `id`. Case is ignored, and so are a trace id's leading zeros. */
export function hasId(
  call: { readonly requestId: string; readonly traceId?: string | undefined },
  id: string,
): boolean {
  const wanted = id.toLowerCase();
  const { requestId, traceId = '' } = call;
  // A request id that the caller supplied may begin with a bracket, which `pastedId` would have removed.
  const skipped = opening.exec(requestId)?.[0].length ?? 0;
  return (
    [0, skipped].some((from) => requestId.toLowerCase().startsWith(wanted.slice(0, maxIdLength - from), from)) ||
    // A caller may also use its traceparent as the request id.
    traceForms.some((form) => form.exec(requestId)?.[1]?.toLowerCase() === wanted) ||
    traceId.startsWith(wanted) ||
    (traceId.startsWith('0') && traceId.replace(/^0+/, '').startsWith(wanted.replace(/^0+(?=[^0].{6})/, '')))
  );
}

/**
 * A cheap filter for a call's JSON before it is parsed. It returns true for every call that `hasId` accepts, and for
 * some others.
 */
export function mayHaveId(json: string, id: string): boolean {
  const beginning = id
    .toLowerCase()
    .replace(/^0+/, '')
    .slice(0, maxIdLength / 2);
  return json.toLowerCase().includes(JSON.stringify(beginning).slice(1, -1));
}
