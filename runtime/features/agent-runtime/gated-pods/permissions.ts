/** What the API server must allow the controller of gated pods, and why. */

import { policies, protectionGate } from '../../../api/names.ts';
import type { Permission } from '../../../engine/types.ts';

export const permissions: readonly Permission[] = [
  {
    apiGroup: '',
    resources: ['pods'],
    verbs: ['delete'],
    scope: 'watched',
    why: `A pod that was created before its workload was enrolled waits at the scheduling gate ${protectionGate} and is replaced. The admission policy ${policies.dryRunOnly} refuses any other deletion.`,
  },
  {
    apiGroup: '',
    resources: ['pods'],
    verbs: ['patch'],
    scope: 'watched',
    why: 'The scheduling gate is removed from a pod that is meant to run without sidecars.',
  },
  {
    apiGroup: 'batch',
    resources: ['jobs/status'],
    verbs: ['patch'],
    scope: 'watched',
    why: 'A Job whose pods all wait at the scheduling gate is suspended and loses its start time, so that its template can be enrolled.',
  },
];
