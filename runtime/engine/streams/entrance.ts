/**
 * Paces new stream connections until they are authenticated, so that neither a burst of clients nor idle clients can
 * starve the process or each other. A connection passes four stages: waiting (no handshake yet), silent (no first
 * message yet), unchecked, and checking.
 */

import type { Socket } from 'node:net';
import { heartbeat } from '../../encoding/line-stream.ts';
import type { Connection } from './connection.ts';

export interface EntranceLimits {
  /** How many sockets may always wait for a handshake, even if `room` is smaller. Sockets over the limit are closed. */
  readonly waiting: number;
  /** The maximum number of connections that have not sent their first message. */
  readonly silent: number;
  /** The timeout for the handshake and the first message together. */
  readonly helloMs: number;
  /** The maximum number of first messages that are checked at once. */
  readonly checks: number;
}

export interface EntranceOptions {
  readonly limits?: Partial<EntranceLimits> | undefined;
  /**
   * Returns how many more streams fit in memory. That many sockets may wait, because a client that is turned away
   * reconnects immediately.
   */
  readonly room: () => number;
  readonly monotonicMs: () => number;
  readonly open: (socket: Socket) => Connection;
  /** Accepts or refuses the connection. Must not reject. */
  readonly check: (connection: Connection, first: unknown) => Promise<void>;
}

export interface Entrance {
  /** Takes a paused socket. */
  enter(socket: Socket): void;
  /** Closes connections that have timed out. Call it every second. */
  tick(): void;
  /** Ends every connection that has not been accepted. */
  close(): void;
}

const defaultLimits: EntranceLimits = { waiting: 2_048, silent: 512, helloMs: 10_000, checks: 32 };
/** A handshake blocks the event loop for about a millisecond, and the same loop serves admission requests. */
const handshakesInOneTurn = 8;
/**
 * While sockets keep arriving, handshakes are postponed for up to this many turns of the event loop. Node accepts only
 * one socket per turn, and the time that the others spend in the kernel's backlog cannot be measured.
 */
const maxPostponedTurns = 64;
/** After this long, a silent connection may be closed to make room for a waiting one. */
const minHelloMs = 3_000;
/** Caps the waiting sockets when the process has no memory limit, so that file descriptors do not run out. */
const maxWaiting = 16_384;
/**
 * A socket that has waited this long is closed without a handshake. Its client is about to give up, and a queue of such
 * handshakes would never drain.
 */
const maxWaitMs = heartbeat.client.silenceMs - 5_000;

export function createEntrance({ room, monotonicMs, open, check, ...options }: EntranceOptions): Entrance {
  const limits = { ...defaultLimits, ...options.limits };
  /** The arrival time of each waiting socket, oldest first. */
  const waiting = new Map<Socket, number>();
  /** The time at which each silent connection began its handshake, oldest first. */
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
    arrivals.inARow = arrivals.inThisTurn === 0 ? 0 : (arrivals.inARow + 1) % maxPostponedTurns;
    arrivals.inThisTurn = 0;
    if (arrivals.inARow > 0) soon();
    else beginHandshakes();
  }

  function beginHandshakes(): void {
    closeStale();
    let begun = 0;
    for (const socket of waiting.keys()) {
      if (begun === handshakesInOneTurn) return soon();
      if (silent.size >= limits.silent && !endOldest(minHelloMs)) return;
      waiting.delete(socket);
      if (!socket.destroyed) begin(open(socket));
      begun += 1;
    }
  }

  function closeStale(): void {
    for (const [socket, sinceMs] of waiting) {
      if (monotonicMs() - sinceMs < maxWaitMs) return;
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

  function endOldest(minAgeMs: number): boolean {
    const [oldest] = silent;
    if (oldest === undefined || monotonicMs() - oldest[1] < minAgeMs) return false;
    oldest[0].end();
    return silent.delete(oldest[0]);
  }

  return {
    enter: (socket) => {
      socket.on('error', () => socket.destroy());
      if (waiting.size >= Math.max(limits.waiting, Math.min(room(), maxWaiting))) socket.destroy();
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
