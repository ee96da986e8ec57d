/** One row per option of the operator: flag, environment, default, check. `--help` and the reference docs are made from this table. */

import { files, install } from '../api/names.ts';
import { streamPort } from '../api/sidecar-stream.ts';
import { fleetOptions } from './fleet-options.ts';
import { leaseOptions } from './lease-options.ts';
import {
  booleanOption,
  fileOption,
  instanceText,
  nameList,
  nameOption,
  numberOption,
  type Option,
  oneOf,
  option,
  port,
  portOption,
  positive,
  releaseText,
  text,
} from './option-values.ts';
import { registrationOptions } from './registration-options.ts';
import { spireOptions } from './spire-options.ts';
import { verificationOptions } from './verification-options.ts';

export const options = {
  namespace: nameOption({
    flag: 'namespace',
    env: 'POD_NAMESPACE',
    default: install.namespace,
    help: "the operator's own namespace",
  }),
  podName: nameOption({
    flag: 'pod-name',
    env: 'POD_NAME',
    default: '',
    help: 'identity on the Lease and in events; default: the host name',
  }),
  manifests: option({
    flag: 'manifests-release',
    env: 'ROSSOCTL_MANIFESTS_RELEASE',
    placeholder: 'RELEASE',
    default: '',
    help: 'release of the manifests that started this process; a mismatch with its own is logged and exported as a metric',
    parse: releaseText,
  }),
  namespaces: option<readonly string[]>({
    flag: 'namespaces',
    env: 'NAMESPACES2WATCH',
    placeholder: 'A,B,…',
    default: [],
    help: 'watch only these namespaces; empty: all',
    parse: nameList,
  }),
  instance: option({
    flag: 'instance',
    default: '',
    placeholder: 'NAME',
    help: 'name of this install, if the cluster has several; needs --namespaces',
    parse: instanceText,
  }),
  kubeconfig: fileOption({
    flag: 'kubeconfig',
    env: 'KUBECONFIG',
    default: '',
    help: 'kubeconfig (the variable may list several); default: the in-cluster account',
  }),
  apiServerHost: option({
    flag: 'api-server-host',
    env: 'KUBERNETES_SERVICE_HOST',
    placeholder: 'HOST',
    default: 'kubernetes.default.svc',
    help: 'API server as a pod sees it',
    parse: text,
  }),
  apiServerPort: option({
    flag: 'api-server-port',
    env: 'KUBERNETES_SERVICE_PORT',
    placeholder: 'PORT',
    default: '443',
    help: 'its port',
    parse: text,
  }),
  context: nameOption({
    flag: 'context',
    default: '',
    help: 'context of the kubeconfig; default: its current one',
  }),
  requireNamespaceLabel: booleanOption({
    flag: 'require-namespace-label',
    default: false,
    help: 'inject only in namespaces labelled rossoctl-enabled: "true"',
  }),
  enrolIstioAmbient: booleanOption({
    flag: 'enrol-istio-ambient',
    default: false,
    help: "label each namespace that has an AgentRuntime for Istio's ambient mode",
  }),
  leaderElect: booleanOption({
    flag: 'leader-elect',
    default: true,
    help: 'run controllers only while holding the Lease',
  }),
  ...leaseOptions,
  deploymentName: nameOption({
    flag: 'deployment-name',
    default: install.deployment,
    help: 'Deployment of this operator: if it is being deleted and no webhook is registered, workloads are released on SIGTERM',
  }),
  webhookPort: portOption({
    flag: 'webhook-port',
    default: 9443,
    help: 'HTTPS port of the admission webhooks',
  }),
  streamPort: option<number | 'off'>({
    flag: 'stream-port',
    env: 'ROSSOCTL_STREAM_PORT',
    placeholder: 'PORT',
    default: streamPort,
    help: 'TLS port on which the holder of the Lease tells sidecars their settings; off: none, and changes restart pods',
    parse: (value) => (value === 'off' ? value : port(value)),
  }),
  webhookService: nameOption({
    flag: 'webhook-service',
    default: install.webhookService,
    help: 'Service in front of the webhooks',
  }),
  webhookHost: option({
    flag: 'webhook-host',
    default: '',
    placeholder: 'HOST',
    help: 'name or address by which the API server reaches this process when webhooks are registered by URL, outside a cluster',
    parse: text,
  }),
  drainSeconds: option({
    flag: 'drain-seconds',
    default: 5,
    placeholder: 'N',
    help: 'how long to keep accepting requests after SIGTERM, until proxies stop routing to this replica',
    parse: (value: string) => (value === '0' ? 0 : positive(value)),
  }),
  metricsPort: portOption({
    flag: 'metrics-port',
    default: 8080,
    help: 'HTTP port of /metrics and /sidecars',
  }),
  healthPort: portOption({
    flag: 'health-port',
    default: 8081,
    help: 'HTTP port of /healthz and /readyz',
  }),
  certificates: option({
    flag: 'certificates',
    default: 'self-managed' as const,
    placeholder: 'MODE',
    help: 'self-managed: the operator issues and rotates them; files: read from --certificate-dir (cert-manager)',
    parse: oneOf('self-managed', 'files'),
  } as Option<'self-managed' | 'files'>),
  certificateDir: option({
    flag: 'certificate-dir',
    default: '/etc/rossoctl/certificate',
    placeholder: 'DIR',
    help: 'directory with tls.crt, tls.key',
    parse: text,
  }),
  certificateSecret: nameOption({
    flag: 'certificate-secret',
    default: install.certificateSecret,
    help: 'Secret of the self-managed certificates',
  }),
  configPath: fileOption({
    flag: 'config-path',
    default: files.config,
    help: 'mounted platform configuration',
  }),
  gatesPath: fileOption({
    flag: 'feature-gates-path',
    default: files.gates,
    help: 'mounted feature gates',
  }),
  logLevel: option({
    flag: 'log-level',
    default: 'info' as const,
    placeholder: 'LEVEL',
    help: 'debug, info, warn or error',
    parse: oneOf('debug', 'info', 'warn', 'error'),
  } as Option<'debug' | 'info' | 'warn' | 'error'>),
  ...verificationOptions,
  ...registrationOptions,
  ...spireOptions,
  ...fleetOptions,
  qps: numberOption({
    flag: 'kube-api-qps',
    default: 400,
    help: 'requests per second to the API server',
  }),
  burst: numberOption({
    flag: 'kube-api-burst',
    default: 800,
    help: 'burst of requests allowed above that rate',
  }),
} as const;

export type OptionName = keyof typeof options;
