/**
 * The admission policy that stops users from setting the label `rossoctl.io/type` by hand. Users enrol a workload by
 * creating an AgentRuntime, and the operator then sets the label.
 */

import type { Construct } from 'constructs';
import { agentTypes } from '../../runtime/api/agent-runtime.ts';
import { anyTargetKind, targetKinds } from '../../runtime/api/kinds.ts';
import { annotations, labels, nameOfInstance, policies } from '../../runtime/api/names.ts';
import type { OperatorAccount } from '../platform/installs.ts';
import type { WatchedNamespaces } from '../platform/watched-namespaces.ts';
import { celString, valueAt } from './cel.ts';
import { type LabelField, podAnnotationPaths, workloadResources } from './label-fields.ts';
import { OperatorLabelPolicy } from './operator-label.ts';

/** Props of a policy that each install has for its own namespaces. */
export interface InstallPolicyProps extends OperatorAccount {
  readonly watched: WatchedNamespaces;
  /** The install's instance name, if the cluster has several installs. */
  readonly instance: string | undefined;
}

/**
 * The built-in controllers that copy a template which this policy has already checked. Each row gives the kind that the
 * controller creates, the kind that it copies from, and its user name.
 */
const copiers = [
  {
    resource: 'replicasets',
    kind: 'ReplicaSet',
    from: 'Deployment',
    account: 'system:serviceaccount:kube-system:deployment-controller',
  },
  { resource: 'jobs', kind: 'Job', from: 'CronJob', account: 'system:serviceaccount:kube-system:cronjob-controller' },
] as const;
type Copier = (typeof copiers)[number];
/** The user name of these controllers in clusters where the controller manager runs them all under one account. */
const controllerManager = 'system:kube-controller-manager';

/**
 * The policy `agent-label-protection`, suffixed with the instance name if there is one. It covers every kind that
 * creates pods from a template.
 *
 * Pods are not covered, because controllers copy the label onto them, and the webhook injects nothing into a pod that
 * has no matching AgentRuntime. See "Which kinds the label policy covers" in docs/decisions.
 */
export class LabelProtection extends OperatorLabelPolicy {
  constructor(scope: Construct, id: string, { watched, instance, ...account }: InstallPolicyProps) {
    super(scope, id, account, {
      name: nameOfInstance(policies.labelProtection, instance),
      label: labels.type,
      resources: workloadResources,
      namespaceSelector: watched.selector,
      exceptions: [
        { name: 'is-not-a-controller-copying-a-template', expression: `!(${copiers.map(isCopier).join(' || ')})` },
      ],
      message: `${labels.type} is set by the operator alone: create an AgentRuntime`,
      mayAdd: 'variables.isWhole',
      variables: [...enrolledVariables, originsVariable, targetVariable],
      messageAt,
    });
  }
}

function isCopier({ resource, account }: Copier): string {
  const users = [account, controllerManager].map(celString).join(', ');
  return `request.resource.resource == ${celString(resource)} && request.userInfo.username in [${users}]`;
}

/**
 * CEL variables that recognise a workload which is already fully enrolled, such as one restored from an export or a
 * backup. Any user may create such a workload. It has the operator's configuration hash, and the same type label in its
 * metadata and its pod template. (A CronJob's Job has the label only in its template.) The output of `rossoctl inject`
 * is only a preview and does not qualify.
 *
 * This is safe because the enrolment webhook has already checked the workload. If the webhook was down, the controller
 * checks it later. See "Workloads are enrolled as they are created" in docs/decisions.
 */
const enrolledVariables = [
  { name: 'hash', expression: onTemplates(annotations.configHash) },
  {
    name: 'isWhole',
    expression: [
      'variables.hash.exists(hash, string(hash).matches("^[0-9a-f]{64}$"))',
      `(variables.template + variables.jobPod).exists(type, type in [${agentTypes.map(celString).join(', ')}])`,
      '(variables.own == [] || variables.own == variables.template + variables.jobPod)',
      'variables.job == []',
      `(${onTemplates(annotations.injected)}) == []`,
    ].join(' && '),
  },
];

function onTemplates(annotation: string): string {
  return podAnnotationPaths.map((path) => valueAt('object', path, annotation)).join(' + ');
}

const targets = `[${targetKinds.map(({ kind }) => celString(kind)).join(', ')}]`;

/** The Deployment or CronJob that owns the object, if there is one. That owner is the workload to enrol. */
const originsVariable = {
  name: 'origins',
  expression: `dyn(object).?metadata.?ownerReferences.orValue([]).filter(owner, ${copiers.map(isOrigin).join(' || ')})`,
};

function isOrigin({ kind, from }: Copier): string {
  return `request.kind.kind == ${celString(kind)} && owner.kind == ${celString(from)}`;
}

/**
 * The part of the error message that says which workload an AgentRuntime should target. It is not always the denied
 * object, because some kinds, such as ReplicaSet, cannot be enrolled.
 */
const targetVariable = {
  name: 'target',
  expression: [
    'variables.origins.size() > 0',
    ' ? variables.origins[0].kind + " " + variables.origins[0].name + ", which owns this " + request.kind.kind',
    ' + "; where there is one already, leave the label out here"',
    ` : request.kind.kind in ${targets} ? "this " + request.kind.kind`,
    ' : "the workload that owns this " + request.kind.kind',
    ` + "; only a ${anyTargetKind} can be enrolled, so an object without an owner must be replaced by one of these"`,
  ].join(''),
};

/** Returns the CEL expression for the error message, which names the label's value, its field and the fix. */
function messageAt({ id, where }: LabelField): string {
  const asked = `string(variables.${id}[0])`;
  const first = [
    `"the label ${labels.type}=" + ${asked} + " on the ${where} may not be set by hand: create an AgentRuntime`,
    ` with spec.type " + ${type(asked)} + " whose targetRef names " + variables.target`,
  ].join('');
  const changed = [
    `"the label ${labels.type} on the ${where} may not be changed from " + string(variables.${id}Before[0])`,
    ` + " to " + ${asked} + " by hand: set spec.type to " + ${type(asked)} + " in the AgentRuntime whose targetRef names "`,
    ` + variables.target`,
  ].join('');
  return `variables.${id}Before == [] ? ${first} : ${changed}`;
}

/**
 * Returns a CEL expression for the type to suggest: the requested type if it is valid, and otherwise all valid types.
 */
function type(asked: string): string {
  const known = agentTypes.map(celString).join(', ');
  return `(${asked} in [${known}] ? ${asked} : ${celString(`${agentTypes.join(' or ')} (there is no other type)`)})`;
}
