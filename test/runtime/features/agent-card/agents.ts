/** Fake agents: HTTP servers with scripted responses, and raw sockets that follow no protocol. */

import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import type { PodEndpoint } from '../../../../runtime/polling/types.ts';

export interface Request {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
}

export interface Agent {
  readonly endpoint: PodEndpoint;
  /** In the order they came. */
  readonly requests: readonly Request[];
  /** Resolves when no connection is open any more. */
  readonly quiet: () => Promise<void>;
  /** Bytes written to connections that have ended. */
  readonly written: () => number;
  readonly close: () => void;
}

export type Answering = (response: ServerResponse, request: IncomingMessage) => void;

/** An agent that answers each path as scripted, and 404 elsewhere. */
export function agent(t: TestContext, answers: Readonly<Record<string, Answering>>): Promise<Agent> {
  const requests: Request[] = [];
  const server = createServer((request, response) => {
    const path = request.url ?? '';
    requests.push({ path, headers: request.headers });
    response.on('error', () => {});
    const answer = answers[path] ?? answers['*'];
    if (answer === undefined) response.writeHead(404).end('not found');
    else answer(response, request);
  });
  return started(t, server, requests);
}

/** A raw socket that writes arbitrary bytes after it receives a request. */
export function rawAgent(t: TestContext, speak: (socket: Socket) => void): Promise<Agent> {
  const server = createTcpServer((socket) => socket.once('data', () => speak(socket)));
  return started(t, server, []);
}

export const json =
  (value: unknown, headers: Readonly<Record<string, string>> = {}): Answering =>
  (response) =>
    response.writeHead(200, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(value));

export const status =
  (code: number, headers: Readonly<Record<string, string>> = {}, body = ''): Answering =>
  (response) =>
    response.writeHead(code, headers).end(body);

export const send =
  (body: Uint8Array | string, headers: Readonly<Record<string, string>> = {}): Answering =>
  (response) =>
    response.writeHead(200, headers).end(body);

export const hangs: Answering = () => {};

/** An endless body, one byte at a time. */
export const drips: Answering = (response) => {
  const timer = setInterval(() => response.write(' '), 50);
  response.writeHead(200).on('close', () => clearInterval(timer));
};

export const floods: Answering = (response) => withoutEnd(response.writeHead(200), Buffer.alloc(65_536, ' '));

/** Writes as fast as the client reads, until the client disconnects. */
export function withoutEnd(socket: Socket | ServerResponse, chunk: Uint8Array): void {
  const more = (): void => {
    while (!socket.destroyed) if (!socket.write(chunk)) return;
  };
  socket.on('drain', more);
  more();
}

async function started(t: TestContext, server: Server, requests: readonly Request[]): Promise<Agent> {
  const open = new Set<Socket>();
  let written = 0;
  let onQuiet = (): void => {};
  server.on('connection', (socket: Socket) => {
    open.add(socket);
    socket.on('error', () => {});
    socket.on('close', () => {
      written += socket.bytesWritten;
      open.delete(socket);
      if (open.size === 0) onQuiet();
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    for (const socket of open) socket.destroy();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  return {
    endpoint: {
      pod: 'weather-1',
      revision: '',
      address: '127.0.0.1',
      port,
      host: `weather.team1.svc:${port}`,
      via: 'Service weather, port a2a',
    },
    requests,
    quiet: () => (open.size === 0 ? Promise.resolve() : new Promise((resolve) => (onQuiet = resolve))),
    written: () => written,
    close: () => void server.close(),
  };
}
