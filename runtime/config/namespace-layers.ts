/**
 * Builds the layers of one namespace from ConfigMaps and mounted files. It does no I/O, so the CLI can use it to show
 * exactly what the operator would see.
 */

import type { ConfigMap } from '../api/kubernetes.ts';
import { configMaps, labels } from '../api/names.ts';
import { type CrossChecked, crossCheck } from './cross-checks.ts';
import type { Layer, LayerName, LayerProblem, LayerSource, Layers } from './layers.ts';
import { isProblem, parseConfig, parseGates } from './parse-layer.ts';
import { problemOf, shortened } from './problem.ts';
import { pastedValues } from './rules/pasted-values.ts';
import type { FeatureGates } from './schema/feature-gates.ts';
import type { PartialConfig } from './schema/platform.ts';

/** A mounted file. `text` is undefined if the file does not exist. */
export interface FileText {
  readonly text: string | undefined;
  readonly path: string;
}

export interface LayerInputs {
  readonly operatorNamespace: string;
  readonly namespace: string;
  /** ConfigMaps from any namespace. Unrelated ones are ignored. */
  readonly configMaps: readonly ConfigMap[];
  readonly configFile?: FileText | undefined;
  readonly gatesFile?: FileText | undefined;
}

/** The objects that make up the layers of one namespace, found but not yet parsed. */
export interface FoundSources {
  readonly namespace: string;
  readonly configFile?: FileText | undefined;
  readonly gatesFile?: FileText | undefined;
  readonly platform?: ConfigMap | undefined;
  readonly gates?: ConfigMap | undefined;
  /** ConfigMaps of the namespace labelled as defaults, in any order. */
  readonly defaults: readonly ConfigMap[];
}

/** The text of a source, or in `missing` the reason why an existing ConfigMap has no text. */
export type ConfigSourceText = {
  readonly source: LayerSource;
  /** Identifies the source across all its versions. It is a ConfigMap's uid or a file's path. */
  readonly id: string;
  /** Changes whenever the text may have changed. */
  readonly version: string;
} & ({ readonly text: string } | { readonly missing: string });

/** Turns texts into layers, with or without a cache. */
export interface Parsers {
  config(text: ConfigSourceText): Layer<PartialConfig> | LayerProblem;
  gates(text: ConfigSourceText): Layer<Partial<FeatureGates>> | LayerProblem;
  /** Checks the layers of one namespace for settings that conflict. */
  crossCheck(namespace: string, config: readonly Layer<PartialConfig>[]): CrossChecked;
}

/** The uncached parsers. A ConfigMap without the expected key is a problem, since it was meant to set something. */
export const parsers: Parsers = {
  config: (text) => parsed(text, parseConfig),
  gates: (text) => parsed(text, parseGates),
  crossCheck: (_, config) => crossCheck(config),
};

/** Returns the layers of a namespace. Unusable layers are listed in `problems`. Never throws. */
export function layersOf(inputs: LayerInputs): Layers {
  const { operatorNamespace, namespace, configFile, gatesFile } = inputs;
  const named = (name: string) =>
    inputs.configMaps.find(({ metadata }) => metadata.namespace === operatorNamespace && metadata.name === name);
  const defaults = inputs.configMaps.filter(
    ({ metadata }) => metadata.namespace === namespace && metadata.labels?.[labels.defaults] === 'true',
  );
  const [platform, gates] = [named(configMaps.platform.name), named(configMaps.gates.name)];
  return assembled({ namespace, configFile, gatesFile, platform, gates, defaults });
}

/** Parses the sources and orders them by precedence. Absent files and ConfigMaps are skipped. */
export function assembled(found: FoundSources, parse: Parsers = parsers): Layers {
  const defaults = [...found.defaults].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  const config = [
    ...fileTexts(found.configFile),
    ...configMapTexts(found.platform, 'platform', configMaps.platform.key),
    ...configMapTexts(defaults[0], 'namespace', configMaps.namespaceDefaults.key),
  ].map((text) => parse.config(text));
  const gates = [...fileTexts(found.gatesFile), ...configMapTexts(found.gates, 'platform', configMaps.gates.key)].map(
    (text) => parse.gates(text),
  );
  const read = config.flatMap((layer) => (isProblem(layer) ? [] : [layer]));
  const agreeing = parse.crossCheck(found.namespace, read);
  const pasted = read.flatMap(({ source, values }) => pastedValues(values).map((line) => `${source.where}: ${line}`));
  return Object.freeze({
    config: agreeing.config,
    gates: gates.flatMap((layer) => (isProblem(layer) ? [] : [layer])),
    problems: [...[...config, ...gates].filter(isProblem<object>), ...agreeing.problems],
    warnings: [...ambiguity(found.namespace, defaults.map(nameOf)), ...pasted],
  });
}

function parsed<V>(text: ConfigSourceText, parse: (text: string, source: LayerSource) => Layer<V> | LayerProblem) {
  return 'missing' in text
    ? problemOf(text.source, [{ path: '', message: text.missing }])
    : parse(text.text, text.source);
}

function fileTexts(file: FileText | undefined): readonly ConfigSourceText[] {
  if (file?.text === undefined) return [];
  const { path, text } = file;
  return [{ source: { layer: 'file', where: `file ${path}` }, id: path, version: text, text }];
}

function ambiguity(namespace: string, names: readonly string[]): readonly string[] {
  const [first] = names;
  if (first === undefined || names.length === 1) return [];
  return [
    `namespace ${namespace} has ${names.length} ConfigMaps labelled ${labels.defaults}=true (${names.join(', ')}); ` +
      `only the first by name, ${first}, is used: remove the label from the others`,
  ];
}

function nameOf(configMap: ConfigMap): string {
  return configMap.metadata.name ?? '';
}

/** Returns the ConfigMap's text under `key`. If the key is missing, the message lists the keys that exist. */
function configMapTexts(configMap: ConfigMap | undefined, layer: LayerName, key: string): readonly ConfigSourceText[] {
  if (configMap === undefined) return [];
  const { namespace = '', name = '', uid, resourceVersion } = configMap.metadata;
  const stored = configMap.data ?? {};
  const text = Object.hasOwn(stored, key) ? stored[key] : undefined;
  const common = {
    source: { layer, where: `ConfigMap ${namespace}/${name}, key ${key}` },
    id: uid ?? `${namespace}/${name}`,
    // Without a resourceVersion (a file on the command line) the content is its own version.
    version: resourceVersion ?? JSON.stringify(stored),
  };
  if (text !== undefined) return [{ ...common, text }];
  if (Object.hasOwn(configMap.binaryData ?? {}, key)) {
    const why = 'where kubectl puts a file that is not UTF-8, such as UTF-16';
    const missing = `it is under binaryData, ${why}; save the file as UTF-8 and create the ConfigMap again`;
    return [{ ...common, missing }];
  }
  const keys = Object.keys(stored).sort();
  const has = keys.length === 0 ? 'it has no keys at all' : `its keys are ${shortened(keys.join(', '))}`;
  return [{ ...common, missing: `the ConfigMap has no key ${key}; ${has}` }];
}
