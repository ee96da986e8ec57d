/** A reverse proxy in front of Keycloak that records requests, and fails those that a test chooses. Keycloak takes its name. */

import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface Seen {
  readonly method: string;
  readonly path: string;
  readonly isOperator: boolean;
}

/** `cut`: the connection is closed. `lost`: the same, after Keycloak has carried the request out. `hang`: no answer ever comes. */
export type Fault = 'cut' | 'lost' | 'hang' | { readonly status: number; readonly retryAfter: number };
type FaultOf = (request: Seen) => Fault | undefined;

export async function startFront(upstream: string) {
  const seen: Seen[] = [];
  let faultOf: FaultOf = () => undefined;
  const server = createServer((incoming, outgoing) => {
    const { method = '', url: path = '', headers } = incoming;
    const it = { method, path, isOperator: headers['user-agent'] === 'rossoctl-operator' };
    seen.push(it);
    const fault = faultOf(it);
    if (fault === 'cut') outgoing.destroy();
    if (typeof fault === 'object') outgoing.writeHead(fault.status, { 'retry-after': `${fault.retryAfter}` }).end();
    if (fault !== undefined && fault !== 'lost') return;
    const forwarded = request(`${upstream}${path}`, { method, headers }, (answer) => {
      if (fault === 'lost') answer.resume().on('end', () => outgoing.destroy());
      else answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    all: (): readonly Seen[] => seen,
    /** The operator's requests so far. */
    requests: () => seen.filter(({ isOperator }) => isOperator),
    /** Without an argument every request passes again. */
    fail: (fault: FaultOf = () => undefined) => void (faultOf = fault),
    close: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}

export type Front = Awaited<ReturnType<typeof startFront>>;

export const isChange = ({ method, path }: Seen): boolean => method !== 'GET' && path.startsWith('/admin/');
