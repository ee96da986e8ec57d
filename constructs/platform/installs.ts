/** Validates the props for running several installs in one cluster, and finds conflicts between them. */

import { Type } from 'typebox';
import { instancePattern, install as names } from '../../runtime/api/names.ts';
import { oneOf } from '../../runtime/api/schema.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { NamespaceName, ObjectName } from '../props/prop-schemas.ts';
import type { WatchedNamespaces } from './watched-namespaces.ts';

/** The ServiceAccount of an operator. */
export interface OperatorAccount {
  /** Namespace of the account, which is the operator's own. */
  readonly namespace: string;
  /** Name of the account. */
  readonly serviceAccountName: string;
}

const optional = Type.Optional;

export const installSchemas = {
  instance: optional(
    Type.String({
      minLength: 1,
      maxLength: 32,
      pattern: instancePattern,
      description: 'Name of an install, of at most 32 lower-case letters, digits and dashes, for example blue.',
    }),
  ),
  crds: optional(oneOf(['install', 'shared'])),
  operators: optional(
    Type.Array(Type.Object({ namespace: NamespaceName, serviceAccountName: ObjectName }), { maxItems: 256 }),
  ),
} as const;

/** The props that relate an install to the others. */
export interface InstallProps {
  readonly instance?: string | undefined;
  readonly crds?: 'install' | 'shared' | undefined;
  readonly operators?: readonly OperatorAccount[] | undefined;
  readonly serviceAccountName?: string | undefined;
}

/**
 * Checks combinations of these props. `namespaced` is the text that tells the user how to switch to namespaced mode.
 */
export function installViolations(
  { instance, crds, operators, serviceAccountName }: InstallProps,
  kind: 'cluster' | 'namespaced',
  namespaced: string,
): readonly Violation[] {
  if (kind === 'cluster') {
    const given = { instance, crds: crds === 'shared' ? crds : undefined, operators };
    const unfit = Object.entries(given).filter(([, value]) => value !== undefined);
    const why = 'is for one install of several, and one that watches every namespace is the only one of its cluster';
    return unfit.map(([path]) => ({ path, message: `${why}: ${namespaced}, or leave ${path} out` }));
  }
  const account = instance === undefined ? accountOfInstance(serviceAccountName) : [];
  if (crds !== 'shared' || operators === undefined) return [...account, ...unnamed(operators ?? [])];
  const message = `says nothing beside crds: shared: list them at the install that has crds: install, or leave operators out`;
  return [...account, { path: 'operators', message }];
}

/**
 * Rejects a ServiceAccount name that looks like the default account of a named instance. ClusterRole names are derived
 * from the account or the instance, so the roles of the two installs would collide.
 */
function accountOfInstance(name = ''): readonly Violation[] {
  const prefix = `${names.serviceAccount}-`;
  if (!name.startsWith(prefix)) return [];
  const other = name.slice(prefix.length);
  const message = `${name} is what an install with the instance ${other} is called, whose cluster-wide roles this one would overwrite: set instance: ${other}, or choose an account that does not begin with ${prefix}`;
  return [{ path: 'serviceAccountName', message }];
}

/** Reports entries of `operators` that lack a field, which can happen if the caller is not type-checked. */
function unnamed(operators: readonly Partial<OperatorAccount>[]): readonly Violation[] {
  return operators.flatMap((operator, index) =>
    (['namespace', 'serviceAccountName'] as const)
      .filter((key) => operator[key] === undefined)
      .map((key) => ({
        path: `operators[${index}].${key}`,
        message: 'is missing; an account has a name and a namespace',
      })),
  );
}

/** The facts needed to compare two installs. */
export interface Install extends OperatorAccount {
  /** Path of its construct. */
  readonly path: string;
  readonly instance: string | undefined;
  readonly crds: 'install' | 'shared';
  readonly watched: WatchedNamespaces;
  readonly spireOperands: 'auto' | false | undefined;
}

/** Returns the reasons why two installs cannot share a cluster. Each message ends with the fix. */
export function installConflicts(own: Install, other: Install): readonly string[] {
  const it = `the AgentPlatform at ${other.path}`;
  if ([own, other].some(({ watched }) => watched.kind === 'cluster')) {
    return [
      `the app already has an AgentPlatform at ${other.path}: a cluster has one that watches every namespace, or several with namespaces of their own; make an app a cluster, or set watch: { kind: 'namespaced', namespaces: […] } and another instance on each`,
    ];
  }
  const both = placesOf(own).filter((name) => placesOf(other).includes(name));
  const called = own.instance === undefined ? 'no instance' : `the instance ${own.instance}`;
  return [
    ...(own.instance === other.instance ? [`instance: ${it} has ${called} too: give each another`] : []),
    ...both.map((name) => shared(name, own, other, it)),
    ...(own.crds === 'install' && other.crds === 'install'
      ? [`crds: ${it} installs the CustomResourceDefinitions already: set crds: 'shared' on all but one`]
      : []),
    ...(own.spireOperands === 'auto' && other.spireOperands === 'auto'
      ? [`spireOperands: ${it} manages SPIRE already: leave spireOperands out on all but one`]
      : []),
  ];
}

function placesOf({ namespace, watched }: Install): readonly string[] {
  return [namespace, ...watched.names];
}

function shared(name: string, own: Install, other: Install, it: string): string {
  if (name !== own.namespace)
    return `watch.namespaces: ${name} is ${name === other.namespace ? 'the own namespace of' : 'watched by'} ${it} too: leave it to one of them`;
  return name === other.namespace
    ? `namespace: ${name} is the own namespace of ${it} too: give each operator one of its own`
    : `namespace: ${name} is watched by ${it}: an operator's own namespace has no agents, so choose another`;
}
