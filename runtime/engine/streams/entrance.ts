/** Paces the connections of unknown clients, so that neither a herd nor clients that say nothing starve the process or each other. */

import type { Socket } from 'node:net';
import type { Connection } from './connection.ts';

export interface EntranceLimits {
  /** Sockets that wait unread. A further one is closed. */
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
/** A silent connection gives way to a waiting one after this long. */
const leastHelloMs = 1_000;

export function createEntrance({ monotonicMs, open, check, ...options }: EntranceOptions): Entrance {
  const limits = { ...defaultLimits, ...options.limits };
  const waiting = new Set<Socket>();
  /** With the time at which each began, the oldest first. */
  const silent = new Map<Connection, number>();
  const unchecked = new Map<Connection, unknown>();
  const checking = new Set<Connection>();
  let turn: NodeJS.Immediate | undefined;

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
    let begun = 0;
    for (const socket of waiting) {
      if (begun === handshakesInOneTurn) return soon();
      if (silent.size >= limits.silent && !endOldest(leastHelloMs)) return;
      waiting.delete(socket);
      if (!socket.destroyed) begin(open(socket));
      begun += 1;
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
      if (waiting.size >= limits.waiting) socket.destroy();
      else waiting.add(socket);
      soon();
    },
    tick: () => {
      while (endOldest(limits.helloMs));
      if (waiting.size > 0) soon();
    },
    close: () => {
      for (const socket of waiting) socket.destroy();
      for (const connection of [...silent.keys(), ...unchecked.keys(), ...checking]) connection.end();
      waiting.clear();
      unchecked.clear();
    },
  };
}
