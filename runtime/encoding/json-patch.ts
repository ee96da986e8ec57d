/** Computes the JSON Patch (RFC 6902) between two values that share their unchanged subtrees by reference. */

import { pointerToken } from './canonical-json.ts';
import { isObject, type JsonRecord } from './json.ts';

export type JsonPatchOperation =
  | { readonly op: 'add' | 'replace'; readonly path: string; readonly value: unknown }
  | { readonly op: 'remove'; readonly path: string };

/**
 * Returns the operations that turn `old` into `now`, in the order in which they must be applied.
 *
 * Subtrees that are identical by reference are skipped, so the cost depends on the size of the change. A map or list
 * that remains a map or list is edited in place and never replaced. A member whose value is `undefined` counts as
 * absent, as in JSON.
 */
export function jsonPatch(old: unknown, now: unknown): readonly JsonPatchOperation[] {
  const operations: JsonPatchOperation[] = [];
  compare('', old, now, operations);
  return operations;
}

type Out = JsonPatchOperation[];

function compare(path: string, old: unknown, now: unknown, out: Out): void {
  if (old === now) return;
  if (Array.isArray(old) && Array.isArray(now)) compareLists(path, old, now, out);
  else if (isObject(old) && isObject(now)) compareMaps(path, old, now, out);
  else out.push({ op: 'replace', path, value: now });
}

/** Reads only own members, because untrusted JSON may use `__proto__` as a key. */
function member(map: JsonRecord, key: string): unknown {
  return Object.hasOwn(map, key) ? map[key] : undefined;
}

function pointer(path: string, key: string): string {
  return `${path}/${pointerToken(key)}`;
}

function compareMaps(path: string, old: JsonRecord, now: JsonRecord, out: Out): void {
  for (const key of Object.keys(old)) {
    if (old[key] !== undefined && member(now, key) === undefined) out.push({ op: 'remove', path: pointer(path, key) });
  }
  for (const key of Object.keys(now)) {
    const value = now[key];
    const before = member(old, key);
    if (value === before || value === undefined) continue;
    if (before === undefined) out.push({ op: 'add', path: pointer(path, key), value });
    else compare(pointer(path, key), before, value, out);
  }
}

/** The parts of two lists that remain after their common prefix and suffix are removed. */
interface Window {
  readonly path: string;
  readonly start: number;
  readonly old: readonly unknown[];
  readonly now: readonly unknown[];
}

function compareLists(path: string, old: readonly unknown[], now: readonly unknown[], out: Out): void {
  const shorter = Math.min(old.length, now.length);
  let start = 0;
  while (start < shorter && old[start] === now[start]) start += 1;
  let end = 0;
  while (end < shorter - start && old[old.length - 1 - end] === now[now.length - 1 - end]) end += 1;
  compareWindows(
    { path, start, old: old.slice(start, old.length - end), now: now.slice(start, now.length - end) },
    out,
  );
}

function compareWindows(window: Window, out: Out): void {
  const { path, start, old, now } = window;
  const matches = old.length <= now.length ? matchSubsequence(old, now) : matchSubsequence(now, old);
  if (matches === undefined) replaceWindow(window, out);
  else if (old.length <= now.length) insert(window, matches, out);
  else {
    for (let at = old.length - 1; at >= 0; at -= 1) {
      if (!matches.has(at)) out.push({ op: 'remove', path: `${path}/${start + at}` });
    }
    let at = 0;
    for (const from of matches.keys()) {
      compare(`${path}/${start + at}`, old[from], now[at], out);
      at += 1;
    }
  }
}

/** Inserts in ascending order, so that all earlier indexes are already final. */
function insert({ path, start, old, now }: Window, matches: ReadonlyMap<number, number>, out: Out): void {
  for (const [at, value] of now.entries()) {
    const from = matches.get(at);
    if (from === undefined) out.push({ op: 'add', path: `${path}/${start + at}`, value });
    else compare(`${path}/${start + at}`, old[from], value, out);
  }
}

/**
 * Matches `short` as a subsequence of `long`. Returns a map from indexes in `long` to indexes in `short`, or undefined
 * if it is not a subsequence.
 */
function matchSubsequence(
  short: readonly unknown[],
  long: readonly unknown[],
): ReadonlyMap<number, number> | undefined {
  const matches = new Map<number, number>();
  for (const [at, value] of long.entries()) {
    if (matches.size < short.length && isSame(short[matches.size], value)) matches.set(at, matches.size);
  }
  return matches.size === short.length ? matches : undefined;
}

/**
 * Whether two values are versions of one list element: the same reference, or the same `name`, which is the key of most
 * Kubernetes lists.
 */
function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (!isObject(one) || !isObject(other)) return false;
  const name = member(one, 'name');
  return typeof name === 'string' && name === member(other, 'name');
}

/** The fallback when neither list contains the other: compares by position, then removes or adds the rest. */
function replaceWindow({ path, start, old, now }: Window, out: Out): void {
  const kept = Math.min(old.length, now.length);
  for (let at = 0; at < kept; at += 1) compareElements(`${path}/${start + at}`, old[at], now[at], out);
  for (let at = old.length - 1; at >= kept; at -= 1) out.push({ op: 'remove', path: `${path}/${start + at}` });
  for (let at = kept; at < now.length; at += 1) out.push({ op: 'add', path: `${path}/${start + at}`, value: now[at] });
}

function compareElements(path: string, old: unknown, now: unknown, out: Out): void {
  if (isObject(old) && isObject(now) && member(old, 'name') !== member(now, 'name')) {
    out.push({ op: 'replace', path, value: now });
  } else {
    compare(path, old, now, out);
  }
}
