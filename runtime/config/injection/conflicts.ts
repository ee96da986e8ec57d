/**
 * The rules that find why a pod cannot be injected safely. The webhook applies them to pods, and the controller applies
 * them to pod templates before it starts a rollout.
 */

import type { conflictReasons } from '../../api/conditions.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { annotations, containers, credentialsSecretName } from '../../api/names.ts';
import type { Effective } from '../layers.ts';
import { type Components, containerNames, lacksCsiDriver, spiffeCsiDriver } from './components.ts';
import { type IdRanges, rangesFor, sidecarIds, userRangeAnnotation } from './id-ranges.ts';
import { markerOf, ourNamesIn } from './marker.ts';
import { otherSystem } from './operating-system.ts';
import { portExclusions } from './port-exclusions.ts';
import { volumeNamesOf, volumeTaken } from './volume-names.ts';

export type ConflictReason = (typeof conflictReasons)[number];

/** `note` is one sentence that says what is wrong and how to fix it. */
export interface InjectionConflict {
  readonly reason: ConflictReason;
  readonly note: string;
}

export interface ConflictFacts {
  readonly pod: Pick<Pod, 'metadata' | 'spec'>;
  readonly namespace: string;
  /** The Pod Security level that the namespace enforces, if that level forbids NET_ADMIN. */
  readonly restrictingLevel: string | undefined;
  readonly idRanges?: IdRanges | undefined;
  readonly csiDriver: boolean;
  /** Why the pod may not mount the CSI driver although it is installed. `csiDriver` is then false. */
  readonly csiRefusal?: string | undefined;
  readonly effective: Effective;
  readonly components: Components;
}

type Rule = (facts: ConflictFacts) => string | undefined;

const noRedirection = 'set authBridgeMode: proxy-sidecar on the AgentRuntime, which needs no traffic redirection';

/**
 * The first rule that matches decides. The controller also runs the rules on cached templates. A field that a rule
 * reads must therefore be kept by `workload/keep-workload.ts` and be listed in `fieldsAffectingRefusal` of
 * `agent-runtime/rollout/template-refusal.ts`.
 */
const rules: readonly (readonly [ConflictReason, Rule])[] = Object.freeze([
  ['UnsupportedOS', unsupportedOs],
  ['ContainerNameTaken', containerNameTaken],
  ['HostNetworkConflict', hostNetwork],
  ['PodSecurityConflict', podSecurity],
  ['SpiffeUnavailable', strictWithoutSpiffe],
  ['ProxyUidTaken', proxyUidTaken],
  ['InvalidAnnotation', invalidAnnotation],
]);

interface StrictFacts extends Pick<ConflictFacts, 'csiDriver' | 'csiRefusal' | 'effective' | 'components'> {
  readonly pod: Pick<ConflictFacts['pod'], 'metadata'>;
}

/**
 * This rule applies even to a pod that gets no containers, because a missing CSI driver must never silently disable
 * strict mutual TLS.
 */
export function strictConflict(facts: StrictFacts): InjectionConflict | undefined {
  const note = strictWithoutSpiffe(facts);
  return note === undefined ? undefined : { reason: 'SpiffeUnavailable', note };
}

/** Returns the first conflict of a pod that is about to be injected. */
export function conflictOf(facts: ConflictFacts): InjectionConflict | undefined {
  for (const [reason, rule] of rules) {
    const note = rule(facts);
    if (note !== undefined) return { reason, note };
  }
  return undefined;
}

/**
 * Returns the conflict for which every pod of a template would be denied. `workload` is the name of the template's
 * workload. A template that claims to be injected already is left for the webhook to verify.
 */
export function templateConflict(facts: ConflictFacts, workload: string): InjectionConflict | undefined {
  const { pod, namespace, effective, components } = facts;
  const marker = markerOf(pod);
  if (marker.state === 'forged') return { reason: 'MarkerForged', note: marker.note };
  if (marker.state === 'claimed') return undefined;
  if (!containerNames.some((name) => components.containers[name].inject)) return strictConflict(facts);
  const names = volumeNamesOf(components, effective.config, credentialsSecretName(namespace, workload));
  return conflictOf(facts) ?? volumeTaken(pod.spec, names);
}

function redirects({ components }: ConflictFacts): boolean {
  return components.containers[containers.proxyInit].inject;
}

function unsupportedOs({ pod }: ConflictFacts): string | undefined {
  const system = otherSystem(pod.spec);
  if (system === undefined) return undefined;
  return `the pod runs on ${system}, for which there are no sidecars; label its template rossoctl.io/inject: disabled`;
}

function containerNameTaken({ pod }: ConflictFacts): string | undefined {
  const [name] = ourNamesIn(pod);
  return name && `the pod has a container of its own named ${name}, which is the name of an injected one; rename it`;
}

function hostNetwork(facts: ConflictFacts): string | undefined {
  if (!redirects(facts) || facts.pod.spec.hostNetwork !== true) return undefined;
  return `the pod uses the host's network, and proxy-init would redirect the node's traffic; ${noRedirection}, or remove hostNetwork`;
}

function podSecurity(facts: ConflictFacts): string | undefined {
  const { namespace, restrictingLevel: level, effective, components } = facts;
  if (level === undefined) return undefined;
  const where = `namespace ${namespace} enforces Pod Security "${level}" (PodSecurityConflict), which forbids`;
  const unless = `If the API server exempts these pods, annotate the AgentRuntime ${annotations.podSecurityExempt}: "true"`;
  if (redirects(facts))
    return `${where} the capabilities NET_ADMIN and NET_RAW that proxy-init needs; ${noRedirection}. ${unless}`;
  if (!components.spiffe.inject || effective.config.spiffe.volume === 'csi') return undefined;
  return `${where} hostPath volumes; set spiffe.volume: csi in the platform configuration. ${unless}`;
}

function strictWithoutSpiffe({ pod, csiDriver, csiRefusal, effective, components }: StrictFacts): string | undefined {
  if (effective.config.mtls.mode !== 'strict' || components.spiffe.inject) return undefined;
  if (lacksCsiDriver(pod, effective, csiDriver)) {
    const why = csiRefusal ?? `the cluster has no CSI driver ${spiffeCsiDriver}; install SPIRE with it`;
    return `mtlsMode strict needs a SPIFFE identity, but ${why}, or set mtlsMode: permissive`;
  }
  if (!components.containers[containers.envoyProxy].inject) return undefined;
  return `mtlsMode strict needs a SPIFFE identity, but ${components.spiffe.reason}; turn it on, or set mtlsMode: permissive`;
}

function proxyUidTaken(facts: ConflictFacts): string | undefined {
  if (!redirects(facts)) return undefined;
  const { initContainers, containers: own, securityContext } = facts.pod.spec;
  const ranges = rangesFor(facts.pod.spec, facts.idRanges);
  const { user: uid } = sidecarIds(facts.effective.config.proxy.uid, ranges);
  if (uid === ranges?.users.first) {
    return `namespace ${facts.namespace} has only the user ${uid}, so the application would share it with the proxy and bypass it; widen the annotation ${userRangeAnnotation}, or ${noRedirection}`;
  }
  const taken = [...(initContainers ?? []), ...own].find(
    ({ name, securityContext: own }) =>
      (own?.runAsUser ?? securityContext?.runAsUser) === uid && !meshContainers.includes(name),
  );
  return (
    taken &&
    `container ${taken.name} runs as user ${uid}, the proxy's own, so its traffic would bypass the proxy; use another runAsUser, or another proxy.uid in the platform configuration`
  );
}

/**
 * Istio's containers are allowed to share the proxy's user. They run as 1337 too, and only carry the application's
 * traffic.
 */
export const meshContainers: readonly string[] = ['istio-proxy', 'istio-init', 'istio-validation'];

function invalidAnnotation(facts: ConflictFacts): string | undefined {
  const exclusions = portExclusions(facts.pod.metadata.annotations);
  if (exclusions.ok || !redirects(facts)) return undefined;
  const tokens = exclusions.tokens.map((token) => JSON.stringify(token)).join(', ');
  return `annotation ${exclusions.annotation} holds ${tokens}; give port numbers from 1 to 65535, separated by commas`;
}
