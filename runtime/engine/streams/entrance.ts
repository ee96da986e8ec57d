/** Paces the connections of unknown clients, so that neither a herd nor clients that say nothing starve the process or each other. */

import type { Socket } from 'node:net';
import { heartbeat } from '../../encoding/line-stream.ts';
import type { Connection } from './connection.ts';

export interface EntranceLimits {
  /** Sockets that may wait unread however little `room` there is. A further one is closed. */
  readonly waiting: number;
  /** Connections that have not sent their first message. */
  readonly silent: number;
  /** Time for the handshake and the first message. */
  readonly helloMs: number;
  /** First messages that are being checked. */
  readonly checks: number;
}

export interface EntranceOptions {
  readonly limits?: Partial<EntranceLimits> | undefined;
  /** How many more streams the memory holds. As many sockets may wait, since a client that is turned away comes again at once. */
  readonly room: () => number;
  readonly monotonicMs: () => number;
  readonly open: (socket: Socket) => Connection;
  /** Accepts or refuses the connection. Must not reject. */
  readonly check: (connection: Connection, first: unknown) => Promise<void>;
}

export interface Entrance {
  /** Takes a paused socket. */
  enter(socket: Socket): void;
  /** Call it every second. */
  tick(): void;
  /** Ends every connection that has not been accepted. */
  close(): void;
}

const defaultLimits: EntranceLimits = { waiting: 2_048, silent: 512, helloMs: 10_000, checks: 32 };
/** A handshake takes about a millisecond of the event loop, which also answers admissions. */
const handshakesInOneTurn = 8;
/** Node accepts one socket in a turn, and the kernel does not tell how long the others have waited. So this many go before handshakes. */
const arrivalsFirst = 64;
/** A silent connection gives way to a waiting one after this long. */
const leastHelloMs = 3_000;
/** Without a memory limit, file descriptors would run out. */
const mostWaiting = 16_384;
/** Then a socket is closed unread: its client is about to give up, and a queue of such handshakes would never drain. */
const longestWaitMs = heartbeat.client.silenceMs - 5_000;

export function createEntrance({ room, monotonicMs, open, check, ...options }: EntranceOptions): Entrance {
  const limits = { ...defaultLimits, ...options.limits };
  /** With the time at which each came, the oldest first. */
  const waiting = new Map<Socket, number>();
  /** With the time at which each began, the oldest first. */
  const silent = new Map<Connection, number>();
  const unchecked = new Map<Connection, unknown>();
  const checking = new Set<Connection>();
  let turn: NodeJS.Immediate | undefined;
  const arrivals = { inThisTurn: 0, inARow: 0 };

  const soon = (): void => void (turn ??= setImmediate(advance));

  function advance(): void {
    turn = undefined;
    for (const [connection, first] of unchecked) {
      if (checking.size >= limits.checks) return;
      unchecked.delete(connection);
      checking.add(connection);
      void check(connection, first).finally(() => {
        checking.delete(connection);
        soon();
      });
    }
    arrivals.inARow = arrivals.inThisTurn === 0 ? 0 : (arrivals.inARow + 1) % arrivalsFirst;
    arrivals.inThisTurn = 0;
    if (arrivals.inARow > 0) soon();
    else beginHandshakes();
  }

  function beginHandshakes(): void {
    closeStale();
    let begun = 0;
    for (const socket of waiting.keys()) {
      if (begun === handshakesInOneTurn) return soon();
      if (silent.size >= limits.silent && !endOldest(leastHelloMs)) return;
      waiting.delete(socket);
      if (!socket.destroyed) begin(open(socket));
      begun += 1;
    }
  }

  function closeStale(): void {
    for (const [socket, sinceMs] of waiting) {
      if (monotonicMs() - sinceMs < longestWaitMs) return;
      waiting.delete(socket);
      socket.destroy();
    }
  }

  function begin(connection: Connection): void {
    silent.set(connection, monotonicMs());
    connection.listen({
      message: (first) => {
        if (silent.delete(connection)) unchecked.set(connection, first);
        soon();
      },
      closed: () => {
        silent.delete(connection);
        unchecked.delete(connection);
        soon();
      },
    });
  }

  function endOldest(leastAgeMs: number): boolean {
    const [oldest] = silent;
    if (oldest === undefined || monotonicMs() - oldest[1] < leastAgeMs) return false;
    oldest[0].end();
    return silent.delete(oldest[0]);
  }

  return {
    enter: (socket) => {
      socket.on('error', () => socket.destroy());
      if (waiting.size >= Math.max(limits.waiting, Math.min(room(), mostWaiting))) socket.destroy();
      else waiting.set(socket, monotonicMs());
      arrivals.inThisTurn += 1;
      soon();
    },
    tick: () => {
      while (endOldest(limits.helloMs));
      closeStale();
      if (waiting.size > 0) soon();
    },
    close: () => {
      for (const socket of waiting.keys()) socket.destroy();
      for (const connection of [...silent.keys(), ...unchecked.keys(), ...checking]) connection.end();
      waiting.clear();
      unchecked.clear();
    },
  };
}
