/** The RBAC permissions that the validating webhooks need. */

import { targetResources } from '../../api/kinds.ts';
import { apiGroup } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

export const permissions: readonly Permission[] = [
  {
    apiGroup,
    resources: ['agentruntimes'],
    verbs: ['list'],
    scope: 'watched',
    why: 'Each new AgentRuntime is compared with those that exist at that moment, so that a workload never has two.',
  },
  {
    apiGroup,
    resources: ['agentcards'],
    verbs: ['list'],
    scope: 'watched',
    why: 'Each new AgentCard is compared with those that exist at that moment, so that a workload never has two made by hand.',
  },
  ...targetResources(({ kind }) => kind !== 'Job').map(
    (targets): Permission => ({
      ...targets,
      verbs: ['get'],
      scope: 'watched',
      why: 'Warnings about a deleted AgentRuntime, and about a workload that would not be protected, depend on the workload.',
    }),
  ),
];
