/**
 * Serves OAuth protected resource metadata (RFC 9728), which tells a client without a token where to log in. MCP
 * clients expect this document.
 */

import { type Authority, authorityOf, isAddress } from '../../encoding/authority.ts';
import type { Pass, RequestHead } from '../decision.ts';
import { isService } from '../outbound/names.ts';

const wellKnown = '/.well-known/oauth-protected-resource';

/**
 * The metadata repeats the host and path that the caller sent. They are returned only to that caller, and only if they
 * match these patterns, which need no escaping in a header or a URL.
 */
const plainAuthority = /^[\w.:[\]-]+$/;
const plainPath = /^(?:\/[\w.~%:@+-]*)*$/;
const maxPathLength = 512;

export interface MetadataOptions {
  /**
   * The issuer as it appears in tokens. Clients log in there, even if the pod fetches the issuer's keys from another
   * address.
   */
  readonly issuer: string;
  /** The scopes that a client must request to get a token for this workload. By default none are listed. */
  readonly loginScopes?: readonly string[];
  /** The pod's namespace, which is needed to tell `NAME.NAMESPACE` from a public domain. */
  readonly namespace?: string;
  /** Whether web pages of other origins may read the document. */
  readonly allowsPreflights?: boolean;
}

/** Returns the response to a request for the metadata, or undefined for any other request. */
export function metadataAnswer(head: RequestHead, options: MetadataOptions): Pass | undefined {
  if (!head.path.startsWith(wellKnown) || (head.method !== 'GET' && head.method !== 'HEAD')) return undefined;
  const { issuer, loginScopes = [], namespace, allowsPreflights } = options;
  const origin = originOf(head, namespace);
  const path = plainPathOf(head.path.slice(wellKnown.length));
  if (origin === undefined || path === undefined) return undefined;
  const body = {
    resource: origin + path,
    authorization_servers: [issuer],
    ...(loginScopes.length > 0 && { scopes_supported: loginScopes }),
    bearer_methods_supported: ['header'],
  };
  const cors = allowsPreflights === true ? { 'access-control-allow-origin': '*' } : undefined;
  // A shared cache must not give one caller's host to another.
  const headers = { 'cache-control': 'no-store', ...cors };
  return { kind: 'pass', reason: 'resource-metadata', answer: { body, headers } };
}

/**
 * Returns the URL of the metadata for the resource that was requested. Returns undefined if the host has unusual
 * characters.
 */
export function metadataUrl(head: RequestHead, { namespace }: MetadataOptions): string | undefined {
  const origin = originOf(head, namespace);
  const own = plainPathOf(head.path) ?? '';
  return origin && `${origin}${wellKnown}${own === '/' ? '' : own}`;
}

function plainPathOf(sent: string): string | undefined {
  const [path = ''] = sent.split('?', 1);
  return path.length <= maxPathLength && plainPath.test(path) ? path : undefined;
}

function originOf(head: RequestHead, namespace: string | undefined): string | undefined {
  const authority = plainAuthority.test(head.authority) ? authorityOf(head.authority) : undefined;
  return (
    authority && `${forwardedScheme(head) ?? likelyScheme(authority, namespace)}://${head.authority.toLowerCase()}`
  );
}

/**
 * Returns the scheme that the client used, according to a gateway that terminated TLS. With several gateways, the first
 * value comes from the outermost one.
 */
function forwardedScheme({ values }: RequestHead): string | undefined {
  const first = values('x-forwarded-proto')[0]?.split(',', 1)[0]?.trim().toLowerCase();
  return first === 'http' || first === 'https' ? first : undefined;
}

/**
 * Guesses the scheme, because a load balancer may terminate TLS without adding a header. A port such as 443 or 8443
 * means `https`. Without a port, a public name means `https`.
 */
function likelyScheme({ host, port }: Authority, namespace: string | undefined): 'http' | 'https' {
  if (port !== undefined) return port % 1_000 === 443 ? 'https' : 'http';
  const isLocal = isService(host) || isAddress(host) || host.endsWith('.localhost');
  return isLocal || (namespace !== undefined && isInNamespace(host, namespace)) ? 'http' : 'https';
}

/**
 * Matches `NAME.NAMESPACE` and any name below `NAMESPACE.svc`, such as that of a StatefulSet's pod or a name in a
 * custom cluster domain.
 */
function isInNamespace(host: string, namespace: string): boolean {
  return host.slice(host.indexOf('.') + 1) === namespace || `${host}.`.includes(`.${namespace}.svc.`);
}
