/** The permissions that the operator process needs in addition to those of its features. */

import { crdNames } from '../api/crds.ts';
import { configMaps, install, webhookConfigurationsOf } from '../api/names.ts';
import type { Permission } from '../engine/types.ts';

/** Allows the operator to read its own Deployment. */
export function removalPermissions(deploymentName: string): readonly Permission[] {
  return [
    {
      apiGroup: 'apps',
      resources: ['deployments'],
      verbs: ['get'],
      resourceNames: [deploymentName],
      scope: 'own',
      why: 'On shutdown the operator checks whether its install is being removed, and if so releases every workload.',
    },
  ];
}

const registrations = {
  apiGroup: 'admissionregistration.k8s.io',
  resources: ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations'],
  scope: 'cluster',
} as const;

/** The permissions for the Lease, events, configuration and the checks of the installation. */
export const operatorPermissions: readonly Permission[] = Object.freeze([
  {
    apiGroup: 'coordination.k8s.io',
    resources: ['leases'],
    verbs: ['create'],
    scope: 'own',
    why: 'The first replica creates the Lease for leader election.',
  },
  {
    apiGroup: 'coordination.k8s.io',
    resources: ['leases'],
    verbs: ['get', 'update'],
    resourceNames: [install.lease],
    scope: 'own',
    why: 'The leader renews the Lease, and the other replicas read it so that they can take over.',
  },
  {
    apiGroup: 'events.k8s.io',
    resources: ['events'],
    verbs: ['create', 'patch'],
    scope: 'watched',
    why: 'Events report what happened to a workload; repeated ones are counted in one object.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    resourceNames: [configMaps.platform.name, configMaps.gates.name],
    scope: 'own',
    why: 'Platform configuration and feature gates are ConfigMaps in the operator’s namespace.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch', 'create', 'patch'],
    resourceNames: [configMaps.lastGood.name],
    scope: 'own',
    why: 'The last good platform configuration is stored here, so that pods are still admitted if the operator restarts while the configuration is invalid.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch', 'create', 'patch', 'delete'],
    resourceNames: [configMaps.webhookFailure.name],
    scope: 'own',
    why: 'While the API server cannot call the webhooks, the reason is stored here for rossoctl status.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch', 'update'],
    resourceNames: [configMaps.clientRemoval.name],
    scope: 'own',
    why: 'rossoctl uninstall --oauth-clients requests the removal of OAuth clients in this ConfigMap, and the operator writes the result there.',
  },
  {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    scope: 'watched',
    why: 'Namespace defaults are ConfigMaps in the agents’ namespaces.',
  },
  {
    apiGroup: 'apiextensions.k8s.io',
    resources: ['customresourcedefinitions'],
    verbs: ['list', 'watch'],
    resourceNames: crdNames,
    scope: 'cluster',
    why: 'Fields that an outdated CustomResourceDefinition lacks are reported, because the API server drops them silently.',
  },
  {
    ...registrations,
    verbs: ['list', 'watch'],
    why: 'The operator passes the caBundle on to sidecars and notices when it is cleared. It also reports webhook configurations left by an older install, which can block pods.',
  },
]);

function ownRegistrations(instance: string | undefined) {
  return { ...registrations, resourceNames: Object.values(webhookConfigurationsOf(instance)) };
}

/** To manage its own certificate, the operator needs its Secret and this install's webhook configurations. */
export const madeCertificatePermissions = (instance: string | undefined): readonly Permission[] => [
  {
    apiGroup: '',
    resources: ['secrets'],
    verbs: ['create'],
    scope: 'own',
    why: 'The Secret of the serving certificate is created by the first replica.',
  },
  {
    apiGroup: '',
    resources: ['secrets'],
    verbs: ['get', 'list', 'watch', 'update'],
    resourceNames: [install.certificateSecret],
    scope: 'own',
    why: 'One Secret holds the serving certificate and its CA. Every replica reads it, and both are rotated before they expire.',
  },
  {
    ...ownRegistrations(instance),
    verbs: ['get', 'patch'],
    why: 'The CA of the serving certificate is published as caBundle, and restored if it is cleared.',
  },
];

/** For a mounted certificate, the operator only checks that the webhook configurations trust it. */
export const mountedCertificatePermissions = (instance: string | undefined): readonly Permission[] => [
  {
    ...ownRegistrations(instance),
    verbs: ['get'],
    why: 'A new certificate is served only once its CA is published as caBundle.',
  },
];
