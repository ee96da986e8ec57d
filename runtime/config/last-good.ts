/**
 * Replaces invalid configuration layers with their last good values, so that a mistake in a ConfigMap does not stop
 * pods from being created. The last good values are stored in ConfigMaps and survive a restart of the operator.
 */

import type { ConfigMap } from '../api/kubernetes.ts';
import { configMaps } from '../api/names.ts';
import { canonicalJson } from '../encoding/canonical-json.ts';
import { crossCheck } from './cross-checks.ts';
import type { Layer, LayerProblem, LayerSource, Layers } from './layers.ts';
import { assembled, type ConfigSourceText, type FoundSources, type Parsers } from './namespace-layers.ts';
import { filtered, mergedValues, type Section } from './overlay.ts';
import { isProblem, parseConfig, parseGates } from './parse-layer.ts';
import { type PartialConfig, platformOnly } from './schema/platform.ts';

/** The ConfigMaps that store the last good configuration. */
export interface StoredConfigMaps {
  /**
   * The copy of the platform layers. It is in the operator's namespace, which tenants cannot write to. Undefined if it
   * is missing or unreadable.
   */
  readonly platform: ConfigMap | undefined;
  /**
   * The copy in the tenant's namespace. It is `none` if no workload was ever enrolled there, and undefined if it is
   * unreadable.
   */
  readonly namespace: ConfigMap | 'none' | undefined;
}

/**
 * Returns the ConfigMap key under which a layer is stored, for example
 * `ConfigMap-rossoctl-system-rossoctl-platform-config-key-config.yaml`.
 */
function keyOf({ where }: LayerSource): string {
  return where.replaceAll(/[^-._A-Za-z0-9]+/g, '-').slice(-253);
}

function isPlatformLayer({ source }: { readonly source: LayerSource }): boolean {
  return source.layer !== 'namespace';
}

/**
 * Returns the ConfigMap data that stores the platform layers, one key for each. An invalid layer keeps its value from
 * `before`.
 */
export function platformData(
  { config, gates, problems }: Layers,
  before: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  const used = [...config, ...gates]
    .filter(isPlatformLayer)
    .map(({ source, values }) => [keyOf(source), values] as const);
  const stored = problems.filter(isPlatformLayer).map(({ source }) => [keyOf(source), before[keyOf(source)]] as const);
  return Object.fromEntries([
    ...stored.filter((entry): entry is [string, string] => entry[1] !== undefined),
    ...used.map(([key, values]) => [key, canonicalJson(values)] as const),
  ]);
}

/**
 * Returns the merged layers as JSON, limited to the settings that a namespace may set. Using this text as the
 * namespace's defaults leaves its agents unchanged.
 */
export function namespaceText({ config }: Layers): string {
  return canonicalJson(filtered(mergedValues(config), (path) => !isPlatformOnly(path)));
}

/** Returns the namespace's own defaults as JSON. */
export function defaultsText({ config }: Layers): string {
  return canonicalJson(config.find((layer) => !isPlatformLayer(layer))?.values ?? {});
}

/**
 * Replaces unusable layers with their last good values. Layers without a fallback stay in `problems`.
 *
 * - A platform layer falls back to its own last good values.
 * - Namespace defaults do the same, so changes to the platform still reach that namespace.
 * - If a platform change conflicts even with those values, all settings that a namespace may set are frozen there.
 * - A layer that did not exist before is treated as empty.
 *
 * The namespace's stored copy is validated like namespace defaults, so a tenant gains nothing by editing it.
 */
export function lastGoodLayers(
  found: FoundSources,
  now: Layers,
  remembered: Parsers,
  stored: StoredConfigMaps,
): Layers {
  const layers = assembled(found, withStored(remembered, stored.platform?.data));
  const whole = withNamespace(layers, stored.namespace);
  const used = [...layers.config, ...layers.gates, ...whole.config];
  const replaced = now.problems.filter(({ message }) => !whole.problems.some((left) => left.message === message));
  return Object.freeze({ ...whole, fallbacks: replaced.map((problem) => fallbackMessage(problem, used)) });
}

/** Replaces unusable namespace defaults with the stored copy. Returns `layers` unchanged if that is not possible. */
function withNamespace(layers: Layers, stored: StoredConfigMaps['namespace']): Layers {
  const [problem] = layers.problems;
  if (problem === undefined || layers.problems.some(isPlatformLayer)) return layers;
  const below = layers.config.filter(isPlatformLayer);
  const without = { ...layers, config: below, problems: [] };
  if (stored === 'none') return without;
  const text = stored?.data?.[configMaps.authBridge.lastGood];
  if (text === namespaceText(without)) return without;
  const config =
    withStoredLayer(below, stored?.data?.[configMaps.authBridge.lastGoodDefaults], problem.source) ??
    withStoredLayer(below.map(platformOnlyPart), text, problem.source);
  return config === undefined ? layers : { ...layers, config, problems: [] };
}

/**
 * Adds the stored text as the top layer. Returns undefined if the text is missing or invalid, or conflicts with the
 * layers below.
 */
function withStoredLayer(
  below: Layers['config'],
  text: string | undefined,
  source: LayerSource,
): Layers['config'] | undefined {
  const own = text === undefined ? undefined : parseConfig(text, source);
  if (own === undefined || isProblem(own)) return undefined;
  return crossCheck([...below, own]).problems.length > 0 ? undefined : [...below, own];
}

/** Returns the problem's message, followed by how new pods are built in the meantime. */
function fallbackMessage({ source, message }: LayerProblem, used: readonly Layer<object>[]): string {
  const layer = used.find((each) => each.source.where === source.where);
  const isEmpty = layer === undefined || Object.keys(layer.values).length === 0;
  const how = isEmpty ? 'as if it were not there, because it has no earlier valid values' : 'from its last good values';
  return `${message}; until this is fixed, new pods are built ${how}`;
}

/** Wraps the parsers so that an unusable platform layer falls back to its stored copy. */
function withStored(parsers: Parsers, data: Readonly<Record<string, string>> | undefined): Parsers {
  const storedOr = <V>(
    found: Layer<V> | LayerProblem,
    { source }: ConfigSourceText,
    parse: (text: string, source: LayerSource) => Layer<V> | LayerProblem,
  ) => {
    if (data === undefined || source.layer === 'namespace') return found;
    const stored = parse(data[keyOf(source)] ?? '', source);
    return isProblem(stored) ? found : stored;
  };
  return {
    config: (text) => {
      const found = parsers.config(text);
      const isUsable = !isProblem(found) && crossCheck([found]).problems.length === 0;
      return isUsable ? found : storedOr(found, text, parseConfig);
    },
    gates: (text) => {
      const found = parsers.gates(text);
      return isProblem(found) ? storedOr(found, text, parseGates) : found;
    },
    crossCheck: (namespace, config) => parsers.crossCheck(namespace, config),
  };
}

const isPlatformOnly = (path: string) => platformOnly.some((own) => path === own || path.startsWith(`${own}.`));

function platformOnlyPart({ source, values }: Layer<PartialConfig>): Layer<PartialConfig> {
  return { source, values: filtered(values as Section, isPlatformOnly) as PartialConfig };
}
