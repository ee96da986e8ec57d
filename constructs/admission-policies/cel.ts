/** Pieces of CEL expressions, as the policies use them. */

import type { OperatorAccount } from '../platform/installs.ts';

/** An escaped string literal. */
export function celString(text: string): string {
  return JSON.stringify(text);
}

/** Whether an object has a key in the map at a path; no access can fail. */
export function hasKey(path: readonly string[], key: string, object: 'object' | 'oldObject' = 'object'): string {
  return `(${celString(key)} in ${mapAt(object, path)})`;
}

/** A list with the key's value in the map at a path, or an empty list; no access can fail. */
export function valueAt(object: 'object' | 'oldObject', path: readonly string[], key: string): string {
  return `[${mapAt(object, path)}].map(m, ${celString(key)} in m, m[${celString(key)}])`;
}

/** The map at a path, or an empty one. Kubernetes 1.30 cannot compile an optional index, `[?key]`, on a dynamic value. */
export function mapAt(object: 'object' | 'oldObject', path: readonly string[]): string {
  return `dyn(${object}).?${path.join('.?')}.orValue({})`;
}

/** Whether the requester is none of these ServiceAccounts. The list must not be empty. */
export function isNoneOf(accounts: readonly OperatorAccount[]): string {
  const names = accounts.map((each) => `system:serviceaccount:${each.namespace}:${each.serviceAccountName}`);
  const users = [...new Set(names)].map(celString);
  const asks = 'request.userInfo.username';
  return users.length === 1 ? `${asks} != ${users.join()}` : `!(${asks} in [${users.join(', ')}])`;
}
