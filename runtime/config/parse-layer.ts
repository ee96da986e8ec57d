/** Parses and validates the text of a configuration source. */

import type { TSchema } from 'typebox';
import { configMaps } from '../api/names.ts';
import { deepFreeze, isObject, member } from '../encoding/json.ts';
import { violationsOf } from './check.ts';
import type { Layer, LayerProblem, LayerSource } from './layers.ts';
import { problemOf } from './problem.ts';
import { peerViolations } from './rules/network-peers.ts';
import { podViolations } from './rules/pod-texts.ts';
import { authoritiesProblem } from './schema/authorities.ts';
import { globViolations } from './schema/bypass-paths.ts';
import { FeatureGates } from './schema/feature-gates.ts';
import { registrarViolations } from './schema/oauth-clients.ts';
import { type PartialConfig, PlatformConfig, platformOnly } from './schema/platform.ts';
import { routeViolations } from './schema/routes.ts';
import type { Violation } from './violation.ts';
import { readYaml } from './yaml-tree.ts';

/** Parses `config.yaml`. Platform-only settings are refused in the `namespace` layer. Never throws. */
export function parseConfig(text: string, source: LayerSource): Layer<PartialConfig> | LayerProblem {
  return parse<PartialConfig>(text, source, PlatformConfig, (value) => [
    ...misplacedGates(value, source),
    ...(source.layer === 'namespace' ? platformOnlyViolations(value) : []),
  ]);
}

/** Parses `feature-gates.yaml`. A quoted `"false"` is rejected, so that it is never read as true. Never throws. */
export function parseGates(text: string, source: LayerSource): Layer<Partial<FeatureGates>> | LayerProblem {
  return parse<Partial<FeatureGates>>(text, source, FeatureGates, misplacedConfig);
}

/** True for a layer that cannot be used. */
export function isProblem<V>(result: Layer<V> | LayerProblem): result is LayerProblem {
  return 'message' in result;
}

/**
 * Parses the text and validates it against `schema`. `reserved` reports keys that belong in another source, and its
 * violations replace the schema's violations for the same path.
 */
function parse<V>(
  text: string,
  source: LayerSource,
  schema: TSchema,
  reserved: (value: unknown) => readonly Violation[],
): Layer<V> | LayerProblem {
  const tree = readYaml(text);
  if (!('lineOf' in tree)) return problemOf(source, tree);
  const value = tree.value ?? {};
  const explained = reserved(value);
  const found = violationsOf(schema, value).filter(
    ({ path }) => !explained.some((known) => path === known.path || path.startsWith(`${known.path}.`)),
  );
  const more = found.length > 0 ? [] : ruleViolations(value);
  const violations = [...explained, ...found, ...more].map((violation) => ({
    ...violation,
    line: tree.lineOf(violation.path),
  }));
  return violations.length > 0 ? problemOf(source, violations) : deepFreeze({ source, values: value as V });
}

/** Checks the rules that the schema cannot express. The configuration must already have passed the schema. */
function ruleViolations(config: PartialConfig): readonly Violation[] {
  const { identity, oauthClients, tokenExchange } = config;
  const authorities = authoritiesProblem(identity?.ca ?? '');
  const below = (list: string) => (violation: Violation) => ({ ...violation, path: list + violation.path });
  return [
    ...peerViolations(config),
    ...podViolations(config),
    ...(authorities === undefined ? [] : [{ path: 'identity.ca', message: authorities }]),
    ...globViolations(identity?.bypassPaths ?? []).map(below('identity.bypassPaths')),
    ...registrarViolations(oauthClients?.registrars ?? []).map(below('oauthClients.registrars')),
    ...routeViolations(tokenExchange?.routes ?? []).map(below('tokenExchange.routes')),
  ];
}

function misplacedGates(value: unknown, source: LayerSource): readonly Violation[] {
  if (!isObject(value)) return [];
  const gates = ['featureGates', ...Object.keys(FeatureGates.properties)].filter(
    // `clientRegistration` is both a gate and a section. The type of the value distinguishes them.
    (key) => Object.hasOwn(value, key) && !(key in PlatformConfig.properties && isObject(value[key])),
  );
  const { name, key } = configMaps.gates;
  const message =
    source.layer === 'namespace'
      ? `feature gates are platform settings; a namespace cannot set them`
      : `feature gates belong in key ${key} of ConfigMap ${name}`;
  return gates.map((path) => ({ path, message }));
}

function misplacedConfig(value: unknown): readonly Violation[] {
  if (!isObject(value)) return [];
  const { name, key } = configMaps.platform;
  return Object.keys(PlatformConfig.properties)
    .filter(
      (section) => Object.hasOwn(value, section) && !(section in FeatureGates.properties && !isObject(value[section])),
    )
    .map((path) => ({ path, message: `is not a feature gate; it belongs in key ${key} of ConfigMap ${name}` }));
}

/** Reports the settings in `platformOnly` that a namespace tries to set. */
function platformOnlyViolations(value: unknown): readonly Violation[] {
  return platformOnly
    .filter((path) => member(value, ...path.split('.')) !== undefined)
    .map((path) => ({
      path,
      message: `is a platform setting; a namespace cannot set it (ConfigMap ${configMaps.platform.name} can)`,
    }));
}
