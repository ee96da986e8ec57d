/**
 * Reads the agents, workloads and pods of a namespace repeatedly, while `pulumi up` waits for agents there. If the user
 * may not read pods, it polls only the AgentRuntimes and workloads.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { keycloakPodLabels } from '../../runtime/api/bundled-keycloak.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { ifForbidden } from '../../runtime/cli/cluster/connection.ts';
import { listView, watchView } from '../../runtime/cli/cluster/status-read.ts';
import type { ClusterView } from '../../runtime/diagnosis/agent-states.ts';
import { liveReader } from '../../runtime/engine/client/client.ts';
import type { Kind, LiveReader } from '../../runtime/engine/types.ts';
import { readyMsOf } from '../../runtime/features/agent-runtime/pod-facts.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { rowOf } from '../../runtime/workload/kinds.ts';
import { isRunning } from '../../runtime/workload/pods.ts';
import { selectorText } from '../../runtime/workload/selector.ts';
import { connect, type ProviderCluster } from './connect.ts';
import type { NamespaceView, PodEvent } from './snapshot.ts';
import { providerReasons } from './verdict.ts';

export interface NamespaceReader {
  /** The first call reads at once. Later ones return after the next change, or after a second. */
  next(): Promise<NamespaceView>;
  close(): Promise<void>;
}

const periodMs = 1_000;
const events: Kind<PodEvent> = { apiVersion: 'v1', kind: 'Event', plural: 'events', namespaced: true };
const eventsPeriodMs = 4_000;

export async function openNamespace(cluster: ProviderCluster, namespace: string): Promise<NamespaceReader> {
  const client = await connect(cluster);
  const reader = liveReader(client);
  const watched = watchView(client, namespace);
  const eventsFor = eventsReader(reader, namespace);
  // An update that changes nothing needs only the first list, so the watches start with the second call.
  let source: 'list' | 'watch' | 'limited' = 'list';
  return {
    next: async () => {
      if (source === 'limited') return sleep(2 * periodMs).then(() => withoutPods(reader, namespace));
      const read = source === 'list' ? listView({ reader, namespace }) : watched.next(periodMs);
      const view = await read.catch(ifForbidden(undefined));
      source = view === undefined || view.unread.length > 0 ? 'limited' : 'watch';
      if (view === undefined || source === 'limited') return withoutPods(reader, namespace);
      return { ...view, hasPods: true, events: await eventsFor(view), ...(await keycloakOf(reader, view)) };
    },
    close: async () => {
      await watched.stop();
      await client.close();
    },
  };
}

/** Reads only AgentRuntimes and workloads, which needs no more permissions than the provider does to wait for them. */
async function withoutPods(reader: LiveReader, namespace: string): Promise<NamespaceView> {
  const runtimes = await reader.list(kinds.agentRuntime, { namespace });
  const rows = new Set(runtimes.flatMap(({ spec }) => rowOf(spec.targetRef) ?? []));
  const lists = [...rows].map(({ watch }) => reader.list(watch.kind, { namespace }).catch(ifForbidden(undefined)));
  const workloads = await Promise.all(lists);
  const unread = [...rows].filter((_, at) => workloads[at] === undefined).map(({ kind }) => `${kind}s`);
  const found = workloads.flatMap((each) => each ?? []);
  return { runtimes, workloads: found, unread, pods: [], between: [], hasPods: false, events: [] };
}

/**
 * Returns a function that reads pod events while a pod is pending, because only events say why. It caches them briefly.
 */
function eventsReader(reader: LiveReader, namespace: string): (view: ClusterView) => Promise<readonly PodEvent[]> {
  let last = { atMs: -Infinity, events: [] as readonly PodEvent[] };
  return async ({ pods }) => {
    if (!pods.some(({ status }) => status?.phase === 'Pending')) return [];
    const atMs = systemClock.monotonicMs();
    if (atMs - last.atMs < eventsPeriodMs) return last.events;
    const found = await reader.list(events, { namespace, fields: 'involvedObject.kind=Pod' }).catch(ifForbidden([]));
    last = { atMs, events: found };
    return found;
  };
}

/**
 * After Keycloak has been ready for this long, the operator and the sidecars have retried their failed requests to it.
 */
const keycloakSettleMs = 60_000;

/** Checks whether the bundled Keycloak is up, but only while an agent reports a problem with its identity provider. */
async function keycloakOf(reader: LiveReader, { runtimes }: ClusterView): Promise<Partial<NamespaceView>> {
  const conditions = runtimes.flatMap(({ status }) => status?.conditions ?? []);
  if (!conditions.some(({ reason }) => providerReasons.has(reason))) return {};
  const labels = selectorText({ matchLabels: keycloakPodLabels });
  const pods = await reader.list(kinds.pod, { labels }).catch(ifForbidden([]));
  const settledMs = systemClock.now().getTime() - keycloakSettleMs;
  return { isKeycloakUp: pods.some((pod) => isRunning(pod) && (readyMsOf(pod) ?? Infinity) < settledMs) };
}
