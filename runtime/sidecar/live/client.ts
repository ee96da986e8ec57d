/**
 * The sidecar's end of the stream to the operator. It finds the leader, connects over TLS and reconnects when the
 * stream is lost. It passes incoming documents to their handlers, and sends the answers, the call reports and the
 * health reports.
 */

import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { connect, createSecureContext, type SecureContext } from 'node:tls';
import { release } from '../../api/release.ts';
import { readRefusal } from '../../api/sidecar-messages.ts';
import { operatorAccess, sidecarLevel } from '../../api/sidecar-stream.ts';
import { member } from '../../encoding/json.ts';
import { createLineParser } from '../../encoding/json-lines.ts';
import { heartbeat, lineOf, lineProtocol, longestLine } from '../../encoding/line-stream.ts';
import { type Clock, pause } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Log } from '../../process/types.ts';
import type { Reports } from '../audit/audit.ts';
import type { SidecarHealth } from '../health-checks.ts';
import { openFinder, openPortFinder } from '../outbound/find.ts';
import { createDispatcher, type Dispatcher } from './dispatch.ts';
import { type Finders, findOperator, type OperatorAddress } from './find.ts';
import type { TopicHandlers } from './handler.ts';
import { createHealthSender, type SendHealth } from './health.ts';
import { sendReports } from './reports.ts';
import { createRetries, type Ending } from './retries.ts';

export interface FollowOptions {
  /** The operator's `HOST:PORT`. Its certificate must be valid for that host. */
  readonly address: string;
  /**
   * The directory with the pod's token and the operator's CA bundle. The kubelet rotates both, so they are read again
   * for each round of connection attempts.
   */
  readonly directory: string;
  readonly handlers: TopicHandlers;
  /** Without it, no call reports are sent. */
  readonly reports?: Reports | undefined;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Without `readyz`, no health reports are sent. */
  readonly health: Pick<SidecarHealth, 'degraded'> & Partial<Pick<SidecarHealth, 'readyz'>>;
  /** The DNS resolvers. By default they are built from the pod's resolver files at startup. */
  readonly finders?: Finders | undefined;
}

export interface Following {
  stop(): void;
}

/** The objects that all connections of one sidecar share. */
interface StreamContext extends Pick<FollowOptions, 'clock' | 'reports'> {
  readonly dispatcher: Dispatcher;
  readonly sendHealth: SendHealth | undefined;
  readonly signal: AbortSignal;
  readonly onAccepted: () => void;
}

interface Target {
  readonly host: string;
  readonly token: string;
  readonly secureContext: SecureContext;
}

/** The Service picks any replica, but only the leader listens, so the Service is tried this many times in a round. */
const serviceTriesPerRound = 9;
/**
 * The connect timeout. It is short because a replica on a lost node stays in the Service for a while and never answers.
 */
const connectTimeoutMs = 2_000;

/**
 * Starts following the operator in the background, and never throws. While there is no stream, the pod keeps its
 * current settings and the health check `operator` is degraded.
 */
export function followOperator(options: FollowOptions): Following {
  const { address, clock, log, metrics, reports } = options;
  const stopping = new AbortController();
  const { signal } = stopping;
  const dispatcher = createDispatcher(options.handlers, metrics);
  const readHealth = options.health.readyz?.bind(options.health);
  const sendHealth = readHealth && createHealthSender(readHealth, clock);
  let problem: string | undefined = 'not connected yet';
  metrics.gauge({
    name: 'rossoctl_sidecar_operator_connected',
    help: '1 while the sidecar has a stream to the operator, else 0.',
    collect: (gauge) => gauge.set({}, Number(problem === undefined)),
  });
  const unregister = options.health.degraded(
    'operator',
    () => problem && `no stream to ${address}, so changes do not reach this pod: ${problem}`,
  );
  const onAccepted = (): void => {
    problem = undefined;
    log.info('following the operator', { address });
  };

  async function run(): Promise<void> {
    const finders = options.finders ?? { find: await openFinder(), findPorts: await openPortFinder() };
    const retries = createRetries(() => clock.monotonicMs(), Math.random);
    while (!signal.aborted) {
      const ending = await tryAllAddresses(options, finders, {
        clock,
        dispatcher,
        reports,
        sendHealth,
        signal,
        onAccepted,
      }).catch((error: unknown): Ending => ({ kind: 'failed', why: sentenceOf(error) }));
      if (signal.aborted) return;
      if (ending.why !== problem) log.warn('no stream to the operator', { address, reason: ending.why });
      problem = ending.why;
      await pause(clock, retries.delayMs(ending), signal);
    }
  }

  run().catch((error: unknown) => {
    problem = sentenceOf(error);
    log.error('the operator cannot be followed', { address, reason: problem });
  });
  return {
    stop: () => {
      stopping.abort();
      problem = 'stopped';
      unregister();
    },
  };
}

/**
 * Tries each replica's own address, and then the Service. Older installs have only the Service. Returns how the stream
 * or the round ended.
 */
async function tryAllAddresses(
  { address, directory }: FollowOptions,
  finders: Finders,
  context: StreamContext,
): Promise<Ending> {
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(address) ?? [];
  const host = bracketed ?? plain;
  if (host === undefined) throw new Error(`${operatorAccess.addressVariable} is not HOST:PORT`);
  const token = await readNonEmptyFile(join(directory, operatorAccess.tokenFile));
  const ca = await readNonEmptyFile(join(directory, operatorAccess.caFile));
  // The bundle may contain only an intermediate CA, which the API server also accepts for webhooks.
  const secureContext = createSecureContext({ ca, allowPartialTrustChain: true, minVersion: 'TLSv1.3' });
  const { replicas, service } = await findOperator(host, Number(port), finders);
  const viaService = Array.from(
    { length: serviceTriesPerRound },
    (_, at) => service[(at + 1) % service.length] ?? [],
  ).flat();
  let result: Ending = { kind: 'unreached', why: `${host} has no address` };
  for (const candidate of [...replicas, ...viaService]) {
    context.signal.throwIfAborted();
    const ending = await runConnection(candidate, { host, token, secureContext }, context);
    // A replica's address may by now belong to another pod, or to a former leader that hangs. A failure there therefore
    // ends the round only if the server's certificate was verified.
    if (ending.isVerified === true || (ending.kind === 'failed' && service.includes(candidate))) return ending;
    if (result.kind === 'unreached') result = ending;
  }
  return result;
}

/** Throws if the file is missing or empty. An empty CA bundle would make Node trust the public CAs. */
async function readNonEmptyFile(file: string): Promise<string> {
  const text = (await readFile(file, 'utf8')).trim();
  if (text === '') throw new Error(`${file} is empty`);
  return text;
}

/** Runs one connection until it ends. The pod's token is sent only after the server's certificate has been verified. */
function runConnection(
  { address, port }: OperatorAddress,
  { host, token, secureContext }: Target,
  context: StreamContext,
): Promise<Ending> {
  const { clock, dispatcher, signal } = context;
  const servername = isIP(host) === 0 ? host : undefined;
  const socket = connect({ host: address, port, servername, secureContext, ALPNProtocols: [lineProtocol] });
  const { promise, resolve } = Promise.withResolvers<Ending>();
  let kind: Ending['kind'] = 'unreached';
  let acceptedMs: number | undefined;
  let lastWriteMs = 0;
  let cancel = (): void => {};

  const end = (why: string, as = kind): void => {
    const lastedMs = acceptedMs === undefined ? 0 : clock.monotonicMs() - acceptedMs;
    resolve({ kind: as, why, isVerified: kind !== 'unreached', lastedMs });
    socket.destroy();
  };
  const resetTimeout = (ms: number): void => {
    cancel();
    cancel = clock.after(ms, () => end(`no answer within ${ms / 1000} s`, ms === connectTimeoutMs ? kind : 'failed'));
  };
  const write = (line: Uint8Array | string): void => {
    lastWriteMs = clock.monotonicMs();
    if (socket.writable) socket.write(line);
  };
  const read = (message: unknown): void => {
    const refusal = readRefusal(message);
    if (refusal !== undefined) end(`refused: ${refusal.sentence}`, refusal.cause === 'pod' ? 'unknown' : 'failed');
    else if (acceptedMs !== undefined && !socket.destroyed)
      dispatcher.dispatch(message, (answer) => write(lineOf(answer)));
    else if (member(message, 'accepted') === true && !socket.destroyed) {
      acceptedMs = clock.monotonicMs();
      context.onAccepted();
      if (context.reports !== undefined) socket.once('close', sendReports(context.reports, clock, write));
      if (context.sendHealth !== undefined) socket.once('close', context.sendHealth(write));
    }
  };
  const parse = createLineParser(read, longestLine.fromServer);
  const stop = (): void => end('stopped');

  resetTimeout(connectTimeoutMs);
  signal.addEventListener('abort', stop);
  socket.setNoDelay();
  socket.once('connect', () => resetTimeout(heartbeat.client.silenceMs));
  socket.once('secureConnect', () => {
    kind = 'failed';
    // Restart the timeout, because the handshake may have used most of it and the operator still has to review the
    // token.
    resetTimeout(heartbeat.client.silenceMs);
    const { takesKeys } = dispatcher;
    write(lineOf({ hello: { token, release, level: sidecarLevel, has: dispatcher.versions(), takesKeys } }));
  });
  socket.on('data', (chunk: Buffer) => {
    resetTimeout(heartbeat.client.silenceMs);
    if (clock.monotonicMs() - lastWriteMs >= heartbeat.client.everyMs) write('\n');
    try {
      parse(chunk);
    } catch (error) {
      end(sentenceOf(error));
    }
  });
  // A service mesh accepts the connection on behalf of a replica that does not listen, and then resets it. So an error
  // before the handshake counts as `unreached`, unless the certificate was rejected.
  socket.on('error', (error: NodeJS.ErrnoException) => end(error.message, socket.authorizationError ? 'failed' : kind));
  socket.once('close', () => {
    end('the connection was closed');
    cancel();
    signal.removeEventListener('abort', stop);
    if (acceptedMs !== undefined) dispatcher.withdraw();
  });
  return promise;
}
