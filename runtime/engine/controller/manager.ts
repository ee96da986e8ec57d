/** Runs the cache on every replica and the controllers on the leader, each as soon as its watches are synced. */

import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Cache } from '../cache/cache.ts';
import type { WatchState } from '../cache/cached-watch.ts';
import type { Client } from '../client/client.ts';
import { LostLease } from '../errors.ts';
import type { Controller, LeaderTask, Log, ObjectKey, Watch } from '../types.ts';
import type { EventRecorder } from './events.ts';
import type { LeaderElection } from './leader.ts';
import { manageTask } from './leader-task.ts';
import { type ControllerState, type ManagedController, manageController } from './managed-controller.ts';

export interface ManagerOptions {
  readonly client: Client;
  readonly cache: Cache;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly events: EventRecorder;
  /** Creates the election with the manager's callbacks. If absent, the controllers run without a lease. */
  readonly election?: (on: ElectionCallbacks) => LeaderElection;
  /**
   * Called after the lease is lost and all controllers and tasks have been told to stop. The manager is then on standby
   * again.
   */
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
  /**
   * Must be called before `start`. `make` is called now and after each loss of the lease, so that each term starts with
   * fresh state.
   */
  addControllers(make: () => readonly Controller[]): void;
  /** Like `addControllers`, but reuses one controller object in every term. */
  addController(controller: Controller): void;
  /** Must be called before `start`. The task is started once in each term. */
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
  /** Enqueues a key for the named controller. Returns false if that controller is not running. */
  wake(controller: string, key: ObjectKey): boolean;
}

/** How long `start` waits for the watches. After that, an unsynced watch blocks only its own controllers. */
const startupWaitMs = 30_000;
const releasePollMs = 100;

/**
 * The controllers and tasks of one period of leadership. When a term ends, the next one is created immediately and
 * waits for the lease.
 */
interface Term {
  readonly ending: AbortController;
  readonly controllers: ManagedController[];
  readonly tasks: ReturnType<typeof manageTask>[];
}

const emptyTerm = (): Term => ({ ending: new AbortController(), controllers: [], tasks: [] });

function watchesOf({ controllers, tasks }: Term): ReadonlySet<Watch> {
  return new Set([...controllers, ...tasks].flatMap(({ watches }) => watches));
}

export function createManager(options: ManagerOptions): Manager {
  const { cache, clock, log, events } = options;
  /** Functions that each add controllers or a task to a term. They run again for every new term. */
  const additions: ((term: Term) => void)[] = [];
  let term = emptyTerm();
  let isHeld = false;
  let sinceMs = -Infinity;
  let isStopped = false;
  let isReleasingAll = false;

  const begin = (): void => {
    isHeld = true;
    for (const managed of term.controllers) void managed.begin();
    for (const task of term.tasks) void task.begin(sinceMs);
  };
  const onHeld = (): void => {
    sinceMs = clock.monotonicMs();
    if (!isStopped) begin();
  };
  const onLost = (reason: string): void => {
    isHeld = false;
    term.ending.abort(new LostLease(reason));
    for (const managed of term.controllers) void managed.end(0);
    for (const task of term.tasks) task.end();
    if (!isStopped) prepareNextTerm();
    options.onLost(reason);
  };
  const election = options.election?.({ onHeld, onLost });

  function prepareNextTerm(): void {
    const before = watchesOf(term);
    term = emptyTerm();
    for (const addTo of additions) addTo(term);
    const needed = watchesOf(term);
    // Drop the old watches first, because a new controller may bring a new watch with the same id.
    for (const watch of before) if (!needed.has(watch)) cache.drop(watch);
    for (const watch of needed) cache.start(watch);
  }

  function add(addTo: (term: Term) => void): void {
    additions.push(addTo);
    addTo(term);
  }

  function manage(controller: Controller, signal: AbortSignal): ManagedController {
    cache.rememberOwner(controller.fieldManager);
    return manageController(controller, {
      ...options,
      deadlineMs: options.reconcileMs,
      // Check the term's signal too, so that a reconcile from an earlier term cannot write after the lease is regained.
      guard: () => {
        signal.throwIfAborted();
        election?.assertHeld();
      },
      signal,
      isHeld: () => isHeld,
      sinceMs: () => sinceMs,
      isReleasingAll: () => isReleasingAll,
    });
  }

  const addControllers: Manager['addControllers'] = (make) =>
    add(({ controllers, ending }) => controllers.push(...make().map((each) => manage(each, ending.signal))));

  return {
    addControllers,
    addController: (controller) => addControllers(() => [controller]),
    addTask: (task) =>
      add(({ tasks, ending: { signal } }) => {
        const isLeading = (): boolean => !signal.aborted && (election?.isHeld ?? isHeld);
        tasks.push(manageTask(task, { cache, log, isLeading, signal }));
      }),
    start: async () => {
      for (const watch of watchesOf(term)) cache.start(watch);
      await waitForWatches(options);
      if (isStopped) return;
      if (election === undefined) begin();
      else election.start();
      log.info('manager started', { controllers: term.controllers.map(({ name }) => name) });
    },
    releaseAll: async (withinMs) => {
      isReleasingAll = true;
      for (const managed of term.controllers) managed.wakeAll();
      const left = () => term.controllers.reduce((sum, managed) => sum + managed.unreleased, 0);
      const end = clock.monotonicMs() + withinMs;
      while (left() > 0 && clock.monotonicMs() < end)
        await new Promise<void>((wake) => clock.after(releasePollMs, wake));
      return left();
    },
    stop: async () => {
      isStopped = true;
      await Promise.all(term.controllers.map((managed) => managed.end(options.drainMs ?? 10_000)));
      for (const task of term.tasks) task.end();
      await events.stop();
      await election?.stop();
      isHeld = false;
      await cache.stop();
      log.info('manager stopped');
    },
    health: () => ({
      isReady: cache.states().every(({ phase }) => phase !== 'waiting'),
      watches: cache.states(),
      controllers: term.controllers.map((managed) => managed.state()),
      lease: { isHeld: election?.isHeld ?? isHeld, holder: election?.holder, problem: election?.problem },
    }),
    wake: (name, key) => term.controllers.find((managed) => managed.name === name)?.wake(key) ?? false,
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
