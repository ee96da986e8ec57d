/** When each event about a SPIRE operand is written, and what to do. */

import type { OperandReason } from '../../features/spire-operand/events.ts';
import type { Meanings } from './meanings.ts';

export const spireOperandMeanings: Meanings<OperandReason> = {
  Created: 'it was missing, and the operator created it',
  Updated: 'the operator adopted it, or set the fields that the message names',
  OperandDiffers:
    'it was adopted with values of its own, which stay; remove a field from its annotation `rossoctl.io/left-alone` to hand it over',
  OperandTaken:
    'another tool or install manages it; remove the label or annotation that the message names to hand it over',
  TrustDomainDiffers:
    'the parent’s trust domain, which is immutable, is not the platform’s; set `spiffe.trustDomain` to it',
  OperandNotCreated:
    'the parent was deleted while the operator ran, or another SPIRE has the CSI driver; set `spireOperands: false` if that is meant to last',
  OperandConfigInvalid:
    'the platform’s configuration is invalid, so no operand is written; correct what the message names',
  OperandUnsupported:
    'the parent’s CRD has no `spec.trustDomain`; install Zero Trust Workload Identity Manager 1.0 or later',
};
