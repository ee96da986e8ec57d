/** Decides the next write to the SPIRE operands, and reports anything that prevents the operator from managing them. */

import { spiffeCsiDriver } from '../../config/injection/components.ts';
import type { KubeEvent, Plan } from '../../engine/types.ts';
import { type OperandReason, operandEvent } from './events.ts';
import { type Operand, type Role, roles } from './kinds.ts';
import type { Observed, Operands } from './observed.ts';
import { otherManager } from './ownership.ts';
import { configuredSpecs, configuredTrustDomain, copiedValues, immutableFields } from './specs.ts';
import { correction, creation } from './write.ts';

export interface Decision {
  /**
   * Contains at most one write. The watch event for that write triggers the next reconcile. This way no child is
   * written before the parent is known to be managed by this install, and a failed write cannot lose the event of
   * another write.
   */
  readonly plan: Plan;
  /** Problems that last until an administrator acts. Every reconcile returns them again. */
  readonly warnings: readonly KubeEvent[];
}

const unsupported =
  'is not managed: its CRD has no spec.trustDomain in v1alpha1. Install Zero Trust Workload Identity Manager 1.0 or later.';
const deleted =
  'was deleted, and is created again when the operator next starts. To prevent that, set spireOperands: false.';
const otherSpire = `is not created: the CSIDriver ${spiffeCsiDriver} exists, so another SPIRE serves this cluster. Set spireOperands: false, or remove that SPIRE.`;

export function decide(observed: Observed): Decision {
  const { definition, live, layers } = observed;
  const blocked = (reason: OperandReason, predicate: string): Decision => ({
    plan: {},
    warnings: [operandEvent(reason, 'parent', live?.parent, predicate)],
  });
  if (definition.facts?.hasTrustDomain !== true) return blocked('OperandUnsupported', unsupported);
  if (live === undefined) return { plan: {}, warnings: [] };
  const { parent } = live;
  if (parent === undefined ? observed.hadParent : isDeleting(parent)) return blocked('OperandNotCreated', deleted);
  if (parent === undefined && observed.hasCsiDriver) return blocked('OperandNotCreated', otherSpire);
  const taken = takenEvents('parent', parent, observed);
  if (taken.length > 0) return { plan: {}, warnings: taken };
  const [problem] = layers.problems;
  if (problem !== undefined) {
    return blocked(
      'OperandConfigInvalid',
      `and its children are not written until this is corrected: ${problem.message}`,
    );
  }
  return {
    plan: nextWrite(observed, live),
    warnings: [
      ...trustDomainEvents(parent, observed),
      ...roles.flatMap((role) => takenEvents(role, live[role], observed)),
    ],
  };
}

const isDeleting = ({ metadata }: Operand) => metadata.deletionTimestamp !== undefined;

function takenEvents(role: Role, object: Operand | undefined, { operatorNamespace }: Observed): readonly KubeEvent[] {
  const other = object && otherManager(object, operatorNamespace);
  if (other === undefined) return [];
  const which = role === 'parent' ? 'it and its children' : 'it';
  const note = `is managed by ${other}, so the operator in namespace ${operatorNamespace} leaves ${which} alone. To hand it over, remove that label or annotation.`;
  return [operandEvent('OperandTaken', role, object, note)];
}

function nextWrite(observed: Observed, live: Operands): Plan {
  const { operatorNamespace } = observed;
  const specs = configuredSpecs(observed, live);
  const writes = roles.map((role) => {
    const spec = { ...specs[role], ...copiedValues(role, live, operatorNamespace) };
    const wanted = { role, spec, configured: specs[role], immutable: immutableFields(observed), operatorNamespace };
    const object = live[role];
    if (object === undefined) return creation(wanted);
    const isFree = !isDeleting(object) && otherManager(object, operatorNamespace) === undefined;
    return isFree ? correction(wanted, object) : undefined;
  });
  return writes.find((write) => write !== undefined) ?? {};
}

function trustDomainEvents(parent: Operand | undefined, observed: Observed): readonly KubeEvent[] {
  const [actual, configured] = [parent?.spec?.['trustDomain'], configuredTrustDomain(observed)];
  if (typeof actual !== 'string' || actual === configured) return [];
  const note = `has the trust domain ${actual}, which cannot be changed, but the platform expects ${configured}. Set spiffe.trustDomain: ${actual}.`;
  return [operandEvent('TrustDomainDiffers', 'parent', parent, note)];
}
