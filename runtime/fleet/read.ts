/** Reads from the cache what `rossoctl status` reads of one namespace. */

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

/** `unread` names every kind that cannot be read. */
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

/** One that is older than the schema may have none. */
export function hasTarget(runtime: AgentRuntime): boolean {
  return targetOf(runtime) !== undefined;
}
