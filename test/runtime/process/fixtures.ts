/** What the tests of `process/`, `oauth/` and the sidecar share: folders, servers, logs and waiting. */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import http from 'node:http';
import type { Server, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { portOf } from '../../../runtime/process/listen.ts';
import { createLog } from '../../../runtime/process/log.ts';
import { createMetrics } from '../../../runtime/process/metrics.ts';

/** A test's context, or a bed. */
export interface Owner {
  after(cleanUp: () => void): void;
}

/** For a timeout that is not the subject of the test. */
export const hourMs = 3_600_000;

export const noSignal = new AbortController().signal;

/** A new registry, and a log that writes to `lines`. */
export function telemetry() {
  const lines: string[] = [];
  const log = createLog({ level: 'debug', name: 'test', write: (line) => lines.push(line) });
  return { log, lines, metrics: createMetrics({ process: false }) };
}

export function tempDir(owner: Owner): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'rossoctl-'));
  owner.after(() => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }));
  return directory;
}

/** Returns the port. The server and its connections close with their owner. */
export async function listening(owner: Owner, server: Server, host = '127.0.0.1', port = 0): Promise<number> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  // After a stall, the timeout would race with the next request.
  if (server instanceof http.Server) server.keepAliveTimeout = 0;
  owner.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(server.listen(port, host), 'listening');
  return portOf(server);
}

/** Resolves when the socket has closed, by a reset or in order. */
export function closed(socket: Socket): Promise<unknown> {
  socket.on('error', () => undefined).resume();
  return new Promise((resolve) => socket.once('close', resolve));
}

export async function until(isTrue: () => boolean | Promise<boolean>, why = () => String(isTrue)): Promise<void> {
  const start = performance.now();
  while (!(await isTrue())) {
    const waitedMs = performance.now() - start;
    if (waitedMs > 120_000) throw new Error(`not within 120 s: ${why()}`);
    await sleep(Math.min(20, waitedMs / 10));
  }
}
