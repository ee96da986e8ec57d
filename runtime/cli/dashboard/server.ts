/**
 * The local HTTP server of `rossoctl dashboard`. It forwards requests to the operator, but only for the fleet page's
 * paths and only from a browser that has presented the key.
 */

import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { pageFileTypes, pageHeaders } from '../../api/fleet-page.ts';
import { sentenceOf } from '../../process/errors.ts';
import { portOf } from '../../process/listen.ts';

type Headers = Readonly<Record<string, string | string[] | undefined>>;

export interface DashboardResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Uint8Array | string;
}

/** Requests a path below `/fleet/`, including its query, from the operator. Rejects with a message for the user. */
export type FetchFromOperator = (path: string, headers: Readonly<Record<string, string>>) => Promise<DashboardResponse>;

export interface Dashboard {
  /** The address with a key that works any number of times. */
  readonly url: string;
  /**
   * The address with a key that works once. This one is passed to the browser, because other users of the machine can
   * read command lines.
   */
  readonly singleUseUrl: string;
  close(): Promise<void>;
}

const forwardedRequestHeaders = ['accept-encoding', 'if-none-match'];
const forwardedResponseHeaders = ['content-type', 'content-encoding', 'etag', 'vary'];

/** Rejects if the port is taken. */
export async function serveDashboard(port: number, fetchFromOperator: FetchFromOperator): Promise<Dashboard> {
  const [key, singleUseKey, session] = [secret(), secret(), secret()];
  // Only digests are compared, so the timing of a comparison reveals nothing about a secret.
  const keys = new Set([digest(key), digest(singleUseKey)]);
  const server = createServer((request, response) => {
    void answer(request).then(({ status, headers, body }) =>
      response.writeHead(status, { ...headers, ...pageHeaders }).end(body),
    );
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${portOf(server)}`;
  // Cookies are shared between ports, so each dashboard puts its port into the cookie's name.
  const cookie = `rossoctl-${portOf(server)}=${session}`;

  async function answer(request: IncomingMessage): Promise<DashboardResponse> {
    const url = URL.parse(request.url ?? '', origin);
    // This prevents DNS rebinding: another site can point its name at 127.0.0.1, but cannot send our name as the Host
    // header.
    if (url === null || !/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(request.headers.host ?? ''))
      return refusal(403, 'The dashboard answers only as 127.0.0.1 or localhost.');
    if (request.method !== 'GET' && request.method !== 'HEAD')
      return refusal(405, 'The dashboard only reads.', { allow: 'GET, HEAD' });
    const given = digest(url.searchParams.get('key') ?? '');
    if (keys.has(given)) {
      if (given === digest(singleUseKey)) keys.delete(given);
      return { status: 303, headers: { location: './', 'set-cookie': `${cookie}; HttpOnly; SameSite=Lax` }, body: '' };
    }
    if (!request.headers.cookie?.split('; ').some((each) => digest(each) === digest(cookie)))
      return refusal(401, 'Open the address that rossoctl dashboard has printed, with its key.');
    return isFleetPath(url.pathname)
      ? forward(url, request, fetchFromOperator)
      : refusal(404, 'The dashboard has no such page.');
  }

  return {
    url: `${origin}/?key=${key}`,
    singleUseUrl: `${origin}/?key=${singleUseKey}`,
    close: () => new Promise((resolve) => server.close(() => resolve()).closeAllConnections()),
  };
}

const secret = (): string => randomBytes(18).toString('base64url');
const digest = (text: string): string => hash('sha256', text);

/**
 * Requests are forwarded with the user's credentials, so an escaped slash or a dot must not lead to another path of the
 * API server.
 */
function isFleetPath(path: string): boolean {
  if (path === '/' || Object.hasOwn(pageFileTypes, path.slice(1))) return true;
  return /^\/api\/v1(\/(?!\.)([\w.~-]|%(2B|3A|3D|40))+)+$/.test(path);
}

async function forward(
  url: URL,
  request: IncomingMessage,
  fetchFromOperator: FetchFromOperator,
): Promise<DashboardResponse> {
  const isApi = url.pathname.startsWith('/api/');
  try {
    const path = `${url.pathname.slice(1)}${isApi ? url.search : ''}`;
    const answer = await fetchFromOperator(path, picked(request.headers, forwardedRequestHeaders));
    return { ...answer, headers: picked(answer.headers, forwardedResponseHeaders) };
  } catch (error) {
    // The page retries API requests itself. If the page has not loaded yet, the Refresh header makes the browser retry.
    return refusal(502, sentenceOf(error), isApi ? {} : { refresh: '5' });
  }
}

function picked(headers: Headers, names: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.flatMap((name) => (headers[name] ? [[name, String(headers[name])]] : [])));
}

function refusal(status: number, sentence: string, headers: Headers = {}): DashboardResponse {
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8', ...headers }, body: `${sentence}\n` };
}
