/**
 * The schema and defaults of the feature gates. These are platform-wide switches that namespaces and AgentRuntimes
 * cannot override.
 */

import { Type } from 'typebox';

export const FeatureGates = Type.Object({
  /** Kill switch: false stops all injection, regardless of the other gates. */
  globalEnabled: Type.Boolean(),
  /** Inject envoy-proxy and proxy-init. */
  envoyProxy: Type.Boolean(),
  /** Give pods a SPIFFE identity. */
  spiffeHelper: Type.Boolean(),
  /** Give pods OAuth client credentials. */
  clientRegistration: Type.Boolean(),
  /** Inject workloads of type tool as well. */
  injectTools: Type.Boolean(),
  /** Write the settings into each pod as literal values at admission, instead of as references to a ConfigMap. */
  perWorkloadConfigResolution: Type.Boolean(),
  /** Report the skills that workloads declare. */
  skillDiscovery: Type.Boolean(),
});
/** Whether each feature gate is on. */
export type FeatureGates = Type.Static<typeof FeatureGates>;
export type GateName = keyof FeatureGates;

export const gateDefaults: FeatureGates = Object.freeze({
  globalEnabled: true,
  envoyProxy: true,
  spiffeHelper: true,
  clientRegistration: true,
  injectTools: false,
  perWorkloadConfigResolution: false,
  skillDiscovery: false,
});
