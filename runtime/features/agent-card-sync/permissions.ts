/** Lists the RBAC rules that the discovery of agents needs, each with its reason. */

import { apiGroup } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

export const permissions: readonly Permission[] = [
  {
    apiGroup,
    resources: ['agentcards'],
    verbs: ['list', 'watch', 'create'],
    scope: 'watched',
    why: 'An enrolled Deployment or StatefulSet with a protocol label gets an AgentCard, unless it has one.',
  },
  {
    apiGroup,
    resources: ['agentcards'],
    verbs: ['get', 'patch', 'delete'],
    scope: 'watched',
    why: 'A generated AgentCard gets its workload as owner. It is deleted if a hand-made one exists, after a read of its field managers.',
  },
  {
    apiGroup: 'apps',
    resources: ['deployments', 'statefulsets'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'It generates AgentCards for these workloads.',
  },
  {
    apiGroup: '',
    resources: ['namespaces'],
    verbs: ['list', 'watch'],
    scope: 'cluster',
    why: 'Nothing is created in a namespace that is being deleted.',
  },
  {
    apiGroup: 'events.k8s.io',
    resources: ['events'],
    verbs: ['create', 'patch'],
    scope: 'watched',
    why: 'An event on the workload reports that its generated card was deleted or cannot be created.',
  },
];
