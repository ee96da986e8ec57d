/** A client for Envoy's admin interface, which listens on a Unix socket. */

import http, { type IncomingMessage } from 'node:http';
import { readBounded } from '../../../encoding/bounded-body.ts';

export interface AdminAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

export interface AdminClient {
  /**
   * Requests a path, which may have a query. Rejects if Envoy cannot be reached, times out, or sends more than 16 MiB.
   */
  get(path: string): Promise<AdminAnswer>;
  post(path: string): Promise<AdminAnswer>;
  /** Returns the counters and gauges whose names match the regular expression `filter`. */
  stats(filter: string): Promise<ReadonlyMap<string, number>>;
}

/** `timeoutMs` applies to each request. */
export function adminClient(socketPath: string, timeoutMs = 2_000): AdminClient {
  async function send(method: string, path: string): Promise<AdminAnswer> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const signal = AbortSignal.timeout(timeoutMs);
      // Node's default agent would keep the connection open, and Envoy would count it towards its connection limit.
      http.request({ socketPath, method, path, signal, agent: false }, resolve).on('error', reject).end();
    });
    const body = await readBounded(response, { maxBytes });
    const contentType = response.headers['content-type'] ?? 'text/plain';
    return { status: response.statusCode ?? 0, contentType, body: body.toString('utf8') };
  }

  return {
    get: (path) => send('GET', path),
    post: (path) => send('POST', path),
    stats: async (filter) => {
      const { body } = await send('GET', `/stats?filter=${encodeURIComponent(filter)}`);
      const lines = body.split('\n').flatMap((line) => {
        const [name, value] = line.split(': ');
        return name === undefined || value === undefined ? [] : [[name, Number(value)] as const];
      });
      return new Map(lines);
    },
  };
}

/** The largest page is the configuration dump, which is a few hundred KB with a hundred certificates. */
const maxBytes = 16 * 1024 * 1024;
