/**
 * Decodes the message that Envoy sends for each request (`envoy.service.ext_proc.v3.ProcessingRequest`) into the
 * `RequestHead` that the rules work on.
 */

import type { Direction, Endpoint, RequestHead } from '../decision.ts';
import { Fields, numeric, sized } from './protobuf.ts';

/** All values of each header, keyed by its lower-case name. Pseudo-headers such as `:path` are included. */
export type Headers = ReadonlyMap<string, readonly string[]>;

export interface ProcessingRequest {
  readonly head: RequestHead;
  readonly headers: Headers;
  /** The size of Envoy's message. */
  readonly bytes: number;
}

interface Found {
  readonly headers: Map<string, string[]>;
  isAboutHeaders: boolean;
  hasBody: boolean;
  destination: string | undefined;
  isTls: boolean;
  peer: string | undefined;
}

/**
 * The Protocol Buffers tags of the fields that we read, grouped by message. A map is encoded as a list of `entry`
 * messages.
 */
const tags = {
  request: { requestHeaders: sized(2), attributes: sized(9) },
  httpHeaders: { headers: sized(1), endOfStream: numeric(3) },
  headerMap: { headers: sized(1) },
  headerValue: { key: sized(1), value: sized(2), rawValue: sized(3) },
  entry: { key: sized(1), value: sized(2) },
  struct: { fields: sized(1) },
  value: { text: sized(3), bool: numeric(4) },
} as const;

/**
 * Returns undefined if the message is not about request headers, and throws if it is malformed. `direction` comes from
 * the socket, never from the request.
 */
export function parseProcessingRequest(direction: Direction, message: Buffer): ProcessingRequest | undefined {
  const found: Found = {
    headers: new Map(),
    isAboutHeaders: false,
    hasBody: true,
    destination: undefined,
    isTls: false,
    peer: undefined,
  };
  for (const fields = new Fields(message); fields.next(); ) {
    if (fields.tag === tags.request.requestHeaders) readHttpHeaders(fields.message(), found);
    if (fields.tag !== tags.request.attributes) continue;
    each(fields.message(), tags.entry.value, (struct) => each(struct, tags.struct.fields, readAttribute, found), found);
  }
  if (!found.isAboutHeaders) return undefined;
  const { headers, isTls, peer, hasBody } = found;
  const values = (name: string): readonly string[] => headers.get(name) ?? [];
  const head = {
    direction,
    method: values(':method')[0] ?? '',
    path: values(':path')[0] ?? '',
    authority: values(':authority')[0] ?? '',
    values,
    destination: endpointOf(found.destination),
    isTls,
    peer,
    hasBody,
  };
  return { head, headers, bytes: message.length };
}

function each(fields: Fields, tag: number, read: (message: Fields, found: Found) => void, found: Found): void {
  while (fields.next()) if (fields.tag === tag) read(fields.message(), found);
}

function readHttpHeaders(fields: Fields, found: Found): void {
  found.isAboutHeaders = true;
  while (fields.next()) {
    if (fields.tag === tags.httpHeaders.headers) each(fields.message(), tags.headerMap.headers, readHeader, found);
    if (fields.tag === tags.httpHeaders.endOfStream) found.hasBody = !fields.isTrue();
  }
}

function readHeader(fields: Fields, { headers }: Found): void {
  let [name, raw, older] = ['', '', ''];
  while (fields.next()) {
    if (fields.tag === tags.headerValue.key) name = fields.text('latin1').toLowerCase();
    // Header values are bytes. Latin-1 preserves every byte, even if the value is not valid UTF-8.
    if (fields.tag === tags.headerValue.rawValue) raw = fields.text('latin1');
    if (fields.tag === tags.headerValue.value) older = fields.text('utf8');
  }
  const value = raw === '' ? older : raw;
  const values = headers.get(name);
  if (values === undefined) headers.set(name, [value]);
  else values.push(value);
}

function readAttribute(entry: Fields, found: Found): void {
  let name = '';
  let value: Fields | undefined;
  while (entry.next()) {
    if (entry.tag === tags.entry.key) name = entry.text('latin1');
    if (entry.tag === tags.entry.value) value = entry.message();
  }
  while (value?.next() === true) {
    if (name === 'connection.mtls' && value.tag === tags.value.bool) found.isTls = value.isTrue();
    if (value.tag !== tags.value.text) continue;
    if (name === 'destination.address') found.destination = value.text('latin1');
    if (name === 'connection.uri_san_peer_certificate') found.peer = value.text('latin1') || undefined;
  }
}

/** Parses an address such as `10.0.0.1:80` or `[fd00::1]:80`. Returns undefined for anything else. */
export function endpointOf(text = ''): Endpoint | undefined {
  const match = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text);
  const address = match?.[1] ?? match?.[2];
  return match === null || address === undefined ? undefined : { address, port: Number(match[3]) };
}

/** Formats an endpoint as Envoy's original destination cluster expects it. */
export function endpointText({ address, port }: Endpoint): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
