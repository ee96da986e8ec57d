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
    const why = 'is only for clusters with several installs, which cannot watch every namespace';
    return unfit.map(([path]) => ({ path, message: `${why}: ${namespaced}, or leave ${path} out` }));
  }
  const account = instance === undefined ? reservedAccountViolations(serviceAccountName) : [];
  if (crds !== 'shared' || operators === undefined) return [...account, ...incompleteAccounts(operators ?? [])];
  const message = `has no effect with crds: shared; list the accounts on the install that has crds: install, or leave operators out`;
  return [...account, { path: 'operators', message }];
}

/**
 * Rejects a ServiceAccount name that looks like the default account of a named instance. ClusterRole names are derived
 * from the account or the instance, so the roles of the two installs would collide.
 */
function reservedAccountViolations(name = ''): readonly Violation[] {
  const prefix = `${names.serviceAccount}-`;
  if (!name.startsWith(prefix)) return [];
  const other = name.slice(prefix.length);
  const message = `${name} is the default account of the instance ${other}, so this install would overwrite the ClusterRoles of that instance; set instance: ${other}, or choose an account that does not begin with ${prefix}`;
  return [{ path: 'serviceAccountName', message }];
}

/** Reports entries of `operators` that lack a field, which can happen if the caller is not type-checked. */
function incompleteAccounts(operators: readonly Partial<OperatorAccount>[]): readonly Violation[] {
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
  const otherPlatform = `the AgentPlatform at ${other.path}`;
  if ([own, other].some(({ watched }) => watched.kind === 'cluster')) {
    return [
      `the app already has an AgentPlatform at ${other.path}: an install that watches every namespace must be the only one in its cluster. Use one app per cluster, or give each install its own instance and watch: { kind: 'namespaced', namespaces: […] }`,
    ];
  }
  const both = namespacesOf(own).filter((name) => namespacesOf(other).includes(name));
  const called = own.instance === undefined ? 'no instance' : `the instance ${own.instance}`;
  return [
    ...(own.instance === other.instance
      ? [`instance: ${otherPlatform} has ${called} too: give each a different instance`]
      : []),
    ...both.map((name) => namespaceConflict(name, own, other, otherPlatform)),
    ...(own.crds === 'install' && other.crds === 'install'
      ? [`crds: ${otherPlatform} installs the CustomResourceDefinitions already: set crds: 'shared' on all but one`]
      : []),
    ...(own.spireOperands === 'auto' && other.spireOperands === 'auto'
      ? [`spireOperands: ${otherPlatform} manages SPIRE already: leave spireOperands out on all but one`]
      : []),
  ];
}

function namespacesOf({ namespace, watched }: Install): readonly string[] {
  return [namespace, ...watched.names];
}

function namespaceConflict(name: string, own: Install, other: Install, otherPlatform: string): string {
  if (name !== own.namespace)
    return `watch.namespaces: ${name} is ${name === other.namespace ? 'the operator namespace of' : 'watched by'} ${otherPlatform} too: remove it from one of them`;
  return name === other.namespace
    ? `namespace: ${name} is the operator namespace of ${otherPlatform} too: give each operator its own namespace`
    : `namespace: ${name} is watched by ${otherPlatform}: an operator's own namespace has no agents, so choose another`;
}
