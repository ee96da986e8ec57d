/** Creates the ConfigMap that lists quarantined agents, and the Role that allows editing it. */

import { Construct } from 'constructs';
import { configMaps, install } from '../../runtime/api/names.ts';
import { platformObject } from './platform-objects.ts';

/**
 * The ConfigMap is created without `data`, so a tool that applies it never owns or removes a key. The Role is not
 * bound, so an administrator has to grant it to the people on call.
 */
export class QuarantineList extends Construct {
  constructor(scope: Construct, id: string, namespace: string) {
    super(scope, id);
    const { name } = configMaps.quarantine;
    const common = { name, namespace, component: 'quarantine' };
    platformObject(this, 'list', {
      ...common,
      apiVersion: 'v1',
      kind: 'ConfigMap',
      // Otherwise Flux removes the keys that were written with kubectl.
      annotations: { 'kustomize.toolkit.fluxcd.io/ssa': 'merge' },
    });
    platformObject(this, 'role', {
      ...common,
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'Role',
      content: {
        rules: [
          { apiGroups: [''], resources: ['configmaps'], resourceNames: [name], verbs: ['get', 'patch'] },
          // The quarantine commands read these two objects to check that an operator is running.
          { apiGroups: ['coordination.k8s.io'], resources: ['leases'], resourceNames: [install.lease], verbs: ['get'] },
          { apiGroups: ['apps'], resources: ['deployments'], resourceNames: [install.deployment], verbs: ['get'] },
        ],
      },
    });
  }
}
