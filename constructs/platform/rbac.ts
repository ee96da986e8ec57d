/** Creates the operator's roles and bindings from the permissions that each feature declares next to its code. */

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
 * A permission's scope determines which role it goes into:
 *
 * - `watched`: a ClusterRole in cluster mode, or a Role in each watched namespace in namespaced mode.
 * - `own`: a Role in the operator's namespace.
 * - `cluster`: a ClusterRole.
 * - A named namespace: a Role in that namespace.
 *
 * No role is created for a scope without permissions. Throws on wildcards.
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

  /**
   * Grants the `watched` permissions in one more namespace. It is for namespaced mode only, and repeated calls have no
   * effect.
   */
  addNamespace(namespace: string): void {
    if (this.node.tryFindChild(`watched-${namespace}-role`) === undefined) {
      this.#grant('watched', 'manager', namespace);
    }
  }

  /**
   * Creates and binds a role with all permissions of one scope. The role is cluster-wide if `namespace` is undefined.
   */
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
