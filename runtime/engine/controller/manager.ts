/** Runs the cache on every replica and the controllers on the leader, each as soon as its watches are synced. */

import type { Clock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Cache } from '../cache/cache.ts';
import type { WatchState } from '../cache/cached-watch.ts';
import { keyOf } from '../cache/store.ts';
import type { Client } from '../client/client.ts';
import type { Controller, LeaderTask, Log, ObjectKey, Watch } from '../types.ts';
import { createCacheSync } from './cache-sync.ts';
import { type ControllerRun, createControllerRun } from './controller.ts';
import type { EventRecorder } from './events.ts';
import { hasFinalizer } from './finalizer.ts';
import type { LeaderElection } from './leader.ts';
import { manageTask } from './leader-task.ts';

export interface ManagerOptions {
  readonly client: Client;
  readonly cache: Cache;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly events: EventRecorder;
  /** Creates the election with the manager's callbacks. If absent, the controllers run without a lease. */
  readonly election?: (on: ElectionCallbacks) => LeaderElection;
  /** The lease is lost and every controller has been stopped: the process must end. */
  readonly onLost: (reason: string) => void;
  /** How long `stop` waits for running reconciles. Default 10,000. */
  readonly drainMs?: number;
  /** Timeout of one reconcile. Default 60,000. */
  readonly reconcileMs?: number;
}

export interface ElectionCallbacks {
  /** Controllers wait for new lists after this, because the previous leader may have written since the last ones. */
  readonly onHeld: () => void;
  readonly onLost: (reason: string) => void;
}

/**
 * `standby`: another replica holds the lease. `waiting`: we hold it, but a required watch has not completed a list
 * since we acquired it; `reason` names the watch.
 */
export interface ControllerState {
  readonly name: string;
  readonly state: 'standby' | 'waiting' | 'running' | 'stopped';
  readonly reason?: string | undefined;
}

export interface ManagerHealth {
  /** Every watch has synced or been refused. */
  readonly isReady: boolean;
  readonly watches: readonly WatchState[];
  readonly controllers: readonly ControllerState[];
  readonly lease: {
    readonly isHeld: boolean;
    readonly holder?: string | undefined;
    readonly problem?: string | undefined;
  };
}

export interface Manager {
  /** Must be called before `start`. */
  addController(controller: Controller): void;
  /** Must be called before `start`. */
  addTask(task: LeaderTask): void;
  /** Starts the watches, waits up to 30 s for each to sync or be refused, then joins the election. */
  start(): Promise<void>;
  /**
   * For uninstalling: every controller releases all its objects as if they were deleted, removes its finalizer and
   * stops reconciling. The objects remain. Resolves when done or after `withinMs`, to the number of objects not yet
   * released.
   */
  releaseAll(withinMs: number): Promise<number>;
  /** Drains the controllers, flushes events, releases the lease and stops the watches. */
  stop(): Promise<void>;
  health(): ManagerHealth;
  /** Wakes a key of a running controller; false when it is not running. */
  wake(controller: string, key: ObjectKey): boolean;
}

/** How long `start` waits for the watches. After that, an unsynced watch blocks only its own controllers. */
const startupWaitMs = 30_000;
const releasePollMs = 100;

export function createManager(options: ManagerOptions): Manager {
  const { cache, clock, log, events } = options;
  const ending = new AbortController();
  const controllers: ManagedController[] = [];
  const tasks: ReturnType<typeof manageTask>[] = [];
  let isHeld = false;
  let sinceMs = -Infinity;
  let isStopped = false;
  let isReleasingAll = false;

  const begin = (): void => {
    isHeld = true;
    for (const managed of controllers) void managed.begin();
    for (const task of tasks) void task.begin(sinceMs);
  };
  const onHeld = (): void => {
    sinceMs = clock.monotonicMs();
    begin();
  };
  const onLost = (reason: string): void => {
    isHeld = false;
    ending.abort(new Error(`the lease is lost: ${reason}`));
    for (const managed of controllers) void managed.end(0);
    for (const task of tasks) task.end();
    options.onLost(reason);
  };
  const election = options.election?.({ onHeld, onLost });
  const guard = (): void => election?.assertHeld();

  return {
    addController: (controller) => {
      cache.rememberOwner(controller.fieldManager);
      controllers.push(
        manageController(controller, {
          ...options,
          guard,
          signal: ending.signal,
          isHeld: () => isHeld,
          sinceMs: () => sinceMs,
          isReleasingAll: () => isReleasingAll,
        }),
      );
    },
    addTask: (task) => void tasks.push(manageTask(task, { cache, log, isLeading: () => election?.isHeld ?? isHeld })),
    start: async () => {
      for (const { watches } of [...controllers, ...tasks]) watches.forEach((watch) => cache.start(watch));
      await waitForWatches(options);
      if (isStopped) return;
      if (election === undefined) begin();
      else election.start();
      log.info('manager started', { controllers: controllers.map(({ name }) => name) });
    },
    releaseAll: async (withinMs) => {
      isReleasingAll = true;
      for (const managed of controllers) managed.wakeAll();
      const left = () => controllers.reduce((sum, managed) => sum + managed.unreleased, 0);
      const end = clock.monotonicMs() + withinMs;
      while (left() > 0 && clock.monotonicMs() < end)
        await new Promise<void>((wake) => clock.after(releasePollMs, wake));
      return left();
    },
    stop: async () => {
      isStopped = true;
      await Promise.all(controllers.map((managed) => managed.end(options.drainMs ?? 10_000)));
      for (const task of tasks) task.end();
      await events.stop();
      await election?.stop();
      isHeld = false;
      await cache.stop();
      log.info('manager stopped');
    },
    health: () => ({
      isReady: cache.states().every(({ phase }) => phase !== 'waiting'),
      watches: cache.states(),
      controllers: controllers.map((managed) => managed.state()),
      lease: { isHeld: election?.isHeld ?? isHeld, holder: election?.holder, problem: election?.problem },
    }),
    wake: (name, key) => controllers.find((managed) => managed.name === name)?.wake(key) ?? false,
  };
}

/** Resolves when every watch has synced or been refused, or after `startupWaitMs`. */
function waitForWatches({ cache, clock }: ManagerOptions): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => {
      if (cache.states().some(({ phase }) => phase === 'waiting')) return;
      end();
    };
    const end = (): void => {
      cancel();
      unsubscribe();
      resolve();
    };
    const cancel = clock.after(startupWaitMs, end);
    const unsubscribe = cache.onState(check);
    check();
  });
}

/** One controller and its lifecycle in the manager. */
interface ManagedController {
  readonly name: string;
  readonly watches: readonly Watch[];
  begin(): Promise<void>;
  end(drainMs: number): Promise<void>;
  state(): ControllerState;
  wake(key: ObjectKey): boolean;
  /** Enqueues every primary object. */
  wakeAll(): void;
  /**
   * The number of objects with the controller's finalizer, or of pending keys if it has none. At least 1 for a
   * controller that may still start, because its work is not known yet.
   */
  readonly unreleased: number;
}

interface ManagedOptions extends ManagerOptions {
  readonly isReleasingAll: () => boolean;
  readonly guard: () => void;
  readonly signal: AbortSignal;
  readonly isHeld: () => boolean;
  /** The controller may only use lists that began at this monotonic time or later. */
  readonly sinceMs: () => number;
}

function manageController(controller: Controller, options: ManagedOptions): ManagedController {
  const { cache, log, isHeld, sinceMs } = options;
  const { name } = controller;
  const sync = createCacheSync(controller, cache);
  const isRunning = runningGauge(options, name);
  let run: ControllerRun | undefined;
  let isEnded = false;

  /** Whether only pending lists keep the controller from starting. */
  const mayStart = (): boolean => isHeld() && !isEnded && !sync.isRefused;

  return {
    name,
    watches: sync.watches,
    begin: async () => {
      const why = sync.needed();
      if (why !== undefined) log.warn('controller waits', { controller: name, reason: why });
      await sync.fresh(sinceMs());
      if (isEnded || run !== undefined || !isHeld()) return;
      run = createControllerRun({ ...options, controller, deadlineMs: options.reconcileMs });
      try {
        run.start();
        isRunning(true);
        log.info('controller started', { controller: name });
        const without = sync.missing();
        if (without !== undefined) log.warn('controller works without a watch', { controller: name, reason: without });
      } catch (error) {
        log.error('controller cannot start', { controller: name, reason: sentenceOf(error), err: error });
      }
    },
    end: async (drainMs) => {
      isEnded = true;
      isRunning(false);
      await run?.stop(drainMs);
    },
    state: () => {
      if (isEnded) return { name, state: 'stopped' };
      const reason = sync.missing();
      if (run !== undefined) return { name, state: 'running', reason };
      return isHeld()
        ? { name, state: 'waiting', reason: reason ?? sync.old(sinceMs()) }
        : { name, state: 'standby', reason };
    },
    wake: (key) => {
      run?.wake(key);
      return run !== undefined;
    },
    wakeAll: () => {
      if (run === undefined) return;
      for (const object of cache.list(controller.primary)) run.wake(keyOf(object));
    },
    get unreleased() {
      const { primary, finalizer } = controller;
      const isReadable = run !== undefined || cache.isFresh(primary, -Infinity);
      const carrying =
        finalizer !== undefined && isReadable
          ? cache.list(primary).filter((object) => hasFinalizer(object, finalizer)).length
          : 0;
      if (run === undefined) return Math.max(carrying, mayStart() ? 1 : 0);
      return finalizer === undefined ? run.pending : carrying;
    },
  };
}

function runningGauge({ metrics }: ManagerOptions, controller: string): (isRunning: boolean) => void {
  const gauge = metrics.gauge<'controller'>({
    name: 'controller_running',
    help: '1 while the controller works; 0 on a replica without the lease, and while a watch it needs is not available.',
    labels: ['controller'],
  });
  gauge.set({ controller }, 0);
  return (isRunning) => gauge.set({ controller }, isRunning ? 1 : 0);
}
