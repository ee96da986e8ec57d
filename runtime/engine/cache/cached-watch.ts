/** One watch of the cache: its store, its listeners, its state, and one reflector per namespace. */

import { keyOf, keyText } from '../../encoding/object-key.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Change, KubeObject, Log, Watch } from '../types.ts';
import type { ReflectorDependencies } from './reflector.ts';
import { type ReflectorState, reflect, type Sink } from './reflector.ts';
import { createStore, type Store } from './store.ts';

/** The state of a watch. With several namespaces it is the worst of their states. */
export interface WatchState extends ReflectorState {
  readonly id: string;
  readonly objects: number;
}

export interface CachedWatch {
  readonly watch: Watch;
  readonly store: Store<KubeObject>;
  /** Called on each change. A listener that throws does not affect the others. */
  readonly listeners: Set<(change: Change) => void>;
  /**
   * Explains why the namespace cannot be read, or returns undefined if it can. Without a namespace, the watch is
   * readable once at least one namespace is listed and the rest are refused. Objects that appear in those later arrive
   * as ordinary changes.
   */
  unreadable(namespace: string | undefined): string | undefined;
  /** Whether the API server refuses the watch in every namespace. */
  readonly isRefused: boolean;
  /** Whether the watch is readable from lists that began at monotonic time `sinceMs` or later. */
  isFresh(sinceMs: number): boolean;
  /** Resolves once `isFresh` holds, listing again where necessary. Cached objects stay readable meanwhile. */
  fresh(sinceMs: number): Promise<void>;
  state(): WatchState;
  /** Ends the reflectors and removes the watch from the metrics. */
  stop(): void;
  /** Resolves when every reflector has ended. */
  readonly ended: Promise<unknown>;
}

export interface CachedWatchOptions extends ReflectorDependencies {
  readonly watch: Watch;
  readonly namespaces: readonly (string | undefined)[];
  readonly owners: ReadonlySet<string>;
  readonly freeze: boolean;
  readonly signal: AbortSignal;
  readonly onState: (state: WatchState) => void;
}

export function beginWatch(options: CachedWatchOptions): CachedWatch {
  const { watch, namespaces, log, clock } = options;
  const stopping = new AbortController();
  const signal = AbortSignal.any([options.signal, stopping.signal]);
  const listeners = new Set<(change: Change) => void>();
  const states = new Map<string | undefined, ReflectorState>(namespaces.map((ns) => [ns, { phase: 'waiting' }]));
  /** Per namespace: when the latest list began, and when the latest complete list began. */
  const begun = new Map<string | undefined, number>();
  const listed = new Map<string | undefined, number>();
  const isUnavailable = (ns: string | undefined): boolean => states.get(ns)?.phase === 'unavailable';
  const isFresh = (sinceMs: number): boolean => {
    const isListed = (ns: string | undefined): boolean => (listed.get(ns) ?? Number.NaN) >= sinceMs;
    return namespaces.some(isListed) && namespaces.every((ns) => isListed(ns) || isUnavailable(ns));
  };
  const waiting = new Set<{ readonly sinceMs: number; readonly resolve: () => void }>();
  const resolveFresh = (): void => {
    for (const one of waiting) if (isFresh(one.sinceMs) && waiting.delete(one)) one.resolve();
  };
  const gauge = syncedGauge(options);
  const store = createStore({
    watch,
    owners: options.owners,
    freeze: options.freeze,
    onChange: (change) => listeners.forEach((listener) => notify(listener, change, { watch: watch.id, log })),
  });
  const state = (): WatchState => ({ ...worstOf([...states.values()]), id: watch.id, objects: store.size });

  const reflectors = namespaces.map((namespace) => ({
    namespace,
    ...reflect(
      {
        ...options,
        id: watch.id,
        kind: watch.kind,
        select: {
          namespace,
          labels: watch.labels,
          metadataOnly: watch.metadataOnly,
          fields: watch.name === undefined ? undefined : `metadata.name=${watch.name}`,
        },
        sink: sinkOf(options, store, {
          namespace,
          onBegun: () => void begun.set(namespace, clock.monotonicMs()),
          onListed: () => {
            listed.set(namespace, begun.get(namespace) ?? -Infinity);
            resolveFresh();
          },
        }),
        onState: (next) => {
          const before = states.get(namespace);
          if (before?.phase === next.phase && before.reason === next.reason) return;
          states.set(namespace, next);
          resolveFresh();
          gauge.set({ watch: watch.id }, Number(state().phase === 'synced' && state().reason === undefined));
          options.onState(state());
        },
      },
      signal,
    ),
  }));
  return {
    watch,
    store,
    listeners,
    get isRefused() {
      return namespaces.every(isUnavailable);
    },
    isFresh,
    fresh: (sinceMs) => {
      if (isFresh(sinceMs)) return Promise.resolve();
      const old = reflectors.filter(({ namespace }) => (begun.get(namespace) ?? -Infinity) < sinceMs);
      // A dead connection may be the reason why the list is stale.
      if (old.length > 0) options.client.dropConnections();
      for (const reflector of old) reflector.refresh();
      return new Promise((resolve) => waiting.add({ sinceMs, resolve }));
    },
    state,
    unreadable: (namespace) => {
      const of = namespaces.includes(undefined) ? undefined : namespace;
      if (of === undefined)
        return isFresh(-Infinity) || listed.size === namespaces.length ? undefined : notSyncedReason(state());
      if (!namespaces.includes(of)) return `namespace ${of} is not watched`;
      return listed.has(of) ? undefined : notSyncedReason(states.get(of));
    },
    stop: () => {
      stopping.abort(new Error('the watch is no longer needed'));
      gauge.remove({ watch: watch.id });
    },
    ended: Promise.all(reflectors.map((reflector) => reflector.ended)),
  };
}

function notSyncedReason(state: ReflectorState | undefined): string {
  return state?.reason ?? 'its first list is not complete';
}

/** Calls one listener and logs its error instead of propagating it. */
export function notify(listener: (change: Change) => void, change: Change, at: { watch: string; log: Log }): void {
  try {
    listener(change);
  } catch (error) {
    const object = change.now ?? change.old;
    const key = object === undefined ? undefined : keyText(keyOf(object));
    at.log.error('watch listener failed', { watch: at.watch, key, reason: sentenceOf(error), err: error });
  }
}

interface ListCallbacks {
  readonly namespace: string | undefined;
  readonly onBegun: () => void;
  readonly onListed: () => void;
}

/**
 * Creates the sink for one namespace. The sink logs and skips an object that cannot be stored, so that the watch
 * survives.
 */
function sinkOf(
  { watch, log }: CachedWatchOptions,
  store: Store<KubeObject>,
  { namespace, onBegun, onListed }: ListCallbacks,
): Sink<KubeObject> {
  let seen: Set<string> | undefined;
  return {
    beginList: () => {
      seen = new Set();
      onBegun();
    },
    upsert: (object) => {
      const key = keyText(keyOf(object));
      seen?.add(key);
      try {
        store.upsert(object);
      } catch (error) {
        log.error('object cannot be cached', { watch: watch.id, key, reason: sentenceOf(error), err: error });
      }
    },
    delete: (object) => {
      seen?.delete(keyText(keyOf(object)));
      store.delete(object);
    },
    endList: () => {
      if (seen !== undefined) store.retain(seen, namespace);
      seen = undefined;
      onListed();
    },
  };
}

function worstOf(states: readonly ReflectorState[]): ReflectorState {
  const of = (phase: ReflectorState['phase']) => states.find((state) => state.phase === phase);
  const broken = states.find(({ reason }) => reason !== undefined);
  return of('unavailable') ?? of('waiting') ?? broken ?? { phase: 'synced' };
}

function syncedGauge({ metrics }: CachedWatchOptions) {
  return metrics.gauge<'watch'>({
    name: 'watch_synced',
    help: '1 when the watch has listed all objects and is receiving updates, otherwise 0.',
    labels: ['watch'],
  });
}
