/** What the API server must allow the enrolment controller, and why. */

import { targetResources } from '../../api/kinds.ts';
import { apiGroup, configMaps, policies } from '../../api/names.ts';
import type { Permission } from '../../engine/types.ts';

const read = ['get', 'list', 'watch'] as const;

export const permissions: readonly Permission[] = [
  {
    apiGroup,
    resources: ['agentruntimes'],
    verbs: [...read, 'patch'],
    scope: 'watched',
    why: 'The operator reconciles AgentRuntimes, and patches them to set and remove the finalizer rossoctl.io/cleanup.',
  },
  {
    apiGroup,
    resources: ['agentruntimes/status'],
    verbs: ['patch'],
    scope: 'watched',
    why: 'The operator reports the phase, the conditions and the number of configured pods.',
  },
  {
    apiGroup,
    resources: ['agentcards'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'An AgentCard’s status shows whether the agent’s network is closed.',
  },
  {
    apiGroup: '',
    resources: ['services'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'The operator checks that a Service targets the port on which the agent listens.',
  },
  ...targetResources().map(
    (targets): Permission => ({
      ...targets,
      verbs: [...read, 'patch'],
      scope: 'watched',
      why: 'The operator sets the type label and the configuration hash on enrolled workloads, and removes them again.',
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
    apiGroup: 'apps',
    resources: ['replicasets/scale'],
    verbs: ['patch'],
    scope: 'watched',
    why: 'When a new Deployment is enrolled, its uninjected ReplicaSet is scaled to zero if none of its pods was ever available.',
  },
  {
    apiGroup: '',
    resources: ['pods'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'The operator counts a workload’s pods and reports those without sidecars.',
  },
  {
    apiGroup: '',
    resources: ['pods'],
    verbs: ['create'],
    scope: 'watched',
    why: `Before running pods are replaced, a dry run shows whether new ones would be admitted. The admission policy ${policies.dryRunOnly} refuses any other creation.`,
  },
  {
    apiGroup: '',
    resources: ['resourcequotas'],
    verbs: ['list'],
    scope: 'watched',
    why: 'Before it replaces running pods, the operator checks that the quotas have room for all of their sidecars.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'The operator reads each namespace’s defaults from the ConfigMap labelled rossoctl.io/defaults, which may have any name.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['create', 'patch', 'delete'],
    resourceNames: [configMaps.authBridge.name],
    scope: 'watched',
    why: 'In each namespace with an AgentRuntime, the operator keeps the settings that injected sidecars refer to. It writes no other ConfigMap there.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    resourceNames: [configMaps.platform.name, configMaps.gates.name],
    scope: 'own',
    why: 'The operator reads the platform configuration and the feature gates.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch', 'create', 'patch'],
    resourceNames: [configMaps.quarantine.name],
    scope: 'own',
    why: 'The operator reads the quarantine list, and restores entries that were lost in a reinstall or a restore. It never removes an entry.',
  },
  {
    apiGroup: '',
    resources: ['serviceaccounts'],
    verbs: ['list', 'watch', 'create', 'patch'],
    scope: 'watched',
    why: 'If a pod template names a ServiceAccount that does not exist, the operator creates it so that pods can start.',
  },
  {
    apiGroup: '',
    resources: ['namespaces'],
    verbs: ['list', 'watch'],
    scope: 'cluster',
    why: 'The operator checks whether a namespace enforces Pod Security, takes part in injection, or is being deleted.',
  },
  {
    apiGroup: 'storage.k8s.io',
    resources: ['csidrivers'],
    verbs: ['list', 'watch'],
    scope: 'cluster',
    why: 'The operator checks whether the cluster can mount SPIFFE identities.',
  },
  {
    apiGroup: 'events.k8s.io',
    resources: ['events'],
    verbs: ['create', 'patch'],
    scope: 'watched',
    why: 'The operator records an event for each change that a person should know about.',
  },
];
