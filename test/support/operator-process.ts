/**
 * Runs the operator as a child process on free ports. A test can read its log, query its health and metrics, and send
 * it signals.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { HealthReport } from '../../runtime/process/health.ts';
import { shortRunFlags } from '../lab/node-flags.ts';
import { findFreePort } from '../lab/ports.ts';

const root = path.resolve(import.meta.dirname, '../..');
/** `npm test` bundles the operator as its image does, which starts in a quarter of the time. */
const program = process.env['ROSSOCTL_TEST_OPERATOR'] ?? path.join(root, 'runtime/operator/main.ts');

/** One line of the operator's log. */
export interface LogLine {
  readonly level: string;
  readonly msg: string;
  readonly [field: string]: unknown;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface OperatorProcess {
  /** Its `--pod-name`: in the audit log the user agent is `rossoctl-operator/<name>`. */
  readonly name: string;
  readonly webhookPort: number;
  readonly healthPort: number;
  /** The log so far. Lines that are not JSON have the `level` "text". */
  readonly lines: readonly LogLine[];
  readonly stderr: string;
  readonly isRunning: boolean;
  /** Between SIGSTOP and SIGCONT. */
  readonly isPaused: boolean;
  readonly exit: Promise<Exit>;
  /** Returns the readiness report, or undefined if the process does not respond. */
  readiness(): Promise<HealthReport | undefined>;
  /** Why the readiness check of this name fails or is degraded; empty if it is fine. */
  problem(check: string): Promise<string>;
  /** The value of one series of `/metrics`, given as it is written there. */
  metric(series: string): Promise<number | undefined>;
  signal(signal: NodeJS.Signals): void;
  /** Sends SIGKILL and resolves when the process has exited. */
  kill(): Promise<Exit>;
  /** Sends SIGTERM and resolves when the process has exited. It is killed if it takes longer than `withinMs`. */
  stop(withinMs?: number): Promise<Exit>;
}

export interface OperatorProcessOptions {
  readonly name: string;
  /** `flag → value`. Ports are free ones unless given here. */
  readonly flags?: Readonly<Record<string, string | number>>;
  /** Further arguments, passed as they are. */
  readonly argv?: readonly string[];
  /** Extra environment variables. Only PATH, HOME and Node's compile cache are inherited from this process. */
  readonly env?: Readonly<Record<string, string>>;
}

/** The environment of an operator whose wall clock stands still; see `held-clock.ts`. */
export const heldClock = { NODE_OPTIONS: `--import=${import.meta.resolve('./held-clock.ts')}` };

const running = new Set<ChildProcess>();
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')));

/** Starts an operator and resolves as soon as its process exists. The operator never outlives this process. */
export async function startOperatorProcess(options: OperatorProcessOptions): Promise<OperatorProcess> {
  const webhookPort = Number(options.flags?.['webhook-port'] ?? (await findFreePort()));
  const healthPort = Number(options.flags?.['health-port'] ?? (await findFreePort()));
  const flags: Record<string, string | number> = {
    'pod-name': options.name,
    'webhook-port': webhookPort,
    'health-port': healthPort,
    'metrics-port': healthPort,
    // The stream is off because simulated pods never connect, and each rollout would wait for them. See `followers.ts`.
    'stream-port': 'off',
    'drain-seconds': 0,
    ...options.flags,
  };
  const child = spawnTied(
    [program, ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`), ...(options.argv ?? [])],
    options,
  );
  running.add(child);
  const exit = once(child, 'close').then((end): Exit => {
    running.delete(child);
    return { code: end[0] as number | null, signal: end[1] as NodeJS.Signals | null };
  });
  const lines = linesOf(child);
  let stderr = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const ask = (url: string) => answerOf(`http://127.0.0.1:${healthPort}${url}`);
  const readiness = async () => {
    const text = await ask('/readyz?verbose');
    return text === undefined ? undefined : (JSON.parse(text) as HealthReport);
  };
  let isPaused = false;
  const kill = (): Promise<Exit> => {
    child.kill('SIGKILL');
    return exit;
  };
  return {
    name: options.name,
    webhookPort,
    healthPort,
    lines,
    get stderr() {
      return stderr;
    },
    get isRunning() {
      return running.has(child);
    },
    get isPaused() {
      return isPaused;
    },
    exit,
    readiness,
    problem: async (check) => {
      const report = await readiness();
      if (report === undefined) throw new Error(`${options.name} does not answer`);
      return [...report.checks, ...report.degraded].find(({ name }) => name === check)?.reason ?? '';
    },
    metric: async (series) => {
      const line = (await ask('/metrics'))?.split('\n').find((one) => one.startsWith(`${series} `));
      return line === undefined ? undefined : Number(line.slice(series.length + 1));
    },
    signal: (signal) => {
      isPaused = signal === 'SIGSTOP';
      child.kill(signal);
    },
    kill,
    stop: async (withinMs = 120_000) => {
      child.kill('SIGTERM');
      child.kill('SIGCONT');
      const timer = setTimeout(() => void kill(), withinMs);
      return exit.finally(() => clearTimeout(timer));
    },
  };
}

/** Spawns the operator so that, on Linux, the kernel kills it when this process exits for any reason. */
function spawnTied(parameters: readonly string[], { env }: OperatorProcessOptions): ChildProcess {
  const tie = process.platform === 'linux' ? ['setpriv', '--pdeathsig', 'KILL', '--'] : [];
  const [command = '', ...rest] = [...tie, process.execPath, ...shortRunFlags, ...parameters];
  // Sharing Node's compile cache between test processes halves the start-up time.
  const { PATH = '', HOME = '', NODE_COMPILE_CACHE = '' } = process.env;
  return spawn(command, rest, {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { PATH, HOME, NODE_COMPILE_CACHE, ...env },
  });
}

function linesOf(child: ChildProcess): readonly LogLine[] {
  const lines: LogLine[] = [];
  if (child.stdout !== null) {
    createInterface({ input: child.stdout }).on('line', (text) => {
      try {
        lines.push(JSON.parse(text) as LogLine);
      } catch {
        lines.push({ level: 'text', msg: text });
      }
    });
  }
  return lines;
}

/** Returns the response body regardless of the status, or undefined if there is no response within 30 seconds. */
async function answerOf(url: string): Promise<string | undefined> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(30_000), headers: { connection: 'close' } });
    return await response.text();
  } catch {
    return undefined;
  }
}
