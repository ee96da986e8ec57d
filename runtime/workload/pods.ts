/**
 * Finds the pods of a workload in the cache through their owners. The cache holds only pods with the type label, so
 * pods from before the enrolment are counted from the workload's status.
 */

import { kinds } from '../api/kinds.ts';
import type { Pod } from '../api/kubernetes.ts';
import { annotations, containers, labels } from '../api/names.ts';
import type { KubeObject, Reader, Watch } from '../engine/types.ts';
import { rowOf } from './kinds.ts';
import { type PodCounts, sumOf } from './pod-counts.ts';
import { enrolledPods, enrolledReplicaSets } from './watches.ts';
import { type Workload, workloadOf } from './workload.ts';

/** Returns the running pods, sorted by name. Pods that are being deleted or have ended are left out. */
export function podsOf(reader: Reader, workload: Workload): readonly Pod[] {
  return existingPodsOf(reader, workload).filter(isRunning);
}

/** Works like `podsOf`, but includes pods that are being deleted. */
export function existingPodsOf(reader: Reader, workload: Workload): readonly Pod[] {
  return labelledPods(reader, workload)
    .filter(({ status }) => !hasEnded(status?.phase))
    .sort((a, b) => ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1));
}

/**
 * Counts the pods that were created before the template was labelled, which the watch does not see. Terminating pods
 * count as seen, because the workload's status may lag.
 */
export function unseenPods(reader: Reader, workload: Workload, { existing }: PodCounts): number {
  const seen = labelledPods(reader, workload).filter(({ status }) => !hasEnded(status?.phase)).length;
  return Math.max(0, existing - seen);
}

export function isRunning({ metadata, status }: Pod): boolean {
  return metadata.deletionTimestamp === undefined && !hasEnded(status?.phase);
}

export function isReady({ status }: Pod): boolean {
  return status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true;
}

function hasEnded(phase: string | undefined): boolean {
  return phase === 'Succeeded' || phase === 'Failed';
}

function labelledPods(reader: Reader, workload: Workload): readonly Pod[] {
  const { namespace } = workload;
  return podOwnersOf(reader, workload).flatMap((owner) =>
    reader.list(enrolledPods, { namespace, index: { name: 'owner', value: owner } }),
  );
}

/**
 * Returns the uids of the objects that directly own a workload's pods. Those are the ReplicaSets of a Deployment, the
 * Jobs of a CronJob, and otherwise the workload itself.
 */
export function podOwnersOf(reader: Reader, { row, namespace, uid }: Workload): readonly string[] {
  const intermediate = intermediateOwners[row.kind];
  if (intermediate === undefined) return [uid];
  const owned = reader.list(intermediate, { namespace, index: { name: 'owner', value: uid } });
  return owned.map(({ metadata }) => metadata.uid ?? '');
}

const jobRow = rowOf(kinds.job);
const intermediateOwners: Readonly<Record<string, Watch | undefined>> = Object.freeze({
  Deployment: enrolledReplicaSets,
  CronJob: jobRow?.watch,
});

/** Reads the counts from the status of the workload, or from the statuses of a CronJob's Jobs. */
export function podCountsOf(reader: Reader, workload: Workload): PodCounts {
  const { row, object, namespace, uid } = workload;
  if (row.kind !== 'CronJob' || jobRow === undefined) return row.pods(object);
  return cronJobPods(reader.list(jobRow.watch, { namespace, index: { name: 'owner', value: uid } }));
}

/**
 * Adds up the counts of a CronJob's Jobs. A Job from before the enrolment contributes its existing pods, but no new pod
 * is expected from it.
 */
export function cronJobPods(jobs: readonly KubeObject[]): PodCounts {
  if (jobRow === undefined) return sumOf([]);
  return sumOf(
    jobs.map((job) => {
      const counts = jobRow.pods(job);
      const isOurs = workloadOf(jobRow, job).templateLabels[labels.type] !== undefined;
      return isOurs ? counts : { ...counts, wanted: 0, lacking: undefined };
    }),
  );
}

const ourContainers: readonly string[] = Object.values(containers);

/**
 * Whether the pod has not opted out and has exactly the injected containers that its marker annotation names. The
 * injection webhook verified their content at admission.
 */
export function isInjected({ metadata, spec }: Pod): boolean {
  const marker = metadata.annotations?.[annotations.injected];
  if (marker === undefined || metadata.labels?.[labels.inject] === 'disabled') return false;
  const present = [...(spec.initContainers ?? []), ...spec.containers].map(({ name }) => name);
  const claimed = marker.split(',').map((name) => name.trim());
  const ours = present.filter((name) => ourContainers.includes(name));
  return ours.length > 0 && ours.length === claimed.length && claimed.every((name) => ours.includes(name));
}
