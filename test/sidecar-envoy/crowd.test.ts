/** Many callers: the memory they take, and what happens to idle connections. */

import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http2 from 'node:http2';
import net from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { envoyHeapMiB } from '../../runtime/sidecar/memory.ts';
import { closed } from '../runtime/process/fixtures.ts';
import { type Bed, denied, startBed, until } from './bed.ts';
import { request, send } from './client.ts';

const heapMiB = envoyHeapMiB(512 * 1024 * 1024);
/** Of Envoy's own program. */
const programMiB = 70;

function residentMiB(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
}

/** Pauses Envoy, so that no idle timeout can fire between a connection and its first request. */
async function whilePaused<T>({ envoy }: Bed, act: () => Promise<T>): Promise<T> {
  process.kill(envoy.pid, 'SIGSTOP');
  return act().finally(() => process.kill(envoy.pid, 'SIGCONT'));
}

test('10,000 callers are answered and stay; Envoy keeps to its memory, takes no more, and goes on when they have left', async (t) => {
  await using bed = await startBed({ intent: { accessLog: false, limits: { heapMiB } }, isRecorded: false });
  const crowd = fork(path.join(import.meta.dirname, 'crowd.ts'), [bed.namespace.ip, String(bed.agent.port), '10000']);
  t.after(() => crowd.kill());
  assert.equal((await once(crowd, 'message'))[0], 10_000);
  assert.equal(await bed.stat('http.inbound.downstream_cx_active'), 10_000);
  const took = residentMiB(bed.envoy.pid);
  assert.ok(took < heapMiB + programMiB, `Envoy takes ${took.toFixed(0)} MiB`);
  await closed(net.connect(bed.address));
  crowd.disconnect();
  await until(async () => (await bed.stat('http.inbound.downstream_cx_active')) === 0);
  assert.equal((await request(bed.url())).status, 200);
});

test('an idle connection is closed, with or without a request before; a stream that is silent stays', async () => {
  await using bed = await startBed({ intent: { limits: { inboundIdleSeconds: 1 } } });
  const { stream, idle } = await whilePaused(bed, async () => {
    const held = send(bed, 'GET /?held=one HTTP/1.1\r\nhost: agent\r\nconnection: close\r\n\r\n');
    const answered = send(bed);
    await until(() => held.writableLength + answered.writableLength === 0);
    return { stream: text(held), idle: closed(answered) };
  });
  await bed.agent.untilHeld('one');
  await Promise.all([idle, closed(net.connect(bed.address))]);
  await bed.agent.push('one', 'still here', true);
  assert.match(await stream, /still here/);
});

test('an HTTP/2 caller has a hundred requests at once, and refusals that it does not take are not kept', async () => {
  await using bed = await startBed({ intent: { limits: { inboundIdleSeconds: 1 } } });
  bed.rule('inbound', () => denied);
  const { settings } = await whilePaused(bed, async () => {
    const session = http2.connect(bed.url(), { settings: { initialWindowSize: 0 } }).on('error', () => undefined);
    for (let count = 0; count < 50; count += 1) session.request({ ':path': '/' }).on('error', () => undefined);
    // A frame's header alone has nine bytes.
    await until(() => session.socket.bytesWritten > 50 * 9);
    return { settings: once(session, 'remoteSettings') as Promise<[http2.Settings]> };
  });
  assert.equal((await settings)[0].maxConcurrentStreams, 100);
  await until(async () => (await bed.stat('http.inbound.downstream_rq_4xx')) === 50);
  await until(async () => (await bed.stat('http.inbound.downstream_rq_active')) === 0);
});
