/**
 * The admission policy that narrows the operator's permissions on pods in a way that RBAC cannot express. The operator
 * may create pods only as dry runs, and may delete only pods that wait at its scheduling gate.
 */

import type { Construct } from 'constructs';
import { labels, nameOfInstance, policies, protectionGate } from '../../runtime/api/names.ts';
import { AdmissionPolicy, matchingWatched } from './admission-policy.ts';
import { celString, hasKey, isNoneOf } from './cel.ts';
import type { InstallPolicyProps } from './label-protection.ts';

/** The policy `agent-pod-dry-run-only`. Each install has one for its watched namespaces. */
export class DryRunOnly extends AdmissionPolicy {
  constructor(scope: Construct, id: string, { watched, instance, namespace, serviceAccountName }: InstallPolicyProps) {
    super(scope, id, {
      name: nameOfInstance(policies.dryRunOnly, instance),
      component: 'rbac',
      spec: {
        ...matchingWatched(watched, {
          apiGroups: [''],
          apiVersions: ['v1'],
          operations: ['CREATE', 'DELETE'],
          resources: ['pods'],
        }),
        matchConditions: [
          { name: 'is-the-operator', expression: `!(${isNoneOf([{ namespace, serviceAccountName }])})` },
        ],
        validations: [
          {
            expression: 'request.operation == "DELETE" || request.?dryRun.orValue(false)',
            message: 'the operator may create pods only as dry runs',
            reason: 'Forbidden',
          },
          // `signature-label-protection` would deny the real pod, but it exempts the operator. This rule makes the
          // operator's dry run fail too.
          {
            expression: `request.operation == "DELETE" || !${hasKey(['metadata', 'labels'], labels.signatureVerified)}`,
            message: `no pod may be created with the label ${labels.signatureVerified}: remove it from the pod template`,
            reason: 'Forbidden',
          },
          {
            expression: `request.operation != "DELETE" || oldObject.spec.?schedulingGates.orValue([]).exists(gate, gate.name == ${celString(protectionGate)})`,
            message: `the operator may delete only pods that wait at the scheduling gate ${protectionGate}`,
            reason: 'Forbidden',
          },
        ],
      },
    });
  }
}
