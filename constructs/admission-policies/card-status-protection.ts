/** The admission policy that reserves the status of AgentCards for the operator. */

import type { Construct } from 'constructs';
import { apiGroup, nameOfInstance, policies } from '../../runtime/api/names.ts';
import { AdmissionPolicy, matchingWatched } from './admission-policy.ts';
import { isNoneOf } from './cel.ts';
import type { InstallPolicyProps } from './label-protection.ts';

/** A user who may delete admission policy bindings could lift this policy anyway. */
const isAdministrator =
  'authorizer.group("admissionregistration.k8s.io").resource("validatingadmissionpolicybindings").check("delete").allowed()';

/**
 * `agent-card-status-protection`, one for each install, in the namespaces that it watches. It holds while the operator is down, too.
 * The operator still trusts no status: one may predate the policy, and a new image may run under older manifests.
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
