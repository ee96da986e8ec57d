/**
 * The server's side of one TLS stream. It reads and writes JSON lines, exchanges heartbeats and limits the client's
 * message rate.
 */

import type { Socket } from 'node:net';
import { type SecureContext, TLSSocket } from 'node:tls';
import { createLineParser } from '../../encoding/json-lines.ts';
import { heartbeat, lineOf, lineProtocol, longestLine } from '../../encoding/line-stream.ts';
import type { Clock } from '../../process/clock.ts';
import type { Stream, StreamListener, StreamRefusal } from '../types.ts';

export interface Connection extends Stream {
  /** Replaces the listener. */
  listen(listener: StreamListener): void;
  /** Sends the refusal to the client and closes the connection. */
  refuse(refusal: StreamRefusal): void;
  /** Resets the rate limit and handles heartbeats. Call it every second on an accepted connection. */
  tick(nowMs: number): void;
  readonly isOpen: boolean;
}

/**
 * How many messages and chunks a client may send per second. Chunks are limited because each chunk of an unfinished
 * line uses memory.
 */
const allowance = { messages: 10, pieces: 40 } as const;
/** Each line that the server sends allows the client this many extra messages, for its replies. */
const repliesPerLine = 2;
const emptyLine = Buffer.from('\n');

/** Starts the TLS handshake. The connection is closed if the client exceeds a limit or sends invalid JSON. */
export function openConnection(raw: Socket, secureContext: SecureContext, clock: Clock): Connection {
  const socket = new TLSSocket(raw, { isServer: true, secureContext, ALPNProtocols: [lineProtocol] });
  let listener: StreamListener | undefined;
  let lastReadMs = clock.monotonicMs();
  let lastWriteMs = lastReadMs;
  let messages: number = allowance.messages;
  let pieces: number = allowance.pieces;

  const end = (): void => void socket.destroy();
  const write = (line: Uint8Array): void => {
    lastWriteMs = clock.monotonicMs();
    if (socket.writable) socket.write(line);
  };
  const read = (message: unknown): void => {
    messages -= 1;
    if (messages < 0) end();
    else if (socket.writable) listener?.message(message);
  };
  const received: unknown[] = [];
  const parse = createLineParser((message) => received.push(message), longestLine.fromClient);
  socket.on('data', (piece: Buffer) => {
    lastReadMs = clock.monotonicMs();
    pieces -= 1;
    try {
      if (pieces < 0) end();
      else parse(piece);
    } catch {
      end();
    }
    received.splice(0).forEach(read);
  });
  socket.on('error', end).on('end', end);
  socket.once('close', () => listener?.closed());

  return {
    send: (line) => {
      messages += repliesPerLine;
      pieces += repliesPerLine;
      write(line);
    },
    end,
    listen: (next) => void (listener = next),
    refuse: (refused) => {
      write(lineOf({ refused }));
      socket.destroySoon();
    },
    tick: (nowMs) => {
      messages = allowance.messages;
      pieces = allowance.pieces;
      if (nowMs - lastReadMs >= heartbeat.server.silenceMs) end();
      else if (nowMs - lastWriteMs >= heartbeat.server.everyMs) write(emptyLine);
    },
    get isOpen() {
      return socket.writable;
    },
  };
}
