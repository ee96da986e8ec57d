/** The admission policy that reserves the status of AgentCards for the operator. */

import type { Construct } from 'constructs';
import { apiGroup, nameOfInstance, policies } from '../../runtime/api/names.ts';
import { AdmissionPolicy, matchingWatched } from './admission-policy.ts';
import { isNoneOf } from './cel.ts';
import type { InstallPolicyProps } from './label-protection.ts';

/** Administrators are exempt, because a user who may delete policy bindings could turn this policy off anyway. */
const isAdministrator =
  'authorizer.group("admissionregistration.k8s.io").resource("validatingadmissionpolicybindings").check("delete").allowed()';

/**
 * The policy `agent-card-status-protection`. Each install has one for its watched namespaces, and it is enforced even
 * while the operator is down.
 *
 * The operator still does not trust a stored status. The status may be older than the policy, and a new image may run
 * with older manifests that lack the policy.
 */
export class CardStatusProtection extends AdmissionPolicy {
  constructor(scope: Construct, id: string, { watched, instance, namespace, serviceAccountName }: InstallPolicyProps) {
    super(scope, id, {
      name: nameOfInstance(policies.cardStatusProtection, instance),
      component: 'status-protection',
      spec: {
        ...matchingWatched(watched, {
          apiGroups: [apiGroup],
          apiVersions: ['*'],
          operations: ['UPDATE'],
          resources: ['agentcards/status'],
        }),
        matchConditions: [{ name: 'is-not-the-operator', expression: isNoneOf([{ namespace, serviceAccountName }]) }],
        validations: [
          {
            expression: isAdministrator,
            message:
              'the status of an AgentCard is written by the operator alone: change its spec, or the card that the agent serves',
            reason: 'Forbidden',
          },
        ],
      },
    });
  }
}
