/**
 * The RBAC permissions that the SPIRE operand controller needs, with the reason for each. It also reads the
 * configuration and the CSIDriver, which the permissions of other features cover.
 */

import type { Permission } from '../../engine/types.ts';
import { definitionName, operandGroup, operandKinds, operandName, roles } from './kinds.ts';

const resources = roles.map((role) => operandKinds[role].plural);
const operands = { apiGroup: operandGroup, resources, scope: 'cluster' } as const;

export const permissions: readonly Permission[] = [
  {
    apiGroup: 'apiextensions.k8s.io',
    resources: ['customresourcedefinitions'],
    verbs: ['list', 'watch'],
    resourceNames: roles.map(definitionName),
    scope: 'cluster',
    why: 'SPIRE is set up from the moment OpenShift’s Zero Trust Workload Identity Manager is installed.',
  },
  {
    ...operands,
    verbs: ['create'],
    why: 'A missing SPIRE operand is created. Its CRD allows one object, called cluster.',
  },
  {
    ...operands,
    verbs: ['list', 'watch', 'patch'],
    resourceNames: [operandName],
    why: 'Changes to the fields that the operator keeps are put back. No operand is ever deleted.',
  },
  {
    ...operands,
    resources: [operandKinds.parent.plural],
    verbs: ['get'],
    resourceNames: [operandName],
    why: 'A child is not created again when it was deleted with its parent.',
  },
];

/** For namespaced mode, which grants events only in the watched namespaces. */
export const eventPermissions: readonly Permission[] = [
  {
    apiGroup: 'events.k8s.io',
    resources: ['events'],
    verbs: ['create', 'patch'],
    scope: { namespace: 'default' },
    why: 'Events about the SPIRE operands, which are cluster-scoped, are stored in this namespace.',
  },
];
