/**
 * Maps a changed pod, ReplicaSet or Job to the workloads that it belongs to. Triggers look up the results in the index
 * `target` to find the AgentRuntimes or AgentCards to reconcile.
 */

import type { Change, KubeObject, Reader } from '../engine/types.ts';
import { workloadRows } from './kinds.ts';
import { controllerUid, declaredController, ownerOf } from './owner.ts';
import { isSame, versionsOf } from './trigger.ts';
import { enrolledReplicaSets, targetIndex, workloadIndex } from './watches.ts';

/** Returns the object's controller, such as a ReplicaSet's Deployment or a Job's CronJob. */
export function ownerTargets(object: KubeObject): readonly string[] {
  const owner = declaredController(object);
  return owner === undefined ? [] : [targetIndex(owner)];
}

/**
 * Only the creation or deletion of a ReplicaSet or a change of its owner matters. A pod may be cached before its
 * ReplicaSet, and an orphaned ReplicaSet may be adopted.
 */
export function replicaSetTargets(change: Change): readonly string[] {
  return isSame(change, controllerUid) ? [] : [...new Set(versionsOf(change).flatMap(ownerTargets))];
}

const jobRow = workloadRows.find(({ kind }) => kind === 'Job');

/** The workloads of the old and the new version of a pod. They differ when an orphan is adopted. */
export function podTargets({ old, now }: Change, reader: Reader): readonly string[] {
  return [...new Set([old, now].flatMap((pod) => (pod === undefined ? [] : targetsOf(pod, reader))))];
}

/** For a pod of a CronJob, the result includes both the Job and the CronJob. */
function targetsOf(pod: KubeObject, reader: Reader): readonly string[] {
  const { namespace, ownerReferences } = pod.metadata;
  const owner = ownerOf(pod, (kind, name) => {
    if (kind === 'ReplicaSet') return reader.get(enrolledReplicaSets, { namespace, name });
    return jobRow === undefined ? undefined : reader.get(jobRow.watch, { namespace, name });
  });
  if ('none' in owner || owner.kind === undefined) return [];
  const job = ownerReferences?.find(({ kind }) => kind === 'Job');
  return [
    ...(job === undefined ? [] : [targetIndex(job)]),
    workloadIndex({ group: owner.group ?? '', kind: owner.kind }, owner.name),
  ];
}
