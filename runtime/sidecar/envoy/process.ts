/**
 * Runs one Envoy process. It starts the process, polls its readiness, forwards its log, and drains and stops it.
 * `supervisor.ts` decides when to do these things.
 */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { type Clock, pause } from '../../process/clock.ts';
import { CodedError, sentenceOf } from '../../process/errors.ts';
import type { Log } from '../../process/types.ts';
import type { AdminClient } from './admin/client.ts';
import { type CallEnds, reportCallEnd } from './call-ends.ts';
import { type JsonObject, socketsIn } from './names.ts';
import { logFormat, logLine } from './output.ts';
import { versionProblem } from './version.ts';

export interface EnvoyOptions {
  readonly binary: string;
  /** The bootstrap configuration. The sockets that it names must already be listening. */
  readonly bootstrap: JsonObject;
  /** The folder in which the bootstrap configuration is written to `envoy.json`. */
  readonly folder: string;
  readonly admin: AdminClient;
  readonly ends: CallEnds;
  readonly clock: Clock;
  readonly log: Log;
  /** How long a draining pod still accepts requests, so that callers learn of its termination. Default 5. */
  readonly drainSeconds?: number;
  /** Receives each line of the access log. Default: Envoy writes to our standard output itself. */
  readonly onAccess?: (line: string) => void;
}

export interface Envoy {
  readonly pid: number;
  /** Why Envoy is not serving; undefined if it is. Polled once a second. */
  readonly failure: string | undefined;
  /** Resolves with the reason when Envoy exits, expectedly or not. */
  readonly ended: Promise<string>;
  /**
   * Encourages callers to reconnect, so that they reach another pod. Envoy closes a connection after each response, or
   * after three idle seconds. It still accepts new connections.
   */
  encourageReconnect(): void;
  /**
   * Keeps accepting requests for `drainSeconds`, but closes their connections afterwards. Then stops Envoy as soon as
   * both directions are idle, or when `budgetMs` has passed. The first phase is skipped after `encourageReconnect`, because the
   * application has already exited.
   */
  drain(budgetMs: number): Promise<void>;
  /**
   * Stops Envoy without draining. Envoy has `graceMs` (default 3,000) to flush its access log before it gets SIGKILL.
   */
  kill(graceMs?: number): Promise<void>;
}

/** Envoy runs with one worker thread, and without hot restart, which would need shared memory. */
const flags: readonly string[] = [
  ['--concurrency', '1'],
  ['--disable-hot-restart'],
  ['--drain-strategy', 'immediate'],
  // Flushes call ends quickly. Until the sidecar knows that a call has ended, tracing may treat it as the cause of
  // another call.
  ['--file-flush-interval-msec', '50'],
  ['--log-level', 'warning'],
  // ext_proc warns on every failed request, which the access log already records.
  ['--component-log-level', 'ext_proc:error'],
  ['--log-format-escaped'],
  ['--log-format', logFormat],
].flat();

/** Throws `ENVOY_UNSUPPORTED` if the binary is too old or cannot be run. */
export async function checkEnvoyVersion(binary: string): Promise<void> {
  const problem = await promisify(execFile)(binary, ['--version'], { env: {} }).then(
    ({ stdout }) => versionProblem(stdout),
    (error: unknown) => `cannot be run: ${sentenceOf(error)}`,
  );
  if (problem !== undefined) throw new CodedError('ENVOY_UNSUPPORTED', `${binary} ${problem}`);
}

/** A failure to start is reported through `ended`. */
export function startEnvoy(options: EnvoyOptions): Envoy {
  const { binary, bootstrap, folder, admin, clock, log, drainSeconds = 5 } = options;
  const file = path.join(folder, 'envoy.json');
  writeFileSync(file, JSON.stringify(bootstrap), { mode: 0o600 });
  const { ending } = socketsIn(folder);
  writeFileSync(ending, '0');
  const child = spawn(binary, ['-c', file, '--drain-time-s', String(drainSeconds), ...flags], {
    stdio: ['ignore', options.onAccess === undefined ? 'inherit' : 'pipe', 'pipe'],
    env: {},
  });
  forwardOutput(child, options);
  const exited = new AbortController();
  const ended = endOf(child).finally(() => exited.abort());
  let failure: string | undefined = 'Envoy is starting';
  void watch();

  async function watch(): Promise<void> {
    const begunMs = clock.monotonicMs();
    let isLogged = false;
    while (!exited.signal.aborted) {
      failure = await readinessProblem(admin);
      if (failure === undefined && !isLogged) {
        isLogged = true;
        log.info('Envoy serves', { afterMs: Math.round(clock.monotonicMs() - begunMs) });
      }
      await pause(clock, failure === undefined ? readyPollMs : startingPollMs, exited.signal);
    }
    failure = 'Envoy has ended';
  }

  let isEncouragingReconnect = false;
  async function step(path: string): Promise<void> {
    await admin.post(path).catch((error: unknown) => {
      log.warn('a request to drain Envoy failed', { path, error: sentenceOf(error) });
    });
  }

  async function drain(budgetMs: number): Promise<void> {
    const budget = AbortSignal.any([exited.signal, AbortSignal.timeout(budgetMs)]);
    if (!isEncouragingReconnect) await step('/healthcheck/fail');
    await step('/drain_listeners?graceful&inboundonly');
    if (!isEncouragingReconnect) await pause(clock, drainSeconds * 1000, budget);
    // Counts Envoy as busy if it does not answer.
    while (!budget.aborted && (await isBusy(admin).catch(() => true))) await pause(clock, drainPollMs, budget);
    await kill();
  }

  async function kill(graceMs = defaultGraceMs): Promise<void> {
    child.kill('SIGTERM');
    const cancelKill = clock.after(graceMs, () => child.kill('SIGKILL'));
    await ended;
    cancelKill();
  }

  return {
    pid: child.pid ?? 0,
    get failure() {
      return failure;
    },
    ended,
    encourageReconnect: () => {
      isEncouragingReconnect = true;
      void step('/healthcheck/fail');
      // Envoy rereads the file only when it is replaced.
      writeFileSync(`${ending}.new`, '1');
      renameSync(`${ending}.new`, ending);
    },
    drain,
    kill,
  };
}

const startingPollMs = 50;
const readyPollMs = 1_000;
const drainPollMs = 200;
const defaultGraceMs = 3_000;

/**
 * Returns why Envoy is not ready, or undefined if it is. Envoy's own `/ready` is not enough, because it ignores
 * listeners that were added later and are still waiting for a certificate.
 */
export async function readinessProblem(admin: AdminClient): Promise<string | undefined> {
  try {
    const { status, body } = await admin.get('/ready');
    if (status !== 200) return `Envoy is ${body.trim().toLowerCase().replaceAll('_', ' ')}`;
    const stats = await admin.stats('^listener_manager\\.total_listeners_(warming|active)$');
    const warming = stats.get('listener_manager.total_listeners_warming') ?? 0;
    if (warming > 0)
      return `listeners of Envoy that are still waiting for a resource, such as a certificate: ${warming}`;
    if ((stats.get('listener_manager.total_listeners_active') ?? 0) === 0) return 'Envoy has no listener';
    return undefined;
  } catch (error) {
    return `Envoy does not answer: ${sentenceOf(error)}`;
  }
}

/**
 * Returns true while there is an inbound request or an outbound connection. An application that has exited has no
 * outbound connections.
 */
async function isBusy(admin: AdminClient): Promise<boolean> {
  const stats = await admin.stats('^(http\\.inbound\\.downstream_rq|listener\\.outbound\\.downstream_cx)_active$');
  return [...stats.values()].some((count) => count > 0);
}

/**
 * Forwards Envoy's own log to ours, and reports call ends. The access log is already JSON, so it is passed on
 * unchanged.
 */
function forwardOutput({ stdout, stderr }: ChildProcess, { log, onAccess, ends }: EnvoyOptions): void {
  if (stdout !== null && onAccess !== undefined) createInterface({ input: stdout }).on('line', onAccess);
  if (stderr === null) return;
  const lines = createInterface({ input: stderr }).on('close', () => ends.allEnded());
  lines.on('line', (text) => {
    if (reportCallEnd(text, ends)) return;
    const { level, component, message } = logLine(text);
    log[level](`envoy: ${message}`, { component });
  });
}

function endOf(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.once('error', (error) => resolve(`Envoy could not be started: ${error.message}`));
    child.once('exit', (code, signal) =>
      resolve(signal === null ? `Envoy ended with exit code ${code}` : `Envoy was ended by ${signal}`),
    );
  });
}
