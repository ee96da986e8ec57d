/**
 * An HTTPS proxy in front of an API server. It records every request, and a test can add rules that respond in place of
 * the server.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import path from 'node:path';
import { portOf } from '../../runtime/process/listen.ts';
import type { ControlPlane } from '../lab/control-plane.ts';

export interface Recorded {
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  /** `performance.now()` when it arrived. */
  readonly atMs: number;
  readonly userAgent: string;
  /** The body, for requests that have one. */
  body: string;
}

/** A response that the proxy sends instead of forwarding the request. */
export interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

/** The proxy uses the first rule that returns a response. If no rule does, the request goes to the API server. */
export type Rule = (request: Recorded) => Answer | undefined;

export type HttpProxy = Awaited<ReturnType<typeof startHttpProxy>>;

export interface CertificateFiles {
  readonly dir: string;
  /** File name without extension. */
  readonly name: string;
}

/**
 * Starts the proxy. Requests keep their bearer token, and requests without one are forwarded as the cluster
 * administrator.
 */
export async function startHttpProxy(plane: ControlPlane, certificate: CertificateFiles) {
  const requests: Recorded[] = [];
  const rules = new Set<Rule>();
  const sessions = new Set<{ destroy(): void }>();
  const watches = new Map<Recorded, http2.Http2ServerResponse>();
  const upstream = upstreamOf(plane);
  const server = http2.createSecureServer({ ...material(certificate), allowHTTP1: true }, (request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('error', () => {});
    request.on('end', () => {
      const recorded: Recorded = {
        method: request.method,
        url: request.url,
        atMs: performance.now(),
        userAgent: request.headers['user-agent'] ?? '',
        body: Buffer.concat(chunks).toString(),
      };
      requests.push(recorded);
      for (const rule of rules) {
        const answer = rule(recorded);
        if (answer !== undefined) return give(response, answer);
      }
      if (recorded.url.includes('watch=true')) {
        watches.set(recorded, response);
        response.on('close', () => watches.delete(recorded));
      }
      return forward({ upstream, request, body: Buffer.concat(chunks), response });
    });
  });
  server.on('connection', (socket) => {
    sessions.add(socket);
    socket.on('error', () => {});
    socket.once('close', () => sessions.delete(socket));
  });
  server.on('sessionError', () => {});
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const dropConnections = (): void => sessions.forEach((session) => session.destroy());
  return {
    port: portOf(server),
    requests,
    /** Adds a rule, and returns a function that removes it. */
    rule: (rule: Rule) => {
      rules.add(rule);
      return (): void => void rules.delete(rule);
    },
    useCertificate: (files: CertificateFiles) => server.setSecureContext(material(files)),
    dropConnections,
    /**
     * Writes a line into every matching open watch, as if the API server had sent it. Returns the number of those
     * watches.
     */
    injectLine: (match: (request: Recorded) => boolean, line: string) => {
      const open = [...watches].filter(([recorded]) => match(recorded));
      for (const [, response] of open) response.write(`${line}\n`);
      return open.length;
    },
    close: async () => {
      dropConnections();
      upstream.admin.destroy();
      upstream.bearer.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}

function material({ dir, name }: CertificateFiles) {
  return { cert: readFileSync(path.join(dir, `${name}.crt`)), key: readFileSync(path.join(dir, `${name}.key`)) };
}

function upstreamOf({ server, certificatesDir }: ControlPlane) {
  const ca = readFileSync(path.join(certificatesDir, 'ca.crt'));
  return {
    url: new URL(server),
    admin: new https.Agent({ keepAlive: true, ca, ...material({ dir: certificatesDir, name: 'admin' }) }),
    bearer: new https.Agent({ keepAlive: true, ca }),
  };
}

function give(response: http2.Http2ServerResponse, { status, headers = {}, body }: Answer): void {
  response.writeHead(status, { 'content-type': 'application/json', ...headers });
  response.end(typeof body === 'string' ? body : JSON.stringify(body ?? statusBody(status)));
}

const reasons: Readonly<Record<number, string>> = { 410: 'Expired', 429: 'TooManyRequests', 503: 'ServiceUnavailable' };

function statusBody(status: number) {
  return {
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    code: status,
    reason: reasons[status] ?? '',
    message: '',
  };
}

const hopByHop: ReadonlySet<string> = new Set(['connection', 'keep-alive', 'transfer-encoding', 'host']);

function endToEnd(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith(':') && !hopByHop.has(name)));
}

interface Forwarding {
  readonly upstream: ReturnType<typeof upstreamOf>;
  readonly request: http2.Http2ServerRequest;
  readonly body: Buffer;
  readonly response: http2.Http2ServerResponse;
}

function forward({ upstream, request, body, response }: Forwarding): void {
  const headers = endToEnd(request.headers);
  const out = https.request({
    host: upstream.url.hostname,
    port: upstream.url.port,
    method: request.method,
    path: request.url,
    headers: body.length === 0 ? headers : { ...headers, 'content-length': body.length },
    agent: headers['authorization'] === undefined ? upstream.admin : upstream.bearer,
  });
  out.on('response', (answer) => {
    response.writeHead(answer.statusCode ?? 502, endToEnd(answer.headers));
    answer.pipe(response);
    answer.on('error', () => response.stream?.destroy());
  });
  out.on('error', () => response.stream?.destroy());
  response.on('close', () => out.destroy());
  out.end(body);
}
