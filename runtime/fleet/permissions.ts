/**
 * The permissions that the operator needs for the fleet page, beyond those for enrolment, and the RBAC rules that its
 * viewers need.
 */

import { fleet } from '../api/fleet-access.ts';
import { kinds } from '../api/kinds.ts';
import { apiGroup } from '../api/names.ts';
import type { Permission } from '../engine/types.ts';

export const permissions: readonly Permission[] = Object.freeze([
  {
    apiGroup: 'authentication.k8s.io',
    resources: ['tokenreviews'],
    verbs: ['create'],
    scope: 'cluster',
    why: 'A viewer of the fleet page proves with a token which account it uses.',
  },
  {
    apiGroup: 'authorization.k8s.io',
    resources: ['subjectaccessreviews'],
    verbs: ['create'],
    scope: 'cluster',
    why: 'The fleet page shows an account only what RBAC lets it read. A review stores nothing.',
  },
  {
    apiGroup: 'networking.k8s.io',
    resources: ['networkpolicies'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'The fleet page names a NetworkPolicy that keeps an agent’s callers out, as rossoctl status does.',
  },
]);

/** Lets a viewer see the users, paths and request ids of refused calls. */
export const activityRule = {
  apiGroups: [apiGroup],
  resources: [`${kinds.agentRuntime.plural}/${fleet.activity}`],
  verbs: ['get'],
} as const;

/** The rules of a viewer account. */
export const viewerRules = [
  { apiGroups: [apiGroup], resources: [kinds.agentRuntime.plural], verbs: ['list'] },
  activityRule,
] as const;
