/** Tracks which namespaces an install watches. That is either all of them, or a list that can grow until synthesis. */

import { Lazy } from 'cdk8s';
import { Type } from 'typebox';
import { install, namespaceNameLabel } from '../../runtime/api/names.ts';
import { oneOf } from '../../runtime/api/schema.ts';
import { isSystemNamespace, neverInjected } from '../../runtime/api/system-namespaces.ts';
import { violationsOf } from '../../runtime/config/check.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { NamespaceName } from '../props/prop-schemas.ts';
import { below, propViolations } from '../props/refusal.ts';

/** Cluster mode watches every namespace; namespaced mode only those listed (environment variable `NAMESPACES2WATCH`). */
export type WatchScope =
  | {
      /** Every namespace is watched. */
      readonly kind: 'cluster';
    }
  | {
      /** Only the namespaces in `namespaces` are watched. */
      readonly kind: 'namespaced';
      /** Names of the watched namespaces. */
      readonly namespaces: readonly string[];
    };

const Cluster = Type.Object({ kind: oneOf(['cluster', 'namespaced']) });
const Namespaced = Type.Object({ ...Cluster.properties, namespaces: Type.Array(NamespaceName, { maxItems: 4096 }) });

/** Validates the prop `watch`. `own` is the operator's namespace. */
export function watchViolations(watch: WatchScope, own: string): readonly Violation[] {
  const schema = (watch as { readonly kind?: unknown }).kind === 'namespaced' ? Namespaced : Cluster;
  const found = propViolations(schema, watch);
  if (found.length > 0) return below('watch', found);
  const names = watch.kind === 'cluster' ? [] : watch.namespaces;
  return names.flatMap((name, index) => agentNamespaceViolations(name, own, `watch.namespaces[${index}]`));
}

/** Rejects an invalid name or a namespace that the webhooks never match. `own` is the operator's namespace, if known. */
export function agentNamespaceViolations(
  name: string,
  own: string | undefined,
  path: string,
  remedy = 'leave it out',
): readonly Violation[] {
  const [malformed] = violationsOf(Type.Object({ name: NamespaceName }), { name });
  if (malformed !== undefined) return [{ path, message: malformed.message }];
  const never = neverInjected(name, own);
  return never === undefined ? [] : [{ path, message: `${never}: ${remedy}` }];
}

/** The operator must not run in a system namespace. */
export function ownNamespaceViolations(name: string): readonly Violation[] {
  if (!isSystemNamespace(name)) return [];
  const message = `${name} is Kubernetes' own namespace: choose one for the operator alone, for example ${install.namespace}`;
  return [{ path: 'namespace', message }];
}

/** The watched namespaces of one install. The set only grows, and reads return copies. */
export class WatchedNamespaces {
  readonly kind: WatchScope['kind'];
  readonly #names = new Set<string>();

  constructor(scope: WatchScope) {
    this.kind = scope.kind;
    if (scope.kind === 'cluster') return;
    for (const name of scope.namespaces) this.add(name);
  }

  /** Adds a namespace in namespaced mode. Adding it again has no effect. */
  add(name: string): void {
    this.#names.add(name);
  }

  /** Sorted. Empty in cluster mode. */
  get names(): readonly string[] {
    return [...this.#names].sort();
  }

  /** Defers `make` until synthesis, when the list is complete. */
  late<T>(make: (names: readonly string[]) => T): T {
    return Lazy.any({ produce: () => make(this.names) }) as T;
  }

  /** Returns the match expressions that limit a namespace selector to `names`. There are none in cluster mode. */
  matchExpressions(names: readonly string[]): readonly Readonly<Record<string, unknown>>[] {
    return this.kind === 'cluster' ? [] : [{ key: namespaceNameLabel, operator: 'In', values: names }];
  }

  /** Selects exactly the watched namespaces. In cluster mode it is empty and matches all. */
  get selector(): Readonly<Record<string, unknown>> {
    return this.kind === 'cluster' ? {} : this.late((names) => ({ matchExpressions: this.matchExpressions(names) }));
  }
}
