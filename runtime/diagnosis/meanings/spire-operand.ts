/** When each event about a SPIRE operand is written, and what to do. */

import type { OperandReason } from '../../features/spire-operand/events.ts';
import type { Meanings } from './meanings.ts';

export const spireOperandMeanings: Meanings<OperandReason> = {
  Created: 'it was missing, and the operator created it',
  Updated: 'the operator adopted it, or set the fields that the message names',
  OperandDiffers:
    'the operator adopted it and keeps the values that it already had; to let the operator manage a field, remove it from the annotation `rossoctl.io/left-alone`',
  OperandTaken:
    'another tool or install manages it; remove the label or annotation that the message names to hand it over',
  TrustDomainDiffers:
    'the trust domain of the parent object, which is immutable, differs from the platform’s; set `spiffe.trustDomain` to the parent’s',
  OperandNotCreated:
    'the parent object was deleted while the operator ran, or another SPIRE installation owns the CSI driver; if that is intended, set `spireOperands: false`',
  OperandConfigInvalid:
    'the platform’s configuration is invalid, so no operand is written; correct what the message names',
  OperandUnsupported:
    'the parent’s CRD has no `spec.trustDomain`; install Zero Trust Workload Identity Manager 1.0 or later',
};
