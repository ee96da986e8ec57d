/**
 * The rules of the Pod Security Standard "restricted", including those of "baseline", as tables of fields.
 * `restricted-pods.ts` checks pods against them.
 */

import { listOf, recordOf } from '../pods-in-object.ts';

/** An optional field that may only have certain values. */
export interface LimitedField {
  readonly rule: string;
  /** Whether the field belongs to the pod, to each container, or to both. */
  readonly of: 'pod' | 'container' | 'both';
  /** The field's path, relative to the pod's spec or to the container. `*` stands for each item of a list. */
  readonly path: string;
  readonly allowed: (value: unknown) => boolean;
  /** The advice in the error message. The default is "leave it out". */
  readonly remedy?: string;
  /** The first minor version of Kubernetes in which the rule applies. */
  readonly since?: number;
}

const only =
  (...values: readonly unknown[]) =>
  (value: unknown) =>
    values.includes(value);
const leaveOut = 'leave it out';

const handlers = ['livenessProbe', 'readinessProbe', 'startupProbe', 'lifecycle.postStart', 'lifecycle.preStop'];
const hosts = handlers.flatMap((handler) => [`${handler}.httpGet.host`, `${handler}.tcpSocket.host`]);

/** Maps a minor version of Kubernetes to the values that are allowed from that version on. */
type ByVersion = Readonly<Record<number, readonly string[]>>;
const upTo = (minor: number, values: ByVersion) =>
  Object.entries(values).flatMap(([since, added]) => (Number(since) <= minor ? added : []));

const safeSysctls: ByVersion = {
  0: [
    'kernel.shm_rmid_forced',
    'net.ipv4.ip_local_port_range',
    'net.ipv4.ip_local_reserved_ports',
    'net.ipv4.ip_unprivileged_port_start',
    'net.ipv4.ping_group_range',
    'net.ipv4.tcp_fin_timeout',
    'net.ipv4.tcp_keepalive_intvl',
    'net.ipv4.tcp_keepalive_probes',
    'net.ipv4.tcp_keepalive_time',
    'net.ipv4.tcp_syncookies',
  ],
  32: ['net.ipv4.tcp_rmem', 'net.ipv4.tcp_wmem'],
  37: ['net.ipv4.tcp_notsent_lowat', 'net.ipv4.tcp_slow_start_after_idle'],
};
const seLinuxTypes: ByVersion = {
  0: ['container_t', 'container_init_t', 'container_kvm_t'],
  31: ['container_engine_t'],
};
const volumeTypes = [
  'configMap',
  'csi',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
];

const runtimeProfiles = only('RuntimeDefault', 'Localhost');
const runtimeProfile = 'write RuntimeDefault or Localhost';
const context = (field: string) => `securityContext.${field}`;

/** Returns the restricted fields and their allowed values in Kubernetes 1.`minor`. */
export const limitedFields = (minor: number): readonly LimitedField[] => [
  ...['hostNetwork', 'hostPID', 'hostIPC'].map(
    (path): LimitedField => ({ rule: 'Host Namespaces', of: 'pod', path, allowed: only(false) }),
  ),
  { rule: 'HostProcess', of: 'both', path: context('windowsOptions.hostProcess'), allowed: only(false) },
  { rule: 'Privileged Containers', of: 'container', path: context('privileged'), allowed: only(false) },
  {
    rule: 'Capabilities',
    of: 'container',
    path: context('capabilities.add.*'),
    allowed: only('NET_BIND_SERVICE'),
    remedy: `${leaveOut}; only NET_BIND_SERVICE may be added`,
  },
  {
    rule: 'Volume Types',
    of: 'pod',
    path: 'volumes.*',
    allowed: (volume) => Object.keys(recordOf(volume)).every((key) => key === 'name' || volumeTypes.includes(key)),
    remedy: `use one of ${volumeTypes.join(', ')}`,
  },
  {
    rule: 'Host Ports',
    of: 'container',
    path: 'ports.*.hostPort',
    allowed: only(0),
    remedy: `${leaveOut}; a Service reaches the pod`,
  },
  ...hosts.map(
    (path): LimitedField => ({
      rule: 'Host Probes / Lifecycle Hooks',
      of: 'container',
      path,
      allowed: only(''),
      remedy: `${leaveOut}: the pod's own address is asked`,
      since: 34,
    }),
  ),
  {
    rule: 'AppArmor',
    of: 'both',
    path: context('appArmorProfile.type'),
    allowed: runtimeProfiles,
    remedy: runtimeProfile,
  },
  {
    rule: 'SELinux',
    of: 'both',
    path: context('seLinuxOptions.type'),
    allowed: only('', ...upTo(minor, seLinuxTypes)),
    remedy: `leave it out or use one of ${upTo(minor, seLinuxTypes).join(', ')}`,
  },
  ...['user', 'role'].map(
    (field): LimitedField => ({
      rule: 'SELinux',
      of: 'both',
      path: context(`seLinuxOptions.${field}`),
      allowed: only(''),
    }),
  ),
  { rule: '/proc Mount Type', of: 'container', path: context('procMount'), allowed: only('Default') },
  {
    rule: 'Sysctls',
    of: 'pod',
    path: context('sysctls.*.name'),
    allowed: only(...upTo(minor, safeSysctls)),
    remedy: `${leaveOut}; the safe ones in Kubernetes 1.${minor} are ${upTo(minor, safeSysctls).join(', ')}`,
  },
  {
    rule: 'Seccomp',
    of: 'both',
    path: context('seccompProfile.type'),
    allowed: runtimeProfiles,
    remedy: runtimeProfile,
  },
  { rule: 'Running as Non-root', of: 'both', path: context('runAsNonRoot'), allowed: only(true), remedy: 'write true' },
  {
    rule: 'Running as Non-root user',
    of: 'both',
    path: context('runAsUser'),
    allowed: (value) => value !== 0,
    remedy: 'leave it out or use another user than root',
  },
];

/** A field that must be set on each container, or on the pod for all of them. */
export interface NeededField {
  readonly rule: string;
  readonly path: string;
  readonly has: (value: unknown) => boolean;
  /** Whether setting it on the pod is enough. */
  readonly byPod: boolean;
  /** Whether Windows pods are exempt. */
  readonly linuxOnly: boolean;
  readonly remedy: string;
}

const isSet = (value: unknown) => value !== undefined && value !== null;

export const neededFields: readonly NeededField[] = [
  {
    rule: 'Privilege Escalation',
    path: context('allowPrivilegeEscalation'),
    has: only(false),
    byPod: false,
    linuxOnly: true,
    remedy: 'write false',
  },
  {
    rule: 'Capabilities',
    path: context('capabilities.drop'),
    has: (value) => listOf(value).includes('ALL'),
    byPod: false,
    linuxOnly: true,
    remedy: 'write [ALL]',
  },
  {
    rule: 'Seccomp',
    path: context('seccompProfile.type'),
    has: isSet,
    byPod: true,
    linuxOnly: true,
    remedy: `${runtimeProfile} here or on the pod`,
  },
  {
    rule: 'Running as Non-root',
    path: context('runAsNonRoot'),
    has: isSet,
    byPod: true,
    linuxOnly: false,
    remedy: 'write true here or on the pod',
  },
];
