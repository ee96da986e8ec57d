/** Works out which permissions the operator needs from the props of `AgentPlatform`. */

import { install } from '../../runtime/api/names.ts';
import type { Permission } from '../../runtime/engine/types.ts';
import { permissionsFor } from '../../runtime/permissions.ts';
import type { AgentPlatformProps } from '../agent-platform-props.ts';
import { registrationUse } from './oauth-clients.ts';
import { trustBundleOf } from './verification.ts';

/** The permissions of an optional feature are included only if the install uses that feature. */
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
