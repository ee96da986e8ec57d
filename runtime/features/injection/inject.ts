/** Builds the injected containers, volumes and annotations, and adds them to a pod. */

import type { Container, EnvVar, Pod, PodSpec, ResourceRequirements, Volume } from '../../api/kubernetes.ts';
import { annotations, containers } from '../../api/names.ts';
import { defaultsHash } from '../../config/config-hash.ts';
import type { ContainerName } from '../../config/injection/components.ts';
import { podSettings } from '../../config/injection/pod-settings.ts';
import { quantity } from '../../config/quantity.ts';
import { canonicalJson } from '../../encoding/canonical-json.ts';
import { type Probing, probedBySidecar } from './containers/application-probes.ts';
import type { BuilderInput } from './containers/builder-input.ts';
import { clientRegistration } from './containers/client-registration.ts';
import { envoyProxy } from './containers/envoy-proxy.ts';
import { proxyInit } from './containers/proxy-init.ts';
import { throughProxy } from './containers/proxy-variables.ts';
import type { Sidecar } from './containers/sidecar.ts';
import { spiffeHelper } from './containers/spiffe-helper.ts';
import { whyContainerUntraced } from './containers/trace-variables.ts';

/** The builder of each container, in the order in which the containers start. */
const builders: readonly (readonly [ContainerName, (build: BuilderInput) => Sidecar])[] = Object.freeze([
  [containers.proxyInit, proxyInit],
  [containers.envoyProxy, envoyProxy],
  [containers.spiffeHelper, spiffeHelper],
  [containers.clientRegistration, clientRegistration],
]);

/** Everything that an injection adds. It is built first, so that it can be checked for conflicts. */
export interface Additions {
  readonly init: readonly Container[];
  /** Ordinary containers, used only if the API server lacks native sidecars. */
  readonly plain: readonly Container[];
  readonly volumes: readonly Volume[];
  readonly annotations: Readonly<Record<string, string>>;
  /** The port of the explicit proxy, if application containers have to be pointed at it. */
  readonly proxyPort: number | undefined;
  /** The application probes that the sidecar forwards. */
  readonly probing: Probing;
  /** The variables for application containers that do not configure tracing themselves. */
  readonly traceVariables: readonly EnvVar[];
  readonly pullSecrets: readonly string[];
  readonly podUser: number | undefined;
}

export function additions(build: BuilderInput, traceVariables: readonly EnvVar[]): Additions {
  const chosen = builders.filter(([name]) => build.components.containers[name].inject);
  const built = chosen.map(([, builder]) => builder(build));
  const isInit = ({ container: { name } }: Sidecar) => build.nativeSidecars || name === containers.proxyInit;
  const volumes = new Map(built.flatMap((sidecar) => sidecar.volumes.map((volume) => [volume.name, volume])));
  return {
    init: built.filter(isInit).map(({ container }) => container),
    plain: built.filter((sidecar) => !isInit(sidecar)).map(({ container }) => container),
    volumes: [...volumes.values()],
    proxyPort: build.explicit?.isOutbound === true ? build.ports.outbound : undefined,
    probing: { healthPort: build.ports.health, queries: build.applicationProbes },
    traceVariables,
    pullSecrets: build.effective.config.images.pullSecrets,
    podUser: build.podUser,
    annotations: {
      [annotations.injected]: chosen.map(([name]) => name).join(','),
      [annotations.defaultsHash]: defaultsHash,
      [annotations.settings]: canonicalJson(podSettings(build.effective, build.components)),
      ...(build.following === undefined ? {} : { [annotations.follows]: build.following.annotation }),
      ...(build.configHash === undefined ? {} : { [annotations.configHash]: build.configHash }),
      ...(volumes.has(build.credentialsSecret) ? { [annotations.credentialsSecret]: build.credentialsSecret } : {}),
    },
  };
}

/**
 * Returns the pod with the additions. The injected init containers go first, so that traffic from the user's init
 * containers is captured too. Ordinary containers and volumes go last. If the user has declared a volume with the name
 * of an injected one, the user's is kept (see `svidDirectory`). The result shares unchanged subtrees with `pod`.
 */
export function inject(pod: Pod, added: Additions): Pod {
  const { initContainers, containers: own, volumes, resources } = pod.spec;
  const declared = new Set((volumes ?? []).map(({ name }) => name));
  const missing = added.volumes.filter(({ name }) => !declared.has(name));
  // Without native sidecars the proxy is not running yet during init containers, so they must not be pointed at it.
  const before = added.plain.length === 0 ? withProxyVariables(initContainers ?? [], added) : (initContainers ?? []);
  const probed = (all: readonly Container[]) => all.map((container) => probedBySidecar(container, added.probing));
  const traced = own.map((container) =>
    added.traceVariables.length > 0 && whyContainerUntraced(container) === undefined
      ? { ...container, env: [...(container.env ?? []), ...added.traceVariables] }
      : container,
  );
  const spec: PodSpec = {
    ...pod.spec,
    ...(added.init.length === 0 ? {} : { initContainers: [...added.init, ...probed(before)] }),
    containers: [...probed(withProxyVariables(traced, added)), ...added.plain],
    ...(missing.length === 0 ? {} : { volumes: [...(volumes ?? []), ...missing] }),
    ...withPullSecrets(pod.spec, added),
    ...(added.podUser === undefined
      ? {}
      : { securityContext: { ...pod.spec.securityContext, runAsUser: added.podUser } }),
    ...(resources ? { resources: raised(resources, [...added.init, ...added.plain]) } : {}),
  };
  const metadata = { ...pod.metadata, annotations: { ...pod.metadata.annotations, ...added.annotations } };
  return { ...pod, metadata, spec };
}

/** The API server has copied the ServiceAccount's pull secrets into the pod before any webhook sees it, so those stay. */
function withPullSecrets({ imagePullSecrets }: PodSpec, { pullSecrets }: Additions): Partial<PodSpec> {
  const own = imagePullSecrets ?? [];
  const missing = [...new Set(pullSecrets)].filter((wanted) => !own.some(({ name }) => name === wanted));
  return missing.length === 0 ? {} : { imagePullSecrets: [...own, ...missing.map((name) => ({ name }))] };
}

function withProxyVariables(all: readonly Container[], { proxyPort }: Additions): readonly Container[] {
  return proxyPort === undefined ? all : all.map((container) => throughProxy(container, proxyPort));
}

/**
 * Raises pod-level resources by those of the injected containers, so that the application keeps its share.
 * Unset resources stay unset. Invalid quantities are left for the API server to reject.
 */
export function raised(pod: ResourceRequirements, added: readonly Container[]): ResourceRequirements {
  const asked = added.map(({ resources = {} }) => resources);
  const { requests, limits } = pod;
  return {
    ...pod,
    ...(requests && { requests: withSums(requests, (name) => asked.map((one) => one.requests?.[name])) }),
    ...(limits && {
      limits: withSums(limits, (name) => asked.map((one) => one.limits?.[name] ?? one.requests?.[name])),
    }),
  };
}

type Quantities = Readonly<Record<string, string>>;

function withSums(bounds: Quantities, of: (name: string) => readonly (string | undefined)[]): Quantities {
  return Object.fromEntries(
    Object.entries(bounds).map(([name, bound]) => {
      const more = of(name).reduce((sum, text) => sum + (quantity(text ?? '0') ?? 0), 0);
      const own = quantity(bound);
      return [name, own === undefined || more === 0 ? bound : formatQuantity(name, own + more)];
    }),
  );
}

/** Rounds up to a millicore or a byte, ignoring floating-point error. */
function formatQuantity(name: string, value: number): string {
  const up = (number: number): number => Math.ceil(number - 1e-6);
  return name === 'cpu' ? `${up(value * 1000)}m` : String(up(value));
}
