/** The admission policy that limits the operator's right to create pods to dry runs, which RBAC cannot do. */

import type { Construct } from 'constructs';
import { labels, nameOfInstance, policies } from '../../runtime/api/names.ts';
import { AdmissionPolicy, matchingWatched } from './admission-policy.ts';
import { hasKey, isNoneOf } from './cel.ts';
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
          operations: ['CREATE'],
          resources: ['pods'],
        }),
        matchConditions: [
          { name: 'is-the-operator', expression: `!(${isNoneOf([{ namespace, serviceAccountName }])})` },
        ],
        validations: [
          {
            expression: 'request.?dryRun.orValue(false)',
            message: 'the operator may create pods only as dry runs',
            reason: 'Forbidden',
          },
          // `signature-label-protection` exempts the operator, but will refuse the real pod.
          {
            expression: `!${hasKey(['metadata', 'labels'], labels.signatureVerified)}`,
            message: `no pod may be created with the label ${labels.signatureVerified}: remove it from the pod template`,
            reason: 'Forbidden',
          },
        ],
      },
    });
  }
}
