/**
 * Settings and warnings for `proxy-sidecar` mode. In this mode no traffic is redirected, so the application must use
 * the proxy explicitly, through `HTTP_PROXY`.
 */

import type { PodSpec } from '../../../api/kubernetes.ts';
import { containers } from '../../../api/names.ts';
import { meshContainers } from '../../../config/injection/conflicts.ts';
import type { InjectionFacts } from '../snapshot.ts';
import { proxyBypassWarnings } from './proxy-variables.ts';

export interface ExplicitProxySettings {
  /** Where inbound calls are forwarded; undefined if the pod declares no TCP port. */
  readonly applicationPort: number | undefined;
  /**
   * Whether the proxy serves outbound calls. False on the host network, where every process on the node could use a
   * proxy on the loopback address.
   */
  readonly isOutbound: boolean;
}

/** Returns undefined if the pod's traffic is redirected, or if the pod has no proxy. */
export function explicitProxyOf({ pod, effective, components }: InjectionFacts): ExplicitProxySettings | undefined {
  const isExplicit = effective.config.authBridge.mode === 'proxy-sidecar';
  if (!isExplicit || !components.containers[containers.envoyProxy].inject) return undefined;
  return { applicationPort: applicationPort(pod.spec), isOutbound: pod.spec.hostNetwork !== true };
}

/**
 * Returns the TCP port named `a2a`, or else the one named `http`, or else the first. Cards are fetched by the same
 * rule.
 */
function applicationPort({ containers: own }: PodSpec): number | undefined {
  const declared = own
    .filter(({ name }) => !meshContainers.includes(name))
    .flatMap(({ ports }) => ports ?? [])
    .filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  const named = (wanted: string) => declared.find(({ name }) => name === wanted);
  return (named('a2a') ?? named('http') ?? declared[0])?.containerPort;
}

/** Warns about pod settings that defeat the explicit proxy. */
export function explicitWarnings(facts: InjectionFacts): readonly string[] {
  const explicit = explicitProxyOf(facts);
  if (explicit === undefined) return [];
  const { spec } = facts.pod;
  return [
    ...(explicit.applicationPort === undefined ? [noPort] : []),
    ...(explicit.isOutbound ? spec.containers.flatMap(proxyBypassWarnings) : [sharedLoopback]),
  ];
}

const noPort =
  'no container declares a TCP port, so envoy-proxy cannot forward inbound calls and answers 503 at its port rossoctl-in; declare the port of the application (ports.containerPort)';

const sharedLoopback =
  "the pod uses the host's network, where any process on the node could use a proxy on loopback. So envoy-proxy does not handle outbound calls, no HTTP_PROXY is set and no tokens are exchanged; remove hostNetwork";
