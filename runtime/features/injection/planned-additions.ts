/** Computes what an injection adds to a pod, avoiding the pod's own ports and volumes. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { containers, credentialsSecretName, labels, proxyInitScc } from '../../api/names.ts';
import { sidecarLevel } from '../../api/sidecar-stream.ts';
import { cardPathOf } from '../../config/injection/card-path.ts';
import { followsAnnotation, shapeOf } from '../../config/injection/follows.ts';
import { type IdRanges, rangesFor, sccAnnotation, sidecarIds } from '../../config/injection/id-ranges.ts';
import { clientIdentity, registeredClientId } from '../../config/injection/oauth-client.ts';
import { portExclusions } from '../../config/injection/port-exclusions.ts';
import { volumeTaken } from '../../config/injection/volume-names.ts';
import { workloadHash } from '../../config/merge-cache.ts';
import { applicationProbes } from './containers/application-probes.ts';
import type { BuilderInput } from './containers/builder-input.ts';
import { explicitProxyOf } from './containers/explicit-proxy.ts';
import { chosenPorts, configuredPorts, probesOfProxy, usedPorts } from './containers/ports.ts';
import { probedPaths } from './containers/probes.ts';
import { traceVariables } from './containers/trace-variables.ts';
import { type Additions, additions } from './inject.ts';
import type { InjectionFacts, PodRefusal, Snapshot } from './snapshot.ts';

/** The snapshot of a pod that has passed all checks in `eligibility.ts`. */
export type Eligible = Snapshot & { readonly pod: Pod; readonly runtime: AgentRuntime };

export type EligibleFacts = InjectionFacts & { readonly snapshot: Eligible };

/** Returns the additions, or a refusal if there is no free port or a volume name is already taken. */
export function plannedAdditions(facts: EligibleFacts): Additions | PodRefusal {
  const { snapshot, pod, effective, components } = facts;
  const exclusions = portExclusions(pod.metadata.annotations);
  const ports = chosenPorts(configuredPorts(effective.config.proxy), usedPorts(pod.spec));
  if ('role' in ports) {
    const note = `the proxy's ${ports.role} port ${ports.port} is used by container ${ports.container} and no port above it is free; set another proxy.${ports.role}Port`;
    return { reason: 'PortConflict', note };
  }
  const { outbound, inbound } = exclusions.ok ? exclusions : { outbound: [], inbound: [] };
  const card = cardPathOf(pod.metadata.annotations);
  const ranges = rangesFor(pod.spec, snapshot.idRanges);
  const { kind, name } = snapshot.runtime.spec.targetRef;
  const build: BuilderInput = {
    effective,
    components,
    workload: { namespace: snapshot.namespace, kind, name, type: typeOf(pod) },
    ids: sidecarIds(effective.config.proxy.uid, ranges),
    podUser: podUser(facts, ranges),
    ports,
    exclusions: { outbound, inbound },
    probes: probedPaths(pod.spec),
    applicationProbes: components.containers[containers.proxyInit].inject ? applicationProbes(pod.spec, inbound) : [],
    // An invalid card path is ignored here. The AgentCard's status reports it.
    cardPath: 'path' in card ? card.path : undefined,
    explicit: explicitProxyOf(facts),
    credentialsSecret: credentialsSecretName(snapshot.namespace, name),
    clientId: `${snapshot.namespace}/${name}`,
    federatedClientId: federatedClientId(facts),
    nativeSidecars: snapshot.nativeSidecars,
    configHash: workloadHash(snapshot.layers, snapshot.runtime, typeOf(pod)),
    following: following(facts),
    quarantine: snapshot.quarantine,
  };
  const added = additions(build, traceVariables(facts));
  const volumes = added.volumes.map((volume) => volume.name);
  return volumeTaken(pod.spec, volumes) ?? added;
}

function typeOf({ metadata }: Pod): 'agent' | 'tool' {
  return metadata.labels?.[labels.type] === 'tool' ? 'tool' : 'agent';
}

function following({
  snapshot: { operatorHost: host, layers },
  pod,
  components,
}: EligibleFacts): BuilderInput['following'] {
  if (host === undefined || !components.containers[containers.envoyProxy].inject) return undefined;
  const shape = shapeOf(layers, typeOf(pod), sidecarLevel);
  return { host, annotation: followsAnnotation({ level: sidecarLevel, shape }) };
}

function federatedClientId({ snapshot, pod, effective: { config }, components }: EligibleFacts): string | undefined {
  const { clientAuth } = config.identity;
  if (!components.credentials.inject || clientAuth === 'client-secret') return undefined;
  const { namespace, runtime } = snapshot;
  const subject = { namespace, name: runtime.spec.targetRef.name, serviceAccount: pod.spec.serviceAccountName };
  const registered = registeredClientId(runtime, config, subject);
  return registered ?? (clientAuth === 'service-account' ? clientIdentity(config, subject) : undefined);
}

/**
 * Returns the `runAsUser` to set on the pod. On OpenShift, `proxy-init` moves a pod from the restricted SCC to one that
 * assigns no user. Containers that other webhooks add would then run as their image's user, so the pod gets the user
 * that the restricted SCC would have assigned.
 */
function podUser({ pod, components }: InjectionFacts, ranges: IdRanges | undefined): number | undefined {
  const scc = pod.metadata.annotations?.[sccAnnotation] ?? '';
  const isRestricted = scc.startsWith('restricted') || scc.startsWith(proxyInitScc);
  if (!isRestricted || !components.containers[containers.proxyInit].inject) return undefined;
  return pod.spec.securityContext?.runAsUser ?? ranges?.users.first;
}

/** Warns about a probe of an undeclared port that the proxy would normally use. The proxy moves away, so the probe never reaches it. */
export function probeWarnings({ pod, effective }: InjectionFacts): readonly string[] {
  return probesOfProxy(configuredPorts(effective.config.proxy), pod.spec).map(
    ({ role, port, container }) =>
      `container ${container} is probed at port ${port}, so the proxy uses another ${role} port. If the probe is meant for the proxy, remove it, because the proxy has its own probes. Otherwise declare the port in ports`,
  );
}
