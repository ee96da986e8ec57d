/**
 * Creates a Role or ClusterRole from a list of permissions and binds it to the operator's ServiceAccount. An annotation
 * on the role gives the reason for each permission.
 */

import type { Construct } from 'constructs';
import type { Permission } from '../../runtime/engine/types.ts';
import { platformObject } from './platform-objects.ts';
import { policyRules, reasons } from './policy-rules.ts';

export interface BoundRole {
  readonly name: string;
  /** Without a namespace the role is cluster-wide. */
  readonly namespace: string | undefined;
  readonly component: string;
  readonly permissions: readonly Permission[];
  readonly account: { readonly name: string; readonly namespace: string };
}

const rbac = 'rbac.authorization.k8s.io';

/** Adds the constructs `ID-role` and `ID-binding`. */
export function addBoundRole(scope: Construct, id: string, role: BoundRole): void {
  const { name, namespace, component, permissions, account } = role;
  const kind = namespace === undefined ? 'ClusterRole' : 'Role';
  const common = { apiVersion: `${rbac}/v1`, namespace, component };
  platformObject(scope, `${id}-role`, {
    ...common,
    kind,
    name,
    annotations: { 'rossoctl.io/why': reasons(permissions) },
    content: { rules: policyRules(permissions) },
  });
  platformObject(scope, `${id}-binding`, {
    ...common,
    kind: `${kind}Binding`,
    name: `${name}binding`,
    content: { roleRef: { apiGroup: rbac, kind, name }, subjects: [{ kind: 'ServiceAccount', ...account }] },
  });
}
