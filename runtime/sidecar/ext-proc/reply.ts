/**
 * Encodes a decision as the processor's response to Envoy (`envoy.service.ext_proc.v3.ProcessingResponse`). The
 * response either changes the request's headers and lets it continue, or makes Envoy respond to the client at once.
 */

import { type CallRefusal, type Decision, type Pass, requestIdHeader } from '../decision.ts';
import { defaultLimits } from '../envoy/intent.ts';
import { metadata } from '../envoy/names.ts';
import { errorBody, errorFormFor } from '../error-forms.ts';
import { type Stamp, stampSize } from '../trace/stamp.ts';
import { endpointText, type Headers } from './headers.ts';
import { nested, scalar } from './protobuf.ts';

/** The Protocol Buffers field numbers, grouped by message. A map is encoded as a list of `entry` messages. */
const fields = {
  response: { requestHeaders: 1, immediateResponse: 7, dynamicMetadata: 8 },
  headersResponse: { response: 1 },
  commonResponse: { headerMutation: 2, clearRouteCache: 5 },
  immediateResponse: { status: 1, headers: 2, body: 3, details: 5 },
  status: { code: 1 },
  headerMutation: { setHeaders: 1, removeHeaders: 2 },
  headerOption: { header: 1, appendAction: 3 },
  headerValue: { key: 1, rawValue: 3 },
  entry: { key: 1, value: 2 },
  struct: { fields: 1 },
  value: { text: 3, bool: 4, struct: 5 },
} as const;

/**
 * Returns the encoded message as a Latin-1 string. `stamp` has the request id and the trace headers. Envoy will report
 * the end of a forwarded call under `callKey`.
 */
export function reply(decision: Decision, headers: Headers, stamp: Stamp, callKey?: string): string {
  if (decision.kind === 'refuse') return refused(decision, headers, stamp);
  if (decision.answer !== undefined) return immediate(200, decision.reason, decision.answer);
  return passed(decision, headers, stamp) + routingMetadata(decision, callKey);
}

/**
 * These headers are stripped from every request. A client could use them to set Envoy's retries and timeouts, or to
 * impersonate the sidecar.
 */
const isReserved = (name: string): boolean => name.startsWith('x-envoy-') || name.startsWith('x-rossoctl-');

/**
 * Returns the headers to remove. Headers that the decision sets are included: Envoy removes before it sets, so a
 * repeated header ends up with one value.
 */
function removed({ set = {}, remove = [] }: Pass, headers: Headers): ReadonlySet<string> {
  const names = new Set<string>();
  for (const name of headers.keys()) if (isReserved(name)) names.add(name);
  for (const name of remove) names.add(name);
  for (const name of Object.keys(set)) names.add(name);
  return names;
}

/**
 * Checks whether the request's headers stay within Envoy's limits after the decision has changed them. Otherwise Envoy
 * would respond with an unexplained 503. `tight` means that they fit, but leave no room for the trace headers.
 */
export function fitOf(decision: Decision, headers: Headers): 'fits' | 'tight' | 'too-large' {
  if (decision.kind !== 'pass') return 'fits';
  const gone = removed(decision, headers);
  const total = { count: 0, bytes: 0 };
  const add = (name: string, value: string): void => {
    total.count += 1;
    total.bytes += name.length + value.length;
  };
  for (const [name, value] of Object.entries(decision.set ?? {})) add(name, value);
  headers.forEach((values, name) => {
    if (!gone.has(name)) for (const value of values) add(name, value);
  });
  const count = defaultLimits.headersCount - total.count;
  const bytes = defaultLimits.headersKb * 1024 - total.bytes;
  if (count < 0 || bytes < 0) return 'too-large';
  return count < stampSize.count || bytes < stampSize.bytes ? 'tight' : 'fits';
}

export const tooLarge: CallRefusal = {
  kind: 'refuse',
  reason: 'headers_too_large',
  status: 431,
  error: 'headers_too_large',
  description: 'Send fewer headers, or smaller tokens and cookies.',
};

function passed(decision: Pass, headers: Headers, { set = {}, remove = [] }: Stamp): string {
  let mutation = setHeaders(decision.set ?? {}) + setHeaders(set);
  for (const name of remove) mutation += nested(fields.headerMutation.removeHeaders, name);
  for (const name of removed(decision, headers)) mutation += nested(fields.headerMutation.removeHeaders, name);
  // Envoy has already chosen the plaintext route, so it must choose again.
  const routing = decision.isMtls === true ? scalar(fields.commonResponse.clearRouteCache, 1) : '';
  const common = nested(fields.commonResponse.headerMutation, mutation) + routing;
  return nested(fields.response.requestHeaders, nested(fields.headersResponse.response, common));
}

/** Encodes the dynamic metadata with the request's destination, whether it needs mutual TLS, and its call key. */
function routingMetadata({ destination, isMtls = false }: Pass, callKey: string | undefined): string {
  if (destination === undefined && !isMtls && callKey === undefined) return '';
  const where = destination && member(metadata.destination, nested(fields.value.text, endpointText(destination)));
  const how = isMtls ? member(metadata.mtls, scalar(fields.value.bool, 1)) : '';
  const call = callKey === undefined ? '' : member(metadata.call, nested(fields.value.text, callKey));
  const ours = member(metadata.namespace, nested(fields.value.struct, (where ?? '') + how + call));
  return nested(fields.response.dynamicMetadata, ours);
}

function member(key: string, value: string): string {
  return nested(fields.struct.fields, nested(fields.entry.key, key) + nested(fields.entry.value, value));
}

function refused(refusal: CallRefusal, sent: Headers, { requestId }: Stamp): string {
  const { status, error, description, headers = {}, reason } = refusal;
  const body = errorBody({ status, error, description, requestId }, errorFormFor(sent));
  return immediate(status, reason, { body, headers: { ...headers, [requestIdHeader]: requestId } });
}

/**
 * Encodes a response that Envoy sends to the client itself. `reason` appears in the `details` field of Envoy's access
 * log.
 */
function immediate(status: number, reason: string, { body, headers }: NonNullable<Pass['answer']>): string {
  const { immediateResponse } = fields;
  return nested(
    fields.response.immediateResponse,
    nested(immediateResponse.status, scalar(fields.status.code, status)) +
      nested(immediateResponse.headers, setHeaders({ ...headers, 'content-type': 'application/json' })) +
      nested(immediateResponse.body, Buffer.from(`${JSON.stringify(body)}\n`).toString('latin1')) +
      nested(immediateResponse.details, `rossoctl_${reason.replaceAll(/\W+/g, '_')}`),
  );
}

/** `OVERWRITE_IF_EXISTS_OR_ADD`. */
const overwrite = scalar(fields.headerOption.appendAction, 2);

function setHeaders(headers: Readonly<Record<string, string>>): string {
  let options = '';
  for (const [name, value] of Object.entries(headers)) {
    const header = nested(fields.headerValue.key, name) + nested(fields.headerValue.rawValue, value);
    options += nested(fields.headerMutation.setHeaders, nested(fields.headerOption.header, header) + overwrite);
  }
  return options;
}
