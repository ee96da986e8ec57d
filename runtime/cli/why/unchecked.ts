/** Detects for `rossoctl why` that calls reach an agent without passing its proxy, so that callers need no token. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf } from '../../api/conditions.ts';
import type { Pod, Service } from '../../api/kubernetes.ts';
import { containers, proxyPortName } from '../../api/names.ts';
import { containerOf } from '../../config/injection/components.ts';
import { proxySetup } from '../../config/injection/port-exclusions.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import type { AgentState } from '../../diagnosis/agent-state.ts';
import { targetPortOf } from '../../workload/ports.ts';
import { uncheckedPorts } from '../../workload/unchecked-ports.ts';
import { type Cluster, serviceOf } from './cluster.ts';

/**
 * Explains why no token is needed at the URL or, without a URL, at the agent in general. Returns undefined if a token
 * is needed.
 */
export function uncheckedBecause(
  cluster: Cluster,
  runtime: AgentRuntime,
  agent: AgentState,
  url: URL | undefined,
): string | undefined {
  const pods = cluster.podsOf(runtime);
  if (lacksProxy(runtime, agent, pods)) return 'its pods have no proxy';
  const settings = cluster.settingsOf(runtime);
  const [pod] = pods;
  if ('message' in settings || pod === undefined) {
    const isBypassed = conditionOf(runtime.status, 'ServiceReady')?.reason === 'ProxyBypassed';
    return isBypassed ? 'a Service leads past the proxy' : undefined;
  }
  const called = url && pods.find(({ status }) => status?.podIP === url.hostname.replace(/^\[|\]$/g, ''));
  if (url !== undefined && called !== undefined) return uncheckedAtPod(called, portOf(url), settings.config);
  const services = cluster.services.filter((service) => cluster.agentsBehind(service).includes(runtime));
  return uncheckedByService(pod, services, url, settings.config);
}

function lacksProxy({ status }: AgentRuntime, agent: AgentState, pods: readonly Pod[]): boolean {
  const isOff = status?.conditions?.some(({ reason }) => reason === 'InjectionOff' || reason === 'ProxyOff') === true;
  // Pods keep their proxy until they are replaced.
  if (isOff) return pods.length === 0 || pods.some((pod) => containerOf(pod, containers.envoyProxy) === undefined);
  const { current, other, bare } = agent.pods;
  return bare > 0 && current + other === 0;
}

function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === 'https:' ? 443 : 80));
}

function setupOf({ metadata }: Pod, { authBridge, proxy }: PlatformConfig) {
  return proxySetup(authBridge.mode, proxy.inboundPort, metadata.annotations);
}

function uncheckedAtPod(pod: Pod, port: number, config: PlatformConfig): string | undefined {
  const { explicitPort, excluded } = setupOf(pod, config);
  const checked = explicitPort && (targetPortOf(pod, { number: 0, targetPort: proxyPortName }) ?? explicitPort);
  return excluded.includes(port) || (checked ?? port) !== port
    ? `calls to port ${port} of the pod do not pass the proxy`
    : undefined;
}

function uncheckedByService(pod: Pod, services: readonly Service[], url: URL | undefined, config: PlatformConfig) {
  const named = services.filter(
    ({ metadata, spec }) =>
      url !== undefined && (metadata.name === serviceOf(url.hostname)?.name || spec?.clusterIP === url.hostname),
  );
  const port = url && portOf(url);
  const isPortKnown = named.some(({ spec }) => spec?.ports?.some((each) => each.port === port));
  const found = (named.length > 0 ? named : services)
    .flatMap((service) => uncheckedPorts(pod, service, setupOf(pod, config)))
    .find((each) => (isPortKnown ? each.port === port : !each.isIntended));
  return (
    found &&
    `Service ${found.service.metadata.name} leads to port ${found.reached}, and calls there do not pass the proxy`
  );
}
