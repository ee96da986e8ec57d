/** The agents of a cluster test: one HTTP server that answers for every pod, and a fetcher that connects only to it. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createFetcher } from '../../runtime/features/agent-card/fetching/fetch.ts';
import { hostAndPort } from '../../runtime/polling/failure.ts';
import type { FetchOnce } from '../../runtime/polling/types.ts';
import { type Answering, drips, hangs, status } from '../runtime/features/agent-card/agents.ts';

export async function startAgents() {
  /** By a pod's `address:port`, or by the host of a Service. */
  const handlers = new Map<string, Answering>();
  const fetches = new Map<string, number>();
  const server = createServer((request, response) => {
    response.on('error', () => {});
    (handlers.get(request.headers.host ?? '') ?? status(404))(response, request);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const fetchCard: FetchOnce = async (endpoint, known, signal) => {
    const host = handlers.has(hostAndPort(endpoint)) ? hostAndPort(endpoint) : endpoint.host;
    const handler = handlers.get(host);
    // Only an agent that never finishes gets a short deadline, so that a slow machine times out no other.
    const timeoutMs = handler === hangs || handler === drips ? 1_000 : 600_000;
    const fetchOnce = createFetcher({ timeoutMs, reach: () => server.address() as AddressInfo });
    const result = await fetchOnce({ ...endpoint, host }, known, signal);
    fetches.set(host, (fetches.get(host) ?? 0) + 1);
    return result;
  };

  return {
    fetchCard,
    serve: (host: string, handler: Answering) => void handlers.set(host, handler),
    /** The number of finished fetches. */
    fetches: (host: string) => fetches.get(host) ?? 0,
    stop: () => server.close().closeAllConnections(),
  };
}
