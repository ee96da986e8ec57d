/** Finds a controller's conditions that its apply cannot remove, because another client owns them too, as after a restore from a backup. */

import { isObject, type JsonRecord, member } from '../../encoding/json.ts';
import type { KubeObject } from '../types.ts';

/** The merge patch that removes each condition of `types` that the `desired` status lacks; undefined if there is none. */
export function leftoverRemoval(
  object: KubeObject,
  desired: unknown,
  types: readonly string[],
): JsonRecord | undefined {
  const wanted = conditionsIn(desired).map(({ type }) => type);
  const stored = conditionsIn(member(object, 'status'));
  const conditions = stored.filter(({ type }) => wanted.includes(type) || !types.some((own) => own === type));
  if (conditions.length === stored.length) return undefined;
  // The patch replaces the whole list, so the resourceVersion protects a condition that is written meanwhile.
  return { metadata: { resourceVersion: object.metadata.resourceVersion }, status: { conditions } };
}

function conditionsIn(status: unknown): readonly JsonRecord[] {
  const conditions = member(status, 'conditions');
  return Array.isArray(conditions) ? conditions.filter(isObject) : [];
}
