/**
 * The RBAC rules that the stream to the sidecars needs. It reads everything else through the watches of the
 * agent-runtime feature.
 */

import type { Permission } from '../../engine/types.ts';

export const permissions: readonly Permission[] = Object.freeze([
  {
    apiGroup: 'authentication.k8s.io',
    resources: ['tokenreviews'],
    verbs: ['create'],
    scope: 'cluster',
    why: 'A sidecar proves with a token which pod it is, and gets the settings of that pod alone. A review stores nothing.',
  },
]);
