/** Reads the agents of one namespace again and again, with the credentials that the Kubernetes provider has. */

import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { kinds } from '../../runtime/api/kinds.ts';
import { ifForbidden } from '../../runtime/cli/cluster/connection.ts';
import { listView, watchView } from '../../runtime/cli/cluster/status-read.ts';
import type { ClusterView } from '../../runtime/diagnosis/agent-states.ts';
import { createClient, liveReader } from '../../runtime/engine/client/client.ts';
import { type Connection, inClusterConnection, kubeconfigConnection } from '../../runtime/engine/client/kubeconfig.ts';
import { unlimited } from '../../runtime/engine/client/limiter.ts';
import { createTransport } from '../../runtime/engine/client/transport.ts';
import type { Kind, LiveReader } from '../../runtime/engine/types.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { createMetrics } from '../../runtime/process/metrics.ts';
import { rowOf } from '../../runtime/workload/kinds.ts';
import type { NamespaceView, PodEvent } from './sight.ts';

/** The provider's settings that choose the cluster. */
export interface ProviderCluster {
  /** A path, or the text of a kubeconfig. */
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly cluster?: string | undefined;
}

export interface NamespaceReader {
  /** The first call reads at once. Later ones return after the next change, or after a second. */
  next(): Promise<NamespaceView>;
  close(): Promise<void>;
}

const periodMs = 1_000;
const events: Kind<PodEvent> = { apiVersion: 'v1', kind: 'Event', plural: 'events', namespaced: true };
const eventsPeriodMs = 4_000;

export async function openNamespace(cluster: ProviderCluster, namespace: string): Promise<NamespaceReader> {
  const transport = createTransport({
    connection: await connectionOf(cluster),
    clock: systemClock,
    metrics: createMetrics({ process: false }),
    limiter: unlimited,
    userAgent: 'rossoctl',
    deadlineMs: 15_000,
  });
  const client = createClient(transport);
  const reader = liveReader(client);
  const watched = watchView(client, namespace);
  const eventsFor = eventsReader(reader, namespace);
  // An update that changes nothing needs only the first list, so the watches start with the second call.
  let source: 'list' | 'watch' | 'few rights' = 'list';
  return {
    next: async () => {
      if (source === 'few rights') return sleep(2 * periodMs).then(() => withoutPods(reader, namespace));
      const read = source === 'list' ? listView({ reader, namespace }) : watched.next(periodMs);
      const view = await read.catch(ifForbidden(undefined));
      source = view === undefined || view.unread.length > 0 ? 'few rights' : 'watch';
      if (view === undefined || source === 'few rights') return withoutPods(reader, namespace);
      return { ...view, hasPods: true, events: await eventsFor(view) };
    },
    close: async () => {
      await watched.stop();
      await transport.close();
    },
  };
}

/** Needs only the rights with which the provider waits for these objects. */
async function withoutPods(reader: LiveReader, namespace: string): Promise<NamespaceView> {
  const runtimes = await reader.list(kinds.agentRuntime, { namespace });
  const rows = new Set(runtimes.flatMap(({ spec }) => rowOf(spec.targetRef) ?? []));
  const lists = [...rows].map(({ watch }) => reader.list(watch.kind, { namespace }).catch(ifForbidden(undefined)));
  const workloads = await Promise.all(lists);
  const unread = [...rows].filter((_, at) => workloads[at] === undefined).map(({ kind }) => `${kind}s`);
  const found = workloads.flatMap((each) => each ?? []);
  return { runtimes, workloads: found, unread, pods: [], between: [], hasPods: false, events: [] };
}

/** Only events tell why a pod is pending. */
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

/** Chooses as the provider does: its own setting, then the shell's kubeconfig, then the account of the pod that it runs in. */
function connectionOf({ kubeconfig = '', context, cluster }: ProviderCluster): Promise<Connection> {
  const { KUBECONFIG, KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  if (kubeconfig !== '' && kubeconfig !== KUBECONFIG) {
    const file = kubeconfig.replace(/^~(?=\/|$)/, homedir());
    const source = existsSync(file) ? { path: file } : { text: kubeconfig };
    return kubeconfigConnection({ ...source, context, cluster }, systemClock);
  }
  const hasFile = Boolean(KUBECONFIG) || existsSync(path.join(homedir(), '.kube', 'config'));
  if (!hasFile && host && port) return Promise.resolve(inClusterConnection({ host, port }, systemClock));
  return kubeconfigConnection({ context, cluster }, systemClock);
}
