/** A stream server with a clock that the test advances, and clients for it. Tokens are judged without an API server. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, type TestContext } from 'node:test';
import tls from 'node:tls';
import { member } from '../../../runtime/encoding/json.ts';
import { lineOf } from '../../../runtime/encoding/line-stream.ts';
import { makeAuthority, makeLeaf } from '../../../runtime/engine/certificates/authority.ts';
import type { Client } from '../../../runtime/engine/client/client.ts';
import { createStreamServer, type StreamServerOptions } from '../../../runtime/engine/streams/server.ts';
import type { Stream } from '../../../runtime/engine/types.ts';
import { createHealth } from '../../../runtime/process/health.ts';
import { createMetrics } from '../../../runtime/process/metrics.ts';
import { findFreePort } from '../../lab/ports.ts';
import { eventually, memoryLog } from '../../support/engine-bed.ts';
import { fakeClock } from '../../support/fake-clock.ts';
import { hostOf, type SidecarOptions, startSidecar, writeAccess } from '../../support/followers.ts';

const dir = mkdtempSync(path.join(tmpdir(), 'rossoctl-streams-'));
after(() => rmSync(dir, { recursive: true }));

async function certified(name = hostOf()) {
  const validity = { notBefore: new Date(Date.now() - 60_000), notAfter: new Date(Date.now() + 86_400_000) };
  const authority = await makeAuthority('test', validity);
  return { ca: authority.certificate, leaf: await makeLeaf({ authority, dnsNames: [name], ...validity }) };
}

export const [ours, next, misnamed] = await Promise.all([certified(), certified(), certified('other.example')]);

/** A token is the name of its pod. `operator-cluster/streams.test.ts` has the real API server. */
const verdictOn = (token: string) => ({
  authenticated: true,
  audiences: token === 'for-anybody' ? undefined : [hostOf()],
  user: {
    username: 'system:serviceaccount:team1:agent',
    extra: { 'authentication.kubernetes.io/pod-name': [token], 'authentication.kubernetes.io/pod-uid': [token] },
  },
});

export async function startServer(t: TestContext, options: Partial<StreamServerOptions> = {}) {
  const [clock, health, metrics] = [fakeClock(), createHealth(), createMetrics({ process: false })];
  const certificate = { current: ours.leaf, subscribe: () => () => {} };
  const reviews = { tokens: [] as string[], held: Promise.resolve() };
  const create = async (_: unknown, review: unknown) => {
    const token = String(member(review, 'spec', 'token'));
    reviews.tokens.push(token);
    await reviews.held;
    return { status: verdictOn(token) };
  };
  const port = options.port ?? (await findFreePort());
  const streams = new Map<string, Stream>();
  const heard: unknown[] = [];
  const states: string[] = [];
  const serve = createStreamServer({
    port,
    clock,
    health,
    metrics,
    log: memoryLog(),
    audience: hostOf(),
    maxStreams: 10,
    certificate: Promise.resolve(certificate),
    client: { create } as unknown as Client,
    ...options,
  });
  t.after(() => health.stop());
  t.after(
    serve({
      accept: (pod) => (stream) => {
        streams.set(pod.name, stream);
        return { message: (message) => heard.push(message), closed: () => streams.delete(pod.name) };
      },
      opened: () => states.push('opened'),
      unavailable: () => states.push('unavailable'),
    }),
  );
  await eventually(() => states.length > 0);

  function sidecar(token: string, ca = ours.ca, more: Partial<SidecarOptions> = {}) {
    const own = fakeClock();
    const follower = startSidecar(writeAccess(dir, token, ca), {}, { port, clock: own, ...more });
    t.after(follower.stop);
    const untilProblem = (why: RegExp) => eventually(() => assert.match(follower.problem() ?? '', why));
    return {
      ...follower,
      clock: own,
      untilProblem,
      connected: () => eventually(() => follower.problem() === undefined),
    };
  }

  /** A client that says what the test writes. */
  async function raw(token?: string) {
    const socket = tls.connect({ host: '127.0.0.1', port, servername: hostOf(), ca: ours.ca });
    socket.on('error', () => {}).resume();
    await once(socket, 'secureConnect');
    if (token !== undefined) socket.write(lineOf({ hello: { token } }));
    return socket;
  }
  const problem = () => health.readyz().degraded[0]?.reason ?? '';
  return { port, clock, metrics, certificate, reviews, streams, heard, states, sidecar, raw, problem };
}
