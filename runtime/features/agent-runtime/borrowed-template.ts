/**
 * Finds pods that another controller creates from an enrolled Deployment's template, as an Argo Rollout does with
 * `workloadRef`. Such pods get no sidecars, so the condition `PodsInjected` reports them.
 */

import type { Pod } from '../../api/kubernetes.ts';
import type { OwnerReference, Reader } from '../../engine/types.ts';
import { declaredController } from '../../workload/owner.ts';
import { isRunning } from '../../workload/pods.ts';
import { selects } from '../../workload/selector.ts';
import { enrolledPods, enrolledReplicaSets, isForeign } from '../../workload/watches.ts';
import type { Workload } from '../../workload/workload.ts';

/**
 * Returns the controller of a ReplicaSet that no Deployment owns, but that has all of the template's labels and a
 * running pod.
 */
export function borrowerOf(reader: Reader, { row, namespace, templateLabels }: Workload): OwnerReference | undefined {
  if (row.kind !== 'Deployment') return undefined;
  const found = reader
    .list(enrolledReplicaSets, { namespace, index: { name: 'foreign', value: 'true' } })
    .filter(({ metadata }) => selects({ matchLabels: templateLabels }, metadata.labels ?? {}))
    .find(({ metadata: { uid = '' } }) =>
      reader.list(enrolledPods, { namespace, index: { name: 'owner', value: uid } }).some(isRunning),
    );
  return found && declaredController(found);
}

/** Whether the pod belongs to a ReplicaSet that something other than a Deployment controls. */
export function hasForeignReplicaSet(reader: Reader, pod: Pod): boolean {
  const owner = declaredController(pod);
  if (owner?.kind !== 'ReplicaSet') return false;
  const replicaSet = reader.get(enrolledReplicaSets, { namespace: pod.metadata.namespace, name: owner.name });
  return replicaSet !== undefined && isForeign(replicaSet);
}
