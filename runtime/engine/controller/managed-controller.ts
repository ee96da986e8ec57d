/**
 * Manages one controller for one term of leadership. It waits for the controller's watches, starts it, and stops it
 * when the term ends. The next term gets a new instance.
 */

import { keyOf } from '../../encoding/object-key.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Controller, ObjectKey, Watch } from '../types.ts';
import { createCacheSync } from './cache-sync.ts';
import { type ControllerOptions, type ControllerRun, createControllerRun } from './controller.ts';
import { hasFinalizer } from './finalizer.ts';

/**
 * `standby`: another replica holds the lease. `waiting`: we hold it, but a required watch has not completed a list
 * since we acquired it; `reason` names the watch.
 */
export interface ControllerState {
  readonly name: string;
  readonly state: 'standby' | 'waiting' | 'running' | 'stopped';
  readonly reason?: string | undefined;
}

export interface ManagedController {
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

export interface ManagedOptions extends Omit<ControllerOptions, 'controller'> {
  readonly isHeld: () => boolean;
  /** The controller may only use lists that began at this monotonic time or later. */
  readonly sinceMs: () => number;
}

export function manageController(controller: Controller, options: ManagedOptions): ManagedController {
  const { cache, log, isHeld, sinceMs } = options;
  const { name } = controller;
  const sync = createCacheSync(controller, cache);
  const isRunning = runningGauge(options.metrics, name);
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
      await sync.fresh(sinceMs(), options.signal);
      if (isEnded || run !== undefined || !isHeld()) return;
      run = createControllerRun({ ...options, controller });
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

function runningGauge(metrics: Metrics, controller: string): (isRunning: boolean) => void {
  const gauge = metrics.gauge<'controller'>({
    name: 'controller_running',
    help: '1 while the controller works; 0 on a replica without the lease, and while a watch it needs is not available.',
    labels: ['controller'],
  });
  gauge.set({ controller }, 0);
  return (isRunning) => gauge.set({ controller }, isRunning ? 1 : 0);
}
