/**
 * Sends HTTP requests to one API server. It handles the connection pool, authentication, timeouts, rate limiting,
 * retries and metrics, and `client.ts` builds the Kubernetes verbs on top of it.
 */

import { Agent, type Dispatcher } from 'undici';
import { type Clock, pause } from '../../process/clock.ts';
import { createDeadline, type Deadline } from '../../process/deadline.ts';
import type { Metrics } from '../../process/metrics.ts';
import { ApiError, ApiUnreachable } from '../errors.ts';
import { apiErrorOf } from './api-failure.ts';
import { createConnector, isForwarded } from './connector.ts';
import {
  abandonable,
  catchStreamErrors,
  isDeadSession,
  onSentInterceptor,
  sendWithoutReset,
  type WhenSent,
} from './http2-workarounds.ts';
import type { Connection } from './kubeconfig.ts';
import type { Limiter } from './limiter.ts';
import { proxyHeaders } from './proxy-tunnel.ts';
import { reportWarnings } from './warnings.ts';

export interface RequestSpec {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly accept?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
  /** The timeout for the whole request, including retries but not the login. The default is the transport's. */
  readonly deadlineMs?: number | undefined;
  /** Reads are retried after network and server errors, writes only after 429 or 5xx with `Retry-After`. Default 3. */
  readonly retries?: number | undefined;
  /** Called right before each attempt. Throwing cancels the request, which stops writes once the lease is lost. */
  readonly guard?: (() => void) | undefined;
  /** Called with the text of each warning of the API server, such as those of admission webhooks. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

export interface ProxiedAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
}

export interface Transport {
  /** Returns the parsed JSON response. Throws `ApiError`, `ApiUnreachable` or the signal's reason. */
  request(spec: RequestSpec): Promise<unknown>;
  /** Streams the response body until the signal aborts. The deadline applies only until the response begins. */
  stream(spec: RequestSpec): Promise<AsyncIterable<Buffer>>;
  /**
   * Sends a request through the API server's proxy. A response with the header `mark` comes from the proxied server and
   * is returned whatever its status. Any other response throws.
   */
  proxied(spec: RequestSpec, mark: string): Promise<ProxiedAnswer>;
  /** Makes new requests use new connections. The old connections close once their requests have ended. */
  dropConnections(): void;
  /** Ends every connection and every request. */
  close(): Promise<void>;
}

export interface TransportOptions {
  readonly connection: Connection;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly limiter: Limiter;
  /** Sent with each request and seen in the audit log. */
  readonly userAgent: string;
  /** Deadline of a request, in milliseconds. Default 30,000. */
  readonly deadlineMs?: number;
  /** Timeout for connecting, including TLS. Default 5,000. */
  readonly connectMs?: number;
  /** Interval of HTTP/2 pings. A ping that is unanswered when the next is due closes the connection. Default 15,000. */
  readonly pingMs?: number;
  /** Whether HTTP/2 may be used. Default true. */
  readonly allowH2?: boolean;
}

const longestRetryAfterMs = 30_000;

/** Each transport has its own connection pool. */
export function createTransport(options: TransportOptions): Transport {
  const { connection, clock, limiter } = options;
  const origin = new URL(connection.server);
  const { prefix, headers } = addressing(origin, options);
  const meter = requestMeter(options.metrics, clock);
  let agent = createAgent(options);
  const stopCatching = catchStreamErrors();
  const retired = new Set<Dispatcher>();
  let droppedAt = -Infinity;

  const replace = (old: Dispatcher): void => {
    if (old !== agent) return;
    agent = createAgent(options);
    retired.add(old);
    const gone = (): boolean => retired.delete(old);
    old.close().then(gone, gone);
  };
  const dropConnections = (): void => {
    if (clock.monotonicMs() - droppedAt < 1_000) return;
    droppedAt = clock.monotonicMs();
    replace(agent);
  };

  /** Sends the request. Retries once on a new connection after a dead session. */
  async function attempt(spec: Authorized, signal: AbortSignal, isRetry = false): Promise<Dispatcher.ResponseData> {
    const wait = limiter.reserve();
    if (wait > 0) await pause(clock, wait, signal);
    signal.throwIfAborted();
    spec.guard?.();
    const done = meter(spec.method);
    const used = agent;
    try {
      const path = `${prefix}${spec.path}${queryOf(spec.query)}`;
      const send = (until: AbortSignal, when: WhenSent = {}) =>
        used.request({
          origin: origin.origin,
          path,
          method: spec.method,
          signal: until,
          headersTimeout: 0,
          bodyTimeout: 0,
          headers: { ...headers, ...headersOf(spec) },
          body: spec.body === undefined ? null : JSON.stringify(spec.body),
          ...when,
        });
      const response = await (spec.body === undefined ? send(signal) : sendWithoutReset(send, signal));
      done(String(response.statusCode));
      reportWarnings(response.headers['warning'], spec.onWarning);
      return response;
    } catch (error) {
      done('<error>');
      if (!isDeadSession(error)) throw error;
      replace(used);
      if (isRetry) throw error;
      return attempt(spec, signal, true);
    }
  }

  async function withRetries<T>(spec: Authorized, signal: AbortSignal, read: Read<T>): Promise<T> {
    for (let retry = 0; ; retry += 1) {
      try {
        const response = await attempt(spec, signal);
        if (isAnswer(spec, response)) return await abandonable(read(response), signal);
        throw await failureOf(spec, response);
      } catch (error) {
        const failure = asFailure(spec, error, signal);
        const wait = retryDelayMs(spec, failure);
        if (wait === undefined || retry >= (spec.retries ?? 3)) throw failure;
        await pause(clock, wait, signal);
        signal.throwIfAborted();
      }
    }
  }

  /**
   * Runs under the request's deadline, which begins after the login, because that may wait for a person. A timeout also
   * drops the connections, which may be dead. After a 401 it runs once more with fresh credentials.
   */
  async function withLoginAndDeadline<T>(spec: RequestSpec, run: Run<T>, isFresh = false): Promise<T> {
    const login = connection.authorization();
    const authorization = await (spec.signal === undefined ? login : abandonable(login, spec.signal));
    const used = agent;
    const deadline = createDeadline(clock, spec.signal, spec.deadlineMs ?? options.deadlineMs ?? 30_000);
    try {
      return await run({ ...spec, authorization }, deadline);
    } catch (error) {
      deadline.end();
      if (deadline.isOver) dropConnections();
      if (spec.signal?.aborted === true) throw spec.signal.reason;
      if (isFresh || !(error instanceof ApiError && error.status === 401)) throw asFailure(spec, error);
    }
    connection.refresh(authorization);
    // A new client certificate takes effect only on a new connection.
    replace(used);
    return withLoginAndDeadline(spec, run, true);
  }

  return {
    request: (given) =>
      withLoginAndDeadline(given, async (spec, deadline) => {
        const answer = await withRetries(spec, deadline.signal, ({ body }): Promise<unknown> => body.json());
        deadline.end();
        return answer;
      }),
    stream: (given) =>
      withLoginAndDeadline(given, async (spec, deadline) => {
        const body = await withRetries(spec, deadline.signal, (response) => Promise.resolve(response.body));
        deadline.disarm();
        return body;
      }),
    proxied: (given, mark) =>
      withLoginAndDeadline(given, async (spec, deadline) => {
        const answer = await withRetries({ ...spec, mark }, deadline.signal, readWhole);
        deadline.end();
        return answer;
      }),
    dropConnections,
    close: async () => {
      await Promise.all([agent, ...retired].map((one) => one.destroy()));
      stopCatching();
    },
  };
}

interface Authorized extends RequestSpec {
  readonly authorization: string | undefined;
  readonly mark?: string;
}

type Run<T> = (spec: Authorized, deadline: Deadline) => Promise<T>;

type Read<T> = (response: Dispatcher.ResponseData) => Promise<T>;

function isAnswer({ mark }: Authorized, { statusCode, headers }: Dispatcher.ResponseData): boolean {
  return mark === undefined ? statusCode < 300 : mark in headers;
}

const readWhole: Read<ProxiedAnswer> = async ({ statusCode, headers, body }) => ({
  status: statusCode,
  headers,
  body: Buffer.from(await body.arrayBuffer()),
});

/** Returns the prefix for every request path and the headers that every request carries. */
function addressing(origin: URL, { connection: { proxy, impersonation = {} }, userAgent }: TransportOptions) {
  const path = origin.pathname === '/' ? '' : origin.pathname;
  const impersonated = Object.entries(impersonation).map(([name, values]) => [name, [...values]] as const);
  const headers = { 'user-agent': userAgent, ...Object.fromEntries(impersonated) };
  if (!isForwarded(origin, proxy)) return { prefix: path, headers };
  return { prefix: `${origin.origin}${path}`, headers: { ...headers, ...proxyHeaders(proxy) } };
}

function createAgent({ connection, connectMs = 5_000, pingMs = 15_000, ...options }: TransportOptions): Dispatcher {
  const { server, proxy, impersonation = {} } = connection;
  // Over HTTP/2 undici joins the values of a header with commas, and the API server would read two groups as one.
  const allowH2 = (options.allowH2 ?? true) && Object.values(impersonation).every((values) => values.length === 1);
  const endsAtProxy = isForwarded(new URL(server), proxy);
  const connect = createConnector({ tls: () => connection.tls(), proxy, endsAtProxy, allowH2, connectMs });
  const agent = new Agent({ connect, allowH2, h2Options: { pingInterval: pingMs }, keepAliveTimeout: 60_000 });
  return agent.compose(onSentInterceptor);
}

function headersOf({ authorization, ...spec }: Authorized): Record<string, string> {
  return {
    accept: spec.accept ?? 'application/json',
    ...spec.headers,
    ...(spec.body === undefined ? {} : { 'content-type': spec.contentType ?? 'application/json' }),
    ...(authorization === undefined ? {} : { authorization }),
  };
}

function queryOf(query: RequestSpec['query'] = {}): string {
  const text = new URLSearchParams(
    Object.entries(query).flatMap(([k, v]) => (v === undefined ? [] : [[k, v]])),
  ).toString();
  return text === '' ? '' : `?${text}`;
}

async function failureOf(spec: RequestSpec, { statusCode, headers, body }: Dispatcher.ResponseData): Promise<Error> {
  const request = `${spec.method} ${spec.path}`;
  return apiErrorOf({ status: statusCode, text: await body.text(), retryAfter: headers['retry-after'], request });
}

/** Passes our own errors through and wraps others in `ApiUnreachable`. An abort keeps its reason as the cause. */
function asFailure(spec: RequestSpec, error: unknown, signal?: AbortSignal): unknown {
  if (error instanceof Error && 'code' in error && /^(API_|LOST_LEASE|KUBECONFIG)/.test(String(error.code)))
    return error;
  return new ApiUnreachable(`${spec.method} ${spec.path}`, signal?.aborted === true ? signal.reason : error);
}

/** Returns undefined if the request must not be retried. */
function retryDelayMs({ method }: RequestSpec, failure: unknown): number | undefined {
  if (failure instanceof ApiError && failure.retryAfterMs !== undefined) {
    const isBusy = failure.status === 429 || failure.status >= 500;
    if (isBusy) return Math.min(failure.retryAfterMs, longestRetryAfterMs);
  }
  const isBroken = failure instanceof ApiUnreachable || (failure instanceof ApiError && failure.status >= 500);
  return isBroken && method === 'GET' ? 100 + 200 * Math.random() : undefined;
}

function requestMeter(metrics: Metrics, clock: Clock) {
  const total = metrics.counter<'code' | 'method'>({
    name: 'rest_client_requests_total',
    help: 'Requests to the API server by answer and method.',
    labels: ['code', 'method'],
  });
  const seconds = metrics.histogram<'method'>({
    name: 'rest_client_request_duration_seconds',
    help: 'Seconds until the API server began to answer.',
    labels: ['method'],
  });
  return (method: string) => {
    const begun = clock.monotonicMs();
    return (code: string): void => {
      total.inc({ code, method });
      seconds.observe({ method }, (clock.monotonicMs() - begun) / 1000);
    };
  };
}
