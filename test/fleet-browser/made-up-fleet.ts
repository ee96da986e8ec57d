/** The operator's real routes, views and sums over made-up agents, whose sidecars report made-up calls on a clock of their own. */

import type { Activity } from '../../runtime/api/activity.ts';
import type { Condition } from '../../runtime/api/conditions.ts';
import type { FleetError } from '../../runtime/api/fleet.ts';
import { annotations, labels } from '../../runtime/api/names.ts';
import type { SidecarRow } from '../../runtime/api/sidecars-page.ts';
import { type Dashboard, serveDashboard } from '../../runtime/cli/dashboard/server.ts';
import type { KubeObject, Reader, Watch } from '../../runtime/engine/types.ts';
import { networkPolicies } from '../../runtime/features/network-policy/watch.ts';
import { createSums } from '../../runtime/fleet/reports/sums.ts';
import { createRoutes } from '../../runtime/fleet/routes.ts';
import type { Viewer } from '../../runtime/fleet/viewer.ts';
import type { Sources } from '../../runtime/fleet/views/sources.ts';
import { pageFiles } from '../../runtime/operator/page-files.ts';
import { agentCards } from '../../runtime/workload/cards/agent-cards.ts';
import { workloadRows } from '../../runtime/workload/kinds.ts';
import { agentRuntimes, enrolledPods, services } from '../../runtime/workload/watches.ts';
import { readerOf } from '../runtime/features/agent-runtime/reader.ts';
import { memoryLog } from '../support/engine-bed.ts';
import { fakeClock } from '../support/fake-clock.ts';

export interface MadeUpAgent {
  /** NAMESPACE/NAME. */
  readonly key: string;
  readonly type?: 'tool';
  /** Default 2. */
  readonly pods?: number;
  /** Its last pod has no connection to the operator. */
  readonly hasSilentPod?: boolean;
  readonly conditions?: readonly Condition[];
  /** The status of its AgentCard. */
  readonly card?: object;
  /** What its first pod has counted after so many minutes. */
  readonly report?: (minutes: number) => Partial<Activity>;
}

export const startedAt = '2026-01-02T09:00:00.000Z';
const everyone: Viewer = { account: 'viewer', home: 'rossoctl-system', sees: 'all', details: 'all' };
const files = pageFiles();
const statefulSets = workloadRows.find(({ kind }) => kind === 'StatefulSet')?.watch;

export type MadeUpFleet = ReturnType<typeof madeUpFleet>;

/** It has heard `minutes` minutes of reports. */
export function madeUpFleet(agents: readonly MadeUpAgent[], minutes: number) {
  const clock = fakeClock(new Date(startedAt));
  const reader = readerOver(agents);
  const newHolder = () => {
    const sums = createSums({ onCounted: () => {}, keepsRefusals: true });
    return { sums, sources: sourcesOf(agents, { reader, sums, clock }), since: clock.now() };
  };
  let holder: ReturnType<typeof newHolder> | undefined = newHolder();

  function hearReports(): void {
    const at = { nowMs: clock.monotonicMs(), wallMs: clock.now().getTime(), openedMs: holder?.since.getTime() ?? 0 };
    for (const agent of agents) {
      const [namespace, name] = partsOf(agent);
      for (const [index, { name: pod }] of sidecarsOf(agent).entries()) {
        const from = { pod: { namespace, name: pod, uid: pod }, agent: { namespace, name }, workload: name };
        holder?.sums.addReport(from, { startedAt, ...(index === 0 && agent.report?.(at.nowMs / 60_000)) }, at);
      }
    }
  }
  for (let minute = 0; minute < minutes; minute += 1) {
    clock.stall(minute === 0 ? 50_000 : 60_000);
    hearReports();
  }

  const noHolder: FleetError = { error: 'unavailable', message: 'No replica of the operator holds the Lease.' };
  const routesFor = (viewer: Viewer) =>
    createRoutes({
      access: () => Promise.resolve(viewer),
      files: () => files,
      leaderState: () => Promise.resolve(holder),
      forward: () => Promise.resolve(noHolder),
      checks: () => Promise.resolve([]),
      clock,
      log: memoryLog(),
    });
  return {
    clock,
    loseHolder: () => void (holder = undefined),
    /** A minute later, with nothing heard yet. */
    electHolder(): void {
      clock.stall(60_000);
      holder = newHolder();
    },
    /** Each request gets routes of its own, so no view is kept while the clock stands still. */
    serve: (viewer = everyone): Promise<Dashboard> =>
      serveDashboard(0, async (path, headers) => {
        const answer = await routesFor(viewer).answer({ url: `/fleet/${path}`, headers, address: '' });
        return { body: '', ...answer };
      }),
  };
}

const partsOf = ({ key }: MadeUpAgent) => key.split('/') as [namespace: string, name: string];

function sidecarsOf(agent: MadeUpAgent): readonly SidecarRow[] {
  const { pods = 2, hasSilentPod = false } = agent;
  return Array.from({ length: pods }, (_, at) => {
    const state = hasSilentPod && at === pods - 1 ? 'disconnected' : 'in-force';
    const name = `${partsOf(agent)[1]}-${at}`;
    return { name, state, isCurrent: state === 'in-force', since: startedAt, settings: [], topics: {} };
  });
}

function sourcesOf(agents: readonly MadeUpAgent[], parts: Pick<Sources, 'reader' | 'sums' | 'clock'>): Sources {
  const byKey = new Map(agents.map((agent) => [agent.key, sidecarsOf(agent)]));
  const silent = new Set([...byKey.values()].flat().flatMap(({ name, isCurrent }) => (isCurrent ? [] : name)));
  return {
    ...parts,
    policies: networkPolicies,
    ledger: { of: (uid) => ({ isConnected: !silent.has(uid) }) as ReturnType<Sources['ledger']['of']> },
    sidecarsOf: ({ metadata }) => byKey.get(`${metadata.namespace}/${metadata.name}`) ?? [],
    configOf: () => undefined,
    watched: [],
    verifiesCards: true,
    traceUrl: 'https://traces.example/trace/{traceId}',
  };
}

/** Indexed by namespace, as the cache is. */
function readerOver(agents: readonly MadeUpAgent[]): Reader {
  const over = (some: readonly MadeUpAgent[]) => {
    const byWatch = Map.groupBy(some.flatMap(objectsOf), ([watch]) => watch);
    return readerOf(
      new Map([...byWatch].map(([watch, own]) => [watch, own.map(([, object]) => object as KubeObject)])),
    );
  };
  const all = over(agents);
  const spaces = new Map(
    [...Map.groupBy(agents, (agent) => partsOf(agent)[0])].map(([name, own]) => [name, over(own)]),
  );
  return { ...all, list: (watch, where) => (spaces.get(where?.namespace ?? '') ?? all).list(watch, where) };
}

function objectsOf(agent: MadeUpAgent): readonly (readonly [Watch, object])[] {
  const { key, type = 'agent', conditions = [], card } = agent;
  const [namespace, name] = partsOf(agent);
  const metadata = { namespace, name };
  const targetRef = { apiVersion: 'apps/v1', kind: 'StatefulSet', name };
  const identity = { clientId: key, spiffeId: spiffeIdOf(key) };
  const pods = sidecarsOf(agent).map((pod) => ({
    metadata: {
      namespace,
      name: pod.name,
      uid: pod.name,
      labels: { app: name },
      annotations: { [annotations.injected]: 'envoy-proxy', [annotations.configHash]: pod.isCurrent ? 'new' : 'old' },
      ownerReferences: [{ ...targetRef, uid: key, controller: true }],
    },
    spec: { containers: [{ name: 'envoy-proxy' }] },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  }));
  const replicas = pods.length;
  const settled = {
    observedGeneration: 1,
    replicas,
    updatedReplicas: replicas,
    readyReplicas: replicas,
    availableReplicas: replicas,
  };
  return [
    [agentRuntimes, { metadata, spec: { type, targetRef }, status: { configHash: 'new', conditions, identity } }],
    [
      statefulSets,
      {
        ...targetRef,
        metadata: { ...metadata, labels: { [`${labels.protocolPrefix}a2a`]: '' } },
        spec: { replicas },
        status: settled,
      },
    ],
    [services, { metadata, spec: { selector: { app: name } } }],
    ...pods.map((pod) => [enrolledPods, pod] as const),
    ...(card === undefined ? [] : [[agentCards, { metadata, spec: { targetRef }, status: card }] as const]),
  ] as readonly (readonly [Watch, object])[];
}

export const spiffeIdOf = (key: string): string => `spiffe://cluster.local/ns/${key.replace('/', '/sa/')}`;
