/** Writes Kubernetes events in the background, aggregated and rate-limited, without blocking a reconcile. */

import { type Clock, pause } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { CallOptions, Client } from '../client/client.ts';
import { createLimiter, type Limiter } from '../client/limiter.ts';
import { ApiError, isNotFound, LostLease } from '../errors.ts';
import type { Kind, KubeObject, Log } from '../types.ts';
import {
  type EventInput,
  eventObject,
  finishedMs,
  isDue,
  isFinished,
  objectText,
  type Series,
  seriesField,
  seriesKey,
  startSeries,
} from './event-series.ts';

export interface EventRecorder {
  /** Queues the event and never throws. The event is dropped if `guard` throws right before the write. */
  record(input: EventInput, guard?: () => void): void;
  /** Resolves when every queued event has been written or dropped. */
  idle(): Promise<void>;
  /** Stops accepting events and allows 1 s for the queued ones. */
  stop(): Promise<void>;
}

export interface EventOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** The name of this pod, which becomes the events' `reportingInstance`. */
  readonly instance: string;
}

const eventKind: Kind = { apiVersion: 'events.k8s.io/v1', kind: 'Event', plural: 'events', namespaced: true };
const maxQueued = 1_000;
/** The number of concurrent writes. When many objects start together, a single writer would fall far behind. */
const maxConcurrentWrites = 8;
const maxAttempts = 4;
/** The delay before a retry is random, between half of this and all of it. */
const retryMs = 10_000;
/** The rate limit for each object: a burst of 25 events, then one every five minutes. */
const perObject = { perSecond: 1 / 300, burst: 25 };

/** Writes concurrently, but never twice at once for one series. Events beyond the limits are dropped and counted. */
export function createEvents(options: EventOptions): EventRecorder {
  const { clock } = options;
  const tracker = createSeriesTracker(clock);
  const dropped = droppedCounter(options);
  const stopping = new AbortController();
  const waiting = new Map<Series, (() => void) | undefined>();
  const writing = new Set<Series>();
  const idlers: (() => void)[] = [];
  let isStopped = false;

  function pump(): void {
    for (const [series, guard] of waiting) {
      if (writing.size >= maxConcurrentWrites) return;
      if (writing.has(series)) continue;
      waiting.delete(series);
      if (isDue(series, clock.monotonicMs())) void write(series, guard);
    }
    if (writing.size === 0) for (const isIdle of idlers.splice(0)) isIdle();
  }

  async function write(series: Series, guard: (() => void) | undefined): Promise<void> {
    writing.add(series);
    const failure = await writeSeries(series, options, { guard, signal: stopping.signal });
    if (failure !== undefined) dropped(failure);
    writing.delete(series);
    pump();
  }

  const idle = (): Promise<void> =>
    waiting.size + writing.size === 0 ? Promise.resolve() : new Promise((resolve) => idlers.push(resolve));

  return {
    record: (input, guard) => {
      if (isStopped) return;
      const series = tracker.count(input);
      if (series === undefined) return dropped('limited');
      if (!isDue(series, clock.monotonicMs())) return;
      if (waiting.size >= maxQueued) return dropped('full');
      waiting.set(series, guard);
      queueMicrotask(pump);
    },
    idle,
    stop: async () => {
      isStopped = true;
      const cancel = clock.after(1_000, () => stopping.abort(new Error('the recorder has stopped')));
      await idle();
      cancel();
    },
  };
}

/** Tracks the ongoing series and a token bucket per object, and prunes both periodically. */
function createSeriesTracker(clock: Clock) {
  const series = new Map<string, Series>();
  const limits = new Map<string, Limiter>();
  let sweptMs = clock.monotonicMs();
  const sweep = (nowMs: number): void => {
    if (nowMs - sweptMs < finishedMs) return;
    sweptMs = nowMs;
    for (const [key, one] of series) if (isFinished(one, nowMs)) series.delete(key);
    if (limits.size > maxQueued) limits.clear();
  };
  const isAllowed = (object: string): boolean => {
    const limit = limits.get(object) ?? createLimiter(perObject, clock);
    limits.set(object, limit);
    return limit.tryTake();
  };
  return {
    /** Counts the occurrence in its series. Returns undefined if its object is over the rate limit. */
    count: (input: EventInput): Series | undefined => {
      const nowMs = clock.monotonicMs();
      sweep(nowMs);
      const key = seriesKey(input);
      const known = series.get(key);
      if (known !== undefined && !isFinished(known, nowMs)) {
        known.count += 1;
        known.last = clock.now();
        known.lastMs = nowMs;
        return known;
      }
      if (!isAllowed(objectText(input.regarding))) return undefined;
      const fresh = startSeries(input, clock.now(), nowMs);
      series.set(key, fresh);
      return fresh;
    },
  };
}

type EventCall = Pick<CallOptions, 'guard'> & { readonly signal: AbortSignal };

/** Creates the event or updates its count. Returns the cause if it gives up. */
async function writeSeries(series: Series, options: EventOptions, call: EventCall): Promise<string | undefined> {
  const { clock, log } = options;
  for (let attempt = 1; ; attempt += 1) {
    const { count } = series;
    try {
      await send(series, options, call);
      series.writtenCount = count;
      series.writtenMs = clock.monotonicMs();
      return undefined;
    } catch (error) {
      // The event has expired on the server, so the next occurrence creates it again.
      if (isNotFound(error)) series.writtenCount = 0;
      const isFinal = error instanceof LostLease || isRefusal(error) || call.signal.aborted || attempt >= maxAttempts;
      if (isFinal) {
        log.debug('event dropped', { reason: sentenceOf(error), event: series.input.event.reason, attempt });
        return error instanceof ApiError ? String(error.status) : 'unreachable';
      }
      await pause(clock, retryMs * (0.5 + 0.5 * Math.random()), call.signal);
    }
  }
}

async function send(series: Series, { client, instance }: EventOptions, call: EventCall): Promise<KubeObject> {
  const event = eventObject(series, instance);
  if (series.writtenCount === 0) return client.create(eventKind, event, call);
  const { namespace, name = '' } = event.metadata;
  return client.mergePatch({ kind: eventKind, namespace, name }, seriesField(series), call);
}

/**
 * Whether a retry is pointless, for example because the write is forbidden, the namespace is terminating or the event
 * is invalid.
 */
function isRefusal(error: unknown): boolean {
  return error instanceof ApiError && error.status >= 400 && error.status < 500 && error.status !== 429;
}

function droppedCounter({ metrics }: EventOptions): (cause: string) => void {
  const dropped = metrics.counter<'cause'>({
    name: 'events_dropped_total',
    help: 'Kubernetes events that were not written, by cause.',
    labels: ['cause'],
  });
  return (cause) => dropped.inc({ cause });
}
