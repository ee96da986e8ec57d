/**
 * Builds the `ClusterView` of one namespace from the operator's cache. `rossoctl status` builds the same view from API
 * requests.
 */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import type { NetworkPolicy } from '../api/kubernetes.ts';
import { known } from '../api/readable.ts';
import type { ClusterView } from '../diagnosis/agent-states.ts';
import { buildClusterView, type ListObjects } from '../diagnosis/cluster-view.ts';
import type { Reader, Watch } from '../engine/types.ts';
import { agentCards, targetOf } from '../workload/cards/agent-cards.ts';
import { agentRuntimes } from '../workload/watches.ts';

export interface Reading {
  readonly reader: Reader;
  readonly policies: Watch<NetworkPolicy>;
}

/** The result's `unread` lists the kinds that could not be read. */
export function readNamespace({ reader, policies }: Reading, namespace: string): ClusterView {
  const unread = new Set<string>();
  const list: ListObjects = (watch) => {
    const objects = known(() => reader.list(watch, { namespace }));
    // The view reports unreadable cards by leaving `cards` undefined.
    if (objects === undefined && watch.id !== agentCards.id) unread.add(watch.kind.plural);
    return objects;
  };
  const runtimes = (list(agentRuntimes) ?? []).filter(hasTarget);
  if (runtimes.length === 0) return { runtimes, pods: [], between: [], workloads: [], unread: [...unread] };
  const view = buildClusterView(runtimes, list, policies);
  return { ...view, unread: [...unread] };
}

/** An AgentRuntime that was stored before the schema required a target may have none. */
export function hasTarget(runtime: AgentRuntime): boolean {
  return targetOf(runtime) !== undefined;
}
