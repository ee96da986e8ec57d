/**
 * The Kubernetes events of the SPIRE operand controller. The operands are cluster-scoped, so their events are stored in
 * the namespace `default`.
 */

import type { KubeEvent } from '../../engine/types.ts';
import { type Operand, operandKinds, operandName, type Role } from './kinds.ts';

export const eventTypes = {
  Created: 'Normal',
  Updated: 'Normal',
  OperandDiffers: 'Warning',
  OperandTaken: 'Warning',
  TrustDomainDiffers: 'Warning',
  OperandNotCreated: 'Warning',
  OperandConfigInvalid: 'Warning',
  OperandUnsupported: 'Warning',
} as const;

export type OperandReason = keyof typeof eventTypes;

/** `predicate` completes a sentence that begins with the object's kind and name. */
export function operandEvent(
  reason: OperandReason,
  role: Role,
  live: Operand | undefined,
  predicate: string,
): KubeEvent {
  const kind = operandKinds[role];
  return {
    type: eventTypes[reason],
    reason,
    action: 'ManageSpireOperands',
    note: `${kind.kind} ${operandName} ${predicate}`,
    regarding: { kind, name: operandName, uid: live?.metadata.uid },
  };
}
