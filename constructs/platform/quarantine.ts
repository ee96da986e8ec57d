/** The list of closed agents, and the Role for those who may edit it. */

import { Construct } from 'constructs';
import { configMaps, install } from '../../runtime/api/names.ts';
import { platformObject } from './platform-objects.ts';

/**
 * The ConfigMap has no `data`, so no tool that applies it owns a key or removes one. The Role is bound to nobody: who is on call is
 * not known here.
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
          // With these the commands see whether an operator is at work.
          { apiGroups: ['coordination.k8s.io'], resources: ['leases'], resourceNames: [install.lease], verbs: ['get'] },
          { apiGroups: ['apps'], resources: ['deployments'], resourceNames: [install.deployment], verbs: ['get'] },
        ],
      },
    });
  }
}
