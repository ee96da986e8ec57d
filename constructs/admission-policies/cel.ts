/**
 * Helpers that build CEL (Common Expression Language) fragments for admission policies and webhook match conditions.
 */

import type { OperatorAccount } from '../platform/installs.ts';

/** Quotes and escapes text as a CEL string literal. */
export function celString(text: string): string {
  return JSON.stringify(text);
}

/** Returns an expression that is true if the map at `path` contains `key`. A missing field counts as an empty map. */
export function hasKey(path: readonly string[], key: string, object: 'object' | 'oldObject' = 'object'): string {
  return `(${celString(key)} in ${mapAt(object, path)})`;
}

/**
 * Returns an expression for a list that contains the value of `key` in the map at `path`. The list is empty if the key
 * or the map is missing.
 */
export function valueAt(object: 'object' | 'oldObject', path: readonly string[], key: string): string {
  return `[${mapAt(object, path)}].map(m, ${celString(key)} in m, m[${celString(key)}])`;
}

/**
 * Returns an expression for the map at `path`, or for an empty map if it is missing. Callers test keys with `in`,
 * because Kubernetes 1.30 cannot compile an optional index (`[?key]`) on a dynamic value.
 */
export function mapAt(object: 'object' | 'oldObject', path: readonly string[]): string {
  return `dyn(${object}).?${path.join('.?')}.orValue({})`;
}

/**
 * Returns an expression that is true if the request comes from none of these ServiceAccounts. The list must not be
 * empty.
 */
export function isNoneOf(accounts: readonly OperatorAccount[]): string {
  const names = accounts.map((each) => `system:serviceaccount:${each.namespace}:${each.serviceAccountName}`);
  const users = [...new Set(names)].map(celString);
  const username = 'request.userInfo.username';
  return users.length === 1 ? `${username} != ${users.join()}` : `!(${username} in [${users.join(', ')}])`;
}
