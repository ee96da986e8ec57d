/** The permissions of the operator that these props install. */

import { install } from '../../runtime/api/names.ts';
import type { Permission } from '../../runtime/engine/types.ts';
import { permissionsFor } from '../../runtime/permissions.ts';
import type { AgentPlatformProps } from '../agent-platform-props.ts';
import { registrationUse } from './oauth-clients.ts';
import { trustBundleOf } from './verification.ts';

/** The rights of an optional feature are granted only if the install uses it. */
export function allPermissions(props: Partial<AgentPlatformProps>): readonly Permission[] {
  const { deploymentName = install.deployment, instance, certificates = 'self-managed', verification = {} } = props;
  return permissionsFor({
    deploymentName,
    instance,
    makesCertificate: certificates === 'self-managed',
    trustBundle: verification.requireSignature ? trustBundleOf(verification) : undefined,
    enforcesNetworkPolicies: props.networkPolicies?.enforce === true,
    registration: registrationUse(props),
    spireOperands: props.spireOperands,
    isNamespaced: props.watch?.kind === 'namespaced',
    enrolsIstioAmbient: props.istioAmbient === true,
    servesFleet: props.fleet !== false,
  });
}
