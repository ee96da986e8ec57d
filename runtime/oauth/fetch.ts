/**
 * The HTTP client for all requests to an identity provider. Each request has a timeout and a size limit, and a network
 * failure is returned as a value instead of being thrown.
 */

import { isIP, type LookupFunction } from 'node:net';
import { getCACertificates } from 'node:tls';
import { Agent, request } from 'undici';
import { BodyExceeds, readBounded } from '../encoding/bounded-body.ts';
import { InterimOverflow, interimGuard } from '../encoding/interim-responses.ts';

export interface IdpRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The timeout for the whole request, from connecting to the last byte of the response. */
  readonly timeoutMs: number;
}

/** Any HTTP response. Redirects are returned, not followed. */
export interface IdpAnswer {
  readonly kind: 'answer';
  readonly status: number;
  /** `Retry-After` in whole seconds from now. */
  readonly retryAfterSeconds: number | undefined;
  readonly body: Buffer;
  /**
   * The server's time, from the `Date` header. Undefined if that header is missing or the response came from a cache.
   */
  readonly dateMs?: number | undefined;
}

/** No complete response arrived. `why` continues a sentence about the server, as in "does not answer within 5 s". */
export interface NoAnswer {
  readonly kind: 'no-answer';
  readonly reason: 'unreachable' | 'untrusted' | 'timeout' | 'too-large';
  readonly why: string;
}

export interface IdpClient {
  /** Never throws. */
  ask(question: IdpRequest): Promise<IdpAnswer | NoAnswer>;
  /** Closes all connections. */
  close(): Promise<void>;
}

export interface IdpClientOptions {
  /**
   * The maximum size of a response body. The default of 262,144 is ample for a realm's keys, which take a few thousand
   * bytes.
   */
  readonly maxBytes?: number;
  /** Concurrent connections per server. Further requests queue, and their timeouts keep running. Default 16. */
  readonly connections?: number;
  /** Root or intermediate CA certificates in PEM, which are trusted in addition to Node's. */
  readonly authorities?: string;
  /** Default `rossoctl-sidecar`. */
  readonly userAgent?: string;
  /** Resolves a host name to addresses. The default is the system resolver. */
  readonly resolve?: (host: string) => Promise<readonly string[]>;
}

const maxHeaderBytes = 16_384;

/** Creates a client with its own connection pool. It uses no proxy or cookies, and adds no credentials. */
export function createIdpClient(options: IdpClientOptions = {}): IdpClient {
  const { maxBytes = 262_144, connections = 16, authorities = '', userAgent = 'rossoctl-sidecar', resolve } = options;
  const dispatcher = new Agent({
    connections,
    maxResponseSize: maxBytes,
    maxHeaderSize: maxHeaderBytes,
    connect: {
      ...(resolve === undefined ? {} : { lookup: lookupBy(resolve) }),
      ...(authorities === '' ? {} : { ca: [...getCACertificates(), authorities], allowPartialTrustChain: true }),
    },
  });
  return {
    ask: async ({ method, url, headers = {}, body, timeoutMs: leftMs }) => {
      // `AbortSignal.timeout` throws for a fraction or a negative number.
      const timeoutMs = Math.max(1, Math.ceil(leftMs));
      const endless = new AbortController();
      try {
        const answer = await request(url, {
          dispatcher,
          method,
          headers: { accept: 'application/json', 'user-agent': userAgent, ...headers },
          ...(body === undefined ? {} : { body }),
          signal: AbortSignal.any([AbortSignal.timeout(timeoutMs), endless.signal]),
          onInfo: interimGuard((error) => endless.abort(error)),
        });
        const bytes = await readBounded(answer.body, { maxBytes });
        const { statusCode: status, headers: told } = answer;
        const dateMs = told['age'] === undefined ? httpDate(String(told['date'])) : undefined;
        return { kind: 'answer', status, body: bytes, retryAfterSeconds: waitOf(told), dateMs };
      } catch (error) {
        return noAnswer(error, { timeoutMs, maxBytes });
      }
    },
    close: () => dispatcher.destroy(),
  };
}

/**
 * Parses `Retry-After`, which is either seconds or a date (RFC 9110 section 10.2.3). A date is measured from the
 * response's `Date` header, because the server's clock may differ from ours.
 */
function waitOf(headers: Readonly<Record<string, string | string[] | undefined>>): number | undefined {
  const [wait = '', sent = ''] = [headers['retry-after'], headers['date']].map((it) => [it].flat()[0]?.trim());
  if (/^\d{1,15}$/.test(wait)) return Number(wait);
  const until = httpDate(wait);
  return until === undefined ? undefined : Math.max(0, Math.ceil((until - (httpDate(sent) ?? Date.now())) / 1000));
}

/**
 * Parses an HTTP date. All three formats begin with the weekday and are in GMT, although one of them does not say so.
 */
function httpDate(text: string): number | undefined {
  const ms = /^[A-Z][a-z]+,? .* \d\d:\d\d:\d\d /.test(text) ? Date.parse(text.replace(/( GMT)?$/, ' GMT')) : NaN;
  return Number.isNaN(ms) ? undefined : ms;
}

type Resolve = NonNullable<IdpClientOptions['resolve']>;

/** Adapts `resolve` to Node's `lookup` callback. */
function lookupBy(resolve: Resolve): LookupFunction {
  const lookUp = async (...[host, { all }, callback]: Parameters<LookupFunction>): Promise<void> => {
    const answer = await resolve(host).catch(
      (error: unknown) => new Error(`${host} cannot be looked up`, { cause: error }),
    );
    if (answer instanceof Error) return callback(answer, []);
    const found = answer.map((address) => ({ address, family: isIP(address) }));
    if (all) callback(null, found);
    else callback(null, found[0]?.address ?? '', found[0]?.family);
  };
  return (...asked) => void lookUp(...asked);
}

function noAnswer(error: unknown, limits: { readonly timeoutMs: number; readonly maxBytes: number }): NoAnswer {
  const failure = (reason: NoAnswer['reason'], why: string): NoAnswer => ({ kind: 'no-answer', reason, why });
  const [name, code] = error instanceof Error ? [error.name, codeOf(error)] : ['', ''];
  if (name === 'TimeoutError') return failure('timeout', `does not answer within ${limits.timeoutMs / 1000} s`);
  if (code === 'UND_ERR_RES_EXCEEDED_MAX_SIZE') {
    return failure('too-large', `answers with more than ${limits.maxBytes} bytes`);
  }
  if (error instanceof BodyExceeds) return failure('too-large', 'answers with a body of thousands of pieces');
  if (error instanceof InterimOverflow) return failure('too-large', 'sends one interim answer (1xx) after the other');
  if (untrustedCodes.includes(code)) {
    return failure('untrusted', `${untrustedCertificate}: put the certificate of its authority into identity.ca`);
  }
  return failure('unreachable', sentences[code] ?? `cannot be asked (${code === '' ? name : code})`);
}

/** Returns the error's code or that of its cause. If several addresses were tried, the first error is used. */
function codeOf(error: Error): string {
  if ('code' in error && typeof error.code === 'string') return error.code;
  const inner: unknown = error instanceof AggregateError ? error.errors[0] : error.cause;
  return inner instanceof Error ? codeOf(inner) : '';
}

export const untrustedCertificate = 'has a certificate that no trusted authority has signed';

const untrustedCodes: readonly string[] = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
];

const sentences: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'refuses connections',
  ECONNRESET: 'cut the connection off',
  UND_ERR_SOCKET: 'cut the connection off',
  UND_ERR_CONNECT_TIMEOUT: 'does not accept connections',
  ENOTFOUND: 'has a name that is not known here',
  EAI_AGAIN: 'has a name that could not be looked up just now',
  EHOSTUNREACH: 'cannot be reached from here',
  ENETUNREACH: 'cannot be reached from here',
  CERT_HAS_EXPIRED: 'has a certificate that has expired',
  ERR_TLS_CERT_ALTNAME_INVALID: 'has a certificate for another name',
};
