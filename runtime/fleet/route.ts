/** Parses the path and query of a fleet API request into a `Route`. */

import type { FleetError } from '../api/fleet.ts';
import { fleet } from '../api/fleet-access.ts';

export type Route =
  | { readonly kind: 'namespaces' | 'checks' }
  | { readonly kind: 'agents' | 'calls' | 'refusals'; readonly namespace: string | undefined }
  | { readonly kind: 'agent'; readonly namespace: string; readonly name: string }
  | { readonly kind: 'request'; readonly id: string };

const isNamespace = (text: string): boolean => /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(text);
const isId = (text: string): boolean => /^[!-~]{1,128}$/.test(text) && text.length >= fleet.shortestId;
const bad = (message: string): FleetError => ({ error: 'bad-request', message });

/** `path` is relative to the root of the API. Only a request id may contain percent-escapes. */
export function routeOf(path: string, query: URLSearchParams): Route | FleetError {
  if (path === 'namespaces' || path === 'checks') return { kind: path };
  if (path === 'agents' || path === 'calls' || path === 'refusals') {
    const namespace = query.get('namespace') || undefined;
    if (namespace === undefined || isNamespace(namespace)) return { kind: path, namespace };
    return bad('The parameter namespace must be the name of a namespace.');
  }
  const [, namespace = '', name] = /^agents\/([^/]+)\/([-a-z0-9.]{1,253})$/.exec(path) ?? [];
  if (name !== undefined && isNamespace(namespace)) return { kind: 'agent', namespace, name };
  if (path.startsWith('requests/')) return requestRoute(path.slice('requests/'.length));
  const routes = 'namespaces, agents, agents/NAMESPACE/NAME, calls, refusals, requests/ID and checks';
  return { error: 'not-found', message: `There is no such route. The routes are ${routes}.` };
}

function requestRoute(escaped: string): Route | FleetError {
  const id = escaped.replaceAll(/%([2-7][0-9a-f])/gi, (_, hex: string) =>
    String.fromCodePoint(Number.parseInt(hex, 16)),
  );
  return isId(id)
    ? { kind: 'request', id }
    : bad(`Give ${fleet.shortestId} to 128 characters of a request id or trace id.`);
}
