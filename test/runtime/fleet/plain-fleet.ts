/** The fleet's real routes, sums and cache stores on plain objects, without a cluster. */

import type { AgentCard } from '../../../runtime/api/agent-card.ts';
import type { AgentRuntime } from '../../../runtime/api/agent-runtime.ts';
import type { Condition } from '../../../runtime/api/conditions.ts';
import { fleet } from '../../../runtime/api/fleet-access.ts';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import type { SidecarRow } from '../../../runtime/api/sidecars-page.ts';
import { createStore } from '../../../runtime/engine/cache/store.ts';
import type { Change, Clock, KubeObject, Reader, Watch } from '../../../runtime/engine/types.ts';
import { networkPolicies } from '../../../runtime/features/network-policy/watch.ts';
import { createReports } from '../../../runtime/fleet/reports/controller.ts';
import { createRoutes, type RoutesOptions } from '../../../runtime/fleet/routes.ts';
import type { Viewer } from '../../../runtime/fleet/viewer.ts';
import type { Sources } from '../../../runtime/fleet/views/sources.ts';
import { createMetrics } from '../../../runtime/process/metrics.ts';
import { agentCards } from '../../../runtime/workload/cards/agent-cards.ts';
import { workloadRows } from '../../../runtime/workload/kinds.ts';
import { agentRuntimes, enrolledPods, enrolledReplicaSets, services } from '../../../runtime/workload/watches.ts';
import { memoryLog } from '../../support/engine-bed.ts';
import { condition, injected, pod, runtime } from '../diagnosis/objects.ts';

/** By token. */
export const viewers: Readonly<Record<string, Viewer>> = {
  all: {
    account: 'system:serviceaccount:rossoctl-system:rossoctl-fleet-viewer',
    home: 'rossoctl-system',
    sees: 'all',
    details: 'all',
  },
  team1: {
    account: 'system:serviceaccount:team1:rossoctl-fleet-viewer',
    home: 'team1',
    sees: ['team1'],
    details: ['team1'],
  },
  counts: { account: 'system:serviceaccount:team1:counts', home: 'team1', sees: 'all', details: [] },
};

export interface AgentOptions {
  readonly type?: 'agent' | 'tool';
  /** Default 1. */
  readonly pods?: number;
  /** Default: it is ready. */
  readonly conditions?: readonly Condition[];
  /** Default: it has no card. */
  readonly card?: AgentCard['status'];
}

export interface PlainOptions extends Partial<Omit<RoutesOptions, 'clock'>> {
  readonly sources?: Partial<Sources>;
}

export type PlainFleet = ReturnType<typeof plainFleet>;

/** Make another for a new holder. Pods are connected until their uid is in `disconnected`. */
export function plainFleet(clock: Clock, { sources: more, ...options }: PlainOptions = {}) {
  const cache = plainCache();
  const metrics = createMetrics({ process: false });
  const since = clock.now();
  const disconnected = new Set<string>();
  const { sums, onMessage } = createReports({
    cache,
    clock,
    metrics,
    ledger: { openedMs: () => since.getTime() },
    keepsRefusals: true,
  });
  const sources: Sources = {
    reader: cache,
    policies: networkPolicies,
    sums,
    ledger: { of: (uid) => ({ release: '', level: 1, isConnected: !disconnected.has(uid), sinceMs: 0, topics: {} }) },
    sidecarsOf: ({ metadata: { namespace, name } }) =>
      cache
        .list(enrolledPods, { namespace })
        .filter(({ metadata }) => metadata.labels?.['app'] === name)
        .map(({ metadata: { name = '', uid = '' } }): SidecarRow => {
          const isCurrent = !disconnected.has(uid);
          return { name, state: isCurrent ? 'in-force' : 'disconnected', isCurrent, settings: [], topics: {} };
        }),
    configOf: () => undefined,
    clock,
    watched: [],
    verifiesCards: true,
    traceUrl: 'https://traces.example/{traceId}',
    ...more,
  };
  const site = createRoutes({
    access: (token = '') => Promise.resolve(viewers[token] ?? { error: 'token', message: 'No such token.' }),
    files: () => Promise.reject(new Error('no files here')),
    leaderState: () => Promise.resolve({ sources, since }),
    forward: () => Promise.reject(new Error('no other replica here')),
    checks: () => Promise.resolve([]),
    log: memoryLog(),
    clock,
    ...options,
  });
  const get = (route: string, token = 'all', headers: Readonly<Record<string, string>> = {}) =>
    site.answer({
      url: `${fleet.path}${fleet.api}${route}`,
      headers: { ...headers, [fleet.tokenHeader]: token },
      address: '',
    });
  return {
    site,
    sources,
    cache,
    metrics,
    disconnected,
    get,
    json: async <T>(route: string, token?: string) =>
      JSON.parse(Buffer.from((await get(route, token)).body ?? []).toString()) as T,
    /** Adds a Deployment with its AgentRuntime, Service and running pods. */
    agent: (namespace: string, name: string, how: AgentOptions = {}) => {
      const objects = agentObjects(namespace, name, how);
      for (const object of [objects.runtime, ...objects.pods, ...objects.others]) cache.put(object);
      const report = (body: unknown, at = 0): void => {
        const { name = '', uid = '' } = objects.pods[at]?.metadata ?? {};
        onMessage({ namespace, name, uid }, objects.runtime, { topic: 'activity', report: body });
      };
      return { ...objects, report };
    },
  };
}

function agentObjects(
  namespace: string,
  name: string,
  { type = 'agent', pods: replicas = 1, card, conditions }: AgentOptions,
) {
  const metadata = { namespace, name, uid: `${namespace}/${name}`, generation: 1 };
  const identity = {
    idpRegistered: true,
    clientId: `${namespace}/${name}`,
    spiffeId: `spiffe://cluster.local/ns/${namespace}/sa/${name}`,
  };
  const ready = [condition('Ready', 'True', 'Configured', 'It is enrolled.')];
  const plain = runtime(name, { phase: 'Active', configHash: 'h', identity, conditions: [...(conditions ?? ready)] });
  const own: AgentRuntime = { ...plain, metadata, spec: { ...plain.spec, type } };
  const pods = Array.from({ length: replicas }, (_, at): Pod => {
    const made = pod(name, at, injected('h'));
    const labels = { ...made.metadata.labels, app: name };
    return { ...made, metadata: { ...made.metadata, namespace, labels, uid: `${namespace}/${made.metadata.name}` } };
  });
  const status = {
    observedGeneration: 1,
    replicas,
    updatedReplicas: replicas,
    readyReplicas: replicas,
    availableReplicas: replicas,
  };
  const template = { metadata: { labels: { app: name } }, spec: { containers: [] } };
  const others = [
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { replicas, template }, status },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: { app: name } } },
    ...(card
      ? [
          {
            apiVersion: own.apiVersion,
            kind: 'AgentCard',
            metadata,
            spec: { targetRef: own.spec.targetRef },
            status: card,
          },
        ]
      : []),
  ];
  return { runtime: own, pods, others };
}

function plainCache() {
  const watches = [
    agentRuntimes,
    agentCards,
    enrolledPods,
    enrolledReplicaSets,
    services,
    networkPolicies,
  ] as readonly Watch[];
  const listeners: (readonly [string, (change: never) => void])[] = [];
  const stores = new Map(
    [...watches, ...workloadRows.map(({ watch }) => watch as Watch)].map((watch) => {
      const { kind } = watch.kind;
      const onChange = (change: Change) =>
        listeners.forEach(([of, listener]) => of === kind && listener(change as never));
      return [kind, createStore({ watch, onChange, owners: new Set(), freeze: true })];
    }),
  );
  let version = 0;
  const reader: Reader = {
    get: ({ kind }, key) => stores.get(kind.kind)?.get(key) as never,
    list: ({ kind }, where = {}) => stores.get(kind.kind)?.list(where) as never,
  };
  return {
    ...reader,
    subscribe: <T extends KubeObject>({ kind }: Watch<T>, listener: (change: Change<T>) => void) => {
      listeners.push([kind.kind, listener]);
      return () => {};
    },
    put: (object: KubeObject) =>
      stores
        .get(object.kind)
        ?.upsert({ ...object, metadata: { ...object.metadata, resourceVersion: String(++version) } }),
    remove: (object: KubeObject) => stores.get(object.kind)?.delete(object),
  };
}
