/**
 * Builds the pod that Kubernetes would create from a workload once it is enrolled. `read.ts` submits it as a dry run.
 */

import type { Pod, PodTemplate } from '../../../api/kubernetes.ts';
import { mergePatched } from '../../../encoding/merge-patch.ts';
import type { Fields, models } from '../../../encoding/wire.ts';
import type { KubeObject } from '../../../engine/types.ts';
import { type Enrolment, enrolmentPatch } from '../../../workload/enrolment.ts';
import type { Workload } from '../../../workload/workload.ts';

/**
 * `workload` must be the complete object from the API server, because the cache drops most of the template. The pod's
 * name is fixed, so that a refusal reads the same each time.
 */
export function newPod(workload: Workload, enrolment: Enrolment): Pod {
  const { row, object, namespace, name, uid } = workload;
  const template = row.template(mergePatched(object, enrolmentPatch(row, enrolment))) as PodTemplate;
  const revision = enrolment.configHash.slice(0, 10);
  // The ReplicaSet does not exist yet, so the injection webhook finds the Deployment by the name and the template hash.
  const owner =
    row.kind === 'Deployment'
      ? { kind: 'ReplicaSet', name: `${name}-${revision}`, label: 'pod-template-hash' }
      : { kind: row.kind, name, label: 'controller-revision-hash' };
  const generateName = `${owner.name}-`;
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace,
      name: `${generateName.slice(0, 58)}trial`,
      generateName,
      labels: { ...template.metadata?.labels, [owner.label]: revision },
      annotations: { ...template.metadata?.annotations },
      // Setting `blockOwnerDeletion` would need a permission on the owner's finalizers.
      ownerReferences: [{ apiVersion: 'apps/v1', kind: owner.kind, name: owner.name, uid, controller: true }],
    },
    spec: template.spec,
  };
  return row.kind === 'StatefulSet' ? mergePatched(pod, identityIn(object as StatefulSet, pod)) : pod;
}

interface StatefulSet extends KubeObject {
  readonly spec: Fields<models.V1StatefulSetSpec, 'replicas' | 'serviceName' | 'ordinals'> & {
    readonly volumeClaimTemplates?: readonly KubeObject[];
  };
}

/**
 * Returns the fields that a StatefulSet adds to its next pod: a name, and a volume for each claim template. Such a
 * volume replaces a volume of the same name.
 */
function identityIn({ metadata, spec }: StatefulSet, pod: Pod) {
  const index = (spec.ordinals?.start ?? 0) + (spec.replicas ?? 1);
  const name = `${metadata.name}-${index}`;
  const claims = (spec.volumeClaimTemplates ?? []).map((claim) => ({
    name: claim.metadata.name,
    persistentVolumeClaim: { claimName: `${claim.metadata.name}-${name}` },
  }));
  const others = (pod.spec.volumes ?? []).filter((volume) => !claims.some((claim) => claim.name === volume.name));
  return {
    metadata: {
      name,
      labels: { 'statefulset.kubernetes.io/pod-name': name, 'apps.kubernetes.io/pod-index': `${index}` },
    },
    spec: { hostname: name, subdomain: spec.serviceName ?? '', volumes: [...claims, ...others] },
  };
}
