/** A work queue that deduplicates keys, gives each to one worker at a time, and backs off per key. */

import { type BackOff, delayMs, keyBackOff } from '../../process/back-off.ts';
import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';

export interface Queue {
  /** Enqueues the key. A key that is being processed runs once more afterwards. Ignored after `stop`. */
  add(key: string): void;
  /** Enqueues the key after `ms`. Its earliest deadline wins. */
  addAfter(key: string, ms: number): void;
  /** Enqueues the key after its back-off and increases that back-off. Returns the delay in milliseconds. */
  retry(key: string): number;
  /** Resets the key's back-off. */
  forget(key: string): void;
  /** The number of keys waiting for a worker. */
  readonly depth: number;
  /** Starts processing, including the keys added earlier. */
  start(): void;
  /** Takes no more keys and drops those waiting; resolves when no key is being worked on. */
  stop(): Promise<void>;
}

export interface QueueOptions {
  /** The value of the `name` label in the queue's metrics. */
  readonly name: string;
  readonly concurrency: number;
  /** Processes one key. It should not reject; if it does, `onBug` gets the error. */
  readonly work: (key: string) => Promise<void>;
  readonly onBug: (key: string, error: unknown) => void;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly random?: () => number;
  /** Default: 5 ms doubling to 5 minutes. */
  readonly backOff?: BackOff;
}

/** The queue is FIFO, so a key that is requeued immediately cannot starve the others. */
export function createQueue(options: QueueOptions): Queue {
  const { clock, backOff = keyBackOff, random = Math.random } = options;
  const meter = queueMeter(options);
  /** Waiting keys in order, with the time each was enqueued. */
  const due = new Map<string, number>();
  const working = new Set<string>();
  /** Keys that were added again while a worker was processing them. */
  const again = new Set<string>();
  const failures = new Map<string, number>();
  const timers = createTimers(clock, (key) => add(key));
  let state: 'held' | 'running' | 'stopped' = 'held';
  let onIdle = (): void => {};

  function add(key: string): void {
    if (state === 'stopped') return;
    timers.cancel(key);
    if (due.has(key) || again.has(key)) return;
    meter.added();
    if (working.has(key)) again.add(key);
    else {
      due.set(key, clock.monotonicMs());
      meter.depth(due.size);
      pump();
    }
  }

  function pump(): void {
    if (state !== 'running') return;
    for (const [key, since] of due) {
      if (working.size >= options.concurrency) return;
      due.delete(key);
      working.add(key);
      meter.depth(due.size);
      meter.waited(clock.monotonicMs() - since);
      void workOn(key);
    }
  }

  async function workOn(key: string): Promise<void> {
    const begun = clock.monotonicMs();
    try {
      await options.work(key);
    } catch (error) {
      options.onBug(key, error);
    }
    meter.worked(clock.monotonicMs() - begun);
    working.delete(key);
    if (again.delete(key) && state !== 'stopped') {
      due.set(key, clock.monotonicMs());
      meter.depth(due.size);
    }
    pump();
    if (working.size === 0) onIdle();
  }

  const addAfter = (key: string, ms: number): void => {
    if (ms <= 0) add(key);
    else if (state !== 'stopped' && !due.has(key)) timers.set(key, ms);
  };

  return {
    add,
    addAfter,
    retry: (key) => {
      const attempt = failures.get(key) ?? 0;
      failures.set(key, attempt + 1);
      meter.retried();
      const ms = delayMs(backOff, attempt, random);
      addAfter(key, ms);
      return ms;
    },
    forget: (key) => void failures.delete(key),
    get depth() {
      return due.size;
    },
    start: () => {
      if (state === 'held') state = 'running';
      pump();
    },
    stop: () => {
      state = 'stopped';
      timers.clear();
      due.clear();
      again.clear();
      failures.clear();
      meter.depth(0);
      return working.size === 0 ? Promise.resolve() : new Promise((resolve) => (onIdle = resolve));
    },
  };
}

interface Timers {
  set(key: string, ms: number): void;
  cancel(key: string): void;
  clear(): void;
}

/** One timer per key. A later deadline never replaces an earlier one. */
function createTimers(clock: Clock, fire: (key: string) => void): Timers {
  const waiting = new Map<string, { readonly at: number; readonly cancel: () => void }>();
  const cancel = (key: string): void => {
    waiting.get(key)?.cancel();
    waiting.delete(key);
  };
  return {
    set: (key, ms) => {
      const at = clock.monotonicMs() + ms;
      const known = waiting.get(key);
      if (known !== undefined && known.at <= at) return;
      cancel(key);
      waiting.set(key, { at, cancel: clock.after(ms, () => (waiting.delete(key), fire(key))) });
    },
    cancel,
    clear: () => {
      for (const key of waiting.keys()) cancel(key);
    },
  };
}

/** Uses the metric names of controller-runtime, so that existing dashboards work. */
function queueMeter({ name, metrics }: QueueOptions) {
  const labels = { name };
  const depth = metrics.gauge({ name: 'workqueue_depth', help: 'Keys waiting in the queue.', labels: ['name'] });
  const adds = metrics.counter({ name: 'workqueue_adds_total', help: 'Keys added.', labels: ['name'] });
  const waits = metrics.histogram({
    name: 'workqueue_queue_duration_seconds',
    help: 'Seconds a key waited.',
    labels: ['name'],
  });
  const works = metrics.histogram({
    name: 'workqueue_work_duration_seconds',
    help: 'Time to process one key, in seconds.',
    labels: ['name'],
  });
  const retries = metrics.counter({
    name: 'workqueue_retries_total',
    help: 'Keys put back with a back-off.',
    labels: ['name'],
  });
  return {
    depth: (keys: number) => depth.set(labels, keys),
    added: () => adds.inc(labels),
    waited: (ms: number) => waits.observe(labels, ms / 1000),
    worked: (ms: number) => works.observe(labels, ms / 1000),
    retried: () => retries.inc(labels),
  };
}
