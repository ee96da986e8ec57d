/**
 * Tells the operator's NetworkPolicies from a user's by their `managedFields`, and finds the AgentCard that controls a
 * policy.
 */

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

/** Returns whether the policy has a controller reference that our apply would not replace. */
export function isControlledByOther(policy: NetworkPolicy, cardUid: string | undefined): boolean {
  const controller = policy.metadata.ownerReferences?.find((owner) => owner.controller === true);
  if (controller === undefined || controller.uid === cardUid) return false;
  return controllingCard(policy) === undefined || !isOurs(policy);
}

/**
 * Returns whether an operator created the policy, either for a card or for pods that outlive their workload. Labels can
 * be forged, so only `managedFields` are checked.
 */
export function isMadeByOperator({ metadata }: NetworkPolicy): boolean {
  return metadata.managedFields?.some(({ manager = '' }) => operatorManagers.includes(manager)) === true;
}

/**
 * The AgentCard controller's manager is listed because it creates the policies for pods that outlive their workload.
 */
const operatorManagers: readonly string[] = [fieldManagers.networkPolicy, fieldManagers.agentCard];

/**
 * Our entry in `managedFields`. The API server keeps it while at least one field is as we applied it, so it survives a
 * patch of the spec, the owners and the labels.
 */
export const ourEntry: ManagedFields = Object.freeze({ manager: fieldManagers.networkPolicy, operation: 'Apply' });

/**
 * Returns whether this controller applied the policy. Only `managedFields` are checked, because any user can give a
 * policy our labels and make a card its owner.
 */
export function isOurs({ metadata: { managedFields = [] } }: NetworkPolicy): boolean {
  return managedFields.some(
    ({ manager, operation }) => manager === ourEntry.manager && operation === ourEntry.operation,
  );
}

/**
 * Returns whether the policy has our labels but not our field manager. That happens when it is restored or copied, or
 * when its `managedFields` are cleared.
 */
export function isUnrecorded(policy: NetworkPolicy): boolean {
  const { [labels.managedBy]: by, [labels.policyType]: type } = policy.metadata.labels ?? {};
  return !isOurs(policy) && by === managedBy && type === policyType;
}
