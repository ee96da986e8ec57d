/** Serves long-lived streams of JSON lines over TLS to pods, which authenticate with a ServiceAccount token. */

import { createServer } from 'node:net';
import { createSecureContext, type SecureContext } from 'node:tls';
import { isObject, member } from '../../encoding/json.ts';
import { lineOf } from '../../encoding/line-stream.ts';
import type { Clock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Health } from '../../process/health.ts';
import { portOf } from '../../process/listen.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { ServingCertificate } from '../admission/server.ts';
import type { Client } from '../client/client.ts';
import { ApiError } from '../errors.ts';
import type { Live, Log, ServeStreams, StreamHandler, StreamRefusal } from '../types.ts';
import { type Connection, openConnection } from './connection.ts';
import { createEntrance, type EntranceLimits } from './entrance.ts';
import { reviewToken } from './token-review.ts';

export interface StreamServerOptions {
  /** Port 0 picks any free port. */
  readonly port: number;
  readonly certificate: Promise<Live<ServingCertificate>>;
  /**
   * The client for TokenReviews. It should have no rate limit, because after a failover every pod needs a review at
   * once.
   */
  readonly client: Pick<Client, 'create'>;
  /** Tokens must be for this audience. */
  readonly audience: string;
  /** The number of streams that fit in the memory limit. */
  readonly maxStreams: number;
  readonly limits?: Partial<EntranceLimits>;
  readonly clock: Clock;
  readonly health: Health;
  readonly metrics: Metrics;
  readonly log: Log;
}

/** The current problems by cause. The health check `streams` reports them. */
type Problems = Map<'port' | 'review' | 'memory', string>;

interface Parts extends StreamServerOptions {
  readonly handler: StreamHandler;
  readonly streams: Set<Connection>;
  readonly problems: Problems;
  readonly refuse: (connection: Connection, refusal: StreamRefusal) => void;
}

const tickMs = 1_000;
const accepted = lineOf({ accepted: true });

/** Registers the metrics and the check `streams` (degraded). The port is closed until the returned function is called. */
export function createStreamServer(options: StreamServerOptions): ServeStreams {
  const { metrics, health, log, maxStreams } = options;
  const streams = new Set<Connection>();
  const problems: Problems = new Map();
  metrics.gauge({
    name: 'rossoctl_streams',
    help: 'Pods that have a stream to this replica.',
    collect: (gauge) => gauge.set({}, streams.size),
  });
  const refusals = metrics.counter<'cause'>({
    name: 'rossoctl_streams_refused_total',
    help: 'Streams that were refused, by cause: token, pod, hello, review (the TokenReview request failed) or memory.',
    labels: ['cause'],
  });
  health.degraded('streams', () => {
    if (streams.size < maxStreams) problems.delete('memory');
    return [...problems.values()].join('; ') || undefined;
  });
  const refuse: Parts['refuse'] = (connection, refusal) => {
    refusals.inc({ cause: refusal.cause });
    log.debug('stream refused', { ...refusal });
    connection.refuse(refusal);
  };
  return (handler) => serve({ ...options, handler, streams, problems, refuse });
}

/** Opens the port, retrying every second if that fails. Returns the function that stops the server. */
function serve(parts: Parts): () => void {
  const { clock, log, handler, streams, problems, port } = parts;
  let context: (() => SecureContext) | undefined;
  let isStopped = false;
  const server = createServer({ pauseOnConnect: true, noDelay: true });
  const entrance = createEntrance({
    limits: parts.limits,
    room: () => parts.maxStreams - streams.size,
    monotonicMs: () => clock.monotonicMs(),
    open: (socket) => openConnection(socket, (context ?? createSecureContext)(), clock),
    check: (connection, first) =>
      admit(parts, connection, first).catch((error: unknown) => {
        log.error('a stream cannot be accepted', { reason: sentenceOf(error), err: error });
        connection.end();
      }),
  });
  const listen = (): void => {
    if (context !== undefined && !isStopped && !server.listening) server.listen({ port, backlog: 2_048 });
  };
  const tick = (): void => {
    const nowMs = clock.monotonicMs();
    for (const stream of streams) stream.tick(nowMs);
    entrance.tick();
    listen();
    cancel = clock.after(tickMs, tick);
  };
  let cancel = clock.after(tickMs, tick);

  server.on('connection', (socket) => entrance.enter(socket));
  server.on('listening', () => {
    problems.delete('port');
    log.info('streams are served', { port: portOf(server) });
    handler.opened();
  });
  server.on('error', (error) => {
    // Once the server is listening, an error affects only one connection, for example when file descriptors run out.
    if (server.listening) return log.warn('a connection cannot be accepted', { reason: error.message });
    setProblem(parts, 'port', `port ${port} cannot be opened: ${error.message}; choose another port for streams`);
    handler.unavailable();
  });
  void parts.certificate.then((certificate) => {
    context = secureContexts(certificate);
    return listen();
  });
  return () => {
    isStopped = true;
    cancel();
    server.close();
    entrance.close();
    for (const stream of streams) stream.end();
    problems.clear();
  };
}

/** New handshakes use the current certificate. Open streams are unaffected. */
function secureContexts(live: Live<ServingCertificate>): () => SecureContext {
  let made: { readonly of: ServingCertificate; readonly context: SecureContext } | undefined;
  return () => {
    const of = live.current;
    if (made?.of !== of) {
      made = { of, context: createSecureContext({ cert: of.certificate, key: of.key, minVersion: 'TLSv1.3' }) };
    }
    return made.context;
  };
}

async function admit(parts: Parts, connection: Connection, first: unknown): Promise<void> {
  const { streams, handler, refuse } = parts;
  const hello = member(first, 'hello');
  if (!isObject(hello) || typeof hello['token'] !== 'string' || hello['token'] === '') {
    return refuse(connection, { cause: 'hello', sentence: 'the first message must be a hello with a token' });
  }
  const { token, ...said } = hello;
  const pod = await identify(parts, token);
  if (!connection.isOpen) return;
  if ('cause' in pod) return refuse(connection, pod);
  if (streams.size >= parts.maxStreams) {
    const sentence = `the memory limit allows ${parts.maxStreams} streams, and more pods ask for one; raise it on every replica`;
    setProblem(parts, 'memory', sentence);
    return refuse(connection, { cause: 'memory', sentence });
  }
  const begin = handler.accept(pod, said);
  if (typeof begin !== 'function') return refuse(connection, begin);
  connection.send(accepted);
  const listener = begin(connection);
  streams.add(connection);
  connection.listen({
    message: listener.message,
    closed: () => {
      streams.delete(connection);
      listener.closed();
    },
  });
}

async function identify(parts: Parts, token: string) {
  try {
    const pod = await reviewToken(parts.client, token, parts.audience);
    parts.problems.delete('review');
    return 'why' in pod ? { cause: 'token', sentence: pod.why } : pod;
  } catch (error) {
    const isForbidden = error instanceof ApiError && error.status === 403;
    const forbidden = 'this account may not create tokenreviews.authentication.k8s.io; apply the roles of this release';
    setProblem(parts, 'review', `tokens cannot be reviewed: ${isForbidden ? forbidden : sentenceOf(error)}`);
    // The client is not authenticated yet, so it does not get the API server's error message.
    return { cause: 'review', sentence: 'the server cannot review tokens; its health check `streams` says why' };
  }
}

function setProblem({ problems, log }: Parts, cause: 'port' | 'review' | 'memory', sentence: string): void {
  if (!problems.has(cause)) log.error('pods cannot get a stream', { reason: sentence });
  problems.set(cause, sentence);
}
