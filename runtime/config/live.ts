/** When a change of each setting takes effect: in running sidecars, in new pods, or without any pod. */

import { variableTable } from './injection/sidecar-variables.ts';
import type { GateName } from './schema/feature-gates.ts';

export type Effect =
  /** Sidecars of level `since` and above take it while they run. */
  | { readonly when: 'live'; readonly since: number; readonly isOfClient: boolean }
  | { readonly when: 'new pod' | 'no pod' };

const newPod: Effect = { when: 'new pod' };
const noPod: Effect = { when: 'no pod' };

/** The settings that reach a sidecar as a variable take effect as the variable's row says. */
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
  // It decides how a pod gets its first settings, not what they are.
  perWorkloadConfigResolution: noPod,
  skillDiscovery: noPod,
};

/** By dotted path; a map of quantities counts as one setting. The fields of an AgentRuntime take effect as the setting that they override. */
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
  // It overrides single entries of a map, which is one setting above.
  'spec.sidecarResources': newPod,
});

/** Of a setting or of something within one, such as `resources.envoyProxy.limits.cpu`. Undefined if there is no such setting. */
export function effectOf(path: string): Effect | undefined {
  const above = path.lastIndexOf('.');
  return effects[path] ?? (above < 0 ? undefined : effectOf(path.slice(0, above)));
}

/** True also for what the table does not know. */
export function needsNewPod(path: string, level: number): boolean {
  const effect = effectOf(path) ?? newPod;
  return effect.when === 'live' ? effect.since > level : effect.when === 'new pod';
}
