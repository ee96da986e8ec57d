/** The RBAC permissions that the injection webhook needs, with the reason for each. */

import { apiGroup } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

/** The webhook only reads. Access to ConfigMaps is granted with the configuration watches. */
export const injectionPermissions: readonly Permission[] = Object.freeze([
  {
    apiGroup,
    resources: ['agentruntimes'],
    verbs: ['get', 'list', 'watch'],
    scope: 'watched',
    why: 'The webhook looks up the AgentRuntime of a new pod, and confirms by one list that there is none.',
  },
  {
    apiGroup: 'apps',
    resources: ['replicasets'],
    verbs: ['get', 'list', 'watch'],
    scope: 'watched',
    why: 'The Deployment of a new pod is found through its ReplicaSet.',
  },
  {
    apiGroup: 'apps',
    resources: ['controllerrevisions', 'daemonsets'],
    verbs: ['get'],
    scope: 'watched',
    why: 'The owner’s pod template shows whether a new pod’s injected containers came from it or from the webhook.',
  },
  {
    apiGroup: 'batch',
    resources: ['jobs'],
    verbs: ['get'],
    scope: 'watched',
    why: 'The CronJob of a new pod is found through its Job.',
  },
  {
    apiGroup: '',
    resources: ['namespaces'],
    verbs: ['get', 'list', 'watch'],
    scope: 'cluster',
    why: 'The Pod Security level of a namespace decides whether proxy-init can be admitted.',
  },
  {
    apiGroup: '',
    resources: ['services'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'Applications are pointed at the default collector only if its Service exists.',
  },
  {
    apiGroup: 'storage.k8s.io',
    resources: ['csidrivers'],
    verbs: ['list', 'watch'],
    scope: 'cluster',
    why: 'Without the SPIFFE CSI driver a pod with a SPIFFE volume would wait for ever.',
  },
]);
