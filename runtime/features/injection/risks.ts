/** Admission warnings about pod settings that weaken the injected protection or stop working behind the proxy. */

import type { Container } from '../../api/kubernetes.ts';
import { annotations, containers } from '../../api/names.ts';
import { allContainers } from '../../config/injection/components.ts';
import { meshContainers } from '../../config/injection/conflicts.ts';
import { rangesFor, sidecarIds } from '../../config/injection/id-ranges.ts';
import { portExclusions } from '../../config/injection/port-exclusions.ts';
import { isHttps, portOf, probesOf } from './containers/probes.ts';
import type { InjectionFacts } from './snapshot.ts';

/**
 * Returns warnings that each name the container or field, the consequence and the fix. There are none if the pod's
 * traffic is not redirected.
 */
export function riskWarnings({ pod, components }: InjectionFacts): readonly string[] {
  if (!components.containers[containers.proxyInit].inject) return [];
  const own = allContainers(pod.spec).filter(({ name }) => !meshContainers.includes(name));
  const exclusions = portExclusions(pod.metadata.annotations);
  const open = exclusions.ok ? exclusions.inbound : [];
  return [
    ...own.flatMap((container) => tlsProbes(container, open)),
    ...own.flatMap((container) => hooks(container, open)),
    ...(pod.spec.shareProcessNamespace === true ? [sharedProcesses] : []),
    ...own.flatMap((container) => privileges(container, pod.spec.securityContext?.runAsUser)),
  ];
}

const sharedProcesses =
  'shareProcessNamespace is true, so a container that runs as root or has SYS_PTRACE can read the tokens and keys of the sidecar; leave it out';

/**
 * Warns about ports with HTTPS probes. Only the kubelet can use such a port, because for other callers the proxy
 * terminates TLS and forwards plain HTTP.
 */
function tlsProbes(container: Container, open: readonly number[]): readonly string[] {
  const ports = probesOf(container).flatMap((probe) =>
    probe.httpGet && isHttps(probe.httpGet) ? [portOf(probe.httpGet.port, container)] : [],
  );
  const asked = [...new Set(ports)].filter((port) => port !== undefined && !open.includes(port));
  return asked.map(
    (port) =>
      `container ${container.name} serves HTTPS at port ${port}. Probes can reach it but callers cannot, because the proxy forwards only plain HTTP. If others call that port, exclude it with the annotation ${annotations.inboundPortsExclude}, or serve HTTP there`,
  );
}

/**
 * Warns about HTTP lifecycle hooks, which the kubelet sends without a token. Hooks have side effects, so unlike probes
 * they are not exempt from the token check.
 */
function hooks(container: Container, open: readonly number[]): readonly string[] {
  return (['postStart', 'preStop'] as const).flatMap((hook) => {
    const asked = container.lifecycle?.[hook]?.httpGet;
    const port = asked === undefined || asked.host ? undefined : portOf(asked.port, container);
    if (port === undefined || open.includes(port)) return [];
    return [
      `container ${container.name} has a ${hook} hook that calls port ${port} without a token. The proxy refuses that unless the path is in identity.bypassPaths. Exclude the port with the annotation ${annotations.inboundPortsExclude}, or let the hook run a command`,
    ];
  });
}

/** These let a container remove the capture rules, impersonate the proxy or the mesh, or read the proxy's memory. */
const riskyCapabilities: readonly string[] = ['ALL', 'NET_ADMIN', 'NET_RAW', 'SETUID', 'SYS_ADMIN', 'SYS_PTRACE'];

function privileges(container: Container, podUser: number | undefined): readonly string[] {
  const why = privilegeOf(container, podUser);
  if (why === undefined) return [];
  return [
    `container ${container.name} ${why}, so its calls can bypass the proxy; use a user other than 0 and capabilities.drop: [ALL]`,
  ];
}

function privilegeOf({ securityContext = {} }: Container, podUser: number | undefined): string | undefined {
  const { privileged, capabilities, runAsUser = podUser } = securityContext;
  if (privileged === true) return 'is privileged';
  const added = (capabilities?.add ?? []).find((name) => riskyCapabilities.includes(name.replace(/^CAP_/, '')));
  if (added !== undefined) return `has the capability ${added}`;
  const dropsAll = capabilities?.drop?.includes('ALL') === true;
  return runAsUser === 0 && !dropsAll ? 'runs as root and keeps the capabilities SETUID and NET_RAW' : undefined;
}

/**
 * Warns about a service mesh proxy that runs with the same uid as the sidecar. That is allowed, but its traffic is not
 * redirected to the sidecar.
 */
export function meshWarnings({ snapshot, pod, effective, components }: InjectionFacts): readonly string[] {
  if (!components.containers[containers.proxyInit].inject) return [];
  const { user: uid } = sidecarIds(effective.config.proxy.uid, rangesFor(pod.spec, snapshot.idRanges));
  const shared = allContainers(pod.spec).find(
    ({ name, securityContext }) => meshContainers.includes(name) && securityContext?.runAsUser === uid,
  );
  if (shared === undefined) return [];
  return [
    `container ${shared.name} runs as user ${uid} like the proxy, so what it sends does not pass envoy-proxy; set another proxy.uid in the platform configuration to capture it`,
  ];
}
