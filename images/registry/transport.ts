/**
 * Sends HTTP requests to registries, with redirects and retries. It turns network and TLS failures into errors with
 * advice.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';
import type { Dispatcher } from 'undici';
import { errorCode, sentenceOf } from '../../runtime/process/errors.ts';
import { ImageError } from '../image-error.ts';
import { dockerFolder } from './logins.ts';
import { isLoopback } from './repository-name.ts';

export interface HttpRequest {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  readonly url: URL;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string;
  /** Sent only to the origin of `url`. It is dropped on a redirect to another origin. */
  readonly authorization?: string | undefined;
}

export interface HttpResponse {
  readonly status: number;
  /** The URL that answered, after redirects. */
  readonly url: URL;
  readonly header: (name: string) => string | undefined;
  readonly body: Buffer;
}

/** A failure that is worth retrying, such as a broken connection or a busy server. */
export class TransientError extends ImageError {
  /** How long the server asks its clients to wait. */
  readonly waitMs: number;

  constructor(message: string, waitMs = 0) {
    super(message);
    this.waitMs = waitMs;
  }
}

const maxAttempts = 4;
const maxWaitMs = 30_000;

/** Retries `work` after a `TransientError`, with exponential backoff. */
export async function retrying<T>(work: () => Promise<T>, report: (line: string) => void): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof TransientError) || attempt === maxAttempts || error.waitMs > maxWaitMs) throw error;
      report(`Trying again, because ${error.message}`);
      await sleep(Math.max(error.waitMs, 250 * 3 ** (attempt - 1)));
    }
  }
}

const maxRedirects = 8;

export async function send(request: HttpRequest): Promise<HttpResponse> {
  const followed = request.method === 'GET' || request.method === 'HEAD' ? [301, 302, 303, 307, 308] : [307, 308];
  let { url } = request;
  for (let count = 0; count <= maxRedirects; count += 1) {
    const authorization = url.origin === request.url.origin ? request.authorization : undefined;
    const response = await sendOnce({ ...request, url, authorization });
    const location = response.header('location');
    if (!followed.includes(response.status) || location === undefined) return response;
    const next = URL.parse(location, url.href);
    if (next === null || (next.protocol !== 'https:' && next.protocol !== url.protocol)) {
      throw new ImageError(
        `${url.host} redirects to an address that is not HTTPS. Check the proxy in front of the registry.`,
      );
    }
    url = next;
  }
  throw new ImageError(`${request.url.host} redirects in a loop. Check the proxy in front of the registry.`);
}

async function sendOnce({ method, url, headers, body, authorization }: HttpRequest): Promise<HttpResponse> {
  const dispatcher = await dispatcherFor(url.host);
  try {
    const response = await dispatcher.request({
      origin: url.origin,
      path: `${url.pathname}${url.search}`,
      method,
      headers: { 'user-agent': 'rossoctl', ...headers, ...(authorization === undefined ? {} : { authorization }) },
      body: body ?? null,
      // A registry may hash and move a large blob before it answers an upload.
      headersTimeout: method === 'PUT' ? 600_000 : 30_000,
      bodyTimeout: 60_000,
    });
    const header = (name: string): string | undefined => [response.headers[name]].flat()[0];
    return { status: response.statusCode, url, header, body: Buffer.from(await response.body.arrayBuffer()) };
  } catch (error) {
    throw unreachable(url, error);
  }
}

const dispatchers = new Map<string, Promise<Dispatcher>>();

/** Honours `HTTPS_PROXY` and `NO_PROXY`. As in container engines, loopback addresses never go through a proxy. */
function dispatcherFor(host: string): Promise<Dispatcher> {
  const make = async (): Promise<Dispatcher> => {
    const { Agent, EnvHttpProxyAgent } = await import('undici');
    const own = dockerAuthorities(host);
    const connect = own.length === 0 ? {} : { ca: [...tls.getCACertificates('default'), ...own] };
    const options = { connect, allowH2: false };
    return isLoopback(host) ? new Agent(options) : new EnvHttpProxyAgent({ ...options, requestTls: connect });
  };
  const dispatcher = dispatchers.get(host) ?? make();
  dispatchers.set(host, dispatcher);
  return dispatcher;
}

/** The certificate authorities that Docker has been told to trust for this host. */
function dockerAuthorities(host: string): readonly string[] {
  return [path.join(dockerFolder(), 'certs.d', host), path.join('/etc/docker/certs.d', host)]
    .filter((folder) => existsSync(folder))
    .flatMap((folder) => readdirSync(folder).map((name) => path.join(folder, name)))
    .filter((file) => file.endsWith('.crt'))
    .map((file) => readFileSync(file, 'utf8'));
}

const checkName = 'Check the name, and set HTTPS_PROXY if this machine needs a proxy.';

/** Advice for the failures that a retry would not fix, by Node's error code. */
const advice: readonly (readonly [RegExp, (host: string) => string])[] = [
  [
    /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/,
    () =>
      'Its certificate is from an authority that Node does not trust. Set NODE_EXTRA_CA_CERTS to the PEM file of that ' +
      'authority and run the command again. The nodes of the cluster must trust it too.',
  ],
  [/ALTNAME/, () => 'Use a name that its certificate lists.'],
  [/^CERT_/, () => 'Check its certificate and the clock of this machine.'],
  [
    /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/,
    (host) =>
      `It seems to speak plain HTTP. Give it TLS, or set ROSSOCTL_PLAIN_HTTP=${host} to send images and passwords ` +
      'unencrypted. The nodes of the cluster must then allow plain HTTP too.',
  ],
  [/ECONNREFUSED/, () => 'Check the port, and that the registry is running.'],
  [/ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH|CONNECT_TIMEOUT/, () => checkName],
];

function unreachable(url: URL, error: unknown): ImageError {
  const code = errorCode(error) ?? 'no code';
  const detail = code.startsWith('ERR_SSL') ? '' : sentenceOf(error).replace(/; if the root CA.*/s, '');
  const problem = `${url.origin} cannot be reached: ${detail.includes(code) ? detail : `${code} ${detail}`.trim()}.`;
  const next = advice.find(([pattern]) => pattern.test(code))?.[1];
  return next === undefined
    ? new TransientError(problem)
    : new ImageError(`${problem} ${next(url.host)}`, { cause: error });
}
