/**
 * The types of the layered configuration. A layer is the set of values that one source (a file, a ConfigMap or an
 * AgentRuntime) sets explicitly. Merging the layers over the compiled defaults gives the effective configuration.
 */

import type { FeatureGates } from './schema/feature-gates.ts';
import type { PartialConfig, PlatformConfig } from './schema/platform.ts';

/** The layers, from lowest to highest precedence. `file` is a file mounted into the operator. */
export type LayerName = 'default' | 'file' | 'platform' | 'namespace' | 'agent-runtime';

/**
 * The source of a layer. `where` describes it for messages, for example `ConfigMap team1/defaults, key config.yaml`.
 */
export interface LayerSource {
  readonly layer: LayerName;
  readonly where: string;
}

/** A valid layer, possibly empty. */
export interface Layer<V> {
  readonly source: LayerSource;
  readonly values: V;
}

/** Why a layer cannot be used. `message` names the object, key, line, path and remedy. */
export interface LayerProblem {
  readonly source: LayerSource;
  readonly kind: 'invalid' | 'unavailable';
  readonly path?: string;
  readonly line?: number;
  readonly message: string;
}

/** All layers of one namespace except the AgentRuntime. */
export interface Layers {
  /** Ordered from lowest to highest precedence. The compiled defaults are not included. */
  readonly config: readonly Layer<PartialConfig>[];
  readonly gates: readonly Layer<Partial<FeatureGates>>[];
  readonly problems: readonly LayerProblem[];
  /** Likely mistakes that do not make a layer invalid, for example two ConfigMaps with defaults in one namespace. */
  readonly warnings: readonly string[];
  /** One message for each unusable layer that was replaced by a fallback. */
  readonly fallbacks?: readonly string[];
}

/**
 * The merged configuration. `origins` maps the dotted path of each setting (`spiffe.trustDomain`) to the layer that set
 * it.
 */
export interface Effective {
  readonly config: PlatformConfig;
  readonly gates: FeatureGates;
  readonly origins: ReadonlyMap<string, LayerSource>;
  /**
   * The OAuth scope that the operator created for the AgentRuntime. It is not a setting, so it is not hashed and never
   * restarts a pod.
   */
  readonly registeredScope?: string;
}
