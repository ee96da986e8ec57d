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
    help: 'name of this replica on the Lease and in events; by default the host name',
  }),
  manifests: option({
    flag: 'manifests-release',
    env: 'ROSSOCTL_MANIFESTS_RELEASE',
    placeholder: 'RELEASE',
    default: '',
    help: "release of the manifests that started this process; if the operator's own release differs, that is logged and exported as a metric",
    parse: releaseText,
  }),
  namespaces: option<readonly string[]>({
    flag: 'namespaces',
    env: 'NAMESPACES2WATCH',
    placeholder: 'A,B,…',
    default: [],
    help: 'watch only these namespaces; by default all namespaces are watched',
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
    help: "kubeconfig file (the variable may list several); by default the pod's ServiceAccount is used",
  }),
  apiServerHost: option({
    flag: 'api-server-host',
    env: 'KUBERNETES_SERVICE_HOST',
    placeholder: 'HOST',
    default: 'kubernetes.default.svc',
    help: 'host of the API server inside the cluster',
    parse: text,
  }),
  apiServerPort: option({
    flag: 'api-server-port',
    env: 'KUBERNETES_SERVICE_PORT',
    placeholder: 'PORT',
    default: '443',
    help: 'port of the API server inside the cluster',
    parse: text,
  }),
  context: nameOption({
    flag: 'context',
    default: '',
    help: 'context of the kubeconfig to use; by default its current context',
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
    help: 'use leader election, so that only one replica runs the controllers',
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
    'how long the leader keeps trying to renew the Lease before it stops its controllers',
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
    help: "name of the operator's Deployment; on SIGTERM the operator releases all workloads if this Deployment is being deleted and no webhook is registered",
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
    help: 'TLS port on which the leader sends sidecars their settings; with off there is no such port, and changes restart pods instead',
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
    help: 'source of the serving certificate: with self-managed the operator issues and rotates it; with files it is read from --certificate-dir, as for cert-manager',
    parse: oneOf('self-managed', 'files'),
  } as Option<'self-managed' | 'files'>),
  certificateDir: option({
    flag: 'certificate-dir',
    default: '/etc/rossoctl/certificate',
    placeholder: 'DIR',
    help: 'directory that contains tls.crt and tls.key',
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
    help: 'path of the mounted file with the platform configuration',
  }),
  gatesPath: fileOption({
    flag: 'feature-gates-path',
    default: files.gates,
    help: 'path of the mounted file with the feature gates',
  }),
  logLevel: option({
    flag: 'log-level',
    default: 'info' as const,
    placeholder: 'LEVEL',
    help: 'lowest level that is logged: debug, info, warn or error',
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
    help: 'report whether signatures are valid, but do not enforce the result with labels or NetworkPolicies',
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
    help: "default for AgentCards that set no scope: with trustDomain any identity in the trust domain may sign; with workload only the workload's own ServiceAccount may",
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
    help: 'namespace of the ConfigMap with the trust bundle',
  }),
  trustBundleKey: option({
    flag: 'spire-trust-bundle-configmap-key',
    default: '',
    placeholder: 'KEY',
    help: 'key of the trust bundle in its ConfigMap; by default bundle.crt, then bundle.spiffe, then the only key',
    parse: text,
  }),
  enforceNetworkPolicies: booleanOption({
    flag: 'enforce-network-policies',
    default: false,
    help: 'create a NetworkPolicy for each agent, which restricts its traffic unless its card is verified',
  }),
  verdictSyncPeriods: numberOption({
    flag: 'verdict-sync-periods',
    default: 3,
    help: 'number of sync periods without a successful fetch after which a card no longer counts as verified',
  }),
  cardFetches: numberOption({
    flag: 'card-fetches-at-once',
    default: 64,
    help: 'maximum number of agent cards that are fetched concurrently',
  }),
  cardTimeoutSeconds: numberOption({
    flag: 'card-fetch-timeout-seconds',
    default: 10,
    help: 'timeout for fetching an agent card',
  }),

  // Registration of OAuth clients
  serviceAccount: nameOption({
    flag: 'service-account',
    default: install.serviceAccount,
    help: "the operator's ServiceAccount, whose token it uses to log in to Keycloak",
  }),
  idpRequestsAtOnce: option({
    flag: 'idp-requests-at-once',
    default: 8,
    placeholder: 'N',
    help: 'maximum number of concurrent requests to the identity provider for each realm',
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
    help: 'minimum time for which an OAuth client is kept after its AgentRuntime is deleted',
  }),
  clientOwner: nameOption({
    flag: 'client-owner',
    default: '',
    help: 'owner name that marks the OAuth clients of this install; by default the uid of the namespace kube-system, a slash, and --instance',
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
    help: 'URL to which the fleet page links a trace; {traceId} is replaced with the id of the trace',
    parse: traceUrl,
  }),
  podIp: option({
    flag: 'pod-ip',
    env: 'POD_IP',
    placeholder: 'IP',
    default: '',
    help: 'IP address of this replica, which other replicas use to forward requests for the fleet page while it is the leader',
    parse: ipAddress,
  }),

  // Rate limit for requests to the API server
  qps: numberOption({
    flag: 'kube-api-qps',
    default: 400,
    help: 'maximum rate of requests to the API server, per second',
  }),
  burst: numberOption({
    flag: 'kube-api-burst',
    default: 800,
    help: 'number of requests that may exceed --kube-api-qps in a burst',
  }),
} as const;

export type OptionName = keyof typeof options;
