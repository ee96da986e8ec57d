/** Tests reading the listening ports from this machine's kernel. */

import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import test from 'node:test';
import { readListeningPorts, readLoopbackPorts } from '../../../../runtime/sidecar/probes/read.ts';
import { listening } from '../../process/fixtures.ts';

test('ports that callers reach are reported; those on loopback and the sidecar’s own are not', async (t) => {
  const listen = (host = '::') => listening(t, createServer(), host);
  const ports = [await listen(), await listen(), await listen('0.0.0.0'), await listen('127.0.0.1')];
  const found = await readListeningPorts(ports.slice(0, 1));
  assert.deepEqual(
    ports.map((port) => found?.includes(port)),
    [false, true, true, false],
  );
  const local = await readLoopbackPorts();
  assert.deepEqual(
    ports.map((port) => local.includes(port)),
    [false, false, false, true],
  );
});

test('socket tables that lack the sidecar’s own ports are not trusted', async () => {
  assert.equal(await readListeningPorts([0]), undefined);
});
