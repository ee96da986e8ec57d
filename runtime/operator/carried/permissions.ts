/** What the API server must allow the operator for resources that travel in a ConfigMap, and why. */

import { apiGroup, configMaps } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

const { carried, carriedResults } = configMaps;

/** For every install, since the operator cannot know otherwise whether there are such resources. */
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

/** Only for an install whose manifests have such resources. */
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
    why: 'Which of those resources were applied, and which were refused.',
  },
];
