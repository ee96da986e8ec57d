/** Describes an authenticated user of the fleet API and the namespaces that the user may see. */

/** All namespaces, or a list of them. */
export type Scope = 'all' | readonly string[];

export interface Viewer {
  /** The user name, as the API server reports it. */
  readonly account: string;
  /** The namespace of the ServiceAccount. It is empty for other users. */
  readonly home: string;
  /** The namespaces in which the viewer may see agents and their call counts. */
  readonly sees: Scope;
  /** The namespaces in which the viewer may also see users, paths and request ids. It applies only within `sees`. */
  readonly details: Scope;
}

export function covers(scope: Scope, namespace: string): boolean {
  return scope === 'all' || scope.includes(namespace);
}
