/** Isolates tenants' pods from the node and from each other: Pod Security "baseline", with an exception for the injected `proxy-init`. */

import type { BoundaryProps, Rule, Subject } from './boundary.ts';

/** What the platform team allows in tenants' pods. */
export interface TenantPodsProps {
  /** The image of `proxy-init`, the only container that may change its pod's iptables rules. */
  readonly proxyInit: string;
  /**
   * Priority classes that tenants may use. Include the cluster's default class, if it has one.
   * @default none
   */
  readonly priorityClasses?: readonly string[];
}

/** Pods, and every resource with a pod template. */
const subjects: readonly Subject[] = [
  { apiGroup: '', apiVersion: 'v1', resources: ['pods', 'pods/ephemeralcontainers', 'replicationcontrollers'] },
  { apiGroup: 'apps', apiVersion: 'v1', resources: ['deployments', 'statefulsets', 'daemonsets', 'replicasets'] },
  { apiGroup: 'batch', apiVersion: 'v1', resources: ['jobs', 'cronjobs'] },
];

/** The path of the pod spec in each kind. The last entry applies to all other kinds. */
const podSpecPaths: readonly (readonly [kind: string, path: string])[] = [
  ['Pod', 'spec'],
  ['CronJob', 'spec.jobTemplate.spec.template.spec'],
  ['', 'spec.template.spec'],
];

/** A CEL expression that applies `of` to the pod spec path of the object's kind. */
function byKind(of: (path: string) => string): string {
  return podSpecPaths
    .map(([kind, path]) => (kind === '' ? of(path) : `request.kind.kind == "${kind}" ? ${of(path)} : `))
    .join('');
}

const specOf = (object: string) => byKind((path) => `dyn(${object}).?${path.replaceAll('.', '.?')}.orValue({})`);

const variables = [
  { name: 'at', expression: byKind((path) => `"${path}"`) },
  { name: 'now', expression: specOf('object') },
  { name: 'before', expression: `oldObject == null ? dyn({}) : dyn(${specOf('oldObject')})` },
  // Objects that predate the policy can still be scaled, labelled and have their finalizers removed.
  { name: 'pod', expression: 'variables.now == variables.before ? dyn({}) : dyn(variables.now)' },
  {
    name: 'containers',
    expression: ['containers', 'initContainers', 'ephemeralContainers']
      .map((list) => `variables.pod.?${list}.orValue([])`)
      .join(' + '),
  },
];

const list = (values: readonly string[]) => `[${values.map((value) => JSON.stringify(value)).join(', ')}]`;

/** The capabilities that Pod Security "baseline" allows. */
const capabilities = list(
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  ),
);
const sysctls = list([
  'kernel.shm_rmid_forced',
  ...['local_port_range', 'local_reserved_ports', 'unprivileged_port_start'].map((name) => `net.ipv4.ip_${name}`),
  'net.ipv4.ping_group_range',
  ...['fin_timeout', 'keepalive_intvl', 'keepalive_probes', 'keepalive_time', 'rmem', 'syncookies', 'wmem'].map(
    (name) => `net.ipv4.tcp_${name}`,
  ),
]);
const seLinuxTypes = list(['', 'container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']);

/** The environment variables of `proxy-init`. None of them can change which program runs. */
const proxyInitVariables = list(
  'PROXY_PORT INBOUND_PROXY_PORT ADMIN_PORT HEALTH_PORT PROXY_UID OUTBOUND_PORTS_EXCLUDE INBOUND_PORTS_EXCLUDE'.split(
    ' ',
  ),
);

/** The only fields that `proxy-init` may have. Any other field could run a program in it, now or in a later Kubernetes. */
const proxyInitFields = list(
  'name image imagePullPolicy args env resources securityContext volumeMounts terminationMessagePath terminationMessagePolicy'.split(
    ' ',
  ),
);

/** CEL: the container `c` is the platform's unmodified `proxy-init`. */
function isProxyInit(image: string): string {
  return [
    `c.name == "proxy-init" && c.image == ${JSON.stringify(image)} && c.all(key, key in ${proxyInitFields})`,
    'c.?args.orValue([]) == ["proxy-init"]',
    `c.?env.orValue([]).all(e, e.name in ${proxyInitVariables})`,
    'c.?volumeMounts.orValue([]).all(m, m.mountPath == "/run" || m.mountPath.matches("^/var/run/secrets/[a-z.]+/serviceaccount$"))',
  ].join(' && ');
}

const handlers = ['livenessProbe', 'readinessProbe', 'startupProbe', 'lifecycle.?postStart', 'lifecycle.?preStop'];
const noHost = (action: string) => `h.?${action}.?host.orValue("") == ""`;

/** One rule per field of the pod spec `p`. */
const podRows = ({
  priorityClasses = [],
}: TenantPodsProps): readonly (readonly [field: string, holds: string, remedy: string])[] => [
  ...['hostNetwork', 'hostPID', 'hostIPC'].map(
    (field) => [field, `!p.?${field}.orValue(false)`, 'leave it out'] as const,
  ),
  ['volumes.hostPath', 'p.?volumes.orValue([]).all(v, !has(v.hostPath))', 'use an emptyDir or a PersistentVolumeClaim'],
  // The scheduler sets it later.
  ['nodeName', '!has(p.nodeName) || has(variables.before.nodeName)', 'leave it to the scheduler, or use nodeSelector'],
  [
    'priorityClassName',
    `p.?priorityClassName.orValue("") in ${list(['', ...priorityClasses])}`,
    priorityClasses.length === 0 ? 'leave it out' : `leave it out, or use ${priorityClasses.join(' or ')}`,
  ],
  [
    'securityContext.sysctls',
    `p.?securityContext.?sysctls.orValue([]).all(s, s.name in ${sysctls})`,
    'use only the sysctls that Kubernetes lists as safe',
  ],
];

/** One rule per field of a pod's or container's `securityContext` `s`. */
const contextRows: readonly (readonly [field: string, holds: string, remedy: string])[] = [
  ['windowsOptions.hostProcess', '!s.?windowsOptions.?hostProcess.orValue(false)', 'leave it out'],
  ['seccompProfile.type', 's.?seccompProfile.?type.orValue("") != "Unconfined"', 'write RuntimeDefault'],
  ['appArmorProfile.type', 's.?appArmorProfile.?type.orValue("") != "Unconfined"', 'write RuntimeDefault'],
  [
    'seLinuxOptions',
    `s.?seLinuxOptions.?type.orValue("") in ${seLinuxTypes} && s.?seLinuxOptions.?user.orValue("") == "" && s.?seLinuxOptions.?role.orValue("") == ""`,
    'leave it out',
  ],
];

/** One rule per field of any container `c`. */
const containerRows = ({
  proxyInit,
}: TenantPodsProps): readonly (readonly [field: string, holds: string, remedy: string])[] => [
  ['securityContext.privileged', '!c.?securityContext.?privileged.orValue(false)', 'leave it out'],
  [
    'securityContext.capabilities.add',
    `c.?securityContext.?capabilities.?add.orValue([]).all(a, a in ${capabilities} || (a in ["NET_ADMIN", "NET_RAW"] && ${isProxyInit(proxyInit)}))`,
    'leave out what Pod Security "baseline" does not allow',
  ],
  ['securityContext.procMount', 'c.?securityContext.?procMount.orValue("Default") == "Default"', 'leave it out'],
  [
    'ports.hostPort',
    'c.?ports.orValue([]).all(p, p.?hostPort.orValue(0) == 0)',
    'leave it out: a Service reaches the pod',
  ],
  [
    'host of a probe or hook',
    `[${handlers.map((handler) => `c.?${handler}`).join(', ')}].all(h, ${noHost('httpGet')} && ${noHost('tcpSocket')})`,
    'leave it out: the kubelet uses the pod’s own address',
  ],
];

const refusal = 'a tenant’s pods may not access the node or preempt other pods';

function podRules(props: TenantPodsProps): readonly Rule[] {
  const sentence = (field: string, remedy: string) => `${field}: ${refusal}: ${remedy}`;
  return [
    ...podRows(props).map(([field, holds, remedy]): Rule => {
      const text = sentence(field, remedy);
      return [`[variables.pod].all(p, ${holds})`, text, `variables.at + ${JSON.stringify(`.${text}`)}`];
    }),
    ...contextRows.map(([field, holds, remedy]): Rule => {
      const sections = '([variables.pod] + variables.containers).map(each, dyn(each.?securityContext.orValue({})))';
      const text = sentence(`securityContext.${field}`, remedy);
      return [
        `${sections}.all(s, ${holds})`,
        text,
        `variables.at + ${JSON.stringify(` or a container of it, ${text}`)}`,
      ];
    }),
    ...containerRows(props).map(([field, holds, remedy]): Rule => {
      const offenders = `variables.containers.filter(c, !(${holds})).map(c, string(c.name)).join(", ")`;
      const text = sentence(field, remedy);
      const message = `variables.at + ", container " + ${offenders} + ${JSON.stringify(`, ${text}`)}`;
      return [`variables.containers.all(c, ${holds})`, text, message];
    }),
  ];
}

/** The policies `tenant-pods` and `tenant-services`. */
export function podBoundaries(props: TenantPodsProps): readonly BoundaryProps[] {
  return [
    {
      name: 'tenant-pods',
      subjects,
      operations: ['CREATE', 'UPDATE'],
      when: 'true',
      variables,
      rules: podRules(props),
    },
    {
      // A node port or external IP could be another tenant's, and an ExternalName for another tenant's Service would bypass its NetworkPolicies.
      name: 'tenant-services',
      subjects: [{ apiGroup: '', apiVersion: 'v1', resources: ['services'] }],
      operations: ['CREATE', 'UPDATE'],
      when: 'oldObject == null || object.spec != oldObject.spec',
      rules: [
        [
          'object.spec.?type.orValue("ClusterIP") == "ClusterIP"',
          'spec.type: only the platform team may create NodePort, LoadBalancer and ExternalName Services: use ClusterIP',
        ],
        [
          'object.spec.?externalIPs.orValue([]).size() == 0',
          'spec.externalIPs: this would intercept traffic to the owner of that address: leave it out',
        ],
      ],
    },
  ];
}
