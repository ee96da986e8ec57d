/**
 * Lists the settings that determine a pod's injected containers. The webhook records them in an annotation on the pod.
 * The controller later compares that annotation with the current settings to find outdated pods.
 */

import { containers } from '../../api/names.ts';
import { canonicalJson } from '../../encoding/canonical-json.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import { isObject } from '../../encoding/json.ts';
import { fieldOf } from '../agent-runtime-layer.ts';
import type { Effective } from '../layers.ts';
import { quantity } from '../quantity.ts';
import { type FeatureGates, gateDefaults } from '../schema/feature-gates.ts';
import { compiledDefaults, type PlatformConfig } from '../schema/platform.ts';
import type { Components, ContainerName } from './components.ts';
import { sidecarVariables } from './sidecar-variables.ts';

/**
 * The values of the settings as text, without settings that the pod does not use or that have their compiled default.
 * Within one release, two pods are injected alike if and only if these are equal. The exception is the application's
 * `OTEL_*` variables. They also depend on whether a collector exists, and no pod is restarted when one appears or
 * disappears.
 */
export type PodSettings = Readonly<Record<string, string>>;

/** The settings of a pod that gets no sidecars. */
export const noSidecars: PodSettings = Object.freeze({ sidecars: 'none' });

interface Facts {
  readonly config: PlatformConfig;
  readonly gates: FeatureGates;
  readonly components: Pick<Components, 'spiffe' | 'credentials'> & {
    has(...names: readonly ContainerName[]): boolean;
  };
}

/** `comparable` normalizes the value before it is compared. */
type Row = readonly [
  name: string,
  isUsed: (facts: Facts) => boolean,
  value: (facts: Facts) => unknown,
  comparable?: (value: never) => unknown,
];

const { proxyInit, envoyProxy, spiffeHelper, clientRegistration } = containers;
const always = () => true;
const ifHas =
  (...names: readonly ContainerName[]) =>
  ({ components }: Facts) =>
    components.has(...names);
const hasSpiffe = ({ components }: Facts) => components.spiffe.inject;

const rows: readonly Row[] = Object.freeze([
  ['envoy-proxy', always, ifHas(envoyProxy)],
  ['SPIFFE identity', always, hasSpiffe],
  ['client credentials', ifHas(envoyProxy, clientRegistration), ({ components }) => components.credentials.inject],
  setting('clientRegistration', 'mode', ({ components }) => components.credentials.inject),
  setting('identity', 'adminCredentialsSecret', ifHas(clientRegistration)),
  setting('authBridge', 'mode', always),
  setting('mtls', 'mode', hasSpiffe),
  setting('spiffe', 'socketPath', hasSpiffe),
  setting('spiffe', 'volume', hasSpiffe),
  setting('images', 'envoyProxy', ifHas(envoyProxy)),
  setting('images', 'proxyInit', ifHas(proxyInit)),
  setting('images', 'sidecar', ifHas(spiffeHelper, clientRegistration)),
  setting('images', 'pullPolicy', always),
  setting('images', 'pullSecrets', always),
  setting('proxy', 'outboundPort', ifHas(envoyProxy)),
  setting('proxy', 'inboundPort', ifHas(envoyProxy)),
  setting('proxy', 'adminPort', ifHas(envoyProxy)),
  setting('proxy', 'healthPort', ifHas(envoyProxy, spiffeHelper)),
  setting('proxy', 'uid', always),
  setting('trace', 'application', ifHas(envoyProxy)),
  resources('envoyProxy', envoyProxy),
  resources('proxyInit', proxyInit),
  resources('spiffeHelper', spiffeHelper),
  resources('clientRegistration', clientRegistration),
  ...sidecarVariables.map(
    ({ name, path, isUsed, value }): Row => [
      path,
      (facts) => isUsed(facts.config) && (!name.startsWith('SPIFFE_') || hasSpiffe(facts)),
      ({ config }) => value(config),
    ],
  ),
  ['featureGates.perWorkloadConfigResolution', always, ({ gates }) => gates.perWorkloadConfigResolution],
]);

function setting<S extends keyof PlatformConfig>(
  section: S,
  key: keyof PlatformConfig[S] & string,
  isUsed: Row[1],
): Row {
  return [`${section}.${key}`, isUsed, ({ config }) => config[section][key]];
}

function resources(name: keyof PlatformConfig['resources'], container: ContainerName): Row {
  return [`resources.${name}`, ifHas(container), ({ config }) => config.resources[name], amounts];
}

/** Normalizes quantities, so that `0.5` and `500m` compare as equal. */
function amounts({ requests, limits }: PlatformConfig['resources']['envoyProxy']): unknown {
  return [requests, limits].map((quantities) =>
    Object.fromEntries(Object.entries(quantities).map(([key, text]) => [key, quantity(text)?.toPrecision(12) ?? text])),
  );
}

/** Longer values are replaced by their hash, because every pod carries the annotation. */
const maxValueLength = 200;

function textOf([, , , comparable]: Row, value: unknown): string {
  const compared = comparable === undefined ? value : comparable(value as never);
  return shortened(typeof compared === 'string' ? compared : canonicalJson(compared));
}

function shortened(text: string): string {
  return text.length <= maxValueLength ? text : `sha256:${sha256Hex(text)}`;
}

/** The default value of each row, for a pod that has all components. */
const rowDefaults: ReadonlyMap<Row, { readonly value: unknown; readonly text: string }> = new Map(
  rows.map((row) => {
    const chosen = { inject: true, reason: '' };
    const components = { spiffe: chosen, credentials: chosen, has: always };
    const value = row[2]({ config: compiledDefaults, gates: gateDefaults, components });
    return [row, { value, text: textOf(row, value) }];
  }),
);
const defaults: PodSettings = Object.fromEntries([...rowDefaults].map(([[name], { text }]) => [name, text]));

/** Returns the settings to record on a pod with these components. */
export function podSettings(
  { config, gates }: Pick<Effective, 'config' | 'gates'>,
  components: Components,
): PodSettings {
  const has = (...names: readonly ContainerName[]) => names.some((name) => components.containers[name].inject);
  if (!has(...Object.values(containers))) return noSidecars;
  const facts: Facts = { config, gates, components: { ...components, has } };
  const settings: Record<string, string> = {};
  for (const [row, { value: defaultValue, text: defaultText }] of rowDefaults) {
    const [name, isUsed, valueOf] = row;
    const value = valueOf(facts);
    // Most values are identical to the default and need no serializing.
    if (value === defaultValue || !isUsed(facts)) continue;
    const text = textOf(row, value);
    if (text !== defaultText) settings[name] = text;
  }
  return settings;
}

/** Parses the settings annotation. Returns undefined if it is missing or malformed. */
export function parseSettingsAnnotation(text: string | undefined): PodSettings | undefined {
  try {
    const found: unknown = JSON.parse(text ?? 'null');
    const isOurs = isObject(found) && Object.values(found).every((value) => typeof value === 'string');
    return isOurs ? (found as PodSettings) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns the user-facing names of the settings in which a pod differs from a new one. A compiled default that changed
 * between releases does not count.
 */
export function differingSettings(had: PodSettings, now: PodSettings): readonly string[] {
  return settingNames(differingPaths(had, now));
}

/** Like `differingSettings`, but returns the keys of `PodSettings`. */
export function differingPaths(had: PodSettings, now: PodSettings): readonly string[] {
  const names = [...new Set([...Object.keys(had), ...Object.keys(now)])];
  return names.filter((name) => settingOf(had, name) !== settingOf(now, name));
}

/**
 * Compares the variables in `names` with the values that the pod started with, and returns the paths of the settings
 * that differ.
 */
export function differingVariables(
  had: PodSettings,
  config: PlatformConfig,
  names: readonly string[],
): readonly string[] {
  return sidecarVariables
    .filter(({ name, path, value }) => names.includes(name) && settingOf(had, path) !== shortened(value(config)))
    .map(({ path }) => path);
}

/** Returns the recorded value of a setting, or else its default. */
export function settingOf(settings: PodSettings, name: string): string {
  return settings[name] ?? defaults[name] ?? '';
}

/**
 * Converts paths to sorted user-facing names: the AgentRuntime's field (`mtlsMode`) if there is one, and otherwise the
 * path (`images.envoyProxy`).
 */
export function settingNames(paths: readonly string[]): readonly string[] {
  return paths.map((path) => fieldOf(path).replace(/^spec\./, '')).sort();
}
