/** Helpers that merge, filter and walk nested configuration objects. */

import { isObject } from '../encoding/json.ts';

/** A configuration object. Each value is either another section or a leaf, which is any value that is not an object. */
export type Section = Readonly<Record<string, unknown>>;

/** A leaf with its dotted path. A list is one leaf, while each entry of a map is a leaf of its own. */
export type Leaf = readonly [path: string, value: unknown];

/**
 * Merges `above` over `below`. Objects are merged key by key, and any other value in `above` replaces the one in
 * `below`. An empty section sets nothing.
 *
 * The merge is associative, and the order of keys does not affect the values. Neither argument is modified, but the
 * result may share subtrees with them.
 */
export function overlaid(below: Section, above: Section): Section {
  const result: Record<string, unknown> = { ...below };
  for (const [key, value] of Object.entries(above)) {
    const under = Object.hasOwn(below, key) ? below[key] : undefined;
    if (!isObject(value)) {
      if (value !== undefined) result[key] = value;
      continue;
    }
    const merged = overlaid(isObject(under) ? under : {}, value);
    if (isObject(under) || Object.keys(merged).length > 0) result[key] = merged;
  }
  return result;
}

/** Returns every leaf of a section, in the order of its keys. */
export function leavesOf(section: Section, prefix = ''): readonly Leaf[] {
  return Object.entries(section).flatMap(([key, value]): readonly Leaf[] => {
    const path = prefix === '' ? key : `${prefix}.${key}`;
    return isObject(value) ? leavesOf(value, path) : [[path, value]];
  });
}

/** Returns the section with only the leaves whose dotted path passes `isWanted`. */
export function filtered(section: Section, isWanted: (path: string) => boolean, prefix = ''): Section {
  const kept = Object.entries(section).flatMap(([key, value]): readonly Leaf[] => {
    const path = `${prefix}${key}`;
    if (!isObject(value)) return isWanted(path) ? [[key, value]] : [];
    const below = filtered(value, isWanted, `${path}.`);
    return Object.keys(below).length === 0 ? [] : [[key, below]];
  });
  return Object.fromEntries(kept);
}

/** Returns every string in a value, including those in lists, with a path such as `a.b[0]`. */
export function stringsOf(value: unknown, path = ''): readonly (readonly [path: string, text: string])[] {
  if (typeof value === 'string') return [[path, value]];
  if (Array.isArray(value)) return value.flatMap((item, index) => stringsOf(item, `${path}[${index}]`));
  return isObject(value) ? leavesOf(value, path).flatMap(([at, leaf]) => stringsOf(leaf, at)) : [];
}

/** Merges the explicit values of the layers, without defaults. Later layers win. */
export function mergedValues(layers: readonly { readonly values: object }[]): Section {
  return layers.reduce<Section>((below, { values }) => overlaid(below, values as Section), {});
}
