/**
 * Wraps the configuration parsers in a cache, so that each version of a text is parsed once. The cache also remembers
 * the last good layer of each source.
 */

import { createLru } from '../encoding/lru.ts';
import type { CrossChecked } from './cross-checks.ts';
import type { Layer, LayerProblem } from './layers.ts';
import { type ConfigSourceText, type Parsers, parsers } from './namespace-layers.ts';
import { isProblem } from './parse-layer.ts';
import type { FeatureGates } from './schema/feature-gates.ts';
import type { PartialConfig } from './schema/platform.ts';

export interface ParseCache {
  /** Parsers that report problems and never fall back. */
  readonly current: Parsers;
  /** Parsers that fall back to the source's last good layer, if this process has seen one. */
  readonly lastGood: Parsers;
  /**
   * Returns a counter that increases whenever a last good layer changes. Results derived from `lastGood` are stale once
   * it has increased.
   */
  lastGoodRevision(): number;
}

interface Entry<V> {
  readonly version: string;
  readonly now: Layer<V> | LayerProblem;
  /** The last good layer, or the current problem if the source has never been valid. */
  readonly good: Layer<V> | LayerProblem;
}

/** Each cache holds at most `limit` objects or namespaces. */
export function createParseCache(limit: number): ParseCache {
  let count = 0;
  const changed = () => {
    count += 1;
  };
  const config = cachedParser<PartialConfig>((text) => parsers.config(text), limit, changed);
  const gates = cachedParser<Partial<FeatureGates>>((text) => parsers.gates(text), limit, changed);
  const crossCheck = cachedCrossCheck(limit);
  const parsersFor = (which: 'now' | 'good'): Parsers => ({
    config: (text) => config(text)[which],
    gates: (text) => gates(text)[which],
    crossCheck: (namespace, layers) => crossCheck(namespace, layers)[which],
  });
  return { current: parsersFor('now'), lastGood: parsersFor('good'), lastGoodRevision: () => count };
}

function cachedParser<V>(
  parse: (text: ConfigSourceText) => Layer<V> | LayerProblem,
  limit: number,
  changed: () => void,
) {
  const entries = createLru<Entry<V>>(limit);
  return (text: ConfigSourceText): Entry<V> => {
    // One ConfigMap can be both the platform layer and namespace defaults, which have different rules.
    const key = `${text.source.layer}|${text.id}`;
    const known = entries.get(key);
    if (known?.version === text.version) return known;
    const now = parse(text);
    const good = isProblem(now) && known !== undefined && !isProblem(known.good) ? known.good : now;
    const entry = { version: text.version, now, good };
    if (!isProblem(now)) changed();
    entries.set(key, entry);
    return entry;
  };
}

/**
 * Returns a cross-check that remembers each namespace's last set of layers without conflicts. On a conflict it falls
 * back to that set, provided that the sources are the same. It first tries to revert only the conflicting layers, so
 * that a mistake in one layer does not block a change in another.
 */
function cachedCrossCheck(limit: number) {
  const agreed = createLru<CrossChecked>(limit);
  return (namespace: string, layers: readonly Layer<PartialConfig>[]): { now: CrossChecked; good: CrossChecked } => {
    const now = parsers.crossCheck(namespace, layers);
    if (now.problems.length === 0) {
      agreed.set(namespace, now);
      return { now, good: now };
    }
    const known = agreed.get(namespace);
    if (known === undefined || sourcesOf(known.config) !== sourcesOf(layers)) return { now, good: now };
    const mixed = layers.map((layer, at) => (now.config.includes(layer) ? layer : (known.config[at] ?? layer)));
    const checked = parsers.crossCheck(namespace, mixed);
    if (checked.problems.length > 0) return { now, good: known };
    agreed.set(namespace, checked);
    return { now, good: checked };
  };
}

function sourcesOf(layers: readonly Layer<PartialConfig>[]): string {
  return layers.map(({ source }) => source.where).join('\n');
}
