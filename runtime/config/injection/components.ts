/**
 * Decides which sidecar containers and features a pod gets, with a reason for each. The feature gates decide first,
 * then the pod's labels, and then what the cluster offers.
 */

import type { Container, Pod, PodSpec } from '../../api/kubernetes.ts';
import { containers, labels } from '../../api/names.ts';
import type { KubeObject } from '../../engine/types.ts';
import type { Effective } from '../layers.ts';
import type { GateName } from '../schema/feature-gates.ts';

/** The CSI driver that mounts the socket of the SPIFFE Workload API into pods. */
export const spiffeCsiDriver = 'csi.spiffe.io';

export type ContainerName = (typeof containers)[keyof typeof containers];

export const containerNames: readonly ContainerName[] = Object.freeze(Object.values(containers));

export function isOurContainer(name: string): boolean {
  return containerNames.some((known) => known === name);
}

/** Returns the init containers, followed by the regular containers. */
export function allContainers({ initContainers, containers }: PodSpec): readonly Container[] {
  return [...(initContainers ?? []), ...containers];
}

export function containerOf({ spec }: Pick<Pod, 'spec'>, name: ContainerName): Container | undefined {
  return allContainers(spec).find((container) => container.name === name);
}

/** Whether something is injected, and why. */
export interface Choice {
  readonly inject: boolean;
  readonly reason: string;
}

/** The choices for the four containers, and for the two features that only add volumes and environment variables. */
export interface Components {
  readonly containers: Readonly<Record<ContainerName, Choice>>;
  readonly spiffe: Choice;
  readonly credentials: Choice;
}

/** A pod or a pod template. */
type HasLabels = Pick<KubeObject, 'metadata'>;

/**
 * The gate and the label that switch a component, and the reason that is given when it is on. A label can disable what
 * the gate enables, but not the reverse.
 */
interface Row {
  readonly gate: GateName;
  readonly label: string;
  readonly on: string;
}

const switches = {
  envoyProxy: { gate: 'envoyProxy', label: labels.envoyProxyInject, on: 'the proxy is on' },
  spiffe: { gate: 'spiffeHelper', label: labels.spiffeHelperInject, on: 'SPIFFE identity is on' },
  credentials: {
    gate: 'clientRegistration',
    label: labels.clientRegistrationInject,
    on: 'OAuth client credentials are on',
  },
} as const satisfies Record<string, Row>;

/** `csiDriver` says whether the pod can mount the SPIFFE CSI driver. */
export function componentsOf(pod: HasLabels, effective: Effective, csiDriver: boolean): Components {
  const wanted = (row: Row) => byGateThenLabel(row, effective, pod.metadata.labels ?? {});
  const envoyProxy = wanted(switches.envoyProxy);
  const spiffe = available(wanted(switches.spiffe), effective, csiDriver);
  const credentials = wanted(switches.credentials);
  return {
    containers: {
      [containers.proxyInit]: proxyInit(envoyProxy, effective),
      [containers.envoyProxy]: envoyProxy,
      [containers.spiffeHelper]: spiffeHelper(envoyProxy, spiffe),
      [containers.clientRegistration]: clientRegistration(credentials, effective),
    },
    spiffe,
    credentials,
  };
}

/** Returns true if the pod should get a SPIFFE identity and only the CSI driver is missing. */
export function lacksCsiDriver(pod: HasLabels, effective: Effective, csiDriver: boolean): boolean {
  const wanted = byGateThenLabel(switches.spiffe, effective, pod.metadata.labels ?? {}).inject;
  return wanted && !csiDriver && effective.config.spiffe.volume === 'csi';
}

function byGateThenLabel(row: Row, { gates }: Effective, own: Readonly<Record<string, string>>): Choice {
  if (!gates[row.gate]) return no(`feature gate ${row.gate} is off`);
  if (own[row.label] === 'false') return no(`the pod's label ${row.label} is "false"`);
  return yes(`${row.on}: feature gate ${row.gate} is on and no label of the pod says otherwise`);
}

function available(spiffe: Choice, { config }: Effective, csiDriver: boolean): Choice {
  if (!spiffe.inject || csiDriver || config.spiffe.volume === 'hostPath') return spiffe;
  return no(`the cluster has no CSI driver ${spiffeCsiDriver} that the pod may mount`);
}

function proxyInit(envoyProxy: Choice, { config }: Effective): Choice {
  if (!envoyProxy.inject) return no(`it is needed only for envoy-proxy, and ${envoyProxy.reason}`);
  if (config.authBridge.mode === 'proxy-sidecar')
    return no('mode proxy-sidecar redirects no traffic: a client that ignores the proxy variables bypasses it');
  return yes(`mode ${config.authBridge.mode} redirects the traffic of the pod to envoy-proxy`);
}

function spiffeHelper(envoyProxy: Choice, spiffe: Choice): Choice {
  if (!spiffe.inject) return no(spiffe.reason);
  if (envoyProxy.inject) return no('envoy-proxy fetches the SPIFFE identity itself');
  return yes('there is no envoy-proxy to fetch the SPIFFE identity');
}

function clientRegistration(credentials: Choice, { config }: Effective): Choice {
  if (!credentials.inject) return no(credentials.reason);
  if (config.clientRegistration.mode === 'operator')
    return no('clientRegistration.mode is operator: OAuth clients are registered outside of the pod');
  return yes('clientRegistration.mode is sidecar');
}

function yes(reason: string): Choice {
  return { inject: true, reason };
}

function no(reason: string): Choice {
  return { inject: false, reason };
}
