/**
 * Finds enrolled workloads whose pods still run although no AgentRuntime targets them. Without an AgentRuntime, there
 * is no condition that could report them.
 */

import { kinds } from '../../api/kinds.ts';
import { labels } from '../../api/names.ts';
import { type ClusterView, podsByRuntime } from '../../diagnosis/agent-states.ts';
import type { HeldBack } from '../../diagnosis/held-back.ts';
import type { LiveReader } from '../../engine/types.ts';
import { readIsEnrolled } from '../../workload/find.ts';
import { ownerOf } from '../../workload/owner.ts';
import { isInjected, isRunning } from '../../workload/pods.ts';
import { strayNote } from '../../workload/stray.ts';

/** The number of workloads that are checked. Each check costs a request. */
const maxWorkloads = 20;

/**
 * Reports each such workload as an error. If the view has no AgentRuntimes, its pods may not have been read, so they
 * are listed here.
 */
export async function readStrays(
  view: ClusterView,
  reader: LiveReader,
  within: string | undefined,
): Promise<readonly HeldBack[]> {
  const pods =
    view.runtimes.length > 0 ? view.pods : await reader.list(kinds.pod, { namespace: within, labels: labels.type });
  const named = new Set([...podsByRuntime(view).values()].flat());
  const candidates = pods
    .filter((pod) => !named.has(pod) && isRunning(pod) && isInjected(pod))
    .flatMap((pod) => {
      const owner = ownerOf(pod, () => 'unknown');
      if ('none' in owner || owner.kind === undefined) return [];
      const { namespace = '' } = pod.metadata;
      const { kind, name } = owner;
      return [[`${namespace}/${kind}/${name}`, { pod, namespace, kind, name }] as const];
    });
  const found = [...new Map(candidates).values()].slice(0, maxWorkloads).map(async ({ pod, namespace, ...owner }) => {
    if (!(await readIsEnrolled(pod, owner, namespace, reader))) return [];
    const message = `In namespace ${namespace}, running pods keep their sidecars but get no changes: ${strayNote(namespace, owner)}`;
    return [{ namespace, name: owner.name, severity: 'error', message } as const];
  });
  return (await Promise.all(found)).flat();
}
