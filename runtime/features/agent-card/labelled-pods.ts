/** Finds the objects that have or may get the verified label: a workload and its pods. */

import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { labels, userAgent } from '../../api/names.ts';
import type { Kind, KubeObject, ManagedFields, MergePatch, ObjectRef, Reader, Watch } from '../../engine/types.ts';
import { controllerUid } from '../../workload/owner.ts';
import { podOwnersOf, podsOf } from '../../workload/pods.ts';
import { selectorOf, selects } from '../../workload/selector.ts';
import type { Workload } from '../../workload/workload.ts';

/** A workload or pod, and the value of the verified label on it. */
export interface LabelledObject {
  readonly ref: ObjectRef;
  readonly value: string | undefined;
}

/** Every pod with the label, including terminating and unenrolled ones, which must lose it too. Index `owner`: the controller's uid. */
export const verifiedPods: Watch = Object.freeze({
  id: 'verified-pods',
  kind: kinds.pod as Kind,
  labels: labels.signatureVerified,
  metadataOnly: true,
  keep: keepLabelManagers,
  indexes: { owner: controllerUid },
});

export interface LabelledPods {
  /** The workload and its running pods. */
  readonly labelTargets: readonly LabelledObject[];
  /** Pods that are terminating or no longer enrolled. They may lose the label but never get it. */
  readonly strays: readonly LabelledObject[];
}

export function labelledPodsOf(reader: Reader, workload: Workload): LabelledPods {
  const pods = ownPodsOf(reader, workload);
  const running = new Set(pods.map(({ metadata }) => metadata.uid));
  const labelled = labelledPods(reader, workload).filter(({ metadata }) => !running.has(metadata.uid));
  const kind = kinds.pod as Kind;
  return {
    labelTargets: [
      labelledObjectOf(workload.object, workload.row.watch.kind),
      ...pods.map((pod) => labelledObjectOf(pod, kind)),
    ],
    strays: labelled.map((pod) => labelledObjectOf(pod, kind)),
  };
}

/**
 * The workload's running pods, sorted by name. A pod's creator can name any owner, so a pod that the workload's selector does not match
 * is neither polled nor labelled.
 */
export function ownPodsOf(reader: Reader, workload: Workload): readonly Pod[] {
  return podsOf(reader, workload).filter((pod) => isOwn(pod, workload));
}

function isOwn({ metadata }: Pod, workload: Workload): boolean {
  return workload.row.kind === 'CronJob' || selects(selectorOf(workload), metadata.labels ?? {});
}

export function labelledPods(reader: Reader, workload: Workload): readonly KubeObject[] {
  const { namespace } = workload;
  return podOwnersOf(reader, workload).flatMap((value) =>
    reader.list(verifiedPods, { namespace, index: { name: 'owner', value } }),
  );
}

function labelledObjectOf({ metadata }: KubeObject, kind: Kind): LabelledObject {
  const { namespace, name = '', uid } = metadata;
  return { ref: { kind, namespace, name, uid }, value: metadata.labels?.[labels.signatureVerified] };
}

/** Reduces `managedFields` to the names of the managers that set the label. */
function keepLabelManagers(pod: KubeObject): KubeObject {
  const { managedFields = [] } = pod.metadata;
  const setters = managedFields.filter(setsLabel).map(({ manager = '' }) => ({ manager }));
  return { ...pod, metadata: { ...pod.metadata, managedFields: setters } };
}

/** By this process or by any other operator. */
export function isSetByOperator({ metadata }: KubeObject): boolean {
  return metadata.managedFields?.some(({ manager }) => manager === userAgent) === true;
}

function setsLabel({ fieldsV1 }: ManagedFields): boolean {
  const { 'f:metadata': metadata } = (fieldsV1 ?? {}) as { readonly 'f:metadata'?: { readonly 'f:labels'?: object } };
  return `f:${labels.signatureVerified}` in (metadata?.['f:labels'] ?? {});
}

/** `null` takes it away. */
export function verifiedLabelPatch(target: LabelledObject['ref'], value: 'true' | null): MergePatch {
  // A pod may be gone, or replaced by a StatefulSet under the same name. Neither is a failure; the new pod triggers a reconcile.
  return { target, body: { metadata: { labels: { [labels.signatureVerified]: value } } }, mayBeGone: true };
}

/** Removes the label from each object that has it, with any value. */
export function labelRemovals(labelTargets: readonly LabelledObject[]): readonly MergePatch[] {
  return labelTargets.filter(({ value }) => value !== undefined).map(({ ref }) => verifiedLabelPatch(ref, null));
}
