/** The in-memory cache of watched objects. Callers that pass the same `Watch` constant share one watch. */

import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import { type Client, objectOfKind } from '../client/client.ts';
import { NotSynced } from '../errors.ts';
import type { Change, Kind, KubeObject, Log, ObjectKey, Reader, Watch } from '../types.ts';
import { beginWatch, type CachedWatch, notify, type WatchState } from './cached-watch.ts';
import { defaultTimings, type ServerTraits, type WatchTimings } from './reflector.ts';
import { createRetrySignal } from './retry-signal.ts';

/** An object as the cache last saw it. */
export interface Peeked {
  readonly object: KubeObject;
  /** The `fieldsV1` that the manager owns by server-side apply. Undefined if none, or without `rememberOwner`. */
  owned(manager: string, subresource?: 'status'): unknown;
}

export interface Cache extends Reader {
  /** Starts the watch; idempotent. Throws if a different constant has the same id. */
  start(watch: Watch): void;
  /** Starts the watch and waits for its first complete list (in namespaced mode: of every namespace it may read). */
  synced(watch: Watch): Promise<void>;
  /**
   * Starts the watch and waits for a complete list that began at monotonic time `sinceMs` or later, and so includes all
   * earlier writes. Lists again if necessary; until then reads return the previous list.
   */
  fresh(watch: Watch, sinceMs: number): Promise<void>;
  /** Whether `fresh` would resolve immediately. Starts the watch. */
  isFresh(watch: Watch, sinceMs: number): boolean;
  /** Whether the API server refuses the watch (in namespaced mode: in every namespace). Starts the watch. */
  isRefused(watch: Watch): boolean;
  /** Starts the watch. */
  state(watch: Watch): WatchState;
  /** The states of all started watches. */
  states(): readonly WatchState[];
  /** Calls `listener` for each existing object, then for each change, and logs its errors. Returns the unsubscribe function. */
  subscribe<T extends KubeObject>(watch: Watch<T>, listener: (change: Change<T>) => void): () => void;
  /** Calls `listener` when the state of any watch changes. Returns the unsubscribe function. */
  onState(listener: (state: WatchState) => void): () => void;
  /** Finds the object in any synced watch of its kind, preferring full objects to metadata-only ones. */
  peek(kind: Kind, key: ObjectKey): Peeked | undefined;
  /** Whether this kind has a synced watch. */
  watches(kind: Kind): boolean;
  /** Makes watches that are backing off retry within a second, for example because a missing CRD has appeared. */
  retryNow(): void;
  /** Tracks which fields this manager owns in objects received from now on. Call it before `start`. */
  rememberOwner(fieldManager: string): void;
  /** Stops the watch and forgets its objects. It can be started again. */
  drop(watch: Watch): void;
  /** Stops all watches and waits for them. Cached objects stay readable. */
  stop(): Promise<void>;
}

export interface CacheOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Limits namespaced kinds to these namespaces, which need not exist yet. Default: the whole cluster. */
  readonly namespaces?: readonly string[] | undefined;
  /** Freezes cached objects, so that mutating one throws. Default false. */
  readonly freeze?: boolean;
  readonly timings?: Partial<WatchTimings>;
  /** Default `Math.random`. */
  readonly random?: () => number;
  /** Uses streaming lists unless the API server rejects them. Default true. */
  readonly streamLists?: boolean;
}

/** Creates an empty cache. It sends no request until a watch is started. */
export function createCache(options: CacheOptions): Cache {
  const { freeze = false, random = Math.random, log } = options;
  const stopping = new AbortController();
  const watches = new Map<Watch, CachedWatch>();
  const owners = new Set<string>();
  const stateListeners = new Set<(state: WatchState) => void>();
  const traits: ServerTraits = {
    streamsLists: options.streamLists ?? true,
    retrySignal: createRetrySignal(options.clock, random),
  };

  const start = (watch: Watch): CachedWatch => {
    const known = watches.get(watch);
    if (known !== undefined) return known;
    if ([...watches.keys()].some(({ id }) => id === watch.id)) throw new Error(`two watches have the id ${watch.id}`);
    const begun = beginWatch({
      ...options,
      watch,
      owners,
      traits,
      freeze,
      random,
      signal: stopping.signal,
      namespaces: namespacesOf(watch, options.namespaces),
      timings: { ...defaultTimings, ...options.timings },
      onState: (state) => stateListeners.forEach((listener) => listener(state)),
    });
    watches.set(watch, begun);
    return begun;
  };
  const readable = (watch: Watch, namespace: string | undefined): CachedWatch => {
    const known = watches.get(watch);
    if (known === undefined) throw new NotSynced(watch.id, 'it was never started');
    const why = known.unreadable(namespace);
    if (why !== undefined) throw new NotSynced(watch.id, why);
    return known;
  };

  return {
    start: (watch) => void start(watch),
    synced: (watch) => start(watch).fresh(-Infinity),
    fresh: (watch, sinceMs) => start(watch).fresh(sinceMs),
    isFresh: (watch, sinceMs) => start(watch).isFresh(sinceMs),
    isRefused: (watch) => start(watch).isRefused,
    state: (watch) => start(watch).state(),
    states: () => [...watches.values()].map((known) => known.state()),
    get: (watch, key) => typed(watch.kind, readable(watch, key.namespace).store.get(key)),
    list: (watch, where = {}) =>
      readable(watch, where.namespace)
        .store.list(where)
        .map((object) => objectOfKind(watch.kind, object)),
    subscribe: (watch, listener) => {
      const { listeners, store } = start(watch);
      const inner = ({ old, now }: Change): void =>
        listener({ old: typed(watch.kind, old), now: typed(watch.kind, now) });
      listeners.add(inner);
      for (const now of store.list({})) notify(inner, { now }, { watch: watch.id, log });
      return () => void listeners.delete(inner);
    },
    onState: (listener) => {
      stateListeners.add(listener);
      return () => void stateListeners.delete(listener);
    },
    peek: (kind, key) => peek([...watches.values()], kind, key),
    watches: (kind) =>
      [...watches.values()].some(
        (known) => known.unreadable(undefined) === undefined && isSameKind(known.watch.kind, kind),
      ),
    retryNow: () => traits.retrySignal.announce('there'),
    rememberOwner: (fieldManager) => void owners.add(fieldManager),
    drop: (watch) => {
      watches.get(watch)?.stop();
      watches.delete(watch);
    },
    stop: async () => {
      stopping.abort(new Error('the cache has stopped'));
      await Promise.all([...watches.values()].map(({ ended }) => ended));
    },
  };
}

function typed<T extends KubeObject>(kind: Kind<T>, object: KubeObject | undefined): T | undefined {
  return object === undefined ? undefined : objectOfKind(kind, object);
}

/** Returns the namespaces that each need a watch request. `undefined` stands for the whole cluster. */
function namespacesOf(
  { kind, namespace }: Watch,
  watched: readonly string[] | undefined,
): readonly (string | undefined)[] {
  if (!kind.namespaced) return [undefined];
  if (namespace !== undefined) return [namespace];
  return watched === undefined ? [undefined] : [...new Set(watched)];
}

function peek(watches: readonly CachedWatch[], kind: Kind, key: ObjectKey): Peeked | undefined {
  const ofKind = watches
    .filter((known) => isSameKind(known.watch.kind, kind) && known.unreadable(key.namespace) === undefined)
    .sort((a, b) => Number(a.watch.metadataOnly === true) - Number(b.watch.metadataOnly === true));
  for (const { store } of ofKind) {
    const object = store.get(key);
    if (object !== undefined)
      return { object, owned: (manager, subresource) => store.owned(object, manager, subresource) };
  }
  return undefined;
}

function isSameKind(a: Kind, b: Kind): boolean {
  return a.kind === b.kind && a.apiVersion === b.apiVersion;
}
