/** Finds the workload that an AgentRuntime's `targetRef` or a pod's owner reference names. */

import type { Pod } from '../api/kubernetes.ts';
import { annotations } from '../api/names.ts';
import { readable } from '../api/readable.ts';
import type { TargetRef } from '../api/target-ref.ts';
import type { LiveReader, Reader } from '../engine/types.ts';
import { enrolled } from './enrolment.ts';
import { rowOf, unsupportedTarget, workloadRows } from './kinds.ts';
import { type Workload, workloadOf } from './workload.ts';

export type Target =
  | { readonly found: Workload }
  | { readonly missing: true }
  | { readonly unsupported: string }
  | { readonly unreadable: string };

/**
 * Throws `NotSynced` if the cache is not ready, so that a workload that is not cached yet is not mistaken for a missing
 * one.
 */
export function findTarget(reader: Reader, namespace: string, ref: TargetRef): Target {
  const row = rowOf(ref);
  if (row === undefined) return { unsupported: unsupportedTarget(ref) };
  const object = reader.get(row.watch, { namespace, name: ref.name });
  return object === undefined ? { missing: true } : { found: workloadOf(row, object) };
}

/** Works like `findTarget`, but returns `unreadable` for a kind that the operator has no permission to read. */
export function lookUpTarget(reader: Reader, namespace: string, ref: TargetRef): Target {
  const result = readable(() => findTarget(reader, namespace, ref));
  return 'value' in result ? result.value : result;
}

/**
 * Whether a new pod comes from an enrolled template and its workload is still enrolled. It asks the API server, because
 * only the leader caches workloads.
 */
export async function readIsEnrolled(
  pod: Pod,
  owner: Pick<TargetRef, 'kind' | 'name'> | undefined,
  namespace: string,
  live: LiveReader,
): Promise<boolean> {
  const row = workloadRows.find(({ kind }) => kind === owner?.kind);
  if (row === undefined || owner === undefined || pod.metadata.annotations?.[annotations.configHash] === undefined)
    return false;
  const object = await live.get(row.watch.kind, { namespace, name: owner.name });
  return object !== undefined && enrolled(workloadOf(row, object)).complete;
}
