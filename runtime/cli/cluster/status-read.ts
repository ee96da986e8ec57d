/**
 * Reads the `ClusterView` that `rossoctl status` and other commands diagnose, either once with list requests or
 * continuously with watches.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { kinds } from '../../api/kinds.ts';
import type { NetworkPolicy } from '../../api/kubernetes.ts';
import type { ClusterView } from '../../diagnosis/agent-states.ts';
import { buildClusterView, intermediateKinds, targetedKinds } from '../../diagnosis/cluster-view.ts';
import { type Cache, createCache } from '../../engine/cache/cache.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import type { KubeObject, LiveReader, Log, Watch } from '../../engine/types.ts';
import { systemClock } from '../../process/clock.ts';
import { createMetrics } from '../../process/metrics.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { agentRuntimes, enrolledPods, enrolledReplicaSets } from '../../workload/watches.ts';
import { CliError } from '../cli-error.ts';
import { ifForbidden } from './connection.ts';
import { readOperators } from './lease.ts';
import { withUnlabelledPods } from './unlabelled-pods.ts';

/** Reads the current state of the cluster with one list request for each kind. */
export function listView(where: ViewSource): Promise<ClusterView> {
  const { reader, namespace } = where;
  return readView(({ kind, labels }) => reader.list(kind, { namespace, labels }), where);
}

const silentLog: Log = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silentLog };

/** Changes within this interval are shown together. */
const settleMs = 200;

/** Follows the cluster with watches, which start on the first call of `next`. */
export function watchView(client: Client, namespace: string | undefined) {
  const namespaces = namespace === undefined ? undefined : [namespace];
  const metrics = createMetrics({ process: false });
  const cache = createCache({ client, clock: systemClock, log: silentLog, metrics, namespaces });
  let change = Promise.withResolvers<void>();
  // The first view starts the watches, so it must not wait for a change.
  change.resolve();
  const seen = new Set<Watch>();
  const lists: ListWatch = async (watch) => {
    if (!seen.has(watch as Watch)) {
      seen.add(watch as Watch);
      await syncedOrDenied(cache, watch as Watch);
      cache.subscribe(watch, () => change.resolve());
    }
    if (cache.isRefused(watch as Watch)) throw Object.assign(new Error('forbidden'), { status: 403 });
    return cache.list(watch, { namespace });
  };
  return {
    stop: () => cache.stop(),
    /** Returns a new view shortly after the next change, or after `ms` milliseconds if nothing changes. */
    next: async (ms: number): Promise<ClusterView> => {
      const waiting = new AbortController();
      const pause = sleep(ms, undefined, { signal: waiting.signal }).catch(() => {});
      await Promise.race([change.promise, pause]);
      waiting.abort();
      await sleep(Math.min(settleMs, ms));
      change = Promise.withResolvers<void>();
      return readView(lists, { reader: liveReader(client), namespace });
    },
  };
}

/** Resolves once the watch has synced or the API server has denied it. */
async function syncedOrDenied(cache: Cache, watch: Watch): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const stop = cache.onState(() => cache.isRefused(watch) && resolve());
  await Promise.race([cache.synced(watch), promise]);
  stop();
}

/** Lists the objects of a watch. Rejects with `status: 403` if the user may not read them. */
type ListWatch = <T extends KubeObject>(watch: Watch<T>) => Promise<readonly T[]>;

interface ViewSource {
  readonly reader: LiveReader;
  readonly namespace: string | undefined;
}

const networkPolicies: Watch<NetworkPolicy> = { id: 'networkpolicies', kind: kinds.networkPolicy };

async function readView(list: ListWatch, { reader, namespace }: ViewSource): Promise<ClusterView> {
  // `buildClusterView` is synchronous, so everything that it lists is loaded first.
  const loaded = new Map<string, readonly KubeObject[]>();
  const load = async <T extends KubeObject>(watch: Watch<T>): Promise<void> => {
    loaded.set(watch.id, await list(watch));
  };
  const loadIfAllowed = <T extends KubeObject>(watch: Watch<T>) => load(watch).catch(ifForbidden(undefined));
  const [runtimes] = await Promise.all([
    list(agentRuntimes),
    load(enrolledPods),
    load(enrolledReplicaSets),
    loadIfAllowed(networkPolicies),
    loadIfAllowed(agentCards),
  ]);
  if (namespace !== undefined && runtimes.length === 0) await requireNamespace(reader, namespace);
  const targeted = targetedKinds(runtimes);
  // A user who may not read one kind of workload still sees the others.
  await Promise.all(targeted.map(({ watch }) => loadIfAllowed(watch)));
  await Promise.all(intermediateKinds(targeted).map(({ watch }) => load(watch)));
  const listLoaded = <T extends KubeObject>({ id }: Watch<T>) => loaded.get(id) as readonly T[] | undefined;
  const view: ClusterView = {
    ...buildClusterView(runtimes, listLoaded, networkPolicies),
    ...(await readOperators(reader, new Date())),
    unseen: loaded.has(agentCards.id) ? [] : ['Unreachable card URLs cannot be seen: you may not list agentcards'],
    unread: targeted.filter(({ watch }) => !loaded.has(watch.id)).map(({ kind }) => `${kind}s`),
  };
  return withUnlabelledPods(view, reader);
}

/** A missing namespace is probably a typo. The check is skipped if the user may not read namespaces. */
export async function requireNamespace(reader: LiveReader, name: string): Promise<void> {
  const found = await reader.get(kinds.namespace, { name }).catch(ifForbidden('unknown'));
  if (found === undefined) throw new CliError(`the cluster has no namespace ${name}; leave -n out to see all`);
}
