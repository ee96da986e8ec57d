/**
 * Verifies a pod that arrives with the injected containers already in it, for example from a template that the CLI
 * printed. Anyone could fake such containers to avoid the proxy, so they are built again and compared with the pod's
 * (decision 0015).
 */

import type { Container, Pod, PodSpec, Volume } from '../../../api/kubernetes.ts';
import { annotations, containers, healthPort, install } from '../../../api/names.ts';
import { operatorAccess, operatorHost, streamPort } from '../../../api/sidecar-stream.ts';
import {
  allContainers,
  type Components,
  type ContainerName,
  containerNames,
  isOurContainer,
} from '../../../config/injection/components.ts';
import { conflictOf, meshContainers } from '../../../config/injection/conflicts.ts';
import { sidecarIds } from '../../../config/injection/id-ranges.ts';
import { forgedNote } from '../../../config/injection/marker.ts';
import { volumeNames } from '../../../config/injection/volume-names.ts';
import type { Effective } from '../../../config/layers.ts';
import { compiledDefaults } from '../../../config/schema/platform.ts';
import { probedByKubelet } from '../containers/application-probes.ts';
import { mountPaths } from '../containers/volumes.ts';
import type { Additions } from '../inject.ts';
import { type EligibleFacts, plannedAdditions } from '../planned-additions.ts';
import { conflictFacts, type PodRefusal } from '../snapshot.ts';
import { containerDifference, isOurVolume } from './same-container.ts';

/**
 * Returns a refusal if the pod differs from what injection would produce, or could not be injected at all. Every
 * enabled component must be present, while components that have since been disabled may remain. An image, user or value
 * from an older configuration is refused.
 */
export function verifyInjected(facts: EligibleFacts, names: readonly ContainerName[]): PodRefusal | undefined {
  const { pod, snapshot } = facts;
  const present = componentsInPod(pod, names);
  const missing = missingComponent(facts.components, present, names);
  if (missing !== undefined) return forged(missing);
  const original = withoutOurs(pod);
  const effective = configImpliedByPod(facts.effective, names);
  const nativeSidecars = (pod.spec.initContainers ?? []).some(
    ({ name }) => isOurContainer(name) && name !== containers.proxyInit,
  );
  // A template that was printed without its Namespace uses `proxy.uid` as it is, not as an offset into the namespace's
  // ID range.
  const { uid } = effective.config.proxy;
  const hasConfiguredUser = ourContainers(pod).some(({ securityContext }) => securityContext?.runAsUser === uid);
  const idRanges = hasConfiguredUser && sidecarIds(uid, snapshot.idRanges).user !== uid ? undefined : snapshot.idRanges;
  const again: EligibleFacts = {
    snapshot: { ...snapshot, pod: original, nativeSidecars, idRanges, operatorHost: operatorHostOfPod(facts) },
    pod: original,
    effective,
    components: present,
  };
  const conflict = conflictOf(conflictFacts(again));
  if (conflict !== undefined) return conflict;
  const added = plannedAdditions({ ...again, effective: withLiterals(effective, true) });
  if ('reason' in added) return added;
  // A template may have been printed before its client was registered.
  const { status: _, ...runtime } = snapshot.runtime;
  const unregistered = { ...again.snapshot, runtime };
  const variant = plannedAdditions({ ...again, snapshot: unregistered, effective: withLiterals(effective, false) });
  if ('reason' in variant) return variant;
  const how =
    orderDifference(pod.spec.initContainers ?? [], added.init) ??
    containersDifference(allContainers(pod.spec), added, variant, effective) ??
    volumesDifference(pod.spec.volumes ?? [], added.volumes) ??
    annotationsDifference(pod, added);
  return how === undefined ? undefined : forged(how);
}

function forged(how: string): PodRefusal {
  return { reason: 'MarkerForged', note: forgedNote(how) };
}

/**
 * Describes an enabled component that the pod lacks. The proxy fetches the SPIFFE identity itself, so a pod with a
 * proxy needs no spiffe-helper.
 */
function missingComponent(components: Components, present: Components, names: readonly ContainerName[]) {
  const missing = containerNames.find((name) => {
    const isReplaced = name === containers.spiffeHelper && names.includes(containers.envoyProxy);
    return components.containers[name].inject && !names.includes(name) && !isReplaced;
  });
  if (missing !== undefined) return `the pod has no container ${missing}, which is injected now`;
  if (components.spiffe.inject && !present.spiffe.inject) return 'its containers have no SPIFFE identity';
  if (components.credentials.inject && names.includes(containers.envoyProxy) && !present.credentials.inject)
    return 'its containers have no OAuth client credentials';
  return undefined;
}

function componentsInPod(pod: Pod, names: readonly ContainerName[]): Components {
  const mounts = ourContainers(pod).flatMap(({ volumeMounts }) => volumeMounts ?? []);
  const choice = (inject: boolean) => ({ inject, reason: inject ? 'the pod has it' : 'the pod lacks it' });
  const choices = containerNames.map((name) => [name, choice(names.includes(name))]);
  return {
    containers: Object.fromEntries(choices) as Components['containers'],
    spiffe: choice(mounts.some(({ name }) => name === volumeNames.spiffeSocket)),
    credentials: choice(
      mounts.some(({ mountPath }) => mountPath === mountPaths.credentials || mountPath === mountPaths.idpToken),
    ),
  };
}

/**
 * Returns the operator host with which to rebuild the containers. A template printed by an older release has no
 * operator address, and one printed without `--operator-namespace` has the address of the default install. Both are
 * accepted, and such pods are restarted when settings change. Any other address must be this operator's.
 */
function operatorHostOfPod({ pod, snapshot }: EligibleFacts): string | undefined {
  const env = ourContainers(pod).flatMap((container) => container.env ?? []);
  const address = env.find(({ name }) => name === operatorAccess.addressVariable);
  const standard = operatorHost(install);
  return address && (address.value === `${standard}:${streamPort}` ? standard : snapshot.operatorHost);
}

/** The configuration with the modes that the pod's containers imply. `missingComponent` has already ruled out missing components. */
function configImpliedByPod(effective: Effective, names: readonly ContainerName[]): Effective {
  const { config } = effective;
  const redirects = names.includes(containers.proxyInit);
  const mode = redirects ? 'envoy-sidecar' : 'proxy-sidecar';
  const registers = names.includes(containers.clientRegistration);
  return {
    ...effective,
    config: {
      ...config,
      authBridge: names.includes(containers.envoyProxy) ? { mode } : config.authBridge,
      clientRegistration: { mode: registers ? 'sidecar' : 'operator' },
    },
  };
}

function withLiterals(effective: Effective, perWorkloadConfigResolution: boolean): Effective {
  return { ...effective, gates: { ...effective.gates, perWorkloadConfigResolution } };
}

/** Reconstructs the pod before injection, as far as possible. */
function withoutOurs(pod: Pod): Pod {
  const { initContainers, containers: own, volumes, ...spec } = pod.spec;
  const declared = ourContainers(pod).flatMap(({ ports = [] }) => ports);
  const port = declared.find(({ name }) => name === healthPort)?.containerPort;
  const foreign = (list: readonly Container[]) =>
    list.filter(({ name }) => !isOurContainer(name)).map((each) => probedByKubelet(each, port));
  const mounted = ourContainers(pod).flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ name }) => name));
  const taken = new Set<string>([...mounted, ...Object.values(volumeNames)]);
  const original: PodSpec = {
    ...spec,
    containers: foreign(own),
    ...(initContainers === undefined ? {} : { initContainers: foreign(initContainers) }),
    ...(volumes === undefined ? {} : { volumes: volumes.filter(({ name }) => !taken.has(name)) }),
  };
  return { ...pod, spec: original };
}

function ourContainers({ spec }: Pod): readonly Container[] {
  return allContainers(spec).filter(({ name }) => isOurContainer(name));
}

const imageSettings = {
  [containers.proxyInit]: 'proxyInit',
  [containers.envoyProxy]: 'envoyProxy',
  [containers.spiffeHelper]: 'sidecar',
  [containers.clientRegistration]: 'sidecar',
} as const;

/**
 * Checks that the injected init containers come first, so that no application container runs before its traffic is
 * captured. Only a service mesh's containers may precede them.
 */
function orderDifference(all: readonly Container[], built: readonly Container[]): string | undefined {
  const actual = all.filter(({ name }) => !meshContainers.includes(name));
  const late = built.find(({ name }, at) => actual[at]?.name !== name);
  return late && `container ${late.name} does not come first among the init containers`;
}

function containersDifference(
  actual: readonly Container[],
  added: Additions,
  variant: Additions,
  { config }: Effective,
) {
  const others = [...variant.init, ...variant.plain];
  for (const [at, container] of [...added.init, ...added.plain].entries()) {
    const name = container.name as ContainerName;
    const [found, second] = actual.filter((each) => each.name === name);
    const images = [config, compiledDefaults].map((each) => each.images[imageSettings[name]]);
    const expected = { container, variant: withoutEmptyVariables(others[at] ?? container), images };
    const how =
      found === undefined || second !== undefined ? 'it must occur exactly once' : containerDifference(found, expected);
    if (how !== undefined) return `container ${name} is not as it is injected: ${how}`;
  }
  return undefined;
}

/** Templates that an older release printed leave out a variable that has no value. */
function withoutEmptyVariables({ env = [], ...container }: Container): Container {
  return { ...container, env: env.filter(({ value }) => value !== '') };
}

/**
 * Describes the first injected volume that differs. The application may declare the SVID volume itself, in order to
 * read the certificates.
 */
function volumesDifference(actual: readonly Volume[], built: readonly Volume[]): string | undefined {
  const other = built.find((volume) => {
    const found = actual.find(({ name }) => name === volume.name);
    const isShared = volume.name === volumeNames.svid && found?.emptyDir !== undefined;
    return !isShared && !isOurVolume(found, volume);
  });
  return other && `volume ${other.name} is not as it is injected`;
}

function annotationsDifference({ metadata }: Pod, added: Additions): string | undefined {
  const { [annotations.credentialsSecret]: secret } = added.annotations;
  const own = metadata.annotations ?? {};
  const isHashed =
    /^[0-9a-f]{64}$/.test(own[annotations.configHash] ?? '') &&
    /^[0-9a-f]{16}$/.test(own[annotations.defaultsHash] ?? '');
  if (!isHashed)
    return `annotations ${annotations.configHash} and ${annotations.defaultsHash} are not those of an injection`;
  return secret === undefined || own[annotations.credentialsSecret] === secret
    ? undefined
    : `annotation ${annotations.credentialsSecret} names another Secret`;
}
