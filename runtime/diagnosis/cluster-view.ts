/**
 * Builds the `ClusterView` from which the states of agents are computed. `rossoctl status` supplies the objects from the
 * API server, and the fleet page supplies them from the operator's cache, so both diagnose the same data.
 */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import type { NetworkPolicy } from '../api/kubernetes.ts';
import type { KubeObject, Watch } from '../engine/types.ts';
import { agentCards } from '../workload/cards/agent-cards.ts';
import { rowOf, type WorkloadRow, workloadRows } from '../workload/kinds.ts';
import { enrolledPods, enrolledReplicaSets } from '../workload/watches.ts';
import type { ClusterView } from './agent-states.ts';

/** Returns the objects of a watch, or undefined if they cannot be read. */
export type ListObjects = <T extends KubeObject>(watch: Watch<T>) => readonly T[] | undefined;

/** The caller adds `unread`, because it knows which lists failed. */
export function buildClusterView(
  runtimes: readonly AgentRuntime[],
  list: ListObjects,
  policies: Watch<NetworkPolicy>,
): Omit<ClusterView, 'unread'> {
  const targeted = targetedKinds(runtimes);
  const listAll = (rows: readonly WorkloadRow[]) => rows.flatMap(({ watch }) => list(watch) ?? []);
  return {
    runtimes,
    pods: list(enrolledPods) ?? [],
    between: [...(list(enrolledReplicaSets) ?? []), ...listAll(intermediateKinds(targeted))],
    workloads: listAll(targeted),
    policies: list(policies) ?? [],
    cards: list(agentCards),
  };
}

/** Returns the kinds of workload that at least one of the AgentRuntimes targets. Other kinds need not be read. */
export function targetedKinds(runtimes: readonly AgentRuntime[]): readonly WorkloadRow[] {
  const targeted = new Set(runtimes.map(({ spec }) => rowOf(spec.targetRef)));
  return workloadRows.filter((row) => targeted.has(row));
}

/** Returns the kinds of workload that stand between a target and its pods. A CronJob owns its pods through Jobs. */
export function intermediateKinds(targeted: readonly WorkloadRow[]): readonly WorkloadRow[] {
  return targeted.some(({ kind }) => kind === 'CronJob') ? workloadRows.filter(({ kind }) => kind === 'Job') : [];
}
