/** Every permission of the operator: the sum of what each feature declares beside its code. */

import { permissions as agentCardPermissions, trustBundlePermissions } from '../../runtime/agent-card/permissions.ts';
import { permissions as agentCardSyncPermissions } from '../../runtime/agent-card-sync/permissions.ts';
import { permissions as agentRuntimePermissions } from '../../runtime/agent-runtime/permissions.ts';
import { install } from '../../runtime/api/names.ts';
import { managesSpireOperands } from '../../runtime/api/spire-operands.ts';
import { authBridgePermissions } from '../../runtime/authbridge/permissions.ts';
import { permissions as controlPermissions } from '../../runtime/control/permissions.ts';
import type { Permission } from '../../runtime/engine/types.ts';
import { permissions as istioMeshPermissions } from '../../runtime/istio-mesh/permissions.ts';
import { permissions as networkPolicyPermissions } from '../../runtime/network-policy/permissions.ts';
import {
  madeCertificatePermissions,
  mountedCertificatePermissions,
  operatorPermissions as processPermissions,
  removalPermissions,
} from '../../runtime/operator/permissions.ts';
import {
  eventPermissions as spireEventPermissions,
  permissions as spirePermissions,
} from '../../runtime/spire-operand/permissions.ts';
import { permissions as validationPermissions } from '../../runtime/validation/permissions.ts';
import type { AgentPlatformProps } from '../agent-platform-props.ts';
import { oauthClientPermissions } from './oauth-clients.ts';
import { trustBundleOf } from './verification.ts';

/** Access to the certificate Secret, the trust bundle and NetworkPolicies is granted only if the install uses them. */
export function allPermissions(props: Partial<AgentPlatformProps>): readonly Permission[] {
  const { deploymentName = install.deployment, instance, certificates = 'self-managed', verification = {} } = props;
  const trustBundle = trustBundleOf(verification);
  return [
    ...processPermissions,
    ...removalPermissions(deploymentName),
    ...(certificates === 'self-managed' ? madeCertificatePermissions : mountedCertificatePermissions)(instance),
    ...agentRuntimePermissions,
    ...agentCardPermissions,
    ...(verification.requireSignature ? trustBundlePermissions(trustBundle.namespace, trustBundle.name) : []),
    ...agentCardSyncPermissions,
    ...(props.networkPolicies?.enforce ? networkPolicyPermissions : []),
    ...oauthClientPermissions(props),
    ...spireOperandPermissions(props),
    ...(props.istioAmbient ? istioMeshPermissions : []),
    ...validationPermissions,
    ...authBridgePermissions,
    ...controlPermissions,
  ];
}

function spireOperandPermissions({ spireOperands, watch }: Partial<AgentPlatformProps>): readonly Permission[] {
  const isNamespaced = watch?.kind === 'namespaced';
  if (!managesSpireOperands(spireOperands, isNamespaced)) return [];
  return isNamespaced ? [...spirePermissions, ...spireEventPermissions] : spirePermissions;
}
