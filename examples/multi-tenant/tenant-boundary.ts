/**
 * Adds admission policies for the limits that RBAC cannot express. A tenant's developers may write ConfigMaps,
 * AgentRuntimes and pods, but they may not choose their agents' identity or access the node.
 */

import { Construct } from 'constructs';
import { Boundary, type BoundaryProps } from './boundary.ts';
import { podBoundaries, type TenantPodsProps } from './tenant-pods.ts';

/** The tenants' namespaces, their operator, and the limits on their pods. */
export interface TenantBoundaryProps extends TenantPodsProps {
  /** Namespaces of all tenants. */
  readonly namespaces: readonly string[];
  /** The platform's operator. */
  readonly operator: { readonly namespace: string; readonly serviceAccountName: string };
}

const hasDefaultsLabel = (object: string) =>
  `${object} != null && "rossoctl.io/defaults" in dyn(${object}).?metadata.?labels.orValue({})`;
/** Reads the name from the object, because `request.name` is empty for a `deletecollection` request. */
const isNamed = (name: string) => `(object != null ? object : oldObject).metadata.name == "${name}"`;

/** Exempts administrators, the platform's deployer, and the namespace controller when it empties a deleted namespace. */
const mayDeleteNamespace =
  'authorizer.group("").resource("namespaces").name(request.namespace).check("delete").allowed()';

const identityBoundaries = ({ operator }: TenantBoundaryProps): readonly BoundaryProps[] => [
  {
    // Kubernetes' `edit` lets developers write every ConfigMap; the label alone makes one the namespace's defaults.
    name: 'tenant-defaults',
    subjects: [{ apiGroup: '', apiVersion: 'v1', resources: ['configmaps'] }],
    operations: ['CREATE', 'UPDATE', 'DELETE'],
    when: `(${hasDefaultsLabel('object')}) || (${hasDefaultsLabel('oldObject')})`,
    rules: [
      [
        mayDeleteNamespace,
        'ConfigMaps labelled rossoctl.io/defaults are the platform team’s in a tenant’s namespace: ask them, or leave the label out',
      ],
    ],
  },
  {
    // The injected sidecars read their settings from it, so writing it would override the defaults.
    name: 'tenant-settings',
    subjects: [{ apiGroup: '', apiVersion: 'v1', resources: ['configmaps'] }],
    operations: ['CREATE', 'UPDATE', 'DELETE'],
    when: isNamed('rossoctl-authbridge-config'),
    rules: [
      [
        `request.userInfo.username == "system:serviceaccount:${operator.namespace}:${operator.serviceAccountName}" || ${mayDeleteNamespace}`,
        'the ConfigMap rossoctl-authbridge-config is the operator’s: it holds the settings of the injected sidecars; choose another name',
      ],
    ],
  },
  {
    // An AgentRuntime overrides its namespace's defaults.
    name: 'tenant-identity',
    subjects: [{ apiGroup: 'agent.rossoctl.dev', apiVersion: 'v1alpha1', resources: ['agentruntimes'] }],
    operations: ['CREATE', 'UPDATE'],
    // Objects that predate the policy can still be labelled and have their finalizers removed.
    when: 'oldObject == null || object.spec != oldObject.spec',
    rules: [
      [
        '!object.spec.?identity.?spiffe.hasValue()',
        'spec.identity.spiffe: a tenant’s trust domain is the platform team’s choice: leave it out',
      ],
      [
        '!object.spec.?identity.?clientRegistration.hasValue()',
        'spec.identity.clientRegistration: where a tenant’s agents are registered is the platform team’s choice: leave it out',
      ],
    ],
  },
];

/** Five ValidatingAdmissionPolicies over the namespaces of all tenants. */
export class TenantBoundary extends Construct {
  constructor(scope: Construct, id: string, props: TenantBoundaryProps) {
    super(scope, id);
    for (const boundary of [...identityBoundaries(props), ...podBoundaries(props)]) {
      new Boundary(this, props.namespaces, boundary);
    }
  }
}
