/** The admission policy that limits the operator's rights on pods as RBAC cannot: it creates only dry runs and deletes only gated pods. */

import type { Construct } from 'constructs';
import { labels, nameOfInstance, policies, protectionGate } from '../../runtime/api/names.ts';
import { AdmissionPolicy, matchingWatched } from './admission-policy.ts';
import { celString, hasKey, isNoneOf } from './cel.ts';
import type { InstallPolicyProps } from './label-protection.ts';

/** `agent-pod-dry-run-only`, one for each install, in the namespaces where its operator has that right. */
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
          // `signature-label-protection` exempts the operator, but will refuse the real pod.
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
