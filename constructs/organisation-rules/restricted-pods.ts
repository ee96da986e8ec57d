/**
 * The `RestrictedPods` mixin, which checks at synthesis that every pod meets the Pod Security Standard "restricted".
 */

import { ApiObject } from 'cdk8s';
import type { IConstruct } from 'constructs';
import { Type } from 'typebox';
import {
  containersOf,
  type PlainObject,
  type PodAt,
  podsOf,
  recordOf,
  textOf,
  type ValueAt,
  valuesAt,
} from '../pods-in-object.ts';
import { propViolations, sentence } from '../props/refusal.ts';
import { OrganisationRule } from './organisation-rule.ts';
import { type LimitedField, limitedFields, type NeededField, neededFields } from './restricted-fields.ts';

/** Props of `RestrictedPods`. */
export interface RestrictedPodsProps {
  /**
   * The Kubernetes version of the standard, 1.30 or later. Use the cluster's version, or the version in the namespace's
   * label `pod-security.kubernetes.io/enforce-version`.
   * @default '1.34'
   */
  readonly version?: string;
}

const defaultMinor = 34;

const Props = Type.Object({
  version: Type.Optional(
    Type.String({
      pattern: '^v?1\\.[3-9]\\d(\\.\\d+([-+].*)?)?$',
      description: 'A version of Kubernetes from 1.30 on, for example 1.31.',
    }),
  ),
});

/**
 * Fails synthesis on any pod or pod template that a namespace with `pod-security.kubernetes.io/enforce: restricted`
 * would reject. It never modifies a pod.
 *
 * It cannot check the sidecars that the platform injects, or pods that another controller builds from the fields of a
 * custom resource.
 *
 * Pods with `hostUsers: false` get no exemption, although Kubernetes 1.35 and later allow them root.
 */
export class RestrictedPods extends OrganisationRule {
  readonly #minor: number;

  /** Throws on an invalid prop. */
  constructor(props: RestrictedPodsProps = {}) {
    super();
    const problems = propViolations(Props, props).map((violation) => `RestrictedPods: ${sentence(violation)}`);
    if (problems.length > 0) throw new Error(problems.join('\n'));
    this.#minor = Number(props.version?.split('.')[1] ?? defaultMinor);
  }

  protected violations(construct: IConstruct): readonly string[] {
    if (!ApiObject.isApiObject(construct)) return [];
    const { kind, name } = construct;
    return podsOf(construct.toJson() as PlainObject)
      .flatMap((pod) => restrictedBreaches(pod, this.#minor))
      .map(({ rule, path, message }) => `${kind} ${name}, ${path}: ${message} (Pod Security "restricted", ${rule})`);
  }
}

/** A rule of the standard that a pod breaks. */
export interface Breach {
  /** The standard's name of the rule. */
  readonly rule: string;
  /** Path of the field in the object. */
  readonly path: string;
  /** What is wrong there, and what to write. */
  readonly message: string;
}

/** Every rule that a pod breaks in Kubernetes 1.`minor`, field by field. */
export function restrictedBreaches(pod: PodAt, minor = defaultMinor): readonly Breach[] {
  return [
    ...limitedFields(minor)
      .filter(({ since = 0 }) => since <= minor)
      .flatMap((rule) => limitedBreaches(rule, pod)),
    ...annotationBreaches(pod),
    ...neededFields.flatMap((rule) => neededBreaches(rule, pod)),
  ];
}

const rootOf = ({ path, spec }: PodAt): ValueAt => ({ path, value: spec });

function limitedBreaches(row: LimitedField, pod: PodAt): readonly Breach[] {
  const { rule, of, path: field, allowed, remedy = 'leave it out' } = row;
  const roots = [...(of === 'container' ? [] : [rootOf(pod)]), ...(of === 'pod' ? [] : containersOf(pod))];
  return roots
    .flatMap((root) => valuesAt(root, field))
    .filter(({ value }) => !allowed(value))
    .map(({ path, value }) => ({ rule, path, message: `${JSON.stringify(value)} is not allowed: ${remedy}` }));
}

/** Checks the AppArmor annotations, which are the older alternative to the field `appArmorProfile`. */
function annotationBreaches({ path, annotations }: PodAt): readonly Breach[] {
  return Object.entries(annotations)
    .filter(([key, value]) => {
      const profile = textOf(value) ?? '';
      const isAppArmor = key.startsWith('container.apparmor.security.beta.kubernetes.io/');
      return isAppArmor && !/^(|runtime\/default|localhost\/.*)$/s.test(profile);
    })
    .map(([key, value]) => ({
      rule: 'AppArmor',
      path: `${path.replace(/spec$/, 'metadata')}.annotations["${key}"]`,
      message: `${JSON.stringify(value)} is not allowed: write runtime/default or localhost/PROFILE`,
    }));
}

function neededBreaches(row: NeededField, pod: PodAt): readonly Breach[] {
  const { rule, path: field, has, byPod, linuxOnly, remedy } = row;
  if (linuxOnly && recordOf(pod.spec['os'])['name'] === 'windows') return [];
  const hasField = (root: ValueAt) => has(valuesAt(root, field)[0]?.value);
  if (byPod && hasField(rootOf(pod))) return [];
  return containersOf(pod)
    .filter((root) => !hasField(root))
    .map((root) => {
      const value = valuesAt(root, field)[0]?.value;
      const found = value === undefined ? 'is missing' : `${JSON.stringify(value)} is not enough`;
      return { rule, path: `${root.path}.${field}`, message: `${found}: ${remedy}` };
    });
}
