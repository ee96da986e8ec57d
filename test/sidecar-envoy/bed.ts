/** A pod in a network namespace: an application, Envoy under its supervisor, and our discovery server and processor in this process. */

import { chmodSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:net';
import path from 'node:path';
import { systemClock } from '../../runtime/process/clock.ts';
import type { Decide, Decision, Direction, RequestHead } from '../../runtime/sidecar/decision.ts';
import { adminClient } from '../../runtime/sidecar/envoy/admin/client.ts';
import { bootstrap } from '../../runtime/sidecar/envoy/bootstrap.ts';
import type { CallEnds } from '../../runtime/sidecar/envoy/call-ends.ts';
import type { Intent } from '../../runtime/sidecar/envoy/intent.ts';
import { socketsIn } from '../../runtime/sidecar/envoy/names.ts';
import { startEnvoy } from '../../runtime/sidecar/envoy/process.ts';
import type { TlsIdentity } from '../../runtime/sidecar/envoy/secrets.ts';
import { serveDiscovery } from '../../runtime/sidecar/envoy/server.ts';
import { snapshot } from '../../runtime/sidecar/envoy/snapshot.ts';
import { type ProcessorOptions, serveProcessor } from '../../runtime/sidecar/ext-proc/server.ts';
import type { Tracer } from '../../runtime/sidecar/trace/tracer.ts';
import { ensureEnvoy } from '../../scripts/envoy.ts';
import { hourMs, listening, telemetry, tempDir, until } from '../runtime/process/fixtures.ts';
import { environment, proxyInit } from '../runtime/sidecar/capture/environment.ts';
import { plain } from '../runtime/sidecar/envoy/intents.ts';
import { fakeClock } from '../support/fake-clock.ts';
import { startAgent } from './agent.ts';
import { createNamespace, type Namespace } from './namespace.ts';

export interface BedOptions {
  readonly intent?: Partial<Intent>;
  readonly identity?: TlsIdentity;
  readonly deadlineMs?: number;
  readonly drainSeconds?: number;
  /** The init container sets the rules. Default: a few rules of our own, which leave Envoy alone with what they let through. */
  readonly isCapturedForReal?: boolean;
  /** Whether `heads` is filled. Default true. */
  readonly isRecorded?: boolean;
  /** Default: nothing is traced. */
  readonly tracer?: Tracer;
  readonly onDecided?: ProcessorOptions['onDecided'];
  readonly onEnded?: ProcessorOptions['onEnded'];
  /** Default: wait until Envoy serves. */
  readonly isAwaited?: boolean;
}

export type Bed = Awaited<ReturnType<typeof startBed>>;

export { until };

export const proxyUid = 1337;
export const ports = { inbound: 15124, outbound: 15123 };
/** The pod's packet filter resets Envoy's connections to the first port, and drops those to the second as a NetworkPolicy does. */
export const refusedPort = 9;
export const droppedPort = 4_999;

/** All that comes in goes to the inbound port; all that goes out to the outbound one, except for Envoy's own connections and the loopback. */
export function capture(namespace: Namespace, uid = proxyUid): void {
  namespace.run('iptables-restore', [], rulesFor('127.0.0.0/8', uid));
  namespace.run('ip6tables-restore', [], rulesFor('::1/128', uid));
}

function captureForReal(namespace: Namespace): void {
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  namespace.run('env', [...variables, ...proxyInit]);
}

function rulesFor(loopback: string, uid: number): string {
  return [
    '*nat',
    `-A PREROUTING -p tcp -j REDIRECT --to-ports ${ports.inbound}`,
    `-A OUTPUT -m owner --uid-owner ${uid} -j RETURN`,
    `-A OUTPUT -d ${loopback} -j RETURN`,
    `-A OUTPUT -p tcp -j REDIRECT --to-ports ${ports.outbound}`,
    'COMMIT',
    '*filter',
    `-A OUTPUT -p tcp --dport ${refusedPort} -j REJECT --reject-with tcp-reset`,
    `-A OUTPUT -p tcp --dport ${droppedPort} -j DROP`,
    'COMMIT',
    '',
  ].join('\n');
}

export const pass: Decision = { kind: 'pass', reason: 'test' };
export const denied: Decision = {
  kind: 'refuse',
  reason: 'no_token',
  status: 401,
  error: 'invalid_token',
  description: 'No.',
  headers: { 'www-authenticate': 'Bearer realm="rossoctl"' },
};

export const unheard: CallEnds = { ended: () => undefined, allEnded: () => undefined };

/** No timeout fires, however slow the machine is. A test shortens the one that is its subject. */
const noTimeouts = {
  inboundIdleSeconds: 3_600,
  connectSeconds: 3_600,
  headersSeconds: 3_600,
  inspectSeconds: 3_600,
  processorSeconds: 3_600,
};

export async function startBed(options: BedOptions = {}) {
  const { identity, deadlineMs = hourMs, drainSeconds = 5, isRecorded = true, isAwaited = true } = options;
  const resources = new AsyncDisposableStack();
  await using onFailure = new AsyncDisposableStack();
  onFailure.use(resources);
  const owner = { after: (cleanUp: () => void) => resources.defer(cleanUp) };

  const namespace = resources.adopt(await createNamespace(), (it) => it.end());
  if (options.isCapturedForReal === true) captureForReal(namespace);
  else if (options.intent?.explicit === undefined) capture(namespace);
  const agent = resources.adopt(await startAgent(namespace), (it) => it.end());

  const limits = { ...noTimeouts, ...options.intent?.limits };
  const intent: Intent = { ...plain, ipv6: true, ...options.intent, limits };
  const folder = tempDir(owner);
  chmodSync(folder, 0o755);
  const sockets = socketsIn(folder);
  const { log, lines, metrics } = telemetry();
  const discovery = await serveDiscovery({
    log,
    metrics,
    socket: sockets.discovery,
    snapshot: snapshot(intent, identity),
  });
  resources.defer(() => discovery.close());

  const heads: RequestHead[] = [];
  const current: Record<Direction, Decide> = { inbound: () => pass, outbound: () => pass };
  const recorded: Decide = (head, signal) => {
    if (isRecorded) heads.push(head);
    return current[head.direction](head, signal);
  };
  const rules = { inbound: recorded, outbound: recorded };
  const deciding = { log, metrics, sockets: sockets.processor, clock: systemClock, rules, deadlineMs };
  const { tracer, onDecided, onEnded } = options;
  const processor = resources.adopt(
    await serveProcessor({ ...deciding, trace: tracer?.stamp, onDecided, onEnded }),
    (it) => it.close(),
  );

  const access: Readonly<Record<string, unknown>>[] = [];
  const admin = adminClient(sockets.admin, hourMs);
  const clock = fakeClock();
  const begun = performance.now();
  const envoy = startEnvoy({
    binary: await insideOf(namespace, folder),
    bootstrap: bootstrap(intent, sockets),
    folder,
    admin,
    ends: processor.ends,
    clock: { ...systemClock, after: (ms, fn) => (ms < 1_000 ? systemClock : clock).after(ms, fn) },
    log,
    drainSeconds,
    onAccess: (line) => {
      // Killing Envoy may cut its last line short.
      if (!resources.disposed) access.push(JSON.parse(line) as Readonly<Record<string, unknown>>);
    },
  });
  resources.defer(async () => void (await Promise.all([envoy.kill(), clock.advance(hourMs)])));
  const whyNotReady = () => `${envoy.failure}\n${lines.join('')}`;
  if (isAwaited) await until(() => envoy.failure === undefined, whyNotReady);

  onFailure.move();
  return {
    /** From Envoy's start until it served. */
    readyMs: performance.now() - begun,
    namespace,
    agent,
    envoy,
    /** Runs the supervisor's timers of a second or more. So it polls no more once ready, which would count as a connection. */
    clock,
    admin,
    discovery,
    processor,
    /** The processor's options. */
    deciding,
    metrics,
    intent,
    sockets,
    /** Every request that was decided, in order. */
    heads,
    /** Lines of Envoy's access log. */
    access,
    /** The SPIFFE ID of the caller that asked for this path, from the access log. */
    peerOf: async (asked: string) => {
      const line = () => access.find((each) => each['path'] === asked);
      await until(() => line() !== undefined);
      return line()?.['peer'];
    },
    /** Lines of our log. */
    log: lines,
    rule: (direction: Direction, decide: Decide) => void (current[direction] = decide),
    /** The application, as callers reach it. */
    address: { host: namespace.ip, port: agent.port },
    url: (path = '/', port = agent.port) => `http://${namespace.ip}:${port}${path}`,
    outsideUrl: (port: number, path = '/') => `http://${namespace.gateway}:${port}${path}`,
    /** Listens outside the pod until the bed stops. */
    listening: (server: Server, host = namespace.gateway, port = 0) => listening(owner, server, host, port),
    /** One of Envoy's counters or gauges. */
    stat: async (name: string) => (await admin.stats(`^${name}$`)).get(name) ?? Number.NaN,
    /** Resolves when Envoy has accepted it. */
    setIdentity: async (next: TlsIdentity | undefined, servesTls?: boolean) => {
      discovery.publish(snapshot(intent, next, servesTls));
      await until(() => discovery.isSettled);
    },
    stop: () => resources.disposeAsync(),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

/** Envoy runs as the user whose connections are not captured, in the pod's network. */
async function insideOf(namespace: Namespace, folder: string): Promise<string> {
  const binary = path.join(folder, 'envoy');
  const command = namespace.command(proxyUid, await ensureEnvoy(), []).join(' ');
  writeFileSync(binary, `#!/bin/sh\nchown -R ${proxyUid} ${folder}\nexec ${command} "$@"\n`, { mode: 0o755 });
  return binary;
}
