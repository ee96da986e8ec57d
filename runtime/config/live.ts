/**
 * Says when a change to each setting takes effect. A `live` setting is applied by running sidecars, a `new pod` setting
 * needs the pods to be replaced, and a `no pod` setting does not change pods.
 */

import { variableTable } from './injection/sidecar-variables.ts';
import type { GateName } from './schema/feature-gates.ts';

export type Effect =
  /** Sidecars of level `since` and above apply the change without a restart. */
  | { readonly when: 'live'; readonly since: number; readonly isOfClient: boolean }
  | { readonly when: 'new pod' | 'no pod' };

const newPod: Effect = { when: 'new pod' };
const noPod: Effect = { when: 'no pod' };

/** The effects of the settings that reach a sidecar as environment variables, derived from `variableTable`. */
const variableEffects = variableTable.flatMap(({ path, otherPaths = [], since, isOfClient = false }) => {
  const effect: Effect = since === undefined ? newPod : { when: 'live', since, isOfClient };
  return [path, ...otherPaths].map((each) => [each, effect] as const);
});

const gateEffects: Readonly<Record<GateName, Effect>> = {
  globalEnabled: newPod,
  envoyProxy: newPod,
  spiffeHelper: newPod,
  clientRegistration: newPod,
  injectTools: newPod,
  // This gate changes how a pod gets its first settings, but not their values.
  perWorkloadConfigResolution: noPod,
  skillDiscovery: noPod,
};

/**
 * The effect of each setting, by dotted path. A map of quantities counts as one setting. A field of an AgentRuntime has
 * the effect of the setting that it overrides.
 */
const effects: Readonly<Record<string, Effect | undefined>> = Object.freeze({
  ...Object.fromEntries(variableEffects),
  'images.envoyProxy': newPod,
  'images.proxyInit': newPod,
  'images.sidecar': newPod,
  'images.pullPolicy': newPod,
  'images.pullSecrets': newPod,
  'proxy.outboundPort': newPod,
  'proxy.inboundPort': newPod,
  'proxy.adminPort': newPod,
  'proxy.healthPort': newPod,
  'proxy.uid': newPod,
  'resources.envoyProxy.requests': newPod,
  'resources.envoyProxy.limits': newPod,
  'resources.proxyInit.requests': newPod,
  'resources.proxyInit.limits': newPod,
  'resources.spiffeHelper.requests': newPod,
  'resources.spiffeHelper.limits': newPod,
  'resources.clientRegistration.requests': newPod,
  'resources.clientRegistration.limits': newPod,
  'sidecarResources.min.cpu': noPod,
  'sidecarResources.min.memory': noPod,
  'sidecarResources.max.cpu': noPod,
  'sidecarResources.max.memory': noPod,
  'authBridge.mode': newPod,
  'spiffe.socketPath': newPod,
  'spiffe.volume': newPod,
  'identity.adminCredentialsSecret': newPod,
  'clientRegistration.mode': newPod,
  'oauthClients.registrars': noPod,
  'oauthClients.callers': noPod,
  'oauthClients.toolLogin': noPod,
  'oauthClients.await': noPod,
  'oauthClients.deletion': noPod,
  'oauthClients.secretDays': noPod,
  'trace.application': newPod,
  'networkPolicy.ingressFrom': noPod,
  'networkPolicy.egressTo': noPod,
  'networkPolicy.verifiedEgress': noPod,
  'networkPolicy.scrapers': noPod,
  'networkPolicy.dns.profile': noPod,
  'networkPolicy.dns.peers': noPod,
  'rollout.maxConcurrentWorkloads': noPod,
  'rollout.paused': noPod,
  'rollout.deadlineSeconds': noPod,
  ...Object.fromEntries(Object.entries(gateEffects).map(([name, effect]) => [`featureGates.${name}`, effect])),
  // The fields of an AgentRuntime that override no setting.
  'spec.type': newPod,
  'spec.targetRef': newPod,
  'spec.skills': noPod,
  // This field overrides single entries of `resources.envoyProxy.requests` and `.limits`, so it needs a row of its own.
  'spec.sidecarResources': newPod,
});

/**
 * Returns the effect of a setting, or of an entry within a setting such as `resources.envoyProxy.limits.cpu`. Returns
 * undefined for an unknown path.
 */
export function effectOf(path: string): Effect | undefined {
  const above = path.lastIndexOf('.');
  return effects[path] ?? (above < 0 ? undefined : effectOf(path.slice(0, above)));
}

/**
 * Whether a pod whose sidecar has this level must be replaced for a change to the setting. True for an unknown path.
 */
export function needsNewPod(path: string, level: number): boolean {
  const effect = effectOf(path) ?? newPod;
  return effect.when === 'live' ? effect.since > level : effect.when === 'new pod';
}
