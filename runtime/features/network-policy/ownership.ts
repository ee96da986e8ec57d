/** Tells our NetworkPolicies from a user's by `managedFields`, and finds the AgentCard that controls one. */

import { kinds } from '../../api/kinds.ts';
import type { NetworkPolicy } from '../../api/kubernetes.ts';
import { apiGroup, fieldManagers, labels, managedBy, policyType } from '../../api/names.ts';
import { groupOf } from '../../api/target-ref.ts';
import type { ManagedFields, OwnerReference } from '../../engine/types.ts';

export function controllingCard({ metadata }: NetworkPolicy): OwnerReference | undefined {
  return metadata.ownerReferences?.find(
    ({ apiVersion, kind, controller }) =>
      controller === true && kind === kinds.agentCard.kind && groupOf(apiVersion) === apiGroup,
  );
}

/** Whether it has a controller reference that our apply would not replace. */
export function isControlledByOther(policy: NetworkPolicy, cardUid: string | undefined): boolean {
  const controller = policy.metadata.ownerReferences?.find((owner) => owner.controller === true);
  if (controller === undefined || controller.uid === cardUid) return false;
  return controllingCard(policy) === undefined || !isOurs(policy);
}

/** Whether an operator created it, for a card or for outliving pods. Only `managedFields` count; labels prove nothing. */
export function isMadeByOperator({ metadata }: NetworkPolicy): boolean {
  return metadata.managedFields?.some(({ manager = '' }) => makers.includes(manager)) === true;
}

/** The second makes the policies of pods that outlive their workload. */
const makers: readonly string[] = [fieldManagers.networkPolicy, fieldManagers.agentCard];

/** Our entry in `managedFields`. It remains while one field is as we applied it, so it survives a patch of spec, owners and labels. */
export const ourEntry: ManagedFields = Object.freeze({ manager: fieldManagers.networkPolicy, operation: 'Apply' });

/** Only `managedFields` count: any user can give a policy our labels and a card as its owner. */
export function isOurs({ metadata: { managedFields = [] } }: NetworkPolicy): boolean {
  return managedFields.some(
    ({ manager, operation }) => manager === ourEntry.manager && operation === ourEntry.operation,
  );
}

/** It has our labels but not our field manager: it was restored, copied, or its `managedFields` were cleared. */
export function isUnrecorded(policy: NetworkPolicy): boolean {
  const { [labels.managedBy]: by, [labels.policyType]: type } = policy.metadata.labels ?? {};
  return !isOurs(policy) && by === managedBy && type === policyType;
}
