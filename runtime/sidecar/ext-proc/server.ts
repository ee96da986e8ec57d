/**
 * The server of the external processor (Envoy's ext_proc protocol). Envoy sends it the headers of every HTTP request,
 * and the inbound or outbound rules decide whether the request may pass.
 */

import { once } from 'node:events';
import { chmodSync, rmSync } from 'node:fs';
import net, { type Socket } from 'node:net';
import type { Log } from '../../process/types.ts';
import type { Direction } from '../decision.ts';
import type { CallEnds } from '../envoy/call-ends.ts';
import { createActiveCalls } from './active-calls.ts';
import type { Respond } from './calls.ts';
import { createConnection } from './connection.ts';
import { createResponder, type ResponderOptions } from './respond.ts';

export interface ProcessorOptions extends ResponderOptions {
  /** One Unix socket for each direction. Existing files at these paths are replaced. */
  readonly sockets: Readonly<Record<Direction, string>>;
}

export interface Processor {
  /** Receives the call ends that Envoy reports in its log. */
  readonly ends: CallEnds;
  /** Closes all connections at once. Envoy refuses every request from then on. */
  close(): void;
}

/** The limit for each direction. Envoy opens one connection for every 1,024 pending requests. */
const maxConnections = 64;

export async function serveProcessor(options: ProcessorOptions): Promise<Processor> {
  const { sockets, log } = options;
  const activeCalls = createActiveCalls();
  const open = new Set<() => void>();
  const servers: net.Server[] = [];
  const close = (): void => {
    for (const server of servers) server.close();
    for (const end of open) end();
  };
  using onFailure = new DisposableStack();
  onFailure.defer(close);
  for (const direction of ['inbound', 'outbound'] as const) {
    const respond = createResponder(direction, options, activeCalls);
    const server = net.createServer((socket) => {
      const end = serveConnection(socket, respond, log);
      open.add(end);
      socket.on('close', () => open.delete(end));
    });
    servers.push(server);
    server.maxConnections = maxConnections;
    rmSync(sockets[direction], { force: true });
    await once(server.listen(sockets[direction]), 'listening');
    server.on('error', (error) => log.error('the processor cannot accept a connection', { error }));
    chmodSync(sockets[direction], 0o600);
  }
  onFailure.move();
  return { ends: activeCalls, close };
}

/**
 * Serves one connection, and returns a function that closes it. Writes are batched for each turn of the event loop, and
 * reading pauses while the write buffer is full.
 */
function serveConnection(socket: Socket, respond: Respond, log: Log): () => void {
  let unwritten = '';
  const flush = (): void => {
    if (socket.writable && !socket.write(unwritten, 'latin1')) socket.pause();
    unwritten = '';
  };
  const connection = createConnection(respond, (frames) => {
    if (unwritten === '') setImmediate(flush);
    unwritten += frames;
  });
  const end = (isBroken = false): void => {
    connection.close(isBroken);
    flush();
    socket.destroy();
  };
  socket.on('data', (chunk: Buffer) => {
    try {
      connection.read(chunk);
    } catch (error) {
      log.error('the processor closed a connection, and the requests that waited on it were refused', { error });
      end(true);
    }
  });
  socket.on('drain', () => socket.resume());
  socket.on('error', () => undefined);
  socket.on('close', () => end());
  return end;
}
