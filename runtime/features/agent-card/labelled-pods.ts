/**
 * Finds the workload and the pods that have the verified label or should get it, and builds the patches that set and
 * remove the label.
 */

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

/**
 * Watches every pod that has the label. This includes terminating and unenrolled pods, which must lose the label too.
 * The index `owner` holds the uid of the pod's controller.
 */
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
 * Returns the workload's running pods, sorted by name. Anyone who creates a pod can name any owner, so pods that do not
 * match the workload's selector are left out. They are neither polled nor labelled.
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

/** Returns whether the label was set by an operator, which need not be this process. */
export function isSetByOperator({ metadata }: KubeObject): boolean {
  return metadata.managedFields?.some(({ manager }) => manager === userAgent) === true;
}

function setsLabel({ fieldsV1 }: ManagedFields): boolean {
  const { 'f:metadata': metadata } = (fieldsV1 ?? {}) as { readonly 'f:metadata'?: { readonly 'f:labels'?: object } };
  return `f:${labels.signatureVerified}` in (metadata?.['f:labels'] ?? {});
}

/** Returns a patch that sets the label, or removes it if `value` is null. */
export function verifiedLabelPatch(target: LabelledObject['ref'], value: 'true' | null): MergePatch {
  // The pod may be gone, or a StatefulSet may have replaced it under the same name. Neither is an error, and the new
  // pod triggers another reconcile.
  return { target, body: { metadata: { labels: { [labels.signatureVerified]: value } } }, mayBeGone: true };
}

/** Returns patches that remove the label from each object that has it, whatever its value. */
export function labelRemovals(labelTargets: readonly LabelledObject[]): readonly MergePatch[] {
  return labelTargets.filter(({ value }) => value !== undefined).map(({ ref }) => verifiedLabelPatch(ref, null));
}
