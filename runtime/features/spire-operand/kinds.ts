/**
 * The five custom resources (operands) from which OpenShift's Zero Trust Workload Identity Manager installs SPIRE. A
 * cluster has one object of each kind.
 */

import type { JsonRecord } from '../../encoding/json.ts';
import type { Kind, KubeObject } from '../../engine/types.ts';

export interface Operand extends KubeObject {
  readonly spec?: JsonRecord;
}

export const operandGroup = 'operator.openshift.io';
export const operandVersion = 'v1alpha1';
/** The only name that the CRDs allow. */
export const operandName = 'cluster';

function kindOf(kind: string): Kind<Operand> {
  const apiVersion = `${operandGroup}/${operandVersion}`;
  return Object.freeze({ apiVersion, kind, plural: `${kind.toLowerCase()}s`, namespaced: false });
}

/**
 * The kinds by role, in the order in which they are created. The children inherit the trust domain and cluster name
 * from the parent.
 */
export const operandKinds = {
  parent: kindOf('ZeroTrustWorkloadIdentityManager'),
  driver: kindOf('SpiffeCSIDriver'),
  server: kindOf('SpireServer'),
  agent: kindOf('SpireAgent'),
  provider: kindOf('SpireOIDCDiscoveryProvider'),
} as const;

export type Role = keyof typeof operandKinds;

export const roles = Object.keys(operandKinds) as readonly Role[];

export function byRole<T>(valueOf: (role: Role) => T): Readonly<Record<Role, T>> {
  return Object.fromEntries(roles.map((role) => [role, valueOf(role)])) as Record<Role, T>;
}

export const definitionName = (role: Role): string => `${operandKinds[role].plural}.${operandGroup}`;
