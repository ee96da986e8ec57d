/** Applies a JSON merge patch (RFC 7386). */

import { isObject, type JsonRecord } from './json.ts';

/**
 * Returns `value` with the patch applied. In the patch, `null` removes a member, an object is merged, and any other
 * value replaces the old one. Unchanged subtrees are shared by reference.
 */
export function mergePatched<T>(value: T, patch: JsonRecord): T {
  const before: JsonRecord = isObject(value) ? value : {};
  const after: Record<string, unknown> = { ...before };
  for (const [name, wanted] of Object.entries(patch)) {
    if (wanted === null) delete after[name];
    else after[name] = isObject(wanted) ? mergePatched(before[name], wanted) : wanted;
  }
  const names = Object.keys(after);
  const isSame = names.length === Object.keys(before).length && names.every((name) => after[name] === before[name]);
  return isSame && isObject(value) ? value : (after as T);
}
