/**
 * Removes stale conditions that server-side apply cannot remove because another field manager also owns them. This
 * happens after a restore from a backup, for example.
 */

import { isObject, type JsonRecord, member } from '../../encoding/json.ts';
import type { KubeObject } from '../types.ts';

/**
 * Returns a merge patch that removes the conditions of `types` that are not in the `desired` status, or undefined if
 * there are none.
 */
export function leftoverRemoval(
  object: KubeObject,
  desired: unknown,
  types: readonly string[],
): JsonRecord | undefined {
  const wanted = conditionsIn(desired).map(({ type }) => type);
  const stored = conditionsIn(member(object, 'status'));
  const conditions = stored.filter(({ type }) => wanted.includes(type) || !types.some((own) => own === type));
  if (conditions.length === stored.length) return undefined;
  // The patch replaces the whole list. The resourceVersion keeps it from overwriting a condition that was written
  // concurrently.
  return { metadata: { resourceVersion: object.metadata.resourceVersion }, status: { conditions } };
}

function conditionsIn(status: unknown): readonly JsonRecord[] {
  const conditions = member(status, 'conditions');
  return Array.isArray(conditions) ? conditions.filter(isObject) : [];
}
