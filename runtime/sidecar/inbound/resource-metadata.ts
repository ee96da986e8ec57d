/** Tells a client that has no token where to get one (RFC 9728), as MCP clients expect. */

import { type Authority, authorityOf, isAddress } from '../../encoding/authority.ts';
import type { Pass, RequestHead } from '../decision.ts';
import { isService } from '../outbound/names.ts';

const wellKnown = '/.well-known/oauth-protected-resource';

/**
 * Host and path are the caller's text. They are given back to that caller alone, and only in these forms, which need no escape in a
 * header or a URL.
 */
const plainAuthority = /^[\w.:[\]-]+$/;
const plainPath = /^(?:\/[\w.~%:@+-]*)*$/;
const longestPath = 512;

export interface MetadataOptions {
  /** As tokens name it. That is where clients log in, whatever address the pod fetches its keys from. */
  readonly issuer: string;
  /** Web pages may read the document. */
  readonly allowsPreflights?: boolean;
}

/** Undefined for a request that asks for something else. */
export function metadataAnswer(head: RequestHead, { issuer, allowsPreflights }: MetadataOptions): Pass | undefined {
  if (!head.path.startsWith(wellKnown) || (head.method !== 'GET' && head.method !== 'HEAD')) return undefined;
  const origin = originOf(head.authority);
  const path = plainPathOf(head.path.slice(wellKnown.length));
  if (origin === undefined || path === undefined) return undefined;
  const body = { resource: origin + path, authorization_servers: [issuer], bearer_methods_supported: ['header'] };
  const cors = allowsPreflights === true ? { 'access-control-allow-origin': '*' } : undefined;
  // A shared cache must not give one caller's host to another.
  const headers = { 'cache-control': 'no-store', ...cors };
  return { kind: 'pass', reason: 'resource-metadata', answer: { body, headers } };
}

/** The address of the document about the URL that was called. Undefined if the host is no plain one. */
export function metadataUrl({ authority, path }: RequestHead): string | undefined {
  const origin = originOf(authority);
  const own = plainPathOf(path) ?? '';
  return origin && `${origin}${wellKnown}${own === '/' ? '' : own}`;
}

function plainPathOf(sent: string): string | undefined {
  const [path = ''] = sent.split('?', 1);
  return path.length <= longestPath && plainPath.test(path) ? path : undefined;
}

function originOf(sent: string): string | undefined {
  const authority = plainAuthority.test(sent) ? authorityOf(sent) : undefined;
  return authority && `${isHttps(authority) ? 'https' : 'http'}://${sent.toLowerCase()}`;
}

/** TLS ends at a gateway, and Envoy replaces its `X-Forwarded-Proto`. So the port tells, or else whether the name is a public one. */
function isHttps({ host, port }: Authority): boolean {
  if (port !== undefined) return port % 1_000 === 443;
  return host.includes('.') && !isService(host) && !isAddress(host) && !host.endsWith('.localhost');
}
