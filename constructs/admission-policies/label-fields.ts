/** Lists the resources that the label policies cover, and the fields of those resources in which a label can appear. */

import { targetResources } from '../../runtime/api/kinds.ts';

/** A field of an object that contains labels. */
export interface LabelField {
  /** Name of the CEL variable that holds the label's value in this field. */
  readonly id: string;
  /** How error messages refer to the field, for example "pod template". */
  readonly where: string;
  /** Path of the label map. */
  readonly path: readonly string[];
}

/** The label fields of all protected kinds. Any one object has only some of them. */
export const labelFields: readonly LabelField[] = [
  { id: 'own', where: 'metadata', path: ['metadata', 'labels'] },
  { id: 'template', where: 'pod template', path: ['spec', 'template', 'metadata', 'labels'] },
  { id: 'job', where: 'job template', path: ['spec', 'jobTemplate', 'metadata', 'labels'] },
  {
    id: 'jobPod',
    where: "job template's pod template",
    path: ['spec', 'jobTemplate', 'spec', 'template', 'metadata', 'labels'],
  },
];

/** The paths of a pod template's annotations. The first is for most workloads and the second is for CronJobs. */
export const podAnnotationPaths: readonly (readonly string[])[] = [
  ['spec', 'template', 'metadata', 'annotations'],
  ['spec', 'jobTemplate', 'spec', 'template', 'metadata', 'annotations'],
];

/** The resources of one API group, including every subresource through which a label can be written. */
export interface ProtectedResources {
  readonly apiGroup: string;
  readonly resources: readonly string[];
}

const withStatus = (resources: readonly string[]) => resources.flatMap((resource) => [resource, `${resource}/status`]);

/**
 * Every resource that creates pods from a template. These are the kinds that an AgentRuntime can target, plus
 * ReplicaSets and ReplicationControllers, which could otherwise be used to bypass the policy. The `status` subresources
 * are included because some of them accept metadata changes.
 */
export const workloadResources: readonly ProtectedResources[] = [
  ...targetResources().map(({ apiGroup, resources }) => ({
    apiGroup,
    resources: withStatus(apiGroup === 'apps' ? [...resources, 'replicasets'] : resources),
  })),
  { apiGroup: '', resources: withStatus(['replicationcontrollers']) },
];

/**
 * Pods and the subresources that can change a pod's labels. Bindings are included because newer API servers copy labels
 * from a binding to its pod. The other subresources ignore labels, as test/policy-cluster/signature-protection.test.ts
 * shows.
 */
export const podResources: ProtectedResources = {
  apiGroup: '',
  resources: ['pods', 'pods/status', 'pods/binding', 'bindings'],
};
