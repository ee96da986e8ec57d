/**
 * The admission policy that narrows the operator's write permissions in a way that RBAC cannot express. The operator
 * may write only its own Secrets, and may change only the Istio labels of a Namespace.
 */

import type { Construct } from 'constructs';
import { ambientLabels } from '../../runtime/api/istio.ts';
import { install, nameOfInstance, policies, secretPrefixes } from '../../runtime/api/names.ts';
import { systemNamespaces } from '../../runtime/api/system-namespaces.ts';
import type { Permission } from '../../runtime/engine/types.ts';
import type { OperatorAccount } from '../platform/installs.ts';
import { AdmissionPolicy } from './admission-policy.ts';
import { celString, isNoneOf, mapAt } from './cel.ts';

interface OperatorLimitsProps extends OperatorAccount {
  readonly instance: string | undefined;
  /** All permissions of the operator's account. */
  readonly permissions: readonly Permission[];
}

/**
 * Creates the policy `operator-limits` if the install's permissions need it. The policy applies in all namespaces.
 *
 * The policy cannot stop an account with `patch` on Secrets from reading them. If a patched object cannot be decoded,
 * the API server returns it in the error, before admission runs. `create`, `update` and `delete` do not leak a Secret
 * in this way.
 */
export function operatorLimits(scope: Construct, props: OperatorLimitsProps): readonly Construct[] {
  return props.permissions.some(needsLimits) ? [new OperatorLimits(scope, 'operator-limits', props)] : [];
}

/** Returns true if the permission allows writing a Namespace, or a Secret other than the webhook certificate. */
function needsLimits({ apiGroup, resources, verbs, resourceNames, scope }: Permission): boolean {
  const writes = apiGroup === '' ? verbs.filter((verb) => !['get', 'list', 'watch'].includes(verb)) : [];
  if (resources.includes('namespaces')) return writes.length > 0;
  const isForCertificate = (verb: string) =>
    scope === 'own' && (verb === 'create' || resourceNames?.join() === install.certificateSecret);
  return resources.includes('secrets') && !writes.every(isForCertificate);
}

class OperatorLimits extends AdmissionPolicy {
  constructor(scope: Construct, id: string, { instance, namespace, serviceAccountName }: OperatorLimitsProps) {
    const core = { apiGroups: [''], apiVersions: ['v1'] };
    super(scope, id, {
      name: nameOfInstance(policies.operatorLimits, instance),
      component: 'rbac',
      spec: {
        failurePolicy: 'Fail',
        matchConstraints: {
          matchPolicy: 'Equivalent',
          resourceRules: [
            { ...core, operations: ['CREATE', 'UPDATE', 'DELETE'], resources: ['secrets'], scope: 'Namespaced' },
            { ...core, operations: ['UPDATE'], resources: ['namespaces'], scope: 'Cluster' },
          ],
        },
        matchConditions: [
          { name: 'is-the-operator', expression: `!(${isNoneOf([{ namespace, serviceAccountName }])})` },
        ],
        variables: [
          { name: 'target', expression: 'request.operation == "DELETE" ? dyn(oldObject) : dyn(object)' },
          { name: 'name', expression: 'string(variables.target.metadata.name)' },
          { name: 'labels', expression: mapAt('object', ['metadata', 'labels']) },
          { name: 'oldLabels', expression: mapAt('oldObject', ['metadata', 'labels']) },
        ],
        validations: [...only('secrets', secretRules(namespace)), ...only('namespaces', namespaceRules(namespace))],
      },
    });
  }
}

type Rule = readonly [expression: string, message: string];

function only(resource: string, rules: readonly Rule[]) {
  return rules.map(([expression, message]) => ({
    expression: `request.resource.resource != ${celString(resource)} || (${expression})`,
    message,
    reason: 'Forbidden',
  }));
}

function secretRules(own: string): readonly Rule[] {
  const { credentials, registration } = secretPrefixes;
  const isOwn = `request.namespace == ${celString(own)}`;
  const isCertificate = `${isOwn} && variables.name == ${celString(install.certificateSecret)}`;
  return [
    [
      `${isCertificate} || variables.name.startsWith(${isOwn} ? ${celString(registration)} : ${celString(credentials)})`,
      `the operator may write only Secrets named ${credentials}*, and in ${own} only ${install.certificateSecret} and ${registration}*`,
    ],
    // Kubernetes fills a Secret of type kubernetes.io/service-account-token with the token of any account that it names.
    [
      `variables.target.type == "Opaque" || ${isCertificate} && variables.target.type == "kubernetes.io/tls"`,
      'the operator may write only Secrets of type Opaque, and its certificate',
    ],
  ];
}

/**
 * The other fields that an update of a Namespace could change. They matter because, for example, a reference to an
 * owner that does not exist would make the garbage collector delete the Namespace.
 */
const fixedFields = [
  'metadata.?annotations',
  'metadata.?finalizers',
  'metadata.?ownerReferences',
  'metadata.?generateName',
];

function namespaceRules(own: string): readonly Rule[] {
  const never = [...systemNamespaces, own];
  const ours = JSON.stringify(ambientLabels);
  const [now, old] = ['variables.labels', 'variables.oldLabels'];
  const unchanged = [
    `${now}.all(k, k in ${old} && ${old}[k] == ${now}[k] || k in ${ours} && ${ours}[k] == ${now}[k])`,
    `${old}.all(k, k in ${now} || k in ${ours})`,
    ...fixedFields.map((field) => `dyn(object).?${field} == dyn(oldObject).?${field}`),
  ];
  const pairs = Object.entries(ambientLabels).map((pair) => pair.join('='));
  return [
    [`!(variables.name in ${JSON.stringify(never)})`, `the operator may not change the Namespaces ${never.join(', ')}`],
    [unchanged.join(' && '), `on a Namespace the operator may only set or remove the labels ${pairs.join(' and ')}`],
  ];
}
