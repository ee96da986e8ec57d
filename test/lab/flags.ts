// The command line of each control-plane component.
import { join } from 'node:path';

/** The range of ClusterIPs; its first address is the API server's own Service. */
export const serviceCidr = '10.96.0.0/16';

/** Without a node nothing routes ClusterIPs, and the API server's calls to a webhook must not leave the machine. */
const loopbackServiceCidr = '127.96.0.0/16';

/** The API server's ClusterIP. */
export const apiServerClusterIp = '10.96.0.1';

/** Where the files and ports of one control plane are. */
export interface ControlPlaneLayout {
  readonly certificatesDir: string;
  readonly etcdDataDir: string;
  /** The address the API server listens on and advertises. */
  readonly address: string;
  readonly port: number;
  /** The folder of the components' kubeconfigs, named after the component. */
  readonly kubeconfigDir: string;
  /** The Kubernetes release, such as `1.31.4`. Defaults to the lab's own release. */
  readonly release?: string | undefined;
  /** Undefined when no audit log is written. */
  readonly audit: { readonly policyPath: string; readonly logPath: string } | undefined;
}

// The API server reaches etcd through a Unix socket in their shared working directory. This needs no port or
// certificates, and keeps the socket's path short. etcd requires the form "host:port" and uses it as the file name.
export const etcdSocket = 'etcd-client:0';

/** etcd without waiting for the disk: a lab's data is not meant to survive a power cut. */
export function etcdFlags({ etcdDataDir }: ControlPlaneLayout): readonly string[] {
  const client = `unix://${etcdSocket}`;
  const peer = 'unix://etcd-peer:0';
  return [
    `--data-dir=${etcdDataDir}`,
    '--name=lab',
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=lab=${peer}`,
    '--unsafe-no-fsync',
    '--auto-compaction-mode=periodic',
    '--auto-compaction-retention=5m',
    '--log-level=warn',
  ];
}

/** kube-apiserver with RBAC, anonymous health checks, aggregation, token issuing and admission policies. */
export function apiServerFlags(layout: ControlPlaneLayout): readonly string[] {
  const { certificatesDir, address, port } = layout;
  const file = (name: string): string => join(certificatesDir, name);
  return [
    `--etcd-servers=unix://${etcdSocket}`,
    `--bind-address=${address}`,
    `--advertise-address=${address}`,
    `--secure-port=${port}`,
    `--cert-dir=${certificatesDir}`,
    `--tls-cert-file=${file('kube-apiserver.crt')}`,
    `--tls-private-key-file=${file('kube-apiserver.key')}`,
    `--client-ca-file=${file('ca.crt')}`,
    `--kubelet-client-certificate=${file('kube-apiserver-kubelet-client.crt')}`,
    `--kubelet-client-key=${file('kube-apiserver-kubelet-client.key')}`,
    '--kubelet-preferred-address-types=InternalIP',
    `--service-cluster-ip-range=${address === '127.0.0.1' ? loopbackServiceCidr : serviceCidr}`,
    ...serviceAccountFlags(file, `https://${address}:${port}`),
    ...aggregationFlags(file),
    '--authorization-mode=Node,RBAC',
    '--anonymous-auth=true',
    '--allow-privileged=true',
    // With the second plugin, as on OpenShift, setting some owner references requires extra permissions.
    '--enable-admission-plugins=NodeRestriction,OwnerReferencesPermissionEnforcement',
    ...(layout.release === undefined ? featureFlags : []),
    ...leanFlags,
    '--event-ttl=15m',
    '--profiling=false',
    '--shutdown-delay-duration=0s',
    '--shutdown-watch-termination-grace-period=1s',
    ...auditFlags(layout.audit),
  ];
}

/** Turns off what only a large or a highly available cluster needs. */
const leanFlags = [
  '--enable-priority-and-fairness=false',
  '--etcd-count-metric-poll-period=0',
  '--etcd-db-metric-poll-interval=0',
];

/** Older releases reject gates that they do not know. These only cost CPU time here. */
const featureFlags = [
  '--feature-gates=APIServerIdentity=false,DeclarativeValidation=false,DetectCacheInconsistency=false,SizeBasedListCostEstimate=false',
];

/** The issuer is the server's own URL, so that a Keycloak outside the cluster finds its keys. */
function serviceAccountFlags(file: (name: string) => string, issuer: string): readonly string[] {
  return [
    `--service-account-issuer=${issuer}`,
    `--service-account-key-file=${file('service-account.pub')}`,
    `--service-account-signing-key-file=${file('service-account.key')}`,
  ];
}

function aggregationFlags(file: (name: string) => string): readonly string[] {
  return [
    `--requestheader-client-ca-file=${file('front-proxy-ca.crt')}`,
    '--requestheader-allowed-names=front-proxy-client',
    '--requestheader-extra-headers-prefix=X-Remote-Extra-',
    '--requestheader-group-headers=X-Remote-Group',
    '--requestheader-username-headers=X-Remote-User',
    `--proxy-client-cert-file=${file('front-proxy-client.crt')}`,
    `--proxy-client-key-file=${file('front-proxy-client.key')}`,
  ];
}

function auditFlags(audit: ControlPlaneLayout['audit']): readonly string[] {
  if (audit === undefined) return [];
  return [`--audit-policy-file=${audit.policyPath}`, `--audit-log-path=${audit.logPath}`, '--audit-log-maxsize=2000'];
}

/** The controllers for workloads, Services and ServiceAccounts. The lab needs none for clouds or metrics. */
const controllers = [
  'clusterrole-aggregation',
  'cronjob',
  'daemonset',
  'deployment',
  'disruption',
  'endpoints',
  'endpointslice',
  'endpointslice-mirroring',
  'garbage-collector',
  'job',
  'namespace',
  'pod-garbage-collector',
  'replicaset',
  'resourcequota',
  'root-ca-certificate-publisher',
  'serviceaccount',
  'serviceaccount-token',
  'statefulset',
  'ttl-after-finished',
];

/** These controllers bind and release the volumes of `storage.ts`, which exist only in a lab with a node. */
const volumeControllers = [
  'persistentvolume-binder',
  'persistentvolume-protection',
  'persistentvolumeclaim-protection',
];

/** Returns the flags of kube-controller-manager, which serves no port. `more` names additional controllers. */
export function controllerManagerFlags(
  { address, certificatesDir, kubeconfigDir }: ControlPlaneLayout,
  more: readonly string[] = [],
): readonly string[] {
  const all = [...controllers, ...(address === '127.0.0.1' ? [] : volumeControllers), ...more];
  const file = (name: string): string => join(certificatesDir, name);
  return [
    ...delegatedAuthenticationFlags(kubeconfigDir, 'kube-controller-manager'),
    `--controllers=${all.map((name) => `${name}-controller`).join(',')}`,
    '--use-service-account-credentials=true',
    // At the default rate starting the controllers alone takes four seconds.
    '--kube-api-qps=300',
    '--kube-api-burst=600',
    `--service-account-private-key-file=${file('service-account.key')}`,
    `--root-ca-file=${file('ca.crt')}`,
    `--cluster-signing-cert-file=${file('ca.crt')}`,
    `--cluster-signing-key-file=${file('ca.key')}`,
  ];
}

/** Returns the flags of kube-scheduler, which runs as a single instance and serves no port. */
export function schedulerFlags({ kubeconfigDir }: ControlPlaneLayout): readonly string[] {
  return delegatedAuthenticationFlags(kubeconfigDir, 'kube-scheduler');
}

function delegatedAuthenticationFlags(kubeconfigDir: string, component: string): readonly string[] {
  const kubeconfig = join(kubeconfigDir, `${component}.kubeconfig`);
  return [
    `--kubeconfig=${kubeconfig}`,
    `--authentication-kubeconfig=${kubeconfig}`,
    `--authorization-kubeconfig=${kubeconfig}`,
    '--secure-port=0',
    '--leader-elect=false',
    '--profiling=false',
  ];
}
