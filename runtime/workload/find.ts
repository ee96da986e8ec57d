/** Finds the workload that a `targetRef` or a pod names. */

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

/** Throws `NotSynced` as the cache does: a workload that is not known yet is not a missing one. */
export function findTarget(reader: Reader, namespace: string, ref: TargetRef): Target {
  const row = rowOf(ref);
  if (row === undefined) return { unsupported: unsupportedTarget(ref) };
  const object = reader.get(row.watch, { namespace, name: ref.name });
  return object === undefined ? { missing: true } : { found: workloadOf(row, object) };
}

/** As `findTarget`, but returns `unreadable` for a kind that the operator may not read. */
export function lookUpTarget(reader: Reader, namespace: string, ref: TargetRef): Target {
  const result = readable(() => findTarget(reader, namespace, ref));
  return 'value' in result ? result.value : result;
}

/** Whether a new pod comes from an enrolled template, and its workload is still enrolled. Only the leader caches workloads. */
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
