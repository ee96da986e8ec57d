/**
 * The RBAC permissions that the Istio mesh controller needs, in addition to the watches of the AgentRuntime controller.
 */

import { policies } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

export const permissions: readonly Permission[] = Object.freeze([
  {
    apiGroup: '',
    resources: ['namespaces'],
    verbs: ['get', 'patch'],
    // A Role applies to the Namespace object of its own namespace, and to no other.
    scope: 'watched',
    why: `Namespaces with an AgentRuntime get the labels of Istio’s ambient mode. The admission policy ${policies.operatorLimits} refuses any other change.`,
  },
]);
