/** Runs one controller: changes enqueue keys, workers reconcile them, and failures back off. */

import { setImmediate } from 'node:timers/promises';
import { isEqualJson } from '../../encoding/json.ts';
import { keyOf, keyText } from '../../encoding/object-key.ts';
import { createDeadline } from '../../process/deadline.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import { liveReader } from '../client/client.ts';
import { writerOf } from '../client/writer.ts';
import { isConflict, isOtherUid, LostLease } from '../errors.ts';
import type { Change, Controller, KubeObject, Log, ObjectKey } from '../types.ts';
import { type ControllerMetrics, controllerMetrics } from './controller-metrics.ts';
import { followDependentWatches } from './dependent-watches.ts';
import { createQueue, type Queue } from './queue.ts';
import { createReconcile, type ReconcileDependencies, type ReconcileOutcome } from './reconcile.ts';

export interface ControllerRun {
  /** Every watch must be synced before this is called. */
  start(): void;
  /** Enqueues a key and resets its back-off. */
  wake(key: ObjectKey): void;
  /** Stops taking keys, waits up to `drainMs` for running reconciles, then aborts them. */
  stop(drainMs: number): Promise<void>;
  /** The number of keys that are queued, being reconciled, backing off or waiting for the cache. */
  readonly pending: number;
}

export interface ControllerOptions extends ReconcileDependencies {
  readonly controller: Controller;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Aborted when the lease is lost, which ends every reconcile immediately. */
  readonly signal: AbortSignal;
  /** Timeout of one reconcile. Default 60,000. */
  readonly deadlineMs?: number | undefined;
}

/** Requeue delay while the cache lags behind our last write. */
const behindMs = 25;

/** How long consecutive reconciles may run before they yield to the event loop. */
const turnMs = 10;

/**
 * Returns a function that yields to the event loop if `turnMs` have passed since it last did. A reconcile that sends no
 * request never waits for I/O. Without yielding, a new leader would process its whole queue while Lease renewals and
 * admission requests wait.
 */
function createYieldCpu(): () => Promise<void> {
  let sinceMs = performance.now();
  return async () => {
    if (performance.now() - sinceMs < turnMs) return;
    await setImmediate();
    sinceMs = performance.now();
  };
}

export function createControllerRun(options: ControllerOptions): ControllerRun {
  const { controller, clock } = options;
  const aborting = new AbortController();
  const meter = controllerMetrics(options.metrics, controller.name, controller.concurrency ?? 4);
  const failures = createFailureLog(options.log.child({ controller: controller.name }));
  const reconcile = createReconcile(controller, options);
  const signal = AbortSignal.any([options.signal, aborting.signal]);
  const yieldCpu = createYieldCpu();
  let active = 0;
  const unfinished = new Set<string>();
  let unsubscribe: readonly (() => void)[] = [];

  const work = async (key: string): Promise<void> => {
    active += 1;
    unfinished.add(key);
    meter.active(active);
    const begun = clock.monotonicMs();
    const deadline = createDeadline(clock, signal, options.deadlineMs ?? 60_000);
    const outcome = await reconcile(key, deadline.signal).catch(
      (error: unknown): Settled =>
        error instanceof LostLease || signal.aborted ? { type: 'lost' } : { type: 'failed', error },
    );
    deadline.end();
    meter.took(clock.monotonicMs() - begun);
    active -= 1;
    meter.active(active);
    if (outcome.type === 'done' || outcome.type === 'gone') unfinished.delete(key);
    settle(key, outcome, { queue, meter, failures });
    if (queue.depth > 0) await yieldCpu();
  };
  const queue: Queue = createQueue({
    name: controller.name,
    concurrency: controller.concurrency ?? 4,
    work,
    onBug: (key, error) =>
      options.log.error('reconcile failed unexpectedly', { controller: controller.name, key, err: error }),
    clock,
    metrics: options.metrics,
  });

  return {
    start: () => {
      unsubscribe = subscribe({ ...options, signal }, (key) => queue.add(keyText(key)));
      queue.start();
    },
    wake: (key) => {
      queue.forget(keyText(key));
      queue.add(keyText(key));
    },
    stop: async (drainMs) => {
      for (const end of unsubscribe) end();
      const cancel = clock.after(drainMs, () => aborting.abort(new Error('the controller stops')));
      await queue.stop();
      cancel();
    },
    get pending() {
      return queue.depth + unfinished.size;
    },
  };
}

/** Subscribes `wake` to the primary watch, the triggers and the sources. */
function subscribe(options: ControllerOptions, wake: (key: ObjectKey) => void): readonly (() => void)[] {
  const { controller, cache, client, guard, signal } = options;
  const primary = cache.subscribe(controller.primary, (change) => {
    const object: KubeObject | undefined = change.now ?? change.old;
    if (object !== undefined && wakesController(controller.wakeOn, change)) wake(keyOf(object));
  });
  const triggers = controller.triggers.map((trigger) =>
    cache.subscribe(trigger.watch, (change) => trigger.affects(change, cache).forEach(wake)),
  );
  const context = {
    live: liveReader(client, signal),
    writer: writerOf(client, controller.fieldManager, { guard, signal }),
  };
  const sources = (controller.sources ?? []).map((source) => source.start(wake, cache, context));
  return [primary, ...triggers, ...sources, followDependentWatches(controller, cache, wake)];
}

type Settled = ReconcileOutcome | { readonly type: 'failed'; readonly error: unknown } | { readonly type: 'lost' };

interface Settling {
  readonly queue: Queue;
  readonly meter: ControllerMetrics;
  readonly failures: FailureLog;
}

function settle(key: string, outcome: Settled, { queue, meter, failures }: Settling): void {
  switch (outcome.type) {
    case 'done':
    case 'gone':
      queue.forget(key);
      failures.over(key);
      if (outcome.type === 'done' && outcome.afterMs !== undefined) {
        queue.addAfter(key, outcome.afterMs);
        return meter.result('requeue_after');
      }
      return meter.result('success');
    case 'behind':
      queue.addAfter(key, behindMs);
      return meter.result('requeue_after');
    case 'lost':
      // The lease is lost. The next leader reconciles every key, so there is no need to retry.
      return meter.result('requeue');
    default:
  }
  const waitMs = queue.retry(key);
  if (isConflict(outcome.error) || isOtherUid(outcome.error)) return meter.result('requeue');
  meter.result('error');
  failures.failed(key, outcome.error, waitMs);
}

interface FailureLog {
  failed(key: string, error: unknown, waitMs: number): void;
  over(key: string): void;
}

/** Logs a failure when it is new, when it persists and when it ends, but not on every retry. */
function createFailureLog(log: Log): FailureLog {
  const counts = new Map<string, { readonly reason: string; readonly count: number }>();
  return {
    failed: (key, error, waitMs) => {
      const reason = sentenceOf(error);
      const known = counts.get(key);
      const count = (known?.count ?? 0) + 1;
      counts.set(key, { reason, count });
      const fields = { key, reason, err: error, failures: count, retryMs: Math.round(waitMs) };
      if (count === 12) log.error('reconcile keeps failing', fields);
      else if (count === 5) log.warn('reconcile still fails', fields);
      else if (known?.reason === reason) log.debug('reconcile failed again', fields);
      else log.info('reconcile failed', fields);
    },
    over: (key) => {
      const count = counts.get(key)?.count ?? 0;
      counts.delete(key);
      if (count >= 5) log.info('reconcile works again', { key, failures: count });
    },
  };
}

/**
 * `any` accepts every change; `spec` ignores status-only changes. A kind without `generation` (ConfigMap, Secret)
 * always wakes the controller.
 */
export function wakesController(wakeOn: 'spec' | 'any', { old, now }: Change): boolean {
  if (wakeOn === 'any' || old === undefined || now === undefined) return true;
  return now.metadata.generation === undefined || !isSameButStatus(old, now);
}

function isSameButStatus({ metadata: a }: KubeObject, { metadata: b }: KubeObject): boolean {
  return (
    a.uid === b.uid &&
    a.generation === b.generation &&
    a.deletionTimestamp === b.deletionTimestamp &&
    isEqualJson(a.labels, b.labels) &&
    isEqualJson(a.annotations, b.annotations) &&
    isEqualJson(a.finalizers, b.finalizers)
  );
}
