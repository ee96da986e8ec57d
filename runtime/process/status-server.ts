/** The plain HTTP server for probes and scrapes: `/healthz`, `/readyz` and `/metrics`. */

import type { IncomingMessage } from 'node:http';
import type { Server, Socket } from 'node:net';
import fastify, { type FastifyReply } from 'fastify';
import { type Health, type HealthReport, renderHealth } from './health.ts';
import { listen, portOf } from './listen.ts';
import type { Metrics } from './metrics.ts';

export interface StatusServerOptions {
  /** Port 0 picks any free port. */
  readonly port: number;
  /** Default: every address. */
  readonly host?: string;
  readonly health: Health;
  readonly metrics: Metrics;
  /** Handles `/healthz` queries about something other than this process. Returns undefined for ordinary requests. */
  readonly healthOf?: (request: IncomingMessage) => Promise<HealthReport> | undefined;
  /** Returns extra members for the response to `/readyz?verbose`. */
  readonly details?: () => Promise<object>;
  /**
   * The names of checks that count only for `/readyz?serving` and `/readyz?verbose`. The startup probe uses plain
   * `/readyz`, so these checks cannot fail it.
   */
  readonly servingChecks?: readonly string[];
  /** Extra JSON endpoints, keyed by path. */
  readonly pages?: Readonly<Record<string, (query: Readonly<Record<string, unknown>>) => object>>;
  /** How long metrics and details are cached, for a port that untrusted clients can reach. Default 0. */
  readonly metricsAgeMs?: number;
  /** Default: 128 in total and 32 per address. Probes and scrapers need only a few. */
  readonly connections?: ConnectionLimits;
  /** Probes and scrapes are quick, so idle connections and slow requests are closed. Default 5,000. */
  readonly timeoutMs?: number;
}

export interface StatusServer {
  readonly port: number;
  close(): Promise<void>;
}

/** `close` does not drain. Call it last, so that probes are answered while the rest of the process drains. */
export async function serveStatus(options: StatusServerOptions): Promise<StatusServer> {
  const { health, metrics, healthOf, metricsAgeMs = 0, connections = { total: 128, perSource: 32 } } = options;
  const { timeoutMs = 5_000 } = options;
  const app = fastify({
    http: { connectionsCheckingInterval: 1_000, headersTimeout: timeoutMs, maxHeaderSize: 8_192 },
    requestTimeout: timeoutMs,
    connectionTimeout: 2 * timeoutMs,
    keepAliveTimeout: timeoutMs,
    bodyLimit: 1024,
    forceCloseConnections: true,
    logger: false,
  });
  keepNewest(app.server, connections);
  const scrape = cached(() => metrics.text(), metricsAgeMs);
  app.get('/healthz', async (request, reply) =>
    send(reply, (await healthOf?.(request.raw)) ?? health.healthz(), request.query),
  );
  const details = options.details && cached(options.details, metricsAgeMs);
  app.get('/readyz', async ({ query }, reply) =>
    send(reply, { ...readiness(options, query), ...(asks(query, 'verbose') && (await details?.())) }, query),
  );
  app.get('/metrics', async (_request, reply) => reply.type(metrics.contentType).send(await scrape()));
  for (const [path, page] of Object.entries(options.pages ?? {})) {
    app.get<{ Querystring: Record<string, unknown> }>(path, async ({ query }, reply) =>
      reply.header('cache-control', 'no-store').send(page(query)),
    );
  }
  await listen(app, options);
  return { port: portOf(app.server), close: () => app.close() };
}

function cached<T>(make: () => Promise<T>, ageMs: number): () => Promise<T> {
  let last: { readonly value: Promise<T>; readonly untilMs: number } | undefined;
  return () => {
    const nowMs = performance.now();
    if (last === undefined || nowMs >= last.untilMs) last = { value: make(), untilMs: nowMs + ageMs };
    return last.value;
  };
}

function readiness({ health, servingChecks = [] }: StatusServerOptions, query: unknown): HealthReport {
  const report = health.readyz();
  if (asks(query, 'serving') || asks(query, 'verbose')) return report;
  const checks = report.checks.filter(({ name }) => !servingChecks.includes(name));
  return { ...report, checks, ok: checks.every(({ ok }) => ok) };
}

function asks(query: unknown, word: string): boolean {
  return typeof query === 'object' && query !== null && word in query;
}

function send(reply: FastifyReply, report: HealthReport, query: unknown): FastifyReply {
  const isVerbose = asks(query, 'verbose');
  return reply
    .code(report.ok ? 200 : 503)
    .header('cache-control', 'no-store')
    .type(isVerbose ? 'application/json' : 'text/plain; charset=utf-8')
    .send(renderHealth(report, isVerbose));
}

export interface ConnectionLimits {
  readonly total: number;
  /** The limit for each remote address. */
  readonly perSource: number;
}

/**
 * Closes the oldest connection when an address or the server is over its limit. A short request such as a kubelet probe
 * therefore gets through, even from the same address as a client that floods the port.
 */
function keepNewest(server: Server, { total, perSource }: ConnectionLimits): void {
  const open = new Map<Socket, string>();
  server.on('connection', (socket: Socket) => {
    const source = socket.remoteAddress ?? '';
    open.set(socket, source);
    socket.once('close', () => open.delete(socket));
    const same = [...open].filter(([, from]) => from === source);
    if (same.length > perSource) same[0]?.[0].destroy();
    else if (open.size > total) [...open.keys()][0]?.destroy();
  });
}
