/** Merges the layers into the effective configuration, and records which layer each value came from. */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { deepFreeze } from '../encoding/json.ts';
import { agentRuntimeLayer } from './agent-runtime-layer.ts';
import type { Effective, Layer, LayerSource, Layers } from './layers.ts';
import { leavesOf, overlaid, type Section } from './overlay.ts';
import { type FeatureGates, gateDefaults } from './schema/feature-gates.ts';
import { compiledDefaults, type PartialConfig, type PlatformConfig } from './schema/platform.ts';
import { fittedResources } from './sidecar-resources.ts';

/** The origin of a value that no layer sets. */
export const compiledIn: LayerSource = Object.freeze({ layer: 'default', where: 'compiled default' });

/** The prefix of gates in `origins`, which keeps them apart from configuration paths. */
export const gatesSection = 'featureGates';

/**
 * Merges the compiled defaults, `layers.config` and the AgentRuntime, in that order, so that later layers win. Lists
 * are replaced as a whole, and maps are merged key by key. The result is deeply frozen.
 *
 * Throws if the AgentRuntime is invalid. Use `runtimeConfig` to get a problem instead. The caller must handle
 * `layers.problems`.
 */
export function mergeLayers(layers: Layers, runtime?: AgentRuntime): Effective {
  const config = runtime === undefined ? layers.config : [...layers.config, layerOrThrow(runtime)];
  const origins = new Map(defaultOrigins);
  const merged = merge(compiledDefaults as Section, config, '', origins);
  const gates = merge(gateDefaults as Section, layers.gates, `${gatesSection}.`, origins);
  return Object.freeze({
    config: deepFreeze(withinBounds(merged as PlatformConfig, config)),
    gates: deepFreeze(gates) as FeatureGates,
    origins,
  });
}

/**
 * Clamps the sidecar resources that an AgentRuntime sets to the platform's bounds. The bounds do not apply to other
 * layers.
 */
function withinBounds(merged: PlatformConfig, layers: readonly Layer<PartialConfig>[]): PlatformConfig {
  const own = layers.find(({ source }) => source.layer === 'agent-runtime')?.values.resources?.envoyProxy;
  if (own === undefined) return merged;
  const envoyProxy = fittedResources(own, merged.resources.envoyProxy, merged.sidecarResources);
  return { ...merged, resources: { ...merged.resources, envoyProxy } };
}

const defaultOrigins: readonly (readonly [path: string, source: LayerSource])[] = [
  ...leavesOf(compiledDefaults as Section),
  ...leavesOf(gateDefaults as Section, gatesSection),
].map(([path]) => [path, compiledIn]);

/** Merges the layers over `base`, and records in `origins` which layer set each value last. */
function merge(base: Section, layers: readonly Layer<object>[], prefix: string, origins: Map<string, LayerSource>) {
  return layers.reduce((below, { values, source }) => {
    for (const [path] of leavesOf(values as Section)) origins.set(prefix + path, source);
    return overlaid(below, values as Section);
  }, base);
}

function layerOrThrow(runtime: AgentRuntime): Layer<PartialConfig> {
  const layer = agentRuntimeLayer(runtime);
  if ('message' in layer) throw new Error(layer.message);
  return layer;
}
