/** Mirrors one API collection into a sink: lists it, watches it, and restarts after any failure. */

import { MalformedLine } from '../../encoding/json-lines.ts';
import { type BackOff, delayMs, watchBackOff } from '../../process/back-off.ts';
import { type Clock, pause } from '../../process/clock.ts';
import { createDeadline } from '../../process/deadline.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import { type Client, eachPage, type ListOptions } from '../client/client.ts';
import { ApiError, ApiUnreachable, isExpired } from '../errors.ts';
import type { Kind, KubeObject, Log } from '../types.ts';
import type { Announcement, RetrySignal } from './retry-signal.ts';
import { readWatch, type WatchEvent } from './watch-stream.ts';

/** Receives the mirrored objects. */
export interface Sink<T extends KubeObject> {
  /** Marks the start of a complete list. */
  beginList(): void;
  upsert(object: T): void;
  delete(object: T): void;
  /** Marks the end of the list. Objects that it did not contain have been deleted. */
  endList(): void;
}

/**
 * `waiting`: no list has completed yet. `synced`: one has; if `reason` is set, the watch is currently broken.
 * `unavailable`: the kind is not served (404) or is forbidden (403).
 */
export interface ReflectorState {
  readonly phase: 'waiting' | 'synced' | 'unavailable';
  readonly reason?: string | undefined;
}

export interface WatchTimings {
  readonly backOff: BackOff;
  /** A watch that lasts this long resets the back-off. */
  readonly healthyMs: number;
  /** A watch that is silent this long is dead. The API server sends a bookmark every minute, the first within two. */
  readonly idleMs: number;
  /** Range of the server-side timeout. The value is random so that watches do not all end together. */
  readonly timeoutSeconds: readonly [number, number];
  /** Deadline of a list request, of a streamed list and of a watch's first byte, in milliseconds. */
  readonly answerMs: number;
}

/**
 * With these timings, a connection that dies silently is replaced after two HTTP/2 pings (30 s) or `idleMs`, plus one
 * back-off.
 */
export const defaultTimings: WatchTimings = {
  backOff: watchBackOff,
  healthyMs: 10_000,
  idleMs: 180_000,
  timeoutSeconds: [300, 600],
  answerMs: 60_000,
};

/** What the reflectors of one cache have learned about the API server. */
export interface ServerTraits {
  /** Whether it supports `sendInitialEvents`. Assumed until a request is rejected. */
  streamsLists: boolean;
  readonly retrySignal: RetrySignal;
}

export interface ReflectorOptions<T extends KubeObject> extends ReflectorDependencies {
  /** The watch's id, for logs and metrics. */
  readonly id: string;
  readonly kind: Kind<T>;
  readonly select: Pick<ListOptions, 'namespace' | 'labels' | 'fields' | 'metadataOnly'>;
  readonly sink: Sink<T>;
  readonly onState: (state: ReflectorState) => void;
}

export interface ReflectorDependencies {
  readonly client: Client;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly timings: WatchTimings;
  readonly traits: ServerTraits;
  readonly random: () => number;
}

/** Runs until `signal` is aborted; `ended` never rejects. The loop is sequential, so restarts never overlap. */
export function reflect<T extends KubeObject>(options: ReflectorOptions<T>, signal: AbortSignal) {
  let refreshing: AbortController;
  /** Returns a signal that aborts at the next `refresh` or when the reflector stops. */
  const nextCycle = (): AbortSignal => {
    refreshing = new AbortController();
    return AbortSignal.any([signal, refreshing.signal]);
  };
  return {
    ended: run(options, signal, nextCycle),
    /** Aborts the current request or back-off and lists again. */
    refresh: () => refreshing.abort(new Error('a new list was requested')),
  };
}

async function run<T extends KubeObject>(
  options: ReflectorOptions<T>,
  signal: AbortSignal,
  nextCycle: () => AbortSignal,
): Promise<void> {
  const { clock, timings, random } = options;
  const mirror = createMirror(options);
  const meter = reflectorMeter(options);
  let cycle = nextCycle();
  let failures = 0;
  let last: unknown;
  while (!signal.aborted) {
    if (cycle.aborted) {
      // This is safe only here, where the previous stream can deliver no more events.
      mirror.forget();
      cycle = nextCycle();
      failures = 0;
    }
    const begun = clock.monotonicMs();
    const failure = await mirror.follow(cycle).catch((error: unknown) => error);
    if (cycle.aborted) continue;
    const lasted = clock.monotonicMs() - begun;
    if (lasted >= timings.healthyMs) failures = 0;
    if (failure === undefined && lasted >= 1_000) continue;
    if (isRefusedStreaming(failure) && options.traits.streamsLists) {
      options.traits.streamsLists = false;
      continue;
    }
    if (mirror.listsAtOnce(failure)) continue;
    // An expired version proves that the server is back, so drop the back-off that the outage built up.
    if (isExpired(failure) && !isExpired(last)) failures = 0;
    last = failure;
    const wait = Math.max(delayMs(timings.backOff, failures, random), retryAfterOf(failure));
    failures += 1;
    meter(causeOf(failure));
    report(options, { failure, failures, wait, isSynced: mirror.isSynced() });
    if (mirror.wasAnswered() || !isOutage(failure)) await pause(clock, wait, cycle);
    else if (resetsBackOff(await options.traits.retrySignal.pause(wait, cycle), failure)) failures = 0;
  }
}

/** Tracks the last resourceVersion. `follow` resumes from it and runs until the stream ends. */
function createMirror<T extends KubeObject>(options: ReflectorOptions<T>) {
  const { client, kind, select, sink, timings, traits } = options;
  const [shortest, longest] = timings.timeoutSeconds;
  let resourceVersion: string | undefined;
  let isSynced = false;
  let wasAnswered = false;
  /** Set while a streamed list is incomplete. If the stream ends in that state, the next attempt uses a paged list. */
  let listsNext = false;
  const onComplete = (): void => {
    sink.endList();
    listsNext = false;
    isSynced = true;
    options.onState({ phase: 'synced' });
  };

  async function list(signal: AbortSignal): Promise<void> {
    const call = { ...select, signal, deadlineMs: timings.answerMs, retries: 0 };
    resourceVersion = await eachPage(client, kind, call, {
      begin: () => sink.beginList(),
      take: (items) => items.forEach((item) => sink.upsert(item)),
    });
    onComplete();
  }

  function onEvent(event: WatchEvent<T>): void {
    if (event.type === 'upserted') sink.upsert(event.object);
    else if (event.type === 'deleted') sink.delete(event.object);
    else if (resourceVersion === undefined && event.isListComplete) {
      resourceVersion = event.resourceVersion;
      onComplete();
    }
    // Never resume from the middle of the initial list.
    if (resourceVersion !== undefined) resourceVersion = event.resourceVersion;
  }

  return {
    isSynced: () => isSynced,
    /** Whether the last `follow` opened a stream. */
    wasAnswered: () => wasAnswered,
    /**
     * Whether to try a paged list without backing off. That is the case if the server accepted a streamed list but did
     * not complete it, for example because its etcd cannot report progress.
     */
    listsAtOnce: (failure: unknown) => wasAnswered && listsNext && retryAfterOf(failure) === 0,
    /** Makes the next `follow` start with a complete list. */
    forget: () => (resourceVersion = undefined),
    follow: async (signal: AbortSignal) => {
      wasAnswered = false;
      if (resourceVersion === undefined && (listsNext || !traits.streamsLists)) await list(signal);
      const initialEvents = resourceVersion === undefined;
      listsNext = initialEvents;
      if (initialEvents) sink.beginList();
      const listing = createDeadline(options.clock, signal, timings.answerMs);
      if (!initialEvents) listing.disarm();
      const timeoutSeconds = Math.round(shortest + (longest - shortest) * options.random());
      const call = { ...select, deadlineMs: timings.answerMs, retries: 0 };
      try {
        await readWatch({
          client,
          kind,
          clock: options.clock,
          idleMs: timings.idleMs,
          signal: listing.signal,
          onEvent: (event) => {
            onEvent(event);
            if (!listsNext) listing.disarm();
          },
          request: { ...call, resourceVersion, initialEvents, timeoutSeconds },
          onOpen: () => {
            wasAnswered = true;
            traits.retrySignal.announce('answered');
            if (isSynced) options.onState({ phase: 'synced' });
          },
        });
      } catch (error) {
        if (isExpired(error)) resourceVersion = undefined;
        // A stream that we stopped ourselves says nothing about the server.
        if (signal.aborted) listsNext = false;
        throw error;
      } finally {
        listing.end();
      }
    },
  };
}

/** An API server without streaming lists rejects their parameters as invalid. */
function isRefusedStreaming(error: unknown): boolean {
  return error instanceof ApiError && (error.status === 400 || error.status === 422);
}

/**
 * Whether the server may be down or still starting: no response, 5xx, or the 401, 403 and 404 that it returns before
 * RBAC and CRDs are loaded. The success of another watch is then a reason to retry. This must not apply to a stream
 * that opened and broke, or watches would wake each other forever.
 */
function isOutage(error: unknown): boolean {
  if (error instanceof ApiUnreachable) return true;
  if (!(error instanceof ApiError) || error.retryAfterMs !== undefined) return false;
  return error.status >= 500 || error.status === 401 || error.status === 403 || error.status === 404;
}

/**
 * Whether an announcement resets the back-off. The first retry may still be too early: a kind is served shortly after
 * its CRD appears, and a restarted server needs time to load RBAC. Another watch's success does not reset it after an
 * error response.
 */
function resetsBackOff(announced: Announcement | undefined, failure: unknown): boolean {
  return announced === 'there' || (announced === 'answered' && failure instanceof ApiUnreachable);
}

function retryAfterOf(error: unknown): number {
  return error instanceof ApiError ? (error.retryAfterMs ?? 0) : 0;
}

function causeOf(error: unknown): string {
  if (error === undefined) return 'ended';
  if (error instanceof ApiError) return isExpired(error) ? 'expired' : String(error.status);
  if (error instanceof MalformedLine) return 'malformed';
  return error instanceof ApiUnreachable ? 'unreachable' : 'broken';
}

interface Failed {
  readonly failure: unknown;
  readonly failures: number;
  readonly wait: number;
  readonly isSynced: boolean;
}

/** Warns once when a failure persists and otherwise logs at debug level, because occasional restarts are normal. */
function report<T extends KubeObject>(
  options: ReflectorOptions<T>,
  { failure, failures, wait, isSynced }: Failed,
): void {
  const isUnavailable = failure instanceof ApiError && (failure.status === 403 || failure.status === 404);
  const reason = failure === undefined ? 'the watch ended at once' : sentenceOf(failure);
  if (isUnavailable) options.onState({ phase: 'unavailable', reason });
  else options.onState({ phase: isSynced ? 'synced' : 'waiting', reason });
  const fields = { watch: options.id, namespace: options.select.namespace, failures, waitMs: Math.round(wait), reason };
  if (failures === 3 || (isUnavailable && failures === 1)) options.log.warn('watch does not work', fields);
  else options.log.debug('watch restarts', fields);
}

function reflectorMeter<T extends KubeObject>({ id, metrics }: ReflectorOptions<T>): (cause: string) => void {
  const restarts = metrics.counter<'watch' | 'cause'>({
    name: 'watch_restarts_total',
    help: 'Watch restarts by cause. A watch that the API server closes normally is not counted.',
    labels: ['watch', 'cause'],
  });
  return (cause) => restarts.inc({ watch: id, cause });
}
