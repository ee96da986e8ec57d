/**
 * Creates the objects that protect the operator on a busy cluster: a ResourceQuota for its PriorityClass, and a
 * FlowSchema for its Lease renewals.
 */

import type { Construct } from 'constructs';
import { install, nameOfInstance } from '../../runtime/api/names.ts';
import type { OperatorAccount } from './installs.ts';
import { platformObject } from './platform-objects.ts';

/**
 * Creates the ResourceQuota without which GKE rejects pods of a system PriorityClass. The quota is too high to limit
 * anything in practice.
 */
export function priorityQuota(scope: Construct, namespace: string, priorityClassName: string | undefined): void {
  if (priorityClassName?.startsWith('system-') !== true) return;
  const ofClass = { scopeName: 'PriorityClass', operator: 'In', values: [priorityClassName] };
  platformObject(scope, 'quota', {
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    name: 'rossoctl-critical-pods',
    namespace,
    component: 'operator',
    content: { spec: { hard: { pods: '500' }, scopeSelector: { matchExpressions: [ofClass] } } },
  });
}

/**
 * Puts the Lease's renewals on Kubernetes' priority level for leader election. They would otherwise queue with the
 * requests of all service accounts, and a leader that cannot renew exits.
 */
export function leaseFlowSchema(scope: Construct, account: OperatorAccount, instance: string | undefined): void {
  const { namespace, serviceAccountName: name } = account;
  const leases = { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['get', 'create', 'update'] };
  platformObject(scope, 'flow-schema', {
    apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
    kind: 'FlowSchema',
    name: nameOfInstance(`${install.deployment}-lease`, instance),
    component: 'rbac',
    content: {
      spec: {
        priorityLevelConfiguration: { name: 'leader-election' },
        // After Kubernetes' own schemas for leader election, before the one for all service accounts.
        matchingPrecedence: 1000,
        distinguisherMethod: { type: 'ByUser' },
        rules: [
          {
            subjects: [{ kind: 'ServiceAccount', serviceAccount: { namespace, name } }],
            resourceRules: [{ ...leases, namespaces: [namespace] }],
          },
        ],
      },
    },
  });
}
