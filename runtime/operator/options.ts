/**
 * The table of the operator's options, with the flag, environment variable, default and parser of each. `--help` and
 * the reference are generated from it.
 */

import { agentCardDefaults, type BindingScope, bindingScopes } from '../api/agent-card.ts';
import { defaultLeaseTimes, type LeaseTimes, maxLeaseTimes } from '../api/lease-times.ts';
import { files, install } from '../api/names.ts';
import { streamPort } from '../api/sidecar-stream.ts';
import {
  booleanOption,
  count,
  fileOption,
  httpUrl,
  instanceText,
  ipAddress,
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
  traceUrl,
  trustDomain,
  wholeSeconds,
} from './option-values.ts';

function leaseOption(field: keyof LeaseTimes, flag: string, help: string): Option<number> {
  return {
    flag,
    help,
    parse: wholeSeconds(maxLeaseTimes[field]),
    placeholder: 'N',
    default: defaultLeaseTimes[field],
  };
}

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

  // Timing of leader election
  leaseDurationSeconds: leaseOption(
    'leaseDurationSeconds',
    'lease-duration-seconds',
    'how long other replicas wait for a leader that does not renew the Lease',
  ),
  renewDeadlineSeconds: leaseOption(
    'renewDeadlineSeconds',
    'lease-renew-deadline-seconds',
    'how long the leader goes on without a renewal before it stops its controllers',
  ),
  retryPeriodSeconds: leaseOption(
    'retryPeriodSeconds',
    'lease-retry-period-seconds',
    'time between attempts to renew or take the Lease',
  ),

  // The operator's own objects, ports, files and log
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

  // Agent cards: fetching, verification and enforcement
  requireSignature: booleanOption({
    flag: 'require-a2a-signature',
    default: false,
    help: 'verify the signatures of agent cards against the SPIRE trust bundle',
  }),
  signatureAudit: booleanOption({
    flag: 'signature-audit-mode',
    default: false,
    help: 'report verdicts on signatures without acting on them: no label, no NetworkPolicy',
  }),
  signatureProfiles: option({
    flag: 'signature-profiles',
    default: 'all' as const,
    placeholder: 'WHICH',
    help: 'forms of the signed payload that are accepted: all, or jcs for RFC 8785 over the card as served',
    parse: oneOf('all', 'jcs'),
  } as Option<'all' | 'jcs'>),
  trustDomain: option({
    flag: 'spire-trust-domain',
    env: 'ROSSOCTL_SPIRE_TRUST_DOMAIN',
    default: '',
    placeholder: 'NAME',
    help: "trust domain whose identities may sign; default: the platform configuration's spiffe.trustDomain",
    parse: trustDomain,
  }),
  bindingScope: option({
    flag: 'identity-binding-scope',
    default: agentCardDefaults.scope,
    placeholder: 'SCOPE',
    help: 'how much of the identity must agree where a card does not say: trustDomain, or workload for its own ServiceAccount',
    parse: oneOf(...bindingScopes),
  } as Option<BindingScope>),
  trustBundleConfigMap: nameOption({
    flag: 'spire-trust-bundle-configmap',
    default: 'spire-bundle',
    help: 'ConfigMap with the trust bundle',
  }),
  trustBundleNamespace: nameOption({
    flag: 'spire-trust-bundle-configmap-namespace',
    default: 'spire',
    help: 'its namespace',
  }),
  trustBundleKey: option({
    flag: 'spire-trust-bundle-configmap-key',
    default: '',
    placeholder: 'KEY',
    help: 'its key; default: bundle.crt, then bundle.spiffe, then the only one',
    parse: text,
  }),
  enforceNetworkPolicies: booleanOption({
    flag: 'enforce-network-policies',
    default: false,
    help: 'open or close the network of each agent by the verdict on its card',
  }),
  verdictSyncPeriods: numberOption({
    flag: 'verdict-sync-periods',
    default: 3,
    help: 'sync periods without contact after which a verdict on a card is withdrawn',
  }),
  cardFetches: numberOption({
    flag: 'card-fetches-at-once',
    default: 64,
    help: 'agent cards fetched at once',
  }),
  cardTimeoutSeconds: numberOption({
    flag: 'card-fetch-timeout-seconds',
    default: 10,
    help: 'after how long a fetch of an agent card is given up',
  }),

  // Registration of OAuth clients
  serviceAccount: nameOption({
    flag: 'service-account',
    default: install.serviceAccount,
    help: 'ServiceAccount of this operator, with whose token it logs in to Keycloak',
  }),
  idpRequestsAtOnce: option({
    flag: 'idp-requests-at-once',
    default: 8,
    placeholder: 'N',
    help: 'concurrent requests to the identity provider, for each realm',
    parse: count,
  }),
  idpResyncMinutes: numberOption({
    flag: 'idp-resync-minutes',
    default: 10,
    help: 'how often all OAuth clients and their Secrets are checked',
  }),
  clientRemovalMinutes: numberOption({
    flag: 'client-removal-minutes',
    default: 10,
    help: 'how long an OAuth client outlives its AgentRuntime at least',
  }),
  clientOwner: nameOption({
    flag: 'client-owner',
    default: '',
    help: 'name of this install on its OAuth clients; default: the uid of namespace kube-system, a slash, and --instance',
  }),
  bundledKeycloak: booleanOption({
    flag: 'bundled-keycloak',
    default: false,
    help: 'check all OAuth clients whenever the Keycloak of this install reports that it has prepared its realm',
  }),

  // SPIRE on OpenShift
  spireOperands: option<'auto' | false | ''>({
    flag: 'manage-spire-operands',
    default: '',
    placeholder: 'MODE',
    help: 'whether to set up SPIRE where Zero Trust Workload Identity Manager is installed: auto or false; default: auto, but false with --namespaces',
    parse: (value) => oneOf('auto', 'false')(value) === 'auto' && 'auto',
  }),
  spireClusterName: nameOption({
    flag: 'spire-cluster-name',
    env: 'ROSSOCTL_SPIRE_CLUSTER_NAME',
    default: 'agent-platform',
    help: 'cluster name of the SPIRE that the operator sets up',
  }),
  spireJwtIssuer: option<string>({
    flag: 'spire-jwt-issuer',
    default: '',
    placeholder: 'URL',
    help: 'JWT issuer of the SPIRE that the operator sets up; default: https://oidc-discovery-provider.TRUST-DOMAIN',
    parse: httpUrl,
  }),

  // The fleet page. The manifests set these options through environment variables, which an older image ignores.
  fleet: booleanOption({
    flag: 'fleet',
    env: 'ROSSOCTL_FLEET',
    default: true,
    help: 'serve the fleet page and its API below /fleet/ on the port of the webhooks',
  }),
  traceUrl: option({
    flag: 'trace-url',
    env: 'ROSSOCTL_TRACE_URL',
    placeholder: 'URL',
    default: '',
    help: 'where the fleet page links a trace; {traceId} stands for its id',
    parse: traceUrl,
  }),
  podIp: option({
    flag: 'pod-ip',
    env: 'POD_IP',
    placeholder: 'IP',
    default: '',
    help: 'address at which other replicas reach this one, to pass requests of the fleet page on to the holder of the Lease',
    parse: ipAddress,
  }),

  // Rate limit for requests to the API server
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
