/** The permissions that the operator needs to apply the resources that the manifests deliver in a ConfigMap. */

import { apiGroup, configMaps } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

const { carried, carriedResults } = configMaps;

/** Every install gets these, because the operator has to look for the ConfigMap to know whether it exists. */
export const carrierReadPermissions: readonly Permission[] = [
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    resourceNames: [carried.name, carriedResults.name],
    scope: 'own',
    why: 'Manifests that install the platform together with agents bring their AgentRuntimes in a ConfigMap.',
  },
];

/** An install gets these only if its manifests contain carried resources. */
export const carrierWritePermissions: readonly Permission[] = [
  {
    apiGroup,
    resources: ['agentruntimes', 'agentcards'],
    verbs: ['create', 'patch'],
    scope: 'watched',
    why: `The resources in the ConfigMap ${carried.name} are applied, because kubectl cannot apply them together with their definitions.`,
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['create', 'patch'],
    resourceNames: [carriedResults.name],
    scope: 'own',
    why: 'The operator records in this ConfigMap which of the carried resources were applied and which were refused.',
  },
];
