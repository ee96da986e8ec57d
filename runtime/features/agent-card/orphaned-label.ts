/**
 * Removes the verified label from pods that no AgentCard covers. Either the pod outlived its workload or card, or
 * someone forged the label.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { labels } from '../../api/names.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { Change, KubeObject, ObjectKey, ObjectRef, Plan, Reader, Trigger, Watch } from '../../engine/types.ts';
import { agentCards, cardsOf, targetOf } from '../../workload/cards/agent-cards.ts';
import { lookUpTarget } from '../../workload/find.ts';
import { workloadRows } from '../../workload/kinds.ts';
import { controllerUid, ownerOf } from '../../workload/owner.ts';
import { podOwnersOf } from '../../workload/pods.ts';
import { trigger } from '../../workload/trigger.ts';
import { enrolledPods, enrolledReplicaSets, targetIndex } from '../../workload/watches.ts';
import { isSetByOperator, labelledPods, verifiedLabelPatch, verifiedPods } from './labelled-pods.ts';

export interface LabelOrigin {
  readonly pod: ObjectRef;
  /** True if an AgentCard targets the pod's workload, so that the AgentCard controller manages this pod's label. */
  readonly isCoveredByCard: boolean;
  /** True if the operator set the label. */
  readonly isOurs: boolean;
}

export function labelOriginOf(pod: KubeObject, reader: Reader): LabelOrigin {
  const { namespace = '', name = '', uid } = pod.metadata;
  const ref: ObjectRef = { kind: verifiedPods.kind, namespace, name, uid };
  const target = workloadRefOf(pod, reader);
  const isCoveredByCard =
    target !== undefined && hasCard(target, namespace, reader) && belongsToTarget(pod, target, reader);
  return { pod: ref, isCoveredByCard, isOurs: isSetByOperator(pod) };
}

/**
 * Returns whether any card targets the workload. Cards that are being deleted are ignored, because their verdict has
 * ended.
 */
function hasCard(target: TargetRef, namespace: string, reader: Reader): boolean {
  return cardsOf(reader, namespace, target).some(isNotDeleted);
}

function isNotDeleted({ metadata }: KubeObject): boolean {
  return metadata.deletionTimestamp === undefined;
}

/** Finds the pod's workload through owner references only. A pod's name is no proof of where it belongs. */
function workloadRefOf(pod: KubeObject, reader: Reader): TargetRef | undefined {
  const { namespace } = pod.metadata;
  const owner = ownerOf(pod, (kind, name) => {
    if (kind === 'ReplicaSet') return reader.get(enrolledReplicaSets, { namespace, name });
    return jobs === undefined ? undefined : reader.get(jobs, { namespace, name });
  });
  if ('none' in owner || owner.kind === undefined) return undefined;
  return { apiVersion: `${owner.group ?? ''}/v1`, kind: owner.kind, name: owner.name };
}

const jobs = workloadRows.find(({ kind }) => kind === 'Job')?.watch;

/**
 * Returns whether the pod belongs to the target. If the target cannot be read now, assumes that it does, so the label
 * stays.
 */
function belongsToTarget(pod: KubeObject, target: TargetRef, reader: Reader): boolean {
  const workload = lookUpTarget(reader, pod.metadata.namespace ?? '', target);
  if ('unreadable' in workload) return true;
  const [owner = ''] = controllerUid(pod);
  return 'found' in workload && podOwnersOf(reader, workload.found).includes(owner);
}

/** Removing the operator's own label is routine. Only a forged label gets an event. */
export function decideLabel({ pod, isCoveredByCard, isOurs }: LabelOrigin): Plan {
  if (isCoveredByCard) return {};
  if (isOurs) return { patch: [verifiedLabelPatch(pod, null)] };
  const note = `The label ${labels.signatureVerified} was removed, because another client set it and no AgentCard covers this pod. Only the operator sets it, on pods of a workload whose card is verified.`;
  return {
    patch: [verifiedLabelPatch(pod, null)],
    events: [{ type: 'Warning', reason: 'UnvouchedLabelRemoved', action: 'RemoveLabel', note, regarding: pod }],
  };
}

/**
 * Returns triggers for the changes that can orphan a label: a card, workload or ReplicaSet is deleted, a card gets a
 * new target, or an object gets a new owner.
 */
export function labelTriggers(): readonly Trigger[] {
  const owners: readonly Watch[] = [enrolledReplicaSets, ...workloadRows.map((row) => row.watch)];
  return [trigger(agentCards, ofCard), trigger(enrolledPods, ofPod), ...owners.map((watch) => trigger(watch, ofOwner))];
}

/**
 * The engine skips a patch if another watch's stale copy of the pod makes it look redundant. Reconcile again when that
 * watch catches up.
 */
function ofPod({ old, now }: Change): readonly ObjectKey[] {
  const value = now?.metadata.labels?.[labels.signatureVerified];
  if (now === undefined || value === undefined || value === old?.metadata.labels?.[labels.signatureVerified]) return [];
  return [keyOf(now)];
}

function ofOwner({ old, now }: Change, reader: Reader): readonly ObjectKey[] {
  if (old === undefined) return [];
  const isSame = now !== undefined && controllerUid(old)[0] === controllerUid(now)[0];
  const { namespace, uid = '' } = old.metadata;
  return isSame ? [] : reader.list(verifiedPods, { namespace, index: { name: 'owner', value: uid } }).map(keyOf);
}

function ofCard({ old, now }: Change<AgentCard>, reader: Reader): readonly ObjectKey[] {
  const ref = old && targetOf(old);
  if (old === undefined || ref === undefined) return [];
  const next = now && targetOf(now);
  const isSame = next !== undefined && targetIndex(next) === targetIndex(ref);
  if (isSame && now !== undefined && isNotDeleted(old) === isNotDeleted(now)) return [];
  const target = lookUpTarget(reader, old.metadata.namespace ?? '', ref);
  return 'found' in target ? labelledPods(reader, target.found).map(keyOf) : [];
}
