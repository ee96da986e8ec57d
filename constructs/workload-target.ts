/** Resolves and validates the workload that an AgentRuntime or AgentCard targets. */

import { ApiObject } from 'cdk8s';
import { Construct, type IConstruct } from 'constructs';
import { targetKindOf, targetKinds } from '../runtime/api/kinds.ts';
import { annotations, labels, managedBy } from '../runtime/api/names.ts';
import { labelFields } from './admission-policies/label-fields.ts';
import { chosenNamespaceViolations } from './chosen-namespace.ts';
import { recordAt } from './pods-in-object.ts';
import { refuse } from './props/refusal.ts';
import { registerSubject, sameTarget, subjectOf } from './same-target.ts';

/**
 * The workload that a resource targets. It can be a workload from any version of cdk8s-plus, an `ApiObject`, or a plain
 * `{ apiVersion, kind, name }` for a workload that is defined elsewhere.
 */
export interface WorkloadTarget {
  /** For example `apps/v1`. */
  readonly apiVersion: string;
  /** For example `Deployment`. */
  readonly kind: string;
  /** Name of the workload. */
  readonly name: string;
}

const supported = targetKinds.map(({ kind, object }) => `${kind} (${object.apiVersion})`).join(', ');

/** Reports an unsupported kind. The API group must match too. */
function kindProblem({ apiVersion, kind }: WorkloadTarget): readonly string[] {
  const isSupported = targetKindOf({ apiVersion, kind }) !== undefined;
  return isSupported ? [] : [`target kind ${kind} (${apiVersion}) is not supported: use one of ${supported}`];
}

/** Returns the target's `ApiObject`, or undefined if the target is a plain reference. */
export function objectOf(target: WorkloadTarget): ApiObject | undefined {
  if (!Construct.isConstruct(target)) return undefined;
  const construct: IConstruct = target;
  return ApiObject.isApiObject(construct) ? construct : ApiObject.of(construct);
}

/** Returns the requested namespace, or else the target's. Throws if agents cannot run in the resulting namespace. */
export function namespaceFor(resource: IConstruct, target: WorkloadTarget, asked?: string): string | undefined {
  const ofTarget = objectOf(target)?.metadata.namespace;
  refuse(resource, chosenNamespaceViolations(resource, asked, ofTarget));
  return asked ?? ofTarget;
}

/** Adds the checks that an AgentRuntime and an AgentCard have in common. They run at synthesis. */
export function validateTarget(resource: IConstruct, { kind, metadata }: ApiObject, target: WorkloadTarget): void {
  const workload = objectOf(target);
  const subject = subjectOf(kind, metadata.namespace, target);
  registerSubject(resource, subject);
  const duplicate = ({ node }: IConstruct) =>
    `${target.kind} ${target.name} already has an ${kind} at ${node.path}: remove one, a workload has at most one`;
  resource.node.addValidation({
    validate: () => [
      ...kindProblem(target),
      ...sameTarget(resource, subject).slice(0, 1).map(duplicate),
      ...namespaceProblem(kind, metadata.namespace, workload?.metadata.namespace),
      ...(workload === undefined ? [] : reservedKeyProblems(workload)),
    ],
  });
}

/** A resource must be in the same namespace as its target. */
function namespaceProblem(kind: string, own: string | undefined, theirs: string | undefined): readonly string[] {
  if (theirs === undefined || theirs === own) return [];
  return [`the target is in namespace ${theirs}, the ${kind} in ${own}: leave namespace out, it follows the target`];
}

/** Keys, or key-value pairs, that only the operator may set. Admission policies also enforce the first two. */
const reserved: readonly (readonly [key: string, value?: string])[] = [
  [labels.type],
  [labels.signatureVerified],
  [annotations.configHash],
  [annotations.injected],
  [annotations.defaultsHash],
  [annotations.follows],
  [annotations.credentialsSecret],
  [labels.managedBy, managedBy],
];

/** The operator fetches a card only from a workload that has a protocol label. */
export function protocolProblem(target: WorkloadTarget): readonly string[] {
  const workload = objectOf(target);
  if (workload === undefined) return [];
  const keys = Object.keys(recordAt(workload.toJson(), ['metadata', 'labels']));
  if (keys.some((key) => key.startsWith(labels.protocolPrefix))) return [];
  const example = `${labels.protocolPrefix}a2a: ""`;
  return [
    `${workload.kind} ${workload.name} does not say which protocol it speaks, so its card would never be fetched: set a label such as ${example} on its metadata`,
  ];
}

/** Reports each label or annotation on the workload or its templates that only the operator may set. */
function reservedKeyProblems(workload: ApiObject): readonly string[] {
  const json: unknown = workload.toJson();
  return labelFields.flatMap(({ where, path }) => {
    const maps = [recordAt(json, path), recordAt(json, [...path.slice(0, -1), 'annotations'])];
    return reserved
      .filter(([key, value]) => maps.some((map) => (value === undefined ? key in map : map[key] === value)))
      .map(([key]) => `${workload.kind} ${workload.name} sets ${key} on its ${where}: remove it, the operator sets it`);
  });
}
