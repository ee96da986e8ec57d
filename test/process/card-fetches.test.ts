/** Card fetches over real sockets: agents that hang, flood or send garbage do not starve the others. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { test } from 'node:test';
import type { Reader } from '../../runtime/engine/types.ts';
import { createFetcher } from '../../runtime/features/agent-card/fetching/fetch.ts';
import { createPoller } from '../../runtime/polling/poller.ts';
import type { FetchOnce } from '../../runtime/polling/types.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { type Answering, json, withoutEnd } from '../runtime/features/agent-card/agents.ts';
import { wanted } from '../runtime/polling/poller-bed.ts';
import { eventually } from '../support/engine-bed.ts';

const kinds = ['hang', 'flood', 'junk'] as const;
const agents = Array.from({ length: 50 }, (_, i) => `${kinds[Math.floor(i / 5)] ?? 'fine'}-${i}`);
const healthy = agents.filter((uid) => uid.startsWith('fine'));

test('over real sockets every healthy agent is asked three times, whatever 15 of 50 do', async (t) => {
  const counts = new Map<string, number>();
  const open = new Set<Socket>();
  const answers: Readonly<Record<string, Answering>> = {
    hang: () => {},
    flood: (response) => withoutEnd(response.writeHead(200), Buffer.alloc(65_536, '{')),
    junk: (response) => response.writeHead(200).end('<html>'),
    fine: json({ name: 'x'.repeat(1_000) }),
  };
  const server = createServer((request, response: ServerResponse) => {
    const host = request.headers.host ?? '';
    counts.set(host, (counts.get(host) ?? 0) + 1);
    response.on('error', () => {});
    answers[host.split('-')[0] ?? '']?.(response, request);
  });
  server.on('connection', (socket) => {
    open.add(socket);
    socket.on('error', () => {});
    socket.on('close', () => open.delete(socket));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const fetcher = createFetcher({ timeoutMs: 1_000, reach: () => ({ address: '127.0.0.1', port }) });
  let [asking, mostAsking] = [0, 0];
  const ask: FetchOnce = async (...asked) => {
    mostAsking = Math.max(mostAsking, (asking += 1));
    const fetched = await fetcher(...asked);
    asking -= 1;
    return fetched;
  };
  const poller = createPoller({ ask, time: systemClock, limit: 8, quickMs: 100 });
  const stop = poller.source.start(() => {}, undefined as unknown as Reader);
  t.after(stop);
  for (const uid of agents) poller.keep(uid, { name: uid }, wanted(uid, { periodMs: 1_000 }));
  const times = (uid: string): number => counts.get(uid) ?? 0;
  await eventually(() => {
    assert.ok(healthy.every((uid) => times(uid) >= 3 && poller.of(uid)?.answeredAt !== undefined));
    const least = Math.min(...healthy.map(times));
    for (const uid of agents.slice(0, 5)) assert.ok(times(uid) <= least, `${uid} ${times(uid)}, the others ${least}`);
    assert.deepEqual(
      agents.filter((uid) => poller.of(uid)?.received !== undefined),
      healthy,
    );
  });
  // An aborted request takes a moment to end.
  assert.ok(mostAsking <= 2 * 8, `${mostAsking}`);
  stop();
  await eventually(() => open.size === 0);
  assert.ok(agents.every((uid) => poller.of(uid) === undefined));
});
