/** A herd of clients at the entrance of a slow server. Time passes only by handshakes. */

import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import test from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { heartbeat } from '../../../../runtime/encoding/line-stream.ts';
import type { Connection } from '../../../../runtime/engine/streams/connection.ts';
import { createEntrance } from '../../../../runtime/engine/streams/entrance.ts';

const handshakeMs = 100;

/** As Node does, it accepts one socket in a turn. A client whose socket is closed comes again. */
async function herdOf(count: number) {
  const seen = { accepted: 0, turnedAway: 0, handshakesInVain: 0 };
  let nowMs = 0;
  const backlog = Array.from({ length: count }, () => nowMs);
  const connectedMs = new Map<unknown, number>();
  const entrance = createEntrance({
    limits: { waiting: 10 },
    room: () => count - seen.accepted,
    monotonicMs: () => nowMs,
    open: (socket) => {
      nowMs += handshakeMs;
      const hasLeft = nowMs - (connectedMs.get(socket) ?? 0) >= heartbeat.client.silenceMs;
      seen.handshakesInVain += Number(hasLeft);
      const listen: Connection['listen'] = (listener) => (hasLeft ? listener.closed() : listener.message({}));
      return { listen } as Connection;
    },
    check: () => Promise.resolve(void (seen.accepted += 1)),
  });
  while (Object.values(seen).reduce((sum, each) => sum + each) < count) {
    const sinceMs = backlog.shift();
    if (sinceMs !== undefined) {
      const enteredMs = nowMs;
      const destroy = () => (nowMs === enteredMs ? (seen.turnedAway += 1) : backlog.push(nowMs));
      const socket = { on: () => {}, destroy };
      connectedMs.set(socket, sinceMs);
      entrance.enter(socket as unknown as Socket);
    }
    await nextTurn();
  }
  return seen;
}

test('a herd that takes longer than its clients wait drains: none is turned away, and none that has left gets a handshake', async () => {
  assert.deepEqual(await herdOf(320), { accepted: 320, turnedAway: 0, handshakesInVain: 0 });
});
