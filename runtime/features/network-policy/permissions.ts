/** Lists the RBAC rules that the network policy controller needs, each with its reason. */

import { targetResources } from '../../api/kinds.ts';
import { apiGroup, configMaps } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

const watched = { verbs: ['list', 'watch'], scope: 'watched' } as const;

export const permissions: readonly Permission[] = [
  {
    ...watched,
    apiGroup,
    resources: ['agentcards'],
    why: 'Each network policy follows the verdict on an AgentCard.',
  },
  {
    apiGroup,
    resources: ['agentcards/status'],
    verbs: ['patch'],
    scope: 'watched',
    why: 'The condition NetworkPolicyReady reports whether an agent’s network is open or closed, or why no policy is enforced.',
  },
  {
    apiGroup: 'networking.k8s.io',
    resources: ['networkpolicies'],
    verbs: ['list', 'watch', 'create', 'patch', 'delete'],
    scope: 'watched',
    why: 'One NetworkPolicy per workload with an AgentCard, and one for pods that outlive their workload. Other policies are never written.',
  },
  ...targetResources().map(
    (targets): Permission => ({
      ...targets,
      ...watched,
      why: 'A policy selects the pods that the workload itself selects.',
    }),
  ),
  {
    apiGroup: '',
    resources: ['pods'],
    verbs: ['list'],
    scope: 'watched',
    why: 'Pods that outlive their workload stay closed until the last of them has ended.',
  },
  {
    ...watched,
    apiGroup: '',
    resources: ['configmaps'],
    why: 'Namespace defaults: the ConfigMap labelled rossoctl.io/defaults may have any name.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    resourceNames: [configMaps.platform.name, configMaps.gates.name],
    scope: 'own',
    why: 'The platform configuration lists the peers that may reach verified agents, and says where DNS runs.',
  },
  {
    apiGroup: '',
    resources: ['namespaces'],
    verbs: ['list', 'watch'],
    scope: 'cluster',
    why: 'Nothing can be created in a namespace that is being deleted.',
  },
  {
    apiGroup: 'events.k8s.io',
    resources: ['events'],
    verbs: ['create', 'patch'],
    scope: 'watched',
    why: 'One event when an agent’s network opens, closes, or cannot be enforced.',
  },
];
