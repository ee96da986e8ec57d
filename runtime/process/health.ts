/** The liveness, readiness and degradation checks of a process. */

import { monitorEventLoopDelay } from 'node:perf_hooks';

/** Returns the problem as one sentence, or undefined if healthy. Must not block. Throwing counts as failing. */
export type Check = () => string | undefined;

export interface HealthLine {
  readonly name: string;
  readonly ok: boolean;
  readonly reason?: string;
}

export interface HealthReport {
  readonly ok: boolean;
  readonly checks: readonly HealthLine[];
  /** The features that currently do not work. They never make `ok` false. */
  readonly degraded: readonly HealthLine[];
}

export interface Health {
  /** Registers a readiness check. A failure takes this replica out of its Service. */
  ready(name: string, check: Check): () => void;
  /** Registers a check that `/readyz?verbose` lists, but that never fails readiness. */
  degraded(name: string, check: Check): () => void;
  /** Fails only while the event loop stalls, which a restart would fix. */
  healthz(): HealthReport;
  readyz(): HealthReport;
  /** Stops watching the event loop. */
  stop(): void;
}

export interface HealthOptions {
  /** `healthz` fails if the event loop is delayed by more than this. Default 5,000. */
  readonly stallMs?: number;
  /** Length of one measurement window for that delay. Default 10,000. */
  readonly windowMs?: number;
}

/**
 * Registering a check returns the function that removes it. An event loop stall is reported for at most two windows, so
 * that a single past pause does not reach a probe's failure threshold.
 */
export function createHealth(options: HealthOptions = {}): Health {
  const { stallMs = 5_000, windowMs = 10_000 } = options;
  const ready = new Map<string, Check>();
  const degraded = new Map<string, Check>();
  const loop = watchEventLoop(windowMs);
  const eventLoop: Check = () => {
    const delayMs = loop.worstMs();
    return delayMs > stallMs ? `the event loop stood still for ${Math.round(delayMs)} ms` : undefined;
  };
  return {
    ready: (name, check) => register(ready, name, check),
    degraded: (name, check) => register(degraded, name, check),
    healthz: () => report(new Map([['event-loop', eventLoop]]), new Map()),
    readyz: () => report(ready, degraded),
    stop: loop.stop,
  };
}

function register(checks: Map<string, Check>, name: string, check: Check): () => void {
  if (checks.has(name)) throw new Error(`health check ${name} exists already`);
  checks.set(name, check);
  return () => {
    if (checks.get(name) === check) checks.delete(name);
  };
}

function report(checks: ReadonlyMap<string, Check>, degraded: ReadonlyMap<string, Check>): HealthReport {
  const lines = [...checks].map(line);
  return { ok: lines.every(({ ok }) => ok), checks: lines, degraded: [...degraded].map(line).filter(({ ok }) => !ok) };
}

function line([name, check]: readonly [string, Check]): HealthLine {
  try {
    const reason = check();
    return reason === undefined ? { name, ok: true } : { name, ok: false, reason };
  } catch (error) {
    return { name, ok: false, reason: error instanceof Error ? error.message : 'the check itself failed' };
  }
}

/** Renders `ok` or one line per failing check, or JSON if `verbose`. */
export function renderHealth(health: HealthReport, verbose: boolean): string {
  if (verbose) return `${JSON.stringify(health)}\n`;
  if (health.ok) return 'ok\n';
  return health.checks
    .filter(({ ok }) => !ok)
    .map(({ name, reason = '' }) => `${name}: ${reason}\n`)
    .join('');
}

const nsPerMs = 1e6;
/** Sampling four times a second detects stalls of several seconds, and costs an idle process almost nothing. */
const resolutionMs = 250;

function watchEventLoop(windowMs: number) {
  const delays = monitorEventLoopDelay({ resolution: resolutionMs });
  delays.enable();
  // The monitor measures the time between ticks, so subtract the tick interval.
  const stallMs = (): number => Math.max(0, delays.max / nsPerMs - resolutionMs);
  let lastMs = 0;
  // After a stall this timer may fire before the monitor records it, so defer the reset.
  const turn = setInterval(() => {
    setImmediate(() => {
      lastMs = stallMs();
      delays.reset();
    });
  }, windowMs);
  turn.unref();
  return {
    /** Returns the longest delay in the current and the previous window. */
    worstMs: () => Math.max(lastMs, stallMs()),
    stop: () => {
      clearInterval(turn);
      delays.disable();
    },
  };
}
