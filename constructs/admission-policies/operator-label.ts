/** The base class of the admission policies that allow only the operator to set a particular label. */

import { Lazy } from 'cdk8s';
import type { Construct } from 'constructs';
import type { OperatorAccount } from '../platform/installs.ts';
import { AdmissionPolicy } from './admission-policy.ts';
import { hasKey, isNoneOf, valueAt } from './cel.ts';
import { type LabelField, labelFields, type ProtectedResources } from './label-fields.ts';

/** The settings of one label policy. */
export interface OperatorLabel {
  /** Name of the policy and its binding. */
  readonly name: string;
  readonly label: string;
  readonly resources: readonly ProtectedResources[];
  /** A label selector of namespaces; `{}` for all. */
  readonly namespaceSelector: unknown;
  /**
   * Returns the accounts of other operators that may set the label. It is called at synthesis, when all operators are
   * known.
   */
  readonly otherOperators?: () => readonly OperatorAccount[];
  /** Additional match conditions. A request that fails one of them is exempt from the policy. */
  readonly exceptions?: readonly { readonly name: string; readonly expression: string }[];
  /** A CEL condition under which any user may add the label. By default no user may. */
  readonly mayAdd?: string;
  /** Additional CEL variables. */
  readonly variables?: readonly { readonly name: string; readonly expression: string }[];
  /** The error message to use if the expression from `messageAt` cannot be evaluated. */
  readonly message: string;
  /**
   * Returns a CEL expression for the error message about one label field. It may use the entries of `variables`, and
   * the variables `<id>` and `<id>Before`, which hold the label's new and old value.
   */
  messageAt(field: LabelField): string;
}

/**
 * Denies any request that adds or changes the label in an object's metadata or templates, whether by create, update,
 * patch, server-side apply or a status write. Keeping or removing the label is allowed. Operators are exempt, and other
 * users may add the label when `mayAdd` is true.
 */
export abstract class OperatorLabelPolicy extends AdmissionPolicy {
  protected constructor(scope: Construct, id: string, account: OperatorAccount, label: OperatorLabel) {
    super(scope, id, { name: label.name, component: 'label-protection', spec: policySpec(account, label) });
  }
}

function policySpec(account: OperatorAccount, policy: OperatorLabel): Readonly<Record<string, unknown>> {
  const { label, resources, namespaceSelector, exceptions = [], mayAdd, variables = [], message } = policy;
  const operators = () => [account, ...(policy.otherOperators?.() ?? [])];
  return {
    failurePolicy: 'Fail',
    matchConstraints: {
      matchPolicy: 'Equivalent',
      namespaceSelector,
      resourceRules: resources.map((group) => ({
        apiGroups: [group.apiGroup],
        apiVersions: ['v1'],
        operations: ['CREATE', 'UPDATE'],
        resources: group.resources,
        scope: 'Namespaced',
      })),
    },
    matchConditions: [
      { name: 'carries-the-label', expression: labelFields.map(({ path }) => hasKey(path, label)).join(' || ') },
      { name: 'is-not-the-operator', expression: Lazy.any({ produce: () => isNoneOf(operators()) }) },
      ...exceptions,
    ],
    variables: [
      ...labelFields.flatMap(({ id, path }) => [
        { name: id, expression: valueAt('object', path, label) },
        { name: `${id}Before`, expression: `oldObject == null ? [] : ${valueAt('oldObject', path, label)}` },
      ]),
      ...variables,
    ],
    validations: labelFields.map((field) => ({
      expression: [
        `variables.${field.id} == []`,
        `variables.${field.id} == variables.${field.id}Before`,
        ...(mayAdd === undefined ? [] : [`variables.${field.id}Before == [] && ${mayAdd}`]),
      ].join(' || '),
      messageExpression: policy.messageAt(field),
      message,
      reason: 'Forbidden',
    })),
  };
}
