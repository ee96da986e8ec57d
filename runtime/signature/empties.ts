/**
 * Removes null, "", [] and {} from a card, as some signers do before they sign. Children are cleaned first, so a parent
 * that becomes empty is removed too.
 */

import { isObject } from '../encoding/json.ts';
import { type Json, type JsonObject, setMember } from '../encoding/strict-json.ts';
import type { Omissions } from './omissions.ts';

/** Removes empty values at every depth. The root object is kept even if it becomes empty. */
export function withoutEmpties(card: JsonObject, omissions: Omissions): JsonObject {
  return members(card, { omissions, isIntoNestedArrays: true });
}

/** Removes empty values as the Go signer does, which leaves an array directly inside another array unchanged. */
export function withoutGoEmpties(card: JsonObject, omissions: Omissions): JsonObject {
  return members(card, { omissions, isIntoNestedArrays: false });
}

interface Cleaning {
  readonly omissions: Omissions;
  readonly isIntoNestedArrays: boolean;
}

function members(object: JsonObject, cleaning: Cleaning): JsonObject {
  const kept: Record<string, Json> = {};
  for (const [name, value] of Object.entries(object)) {
    const cleaned = cleaning.omissions.at(name, () => clean(value, cleaning));
    if (cleaned !== undefined) setMember(kept, name, cleaned);
  }
  return kept;
}

function items(list: readonly Json[], cleaning: Cleaning): readonly Json[] {
  const isLeftAlone = (item: Json) => Array.isArray(item) && !cleaning.isIntoNestedArrays;
  return list
    .map((item, index) => (isLeftAlone(item) ? item : cleaning.omissions.at(index, () => clean(item, cleaning))))
    .filter((item) => item !== undefined);
}

/** Returns the cleaned value, or undefined if nothing is left of it. */
function clean(value: Json, cleaning: Cleaning): Json | undefined {
  const mark = cleaning.omissions.mark();
  const cleaned = remainder(value, cleaning);
  if (!isEmpty(cleaned)) return cleaned;
  cleaning.omissions.note(mark);
  return undefined;
}

function remainder(value: Json, cleaning: Cleaning): Json {
  if (isObject(value)) return members(value, cleaning);
  return Array.isArray(value) ? items(value as readonly Json[], cleaning) : value;
}

function isEmpty(value: Json): boolean {
  if (value === null || value === '') return true;
  return typeof value === 'object' && Object.keys(value).length === 0;
}
