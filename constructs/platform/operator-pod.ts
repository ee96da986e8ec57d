/**
 * Builds the operator's pod spec. Its single container meets the Pod Security level "restricted" and OpenShift's
 * `restricted-v2`.
 */

import { install, operatorPodLabels } from '../../runtime/api/names.ts';
import { release } from '../../runtime/api/release.ts';
import { streamPort } from '../../runtime/api/sidecar-stream.ts';
import type { ResourceQuantities } from '../props/resource-quantities.ts';
import { type Scheduling, schedulingSpec } from '../props/scheduling.ts';
import type { CertificateSource } from './certificates.ts';
import type { FleetProps } from './fleet.ts';
import type { Ports } from './network.ts';
import type { WatchedNamespaces } from './watched-namespaces.ts';

export interface OperatorPodProps {
  readonly image: string;
  readonly imagePullPolicy: 'Always' | 'IfNotPresent' | 'Never';
  readonly imagePullSecrets: readonly string[];
  readonly serviceAccountName: string;
  readonly watched: WatchedNamespaces;
  readonly certificates: CertificateSource;
  readonly resources: ResourceQuantities;
  readonly priorityClassName?: string | undefined;
  readonly scheduling: Scheduling;
  readonly ports: Ports;
  readonly hostNetwork: boolean;
  readonly fleet?: FleetProps | false | undefined;
  /** The operator's flags by name. An undefined flag is omitted, so the operator uses its default. */
  readonly flags: Readonly<Record<string, string | number | undefined>>;
}

/**
 * These values are based on measurements. The operator uses about 100 MB when idle, less than 200 MB with 16,000 cached
 * objects, and 243 MiB with 1,000 signed cards. The limit leaves room for the streams of 2,000 pods.
 *
 * The CPU request is all that the operator gets on a busy node. With 50m, a new leader could not list and reconcile
 * everything and still renew its Lease in time.
 */
export const defaultResources: ResourceQuantities = {
  requests: { cpu: '200m', memory: '128Mi' },
  limits: { memory: '512Mi' },
};

export const linuxNodes = { 'kubernetes.io/os': 'linux' } as const;

/** Spreads replicas over nodes and zones where possible. A single-node cluster still runs all of them. */
const defaultSpread = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'].map((topologyKey) => ({
  maxSkew: 1,
  topologyKey,
  whenUnsatisfiable: 'ScheduleAnyway',
  matchLabelKeys: ['pod-template-hash'],
}));

/**
 * The certificate from cert-manager. Its files are world-readable because they belong to root and the container may run
 * as any user.
 *
 * This is the pod's only volume. The operator watches its configuration instead of mounting it, because the kubelet
 * updates a mount up to a minute late and at a different time on each replica. With both sources, one change would take
 * effect twice.
 */
const certificateVolume = {
  name: 'certificate',
  secret: { secretName: install.certificateSecret, defaultMode: 0o444 },
};
const certificateMount = { name: certificateVolume.name, mountPath: '/etc/rossoctl/certificate', readOnly: true };

type Json = Readonly<Record<string, unknown>>;

export function operatorPodSpec(props: OperatorPodProps): Json {
  const pullSecrets = props.imagePullSecrets.map((name) => ({ name }));
  const { topologySpreadConstraints = defaultSpread, nodeSelector } = props.scheduling;
  return {
    serviceAccountName: props.serviceAccountName,
    // Otherwise a Service named rossoctl-stream would set ROSSOCTL_STREAM_PORT. KUBERNETES_SERVICE_HOST is still set.
    enableServiceLinks: false,
    // A normal shutdown takes seconds, but during an uninstall the operator first releases every workload.
    terminationGracePeriodSeconds: 300,
    ...(pullSecrets.length === 0 ? {} : { imagePullSecrets: pullSecrets }),
    priorityClassName: props.priorityClassName,
    ...schedulingSpec({ ...props.scheduling, topologySpreadConstraints }, operatorPodLabels),
    nodeSelector: { ...nodeSelector, ...linuxNodes },
    ...(props.hostNetwork ? { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' } : {}),
    // No user or group is set. OpenShift assigns them from the namespace's range, and other clusters use the image's.
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [container(props)],
    ...(props.certificates === 'cert-manager' ? { volumes: [certificateVolume] } : {}),
  };
}

function container(props: OperatorPodProps): Json {
  return {
    name: 'operator',
    image: props.image,
    imagePullPolicy: props.imagePullPolicy,
    args: flagList(props),
    env: environment(props),
    ports: containerPorts(props),
    resources: props.resources,
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
    startupProbe: probe('/healthz', { periodSeconds: 1, failureThreshold: 60 }),
    livenessProbe: probe('/healthz', { periodSeconds: 15, failureThreshold: 4 }),
    readinessProbe: probe('/readyz', { periodSeconds: 5, failureThreshold: 2 }),
    ...(props.certificates === 'cert-manager' ? { volumeMounts: [certificateMount] } : {}),
  };
}

/**
 * On the host network, the scheduler avoids nodes where a declared port is in use. The stream's port is not declared
 * there, because the operator can run without it.
 */
function containerPorts({ ports, hostNetwork }: OperatorPodProps): readonly Json[] {
  return Object.entries(ports)
    .filter(([name]) => !(hostNetwork && name === 'stream'))
    .map(([name, containerPort]) => ({ name, containerPort, protocol: 'TCP' }));
}

function flagList({ certificates, flags }: OperatorPodProps): readonly string[] {
  const all = { ...flags, ...(certificates === 'cert-manager' ? { certificates: 'files' } : {}) };
  return Object.entries(all).flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`));
}

function environment({ watched, ports, fleet = {} }: OperatorPodProps): readonly Json[] {
  // Includes the apiVersion that the API server would default, so that a second field manager gets no conflict.
  const field = (name: string, fieldPath: string) => ({
    name,
    valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath } },
  });
  const list = watched.late((names) => names.join(','));
  return [
    field('POD_NAMESPACE', 'metadata.namespace'),
    field('POD_NAME', 'metadata.name'),
    // This is a variable because an older image ignores unknown variables but rejects unknown flags.
    { name: 'ROSSOCTL_MANIFESTS_RELEASE', value: release },
    ...(ports.stream === streamPort ? [] : [{ name: 'ROSSOCTL_STREAM_PORT', value: String(ports.stream) }]),
    ...(watched.kind === 'cluster' ? [] : [{ name: 'NAMESPACES2WATCH', value: list }]),
    ...(fleet === false
      ? [{ name: 'ROSSOCTL_FLEET', value: 'false' }]
      : [field('POD_IP', 'status.podIP'), ...traceUrl(fleet)]),
  ];
}

/** Escapes `$` in the URL, so that the kubelet does not expand `$(NAME)`. */
function traceUrl({ traceUrl: url }: FleetProps): readonly Json[] {
  return url === undefined ? [] : [{ name: 'ROSSOCTL_TRACE_URL', value: url.replaceAll('$', '$$$$') }];
}

function probe(path: string, timing: Json): Json {
  return { httpGet: { path, port: 'health' }, timeoutSeconds: 3, ...timing };
}
