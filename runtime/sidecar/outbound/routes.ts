/**
 * Parses the agent's outbound routes, and finds the route for a request. A route says whether to exchange the caller's
 * token, pass it through, or deny the call. The first matching route wins.
 */

import { type RouteText, RouteTexts, routeViolations } from '../../config/schema/routes.ts';
import { authorityOf } from '../../encoding/authority.ts';
import { isPartLike } from '../../encoding/wildcard.ts';
import type { TokenTarget } from '../../oauth/token-request.ts';
import { readJsonSetting, type Setting } from '../json-setting.ts';

export type Route = {
  /** The host pattern as the user wrote it, for messages. */
  readonly host: string;
  readonly matches: (host: string) => boolean;
  /** Restricts the route to some ports and paths. */
  readonly isFor?: (target: PortAndPath) => boolean;
  /** If it is undefined, `mtls.mode` decides. */
  readonly mtls?: RouteText['mtls'];
} & (
  | { readonly action: 'passthrough' | 'deny' }
  | { readonly action: 'exchange'; readonly target: TokenTarget; readonly noToken: NonNullable<RouteText['noToken']> }
);

/** The port and path of a request. */
export interface PortAndPath {
  readonly port: number;
  /** The path as it was sent, including the query. */
  readonly path: string;
}

/** `host` must be normalised by `authorityOf`. Without `place`, only the host is matched. */
export function routeOf(routes: readonly Route[], host: string, place?: PortAndPath): Route | undefined {
  return routes.find(({ matches, isFor }) => matches(host) && (place === undefined || (isFor?.(place) ?? true)));
}

/**
 * Returns routes that let a token pass back to its issuer, so that an agent can look up its caller. They come after the
 * configured routes. They cover only the ports and paths of the provider's plain HTTP `urls`, because other services
 * may share the host.
 */
export function providerRoutes(urls: readonly string[]): readonly Route[] {
  const places = urls.flatMap(placeIn);
  return [...new Set(places.map(({ host }) => host))].map((host) => ({
    host,
    matches: (other) => other === host,
    action: 'passthrough',
    isFor: (target) => places.some((place) => place.host === host && isWithin(target, place)),
    // The provider has no sidecar.
    mtls: 'none',
  }));
}

function placeIn(url: string): readonly (PortAndPath & { readonly host: string })[] {
  const parsed = URL.parse(url);
  const host = authorityOf(parsed?.host ?? '')?.host;
  if (parsed?.protocol !== 'http:' || host === undefined) return [];
  return [{ host, port: parsed.port === '' ? 80 : Number(parsed.port), path: parsed.pathname.replace(/\/+$/, '') }];
}

/**
 * Returns true if `target` has this port, and this path or one below it. A path with dot segments, escapes, parameters
 * or backslashes never matches.
 */
function isWithin(target: PortAndPath, { port, path }: PortAndPath): boolean {
  const [sent = ''] = target.path.split('?', 1);
  if (target.port !== port || /\/\.|[%;\\]/.test(sent)) return false;
  return sent === path || sent.startsWith(`${path}/`);
}

/** Parses `ROUTES`, a JSON list. If the variable is not set, there are no routes. */
export function readRoutes(json: string | undefined): Setting<readonly Route[]> {
  const setting = readJsonSetting<readonly RouteText[]>('ROUTES', json, {
    schema: RouteTexts,
    empty: [],
    rules: routeViolations,
  });
  return 'value' in setting ? { value: setting.value.map(routeFrom) } : setting;
}

function routeFrom(row: RouteText): Route {
  const { host, action = 'exchange', audience = '', scopes = [], tokenUrl = '', noToken = 'deny', mtls } = row;
  const named = { host, matches: hostMatcher(host), ...(mtls === undefined ? {} : { mtls }) };
  return action === 'exchange'
    ? { ...named, action, noToken, target: { audience, scopes, tokenUrl } }
    : { ...named, action };
}

/**
 * In the glob, `*` matches one label or part of one, and `**` matches one or more labels. An IPv6 address never matches
 * a wildcard.
 */
export function hostMatcher(glob: string): (host: string) => boolean {
  const host = authorityOf(glob)?.host ?? glob;
  if (!host.includes('*')) return (other) => other === host;
  const patterns = host.split('.');
  const at = patterns.indexOf('**');
  const [before, after] = at === -1 ? [patterns, []] : [patterns.slice(0, at), patterns.slice(at + 1)];
  const tail = host.slice(host.lastIndexOf('*') + 1);
  return (other) => {
    // Fast path: most hosts differ in their suffix.
    if (!other.endsWith(tail) || other === '' || other.includes(':')) return false;
    const labels = other.split('.');
    const between = labels.length - before.length - after.length;
    if (at === -1 ? between !== 0 : between < 1) return false;
    const ends = [...labels.slice(0, before.length), ...labels.slice(labels.length - after.length)];
    return [...before, ...after].every((pattern, index) => isPartLike(pattern, ends[index] ?? ''));
  };
}
