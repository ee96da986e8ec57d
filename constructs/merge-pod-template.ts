/**
 * Merges a partial pod template into another template. It works like Kubernetes' strategic merge patch, except that
 * lists without a merge key are appended to. Only `command` and `args` are replaced.
 */

import { isEqualJson, isObject } from '../runtime/encoding/json.ts';
import { listOf, type PlainObject, recordOf } from './pods-in-object.ts';

const byName = ({ name }: PlainObject) => name;

/**
 * The lists whose entries are matched by a key. With `replaces`, a matching entry is replaced instead of merged,
 * because its fields are alternatives, such as `value` and `valueFrom`.
 */
const keyedLists = new Map<string, { readonly keyOf: (entry: PlainObject) => unknown; readonly replaces?: true }>([
  ['containers', { keyOf: byName }],
  ['initContainers', { keyOf: byName }],
  ['ports', { keyOf: ({ containerPort, protocol = 'TCP' }) => JSON.stringify([containerPort, protocol]) }],
  ['env', { keyOf: byName, replaces: true }],
  ['volumes', { keyOf: byName, replaces: true }],
  ['volumeMounts', { keyOf: ({ mountPath }) => mountPath, replaces: true }],
]);

/** A probe or a lifecycle hook has exactly one of these fields, so setting one removes the others. */
const handlers = ['exec', 'httpGet', 'tcpSocket', 'grpc', 'sleep'];

/**
 * Returns true if the value asks to delete a field. `$patch: delete` exists because stack files cannot express null.
 */
const removes = (value: unknown) => value === null || recordOf(value)['$patch'] === 'delete';

/** Excludes class instances, such as lazy values, which are passed on unchanged for cdk8s to resolve. */
const isPlain = (value: unknown): value is PlainObject => isObject(value) && value.constructor === Object;

/** Returns `base` with `piece` merged in. Neither argument is modified. */
export function mergePodTemplate(base: PlainObject, piece: PlainObject): PlainObject {
  const hasHandler = handlers.some((key) => isObject(piece[key]) && !removes(piece[key]));
  const result = new Map(
    Object.entries(base).filter(([key]) => !hasHandler || !handlers.includes(key) || piece[key] !== undefined),
  );
  for (const [key, value] of Object.entries(piece)) {
    if (removes(value)) result.delete(key);
    else if (Array.isArray(value)) result.set(key, mergedList(key, listOf(result.get(key)), value));
    else if (isPlain(value)) result.set(key, mergePodTemplate(recordOf(result.get(key)), value));
    else if (value !== undefined) result.set(key, value);
  }
  return Object.fromEntries(result);
}

function mergedList(field: string, base: readonly unknown[], added: readonly unknown[]): readonly unknown[] {
  if (field === 'command' || field === 'args') return added;
  const list = keyedLists.get(field);
  if (list === undefined) return [...base, ...added.filter((each) => !base.some((old) => isEqualJson(old, each)))];
  const entries = new Map(base.map(recordOf).map((entry) => [list.keyOf(entry), entry]));
  for (const entry of added.map(recordOf)) {
    const key = list.keyOf(entry);
    if (removes(entry)) entries.delete(key);
    else entries.set(key, mergePodTemplate(list.replaces ? {} : (entries.get(key) ?? {}), entry));
  }
  return [...entries.values()];
}
