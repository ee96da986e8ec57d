/** The admission policy that limits the operator's writes to its own Secrets and to Istio's labels of a Namespace, which RBAC cannot do. */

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
  /** Everything that the account is granted. */
  readonly permissions: readonly Permission[];
}

/**
 * `operator-limits`, for every install whose permissions need it. It holds in all namespaces.
 *
 * It cannot keep `patch` on Secrets from reading them: the API server answers a patch whose result does not decode with that
 * result, before any admission. `create`, `update` and `delete` have no such answer.
 */
export function operatorLimits(scope: Construct, props: OperatorLimitsProps): readonly Construct[] {
  return props.permissions.some(needsLimits) ? [new OperatorLimits(scope, 'operator-limits', props)] : [];
}

/** Any write of a Namespace or a Secret, except what every install has for its certificate. */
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

/** What else an update can change. An owner that does not exist would have the Namespace deleted. */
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
