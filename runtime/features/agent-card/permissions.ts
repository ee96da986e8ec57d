/** Lists the RBAC rules that the AgentCard controller needs, each with its reason. */

import { targetResources } from '../../api/kinds.ts';
import { apiGroup, configMaps } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

const read = ['get', 'list', 'watch'] as const;

export const permissions: readonly Permission[] = [
  {
    apiGroup,
    resources: ['agentcards'],
    verbs: [...read, 'patch'],
    scope: 'watched',
    why: 'It reconciles AgentCards, and uses patch to set and remove the finalizer rossoctl.io/cleanup.',
  },
  {
    apiGroup,
    resources: ['agentcards/status'],
    verbs: ['patch'],
    scope: 'watched',
    why: 'The status holds the fetched card, the verdict on its signature, and the conditions.',
  },
  {
    apiGroup,
    resources: ['agentruntimes'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'The status of a card names the AgentRuntime of a target that is not an agent.',
  },
  ...targetResources().map(
    (targets): Permission => ({
      ...targets,
      verbs: ['list', 'watch', 'patch'],
      scope: 'watched',
      why: 'It fetches the cards of these workloads, and uses patch to set and remove the label agent.rossoctl.dev/signature-verified on their metadata.',
    }),
  ),
  {
    apiGroup: 'apps',
    resources: ['replicasets'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'A pod of a Deployment is found through its ReplicaSet.',
  },
  {
    apiGroup: '',
    resources: ['pods'],
    verbs: ['list', 'watch', 'patch'],
    scope: 'watched',
    why: 'The card is fetched from ready pods; patch sets and removes the label agent.rossoctl.dev/signature-verified on them.',
  },
  {
    apiGroup: '',
    resources: ['services'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'The card is fetched through a Service that selects the workload’s pods.',
  },
  {
    apiGroup: 'discovery.k8s.io',
    resources: ['endpointslices'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'EndpointSlices give the addresses and ports of the pods behind a headless Service.',
  },
  {
    apiGroup: 'networking.k8s.io',
    resources: ['networkpolicies'],
    verbs: ['list'],
    scope: 'watched',
    why: 'If an agent does not answer, the status names the NetworkPolicies that may block the operator.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'Namespace defaults may name the trust domain; the ConfigMap labelled rossoctl.io/defaults may have any name.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    resourceNames: [configMaps.platform.name, configMaps.gates.name],
    scope: 'own',
    why: 'The platform configuration names the trust domain.',
  },
  {
    apiGroup: 'events.k8s.io',
    resources: ['events'],
    verbs: ['create', 'patch'],
    scope: 'watched',
    why: 'Events report changes to a card and its conditions.',
  },
];

/**
 * Returns the rule for reading the ConfigMap that holds the trust bundle. It is needed only if signatures are verified.
 */
export function trustBundlePermissions(namespace: string, name: string): readonly Permission[] {
  return [
    {
      apiGroup: '',
      resources: ['configmaps'],
      verbs: ['list', 'watch'],
      resourceNames: [name],
      scope: { namespace },
      why: 'The trust bundle against which signatures of agent cards are verified.',
    },
  ];
}
