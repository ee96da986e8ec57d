/**
 * Caches merged configurations and their hashes. The inputs are immutable, so the caches are keyed by object identity.
 */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { canonicalJson } from '../encoding/canonical-json.ts';
import { sha256Hex } from '../encoding/digest.ts';
import { configHash } from './config-hash.ts';
import { agentRuntimeOver } from './cross-checks.ts';
import type { Effective, LayerProblem, Layers } from './layers.ts';
import { registeredScopeOf } from './login-scopes.ts';
import { mergeLayers } from './merge.ts';
import { isProblem } from './parse-layer.ts';

type AgentType = AgentRuntime['spec']['type'];

interface Store<K, V> {
  get(key: K): V | undefined;
  set(key: K, value: V): unknown;
}

export function memoized<K, V>(store: Store<K, NoInfer<V>>, compute: (key: K) => V): (key: K) => V {
  return (key) => {
    const cached = store.get(key);
    if (cached !== undefined) return cached;
    const value = compute(key);
    store.set(key, value);
    return value;
  };
}

/**
 * Memoizes a pure function of the layers. This works because `LayerReader` returns the same `Layers` object until a
 * source changes. Old entries are garbage-collected.
 */
export function perLayers<V>(compute: (layers: Layers) => V): (layers: Layers) => V {
  return memoized(new WeakMap<Layers, V>(), compute);
}

/** The merged configuration of a namespace, without any AgentRuntime. */
export const namespaceConfig: (layers: Layers) => Effective = perLayers(mergeLayers);

const runtimeConfigs = perLayers((layers) =>
  memoized(new WeakMap<AgentRuntime, Effective | LayerProblem>(), (runtime: AgentRuntime) => {
    const own = agentRuntimeOver(layers, runtime);
    if (isProblem(own)) return own;
    const merged = Object.keys(own.values).length === 0 ? namespaceConfig(layers) : mergeLayers(layers, runtime);
    const registeredScope = registeredScopeOf(runtime);
    return registeredScope === undefined ? merged : Object.freeze({ ...merged, registeredScope });
  }),
);

/** Returns the configuration with the AgentRuntime as its top layer, or a problem if the AgentRuntime is invalid. */
export function runtimeConfig(layers: Layers, runtime: AgentRuntime): Effective | LayerProblem {
  return runtimeConfigs(layers)(runtime);
}

const hashes = perLayers((layers) =>
  memoized(new Map<AgentType, string>(), (type: AgentType) => configHash(layers, type)),
);

export function cachedConfigHash(layers: Layers, type: AgentType): string {
  return hashes(layers)(type);
}

/**
 * Returns the hash for one workload's pod template and pods. It is the hash of the layers, combined with the sidecar's
 * resources if the AgentRuntime sets `sidecarResources`. No other setting of an AgentRuntime changes the hash.
 */
export function workloadHash(layers: Layers, runtime: AgentRuntime, type: AgentType = runtime.spec.type): string {
  const ofLayers = cachedConfigHash(layers, type);
  if (runtime.spec.sidecarResources === undefined) return ofLayers;
  const effective = runtimeConfig(layers, runtime);
  return 'message' in effective
    ? ofLayers
    : sha256Hex(canonicalJson([ofLayers, effective.config.resources.envoyProxy]));
}
