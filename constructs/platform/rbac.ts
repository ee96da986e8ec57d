/** What the operator may do, rendered only from the permissions that the features declare beside their code. */

import { isDeepStrictEqual } from 'node:util';
import { Construct } from 'constructs';
import type { Permission } from '../../runtime/engine/types.ts';
import { addBoundRole } from './bound-role.ts';
import type { WatchedNamespaces } from './watched-namespaces.ts';

export interface OperatorRbacProps {
  /** The operator's namespace. */
  readonly namespace: string;
  /** Account of the operator. */
  readonly serviceAccountName: string;
  /** The prefix of every role name. */
  readonly prefix: string;
  readonly watched: WatchedNamespaces;
  readonly permissions: readonly Permission[];
}

/**
 * Roles and bindings of the operator's account: what is not used is not granted.
 *
 * | permission's scope | cluster mode              | namespaced mode                         |
 * |--------------------|---------------------------|-----------------------------------------|
 * | `watched`          | ClusterRole, bound        | one Role and binding a watched namespace |
 * | `own`              | Role in its own namespace | the same                                |
 * | `cluster`          | ClusterRole, bound        | the same                                |
 * | a namespace        | Role in that namespace    | the same                                |
 *
 * A scope nobody asks for leaves no object. Throws on wildcards.
 */
export class OperatorRbac extends Construct {
  readonly #props: OperatorRbacProps;

  constructor(scope: Construct, id: string, props: OperatorRbacProps) {
    super(scope, id);
    this.#props = props;
    this.#grant('own', 'own', props.namespace);
    this.#grant('cluster', 'cluster');
    for (const namespace of namedNamespaces(props.permissions)) this.#grant({ namespace }, 'reader', namespace);
    if (props.watched.kind === 'cluster') this.#grant('watched', 'manager');
    else for (const namespace of props.watched.names) this.addNamespace(namespace);
  }

  /** Grants the `watched` permissions in one more namespace. Idempotent; namespaced mode only. */
  addNamespace(namespace: string): void {
    if (this.node.tryFindChild(`watched-${namespace}-role`) === undefined) {
      this.#grant('watched', 'manager', namespace);
    }
  }

  /** A role with every permission of one scope, and its binding; in `namespace`, or cluster-wide without one. */
  #grant(scope: Permission['scope'], word: string, namespace?: string): void {
    const { serviceAccountName, prefix, permissions, namespace: ownNamespace } = this.#props;
    const wanted = permissions.filter((permission) => isDeepStrictEqual(permission.scope, scope));
    if (wanted.length === 0) return;
    const of = typeof scope === 'string' ? scope : 'named';
    const id = namespace === undefined ? of : `${of}-${namespace}`;
    const account = { name: serviceAccountName, namespace: ownNamespace };
    addBoundRole(this, id, {
      name: `${prefix}-${word}-role`,
      namespace,
      component: 'rbac',
      permissions: wanted,
      account,
    });
  }
}

/** The distinct namespaces that permissions name explicitly. */
function namedNamespaces(permissions: readonly Permission[]): readonly string[] {
  const named = permissions.flatMap(({ scope }) => (typeof scope === 'string' ? [] : [scope.namespace]));
  return [...new Set(named)].sort();
}
