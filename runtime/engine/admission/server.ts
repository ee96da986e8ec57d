/** The webhooks' HTTPS server, with certificate reloading, request limits and graceful shutdown. */

import { Buffer } from 'node:buffer';
import { STATUS_CODES } from 'node:http';
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { BodyExceeds, readBounded } from '../../encoding/bounded-body.ts';
import type { Health } from '../../process/health.ts';
import { listen, portOf } from '../../process/listen.ts';
import type { Live, Log, Webhook } from '../types.ts';
import type { Admission } from './admission.ts';
import { bodyBudget } from './body-budget.ts';
import type { Site } from './site.ts';
import { deadlineFrom } from './timeout.ts';

/** A certificate chain, leaf first, and its key, both PEM. */
export interface ServingCertificate {
  readonly certificate: string;
  readonly key: string;
}

export interface WebhookServerOptions {
  /** Port 0 picks any free port. */
  readonly port: number;
  /** Default: every address. */
  readonly host?: string;
  readonly certificate: Live<ServingCertificate>;
  readonly webhooks: readonly Webhook[];
  readonly sites?: readonly Site[];
  readonly admission: Admission;
  readonly health: Health;
  readonly log: Log;
  /** Total bytes of bodies over 64 KiB that may be in flight; further ones get 429. Default 64 MiB. */
  readonly bodyBudget?: number;
  /** Time for a client to send its whole request. Default 15,000. */
  readonly requestTimeoutMs?: number;
}

export interface DrainOptions {
  /** How long to accept requests after `readyz` fails, so that every proxy can drop this endpoint. Default 5,000. */
  readonly lingerMs?: number;
  /** How long to wait for requests in flight after that. Default 10,000. */
  readonly graceMs?: number;
}

export interface RunningServer {
  readonly port: number;
  /** Fails readiness, lingers, stops listening and waits for requests in flight. A second call waits for the first. */
  close(drain?: DrainOptions): Promise<void>;
}

const mebibyte = 1024 * 1024;
/** A review holds at most two objects, and the API server accepts up to 3 MiB for each. */
const bodyLimit = 6 * mebibyte;
/** Longer than the 90 s idle timeout of Go's client, so that we never close a connection it is about to use. */
const keepAliveMs = 120_000;

/** Starts the server. When `certificate` changes, new handshakes use it and open connections are unaffected. */
export async function serveWebhooks(options: WebhookServerOptions): Promise<RunningServer> {
  const { certificate, health, log } = options;
  const app = webhookApp(options);
  addRoutes(app, options);
  const stopFollowing = certificate.subscribe((next) => {
    try {
      app.server.setSecureContext(secureContext(next));
      log.info('serving certificate replaced');
    } catch (error) {
      log.error('serving certificate refused, the previous one stays', { error });
    }
  });
  await listen(app, options).catch((error: unknown) => {
    stopFollowing();
    throw error;
  });
  let closing: Promise<void> | undefined;
  return {
    port: portOf(app.server),
    close: (drain = {}) => (closing ??= closeGracefully(app, health, drain).then(stopFollowing)),
  };
}

type WebhookApp = FastifyInstance<Server>;

/** Serves HTTP/1.1 only, because the API server uses nothing else for webhooks (Kubernetes issue 75791). */
function webhookApp(options: WebhookServerOptions): WebhookApp {
  const { requestTimeoutMs = 15_000 } = options;
  const app = fastify({
    https: {
      ...secureContext(options.certificate.current),
      handshakeTimeout: 10_000,
      headersTimeout: Math.min(10_000, requestTimeoutMs),
      connectionsCheckingInterval: 1_000,
    },
    bodyLimit,
    requestTimeout: requestTimeoutMs,
    keepAliveTimeout: keepAliveMs,
    return503OnClosing: false,
    forceCloseConnections: 'idle',
    logger: false,
    clientErrorHandler: onClientError,
  });
  app.server.maxConnections = 1_000;
  app.removeAllContentTypeParsers();
  const budget = bodyBudget(options.bodyBudget ?? 64 * mebibyte);
  app.addHook('onRequest', (request, reply, done) => {
    // Treat every body as JSON, whatever its content type.
    request.raw.headers['content-type'] = 'application/json';
    const release = budget.take(Math.min(declaredLength(request), bodyLimit));
    if (release === undefined) {
      sendText(reply, 429, 'too many large bodies are being received; try again');
    } else {
      reply.raw.once('close', release);
      done();
    }
  });
  app.addContentTypeParser('*', (request: FastifyRequest, payload: AsyncIterable<Uint8Array>) => {
    const declared = declaredLength(request);
    if (declared > bodyLimit && declared < Infinity) return Promise.reject(new BodyExceeds('bytes', bodyLimit));
    return readBounded(payload, { maxBytes: bodyLimit });
  });
  app.setErrorHandler((error: Error & { readonly statusCode?: number }, _request, reply) => {
    // Close the connection instead of reading the rest of the body.
    if (error instanceof BodyExceeds) return sendText(reply.header('connection', 'close'), 413, error.message);
    const status = error.statusCode ?? 500;
    return sendText(reply, status >= 500 ? 500 : status, 'the request cannot be read');
  });
  app.setNotFoundHandler((request, reply) =>
    sendText(reply, 404, `there is no webhook for ${request.method} on this path`),
  );
  return app;
}

const clientErrors: Readonly<Record<string, number>> = { ERR_HTTP_REQUEST_TIMEOUT: 408, HPE_HEADER_OVERFLOW: 431 };

/**
 * Node's timeout for the first request on a connection starts at the handshake. Go's client pools connections that it
 * dialled but did not need, and could mistake a 408 on one of them for the response to its next review. An unused
 * connection therefore gets no 408, and stays open as long as an idle one.
 */
function onClientError({ code }: { readonly code: string }, socket: Socket): void {
  const status = clientErrors[code] ?? 400;
  if (status === 408 && socket.bytesRead === 0) {
    socket.setTimeout(keepAliveMs);
    return;
  }
  if (socket.writable) socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nconnection: close\r\n\r\n`);
  socket.destroy();
}

/** Returns the declared body size in bytes, or infinity for a chunked body. */
function declaredLength({ headers }: FastifyRequest): number {
  return headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : Infinity;
}

function secureContext({ certificate, key }: ServingCertificate) {
  return { cert: certificate, key, minVersion: 'TLSv1.2' as const };
}

function addRoutes(app: WebhookApp, { webhooks, admission, sites = [] }: WebhookServerOptions): void {
  for (const site of sites) {
    app.get(`${site.path}*`, async ({ url, headers, ip }, reply) => {
      const answer = await site.answer({ url, headers, address: ip });
      return reply.code(answer.status).headers(answer.headers).send(answer.body);
    });
  }
  for (const webhook of webhooks) {
    admission.expect(webhook);
    app.post(webhook.path, async (request: FastifyRequest<{ Querystring: { timeout?: unknown } }>, reply) => {
      const { timeout } = request.query;
      const body = Buffer.isBuffer(request.body) ? request.body : Buffer.alloc(0);
      const answer = await admission.answer(
        webhook,
        body,
        deadlineFrom(typeof timeout === 'string' ? timeout : undefined),
      );
      if (answer.status !== 200) return sendText(reply, answer.status, answer.body);
      return reply.type('application/json').send(answer.body);
    });
  }
}

/** Replies in plain text, which the API server passes on to the user. */
function sendText(reply: FastifyReply, status: number, sentence: string): FastifyReply {
  if (status === 429) void reply.header('retry-after', '1');
  return reply.code(status).type('text/plain; charset=utf-8').send(`${sentence}\n`);
}

async function closeGracefully(app: WebhookApp, health: Health, drain: DrainOptions): Promise<void> {
  const { lingerMs = 5_000, graceMs = 10_000 } = drain;
  const ready = health.ready('shutdown', () => 'the process is shutting down');
  // Ask clients to close after each response, so that we never close a connection while a request is in transit.
  app.server.prependListener('request', (_request, response) => {
    response.shouldKeepAlive = false;
  });
  await sleep(lingerMs);
  const cut = setTimeout(() => app.server.closeAllConnections(), graceMs);
  await app.close();
  clearTimeout(cut);
  ready();
}
