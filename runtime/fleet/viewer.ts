/** Who asks, and what they may see. */

/** Namespaces. */
export type Scope = 'all' | readonly string[];

export interface Viewer {
  /** As the API server names it. */
  readonly account: string;
  /** The account's namespace; empty for a user that is no ServiceAccount. */
  readonly home: string;
  /** Agents and their counts. */
  readonly sees: Scope;
  /** Users, paths and request ids. It counts only within `sees`. */
  readonly details: Scope;
}

export function covers(scope: Scope, namespace: string): boolean {
  return scope === 'all' || scope.includes(namespace);
}
