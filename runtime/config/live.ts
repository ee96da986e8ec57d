/** When a change of each setting takes effect: in running sidecars, in new pods, or without any pod. */

import type { GateName } from './schema/feature-gates.ts';

export type Effect =
  /** Sidecars of level `since` and above take it while they run. */
  | { readonly when: 'live'; readonly since: number; readonly isOfClient: boolean }
  | { readonly when: 'new pod' | 'no pod' };

const live: Effect = { when: 'live', since: 1, isOfClient: false };
const liveSinceLevel2: Effect = { ...live, since: 2 };
/** Live unless the pod's OAuth client depends on it (`injection/wanted-settings.ts`). */
const liveUnlessClient: Effect = { ...live, isOfClient: true };
const newPod: Effect = { when: 'new pod' };
const noPod: Effect = { when: 'no pod' };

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
  'proxy.plainTcp': live,
  'proxy.plainTcpPorts': live,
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
  'mtls.mode': live,
  // SPIRE changes with it. A rollout stops at the first pod without an identity; a live change would take it from all.
  'spiffe.trustDomain': newPod,
  'spiffe.socketPath': newPod,
  'spiffe.volume': newPod,
  'identity.provider': liveUnlessClient,
  'identity.url': liveUnlessClient,
  'identity.realm': liveUnlessClient,
  'identity.issuer': liveUnlessClient,
  'identity.jwksUrl': liveUnlessClient,
  'identity.ca': liveUnlessClient,
  'identity.clockSkewSeconds': live,
  'identity.bypassPaths': live,
  'identity.openPostPaths': liveSinceLevel2,
  'identity.corsPreflights': live,
  'identity.resourceMetadata': live,
  'identity.loginScopes': liveSinceLevel2,
  'identity.clientAuth': liveUnlessClient,
  'identity.allowedAudiences': live,
  'identity.taskMinutes': liveSinceLevel2,
  'identity.adminCredentialsSecret': newPod,
  'clientRegistration.mode': newPod,
  'oauthClients.registrars': noPod,
  'oauthClients.callers': noPod,
  'oauthClients.toolLogin': noPod,
  'oauthClients.await': noPod,
  'oauthClients.deletion': noPod,
  'oauthClients.secretDays': noPod,
  'tokenExchange.tokenUrl': liveUnlessClient,
  'tokenExchange.audience': live,
  'tokenExchange.scopes': live,
  'tokenExchange.routes': live,
  'trace.endpoint': live,
  'trace.protocol': live,
  'trace.sampling.type': live,
  'trace.sampling.rate': live,
  'trace.maxSpansPerSecond': live,
  'trace.joinByToken': live,
  'trace.application': newPod,
  'audit.lines': live,
  'audit.linesPerSecond': live,
  'audit.user': live,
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
