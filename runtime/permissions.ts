/**
 * Collects the RBAC permissions that each feature declares beside its code. The constructs build the operator's roles
 * from this list, and the installed roles are checked against it.
 */

import { managesSpireOperands } from './api/spire-operands.ts';
import type { Permission } from './engine/types.ts';
import { permissions as agentCardPermissions, trustBundlePermissions } from './features/agent-card/permissions.ts';
import { permissions as agentCardSyncPermissions } from './features/agent-card-sync/permissions.ts';
import { permissions as gatedPodPermissions } from './features/agent-runtime/gated-pods/permissions.ts';
import { permissions as agentRuntimePermissions } from './features/agent-runtime/permissions.ts';
import {
  type RegistrationUse,
  permissions as registrationPermissions,
} from './features/client-registration/permissions.ts';
import { injectionPermissions } from './features/injection/permissions.ts';
import { permissions as istioMeshPermissions } from './features/istio-mesh/permissions.ts';
import { permissions as networkPolicyPermissions } from './features/network-policy/permissions.ts';
import { permissions as controlPermissions } from './features/sidecar-stream/permissions.ts';
import {
  eventPermissions as spireEventPermissions,
  permissions as spirePermissions,
} from './features/spire-operand/permissions.ts';
import { permissions as validationPermissions } from './features/validation/permissions.ts';
import { permissions as fleetPermissions } from './fleet/permissions.ts';
import { carrierReadPermissions } from './operator/carried/permissions.ts';
import {
  madeCertificatePermissions,
  mountedCertificatePermissions,
  operatorPermissions as processPermissions,
  removalPermissions,
} from './operator/permissions.ts';

export { carrierWritePermissions } from './operator/carried/permissions.ts';

/** The options of an install that affect which permissions the operator needs. */
export interface Uses {
  readonly deploymentName: string;
  readonly instance: string | undefined;
  readonly makesCertificate: boolean;
  /** The location of the trust bundle. Undefined unless the install verifies card signatures. */
  readonly trustBundle: { readonly namespace: string; readonly name: string } | undefined;
  readonly enforcesNetworkPolicies: boolean;
  readonly registration: RegistrationUse;
  readonly spireOperands: Parameters<typeof managesSpireOperands>[0];
  readonly isNamespaced: boolean;
  readonly enrolsIstioAmbient: boolean;
  readonly servesFleet: boolean;
}

export function permissionsFor(uses: Uses): readonly Permission[] {
  const { trustBundle } = uses;
  return [
    ...processPermissions,
    ...carrierReadPermissions,
    ...removalPermissions(uses.deploymentName),
    ...(uses.makesCertificate ? madeCertificatePermissions : mountedCertificatePermissions)(uses.instance),
    ...agentRuntimePermissions,
    ...gatedPodPermissions,
    ...agentCardPermissions,
    ...(trustBundle ? trustBundlePermissions(trustBundle.namespace, trustBundle.name) : []),
    ...agentCardSyncPermissions,
    ...(uses.enforcesNetworkPolicies ? networkPolicyPermissions : []),
    ...registrationPermissions(uses.registration),
    ...spireOperandPermissions(uses),
    ...(uses.enrolsIstioAmbient ? istioMeshPermissions : []),
    ...validationPermissions,
    ...injectionPermissions,
    ...controlPermissions,
    ...(uses.servesFleet ? fleetPermissions : []),
  ];
}

function spireOperandPermissions({ spireOperands, isNamespaced }: Uses): readonly Permission[] {
  if (!managesSpireOperands(spireOperands, isNamespaced)) return [];
  return isNamespaced ? [...spirePermissions, ...spireEventPermissions] : spirePermissions;
}
