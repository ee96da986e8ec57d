/** Every label, annotation, finalizer, field manager and object name that is a contract with users, dashboards or other tools. */

import { sha256Hex } from '../encoding/digest.ts';

export const apiGroup = 'agent.rossoctl.dev';
export const apiVersion = `${apiGroup}/v1alpha1`;

/** The default object names of an install. */
export const install = {
  namespace: 'rossoctl-system',
  serviceAccount: 'rossoctl-operator',
  deployment: 'rossoctl-operator',
  webhookService: 'rossoctl-webhook',
  lease: 'rossoctl-operator',
  certificateSecret: 'rossoctl-webhook-certificate',
} as const;

export const labels = {
  type: 'rossoctl.io/type',
  inject: 'rossoctl.io/inject',
  envoyProxyInject: 'rossoctl.io/envoy-proxy-inject',
  spiffeHelperInject: 'rossoctl.io/spiffe-helper-inject',
  clientRegistrationInject: 'rossoctl.io/client-registration-inject',
  managedBy: 'app.kubernetes.io/managed-by',
  /** Informational, on every object of a named instance. Argo CD reserves `app.kubernetes.io/instance` for itself. */
  instance: 'rossoctl.io/instance',
  defaults: 'rossoctl.io/defaults',
  /** On the Secret of a dynamic registration: a hash of the issuer's URL. */
  issuer: 'rossoctl.io/issuer',
  /** Set by the developer, for example `protocol.rossoctl.io/a2a`. Its value is ignored. */
  protocolPrefix: 'protocol.rossoctl.io/',
  signatureVerified: 'agent.rossoctl.dev/signature-verified',
  /** On a Namespace, required only when the install says so. */
  enabled: 'rossoctl-enabled',
  /** Istio's, on a Namespace or a pod. */
  istioDataplaneMode: 'istio.io/dataplane-mode',
  /** On a Namespace: the usual label of Istio's discovery selectors. */
  istioDiscovery: 'istio-discovery',
  /** On a NetworkPolicy of ours: the AgentCard it follows. */
  agentCard: 'rossoctl.dev/agentcard',
  policyType: 'rossoctl.dev/policy-type',
} as const;

/** Kubernetes' own label, on every Namespace: its name. */
export const namespaceNameLabel = 'kubernetes.io/metadata.name';

/** Value of `labels.policyType` on a NetworkPolicy of ours. */
export const policyType = 'identity-verification';

/** Selects the operator's pods in NetworkPolicies, Services and disruption budgets. */
export const operatorPodLabels = {
  'app.kubernetes.io/name': 'rossoctl-operator',
  'app.kubernetes.io/component': 'operator',
} as const;

export const annotations = {
  /** On the pod template, and on each injected pod with the hash it was built from. */
  configHash: 'rossoctl.io/config-hash',
  /** Our marker on an injected pod: the injected containers' names, comma separated. */
  injected: 'rossoctl.io/injected',
  /** On an injected pod: the hash of the compiled defaults. A mismatch shows in the status but causes no restart. */
  defaultsHash: 'rossoctl.io/defaults-hash',
  /** On an injected pod: the settings it was built from, as far as they are not the release's defaults (`PodSettings`). */
  settings: 'rossoctl.io/settings',
  /** On an injected pod whose sidecar takes settings from the operator while it runs: `LEVEL.SHAPE` (`Follows`). */
  follows: 'rossoctl.io/follows',
  /** `"true"` on a Job that the operator has suspended in order to enrol it, and will resume. */
  suspended: 'rossoctl.io/suspended-for-enrolment',
  /** On a closed workload: `AGENTRUNTIME: REASON`. A list of closed agents that has lost the entry is rebuilt from it. */
  quarantine: 'rossoctl.io/quarantine',
  /** On the list of closed agents: the quarantines that it holds or has held (`heldQuarantines`). */
  heldQuarantines: 'rossoctl.io/held-quarantines',
  /** `"true"` on an AgentRuntime: its workload is restarted without a dry run of a new pod. */
  skipDryRun: 'rossoctl.io/skip-dry-run',
  /** `"true"` on an AgentRuntime: the API server exempts its pods from the namespace's Pod Security level. */
  podSecurityExempt: 'rossoctl.io/pod-security-exempt',
  /** On an AgentRuntime: each new value rotates its client secret, at most once an hour. */
  rotateClientSecret: 'rossoctl.io/rotate-client-secret',
  /** On an AgentRuntime: each new value has its OAuth client checked at once. */
  checkClient: 'rossoctl.io/check-client',
  /** On a pod: when the operator last wrote its client's Secret. The kubelet refreshes the volumes of a pod that has changed. */
  credentialsWrittenAt: 'rossoctl.io/credentials-written-at',
  /** On the Secret of a dynamic registration: how many clients the provider may hold that the operator cannot manage. */
  unconfirmedClients: 'rossoctl.io/unconfirmed-clients',
  /** On the Secret of a dynamic registration: `NAMESPACE/KIND/NAME`. */
  workload: 'rossoctl.io/workload',
  /** `disabled` on a Namespace: the operator does not label it for Istio. */
  istioMesh: 'rossoctl.io/istio-mesh',
  skills: 'rossoctl.io/skills',
  port: 'rossoctl.io/port',
  /** On a pod or a Service: where the card is served, if not at the well-known paths. */
  cardPath: 'rossoctl.io/card-path',
  credentialsSecret: 'rossoctl.io/keycloak-client-credentials-secret-name',
  outboundPortsExclude: 'rossoctl.io/outbound-ports-exclude',
  inboundPortsExclude: 'rossoctl.io/inbound-ports-exclude',
  /** On a NetworkPolicy of ours: the part of the AgentCard's spec that it was opened for, as a hash; `none` while it is closed. */
  verdictFor: 'rossoctl.dev/verdict-for',
  /** On the operator's Lease: `HOST:PORT` of the webhooks of its holder. */
  address: 'rossoctl.io/address',
  /** On a SPIRE operand: the fields of its `spec` that the operator does not change, comma separated. */
  leftAlone: 'rossoctl.io/left-alone',
  /** On a SPIRE operand: the namespace of the one operator that manages it. */
  operatorNamespace: 'rossoctl.io/operator-namespace',
} as const;

/** Value of `labels.managedBy` on the objects that the operator manages. */
export const managedBy = 'rossoctl-operator';

export const finalizer = 'rossoctl.io/cleanup';

/** The scheduling gate that the constructs put in a pod template. The injection webhook removes it from each pod. */
export const protectionGate = 'rossoctl.io/protection';

/** Prefix of the operator's User-Agent. The API server uses it as the field manager of requests that name none. */
export const userAgent = 'rossoctl-operator';

export const fieldManagers = {
  agentRuntime: 'rossoctl-agent-runtime',
  agentCard: 'rossoctl-agent-card',
  agentCardSync: 'rossoctl-agent-card-sync',
  networkPolicy: 'rossoctl-network-policy',
  clientRegistration: 'rossoctl-client-registration',
  spireOperand: 'rossoctl-spire-operand',
  istioMesh: 'rossoctl-istio-mesh',
  certificates: 'rossoctl-certificates',
  configuration: 'rossoctl-configuration',
  quarantine: 'rossoctl-quarantine',
  carriedResources: 'rossoctl-carried-resources',
} as const;

export const configMaps = {
  platform: { name: 'rossoctl-platform-config', key: 'config.yaml' },
  gates: { name: 'rossoctl-feature-gates', key: 'feature-gates.yaml' },
  /** Namespace defaults have any name and the label `labels.defaults`. */
  namespaceDefaults: { key: 'config.yaml' },
  /**
   * Created in each enrolled namespace. It holds the effective values that injected environment variables reference,
   * under `lastGood` the namespace's last valid configuration, and under `lastGoodDefaults` the part that its own defaults set.
   */
  authBridge: {
    name: 'rossoctl-authbridge-config',
    lastGood: 'last-good-config.yaml',
    lastGoodDefaults: 'last-good-defaults.yaml',
  },
  /** Created in the operator's namespace. It holds the platform's last valid configuration. */
  lastGood: { name: 'rossoctl-last-good-config' },
  /** Exists in the operator's namespace while the API server cannot call its webhooks. */
  webhookFailure: { name: 'rossoctl-webhook-failure', message: 'message', watched: 'namespaces' },
  /** Exists in the operator's namespace while `rossoctl uninstall --oauth-clients` waits for the operator, which adds `result`. */
  clientRemoval: { name: 'rossoctl-client-removal', result: 'result.json' },
  /** In the operator's namespace: the agents that are closed. The Role that may edit it has the same name. */
  quarantine: { name: 'rossoctl-quarantine' },
  /** In the operator's namespace: the AgentRuntimes and AgentCards of an app that also installs the platform. */
  carried: { name: 'rossoctl-resources', key: 'resources.json', mode: 'mode' },
  /** Created in the operator's namespace: which of those were applied, and which were refused. */
  carriedResults: { name: 'rossoctl-resources-status', key: 'results.json' },
} as const;

export const files = {
  config: '/etc/rossoctl/config.yaml',
  gates: '/etc/rossoctl/feature-gates/feature-gates.yaml',
} as const;

export const containers = {
  proxyInit: 'proxy-init',
  envoyProxy: 'envoy-proxy',
  spiffeHelper: 'spiffe-helper',
  clientRegistration: 'client-registration',
} as const;

/** Name of the port on which an injected container reports its health. */
export const healthPort = 'rossoctl-health';

/** Name of the proxy's inbound port. */
export const proxyPortName = 'rossoctl-in';

export const webhooks = {
  inject: { name: 'inject.rossoctl.io', path: '/mutate-workloads-authbridge' },
  enrol: { name: 'enrol.rossoctl.io', path: '/mutate-workloads-enrolment' },
  agentRuntime: {
    name: 'agentruntime.rossoctl.io',
    path: '/validate-agent-rossoctl-dev-v1alpha1-agentruntime',
  },
  agentCard: { name: 'agentcard.rossoctl.io', path: '/validate-agent-rossoctl-dev-v1alpha1-agentcard' },
} as const;

/** Names of the webhook configurations, before any instance suffix. The operator fills in their `caBundle`. */
export const webhookConfigurations = { injector: 'rossoctl-injector', validator: 'rossoctl-validator' } as const;

/** Names of the admission policies, before any instance suffix. All installs share one `signatureProtection`. */
export const policies = {
  labelProtection: 'agent-label-protection',
  cardStatusProtection: 'agent-card-status-protection',
  dryRunOnly: 'agent-pod-dry-run-only',
  operatorLimits: 'operator-limits',
  signatureProtection: 'signature-label-protection',
} as const;

/** The SecurityContextConstraints that admits `proxy-init` on OpenShift; also its role, bindings and admission policy. */
export const proxyInitScc = 'rossoctl-proxy-init';

/** An instance name is a DNS label of at most 32 characters, so that every derived name fits. */
export const instancePattern = '^[a-z0-9]([-a-z0-9]{0,30}[a-z0-9])?$';

/** Appends the instance, if there is one, to a cluster-wide name: `rossoctl-injector-blue`. */
export function nameOfInstance(name: string, instance: string | undefined): string {
  return instance === undefined || instance === '' ? name : `${name}-${instance}`;
}

export function webhookConfigurationsOf(instance: string | undefined) {
  const { injector, validator } = webhookConfigurations;
  return { injector: nameOfInstance(injector, instance), validator: nameOfInstance(validator, instance) } as const;
}

/** The instance suffix of a webhook configuration's name: empty if it has none, undefined if the name is not ours. */
export function instanceOfRegistration(name: string): string | undefined {
  const base = Object.values(webhookConfigurations).find((plain) => name === plain || name.startsWith(`${plain}-`));
  if (base === undefined || name === base) return base === undefined ? undefined : '';
  const instance = name.slice(base.length + 1);
  return new RegExp(instancePattern).test(instance) ? instance : undefined;
}

const credentialsPrefix = 'rossoctl-keycloak-client-credentials';

/** How the names of the Secrets begin that the operator may write: beside agents, and in its own namespace. */
export const secretPrefixes = { credentials: `${credentialsPrefix}-`, registration: 'rossoctl-registration-' } as const;
/** The keys of a Secret with an OAuth client's credentials. `nextSecret` is there during a rotation. */
export const credentialFiles = {
  id: 'client-id.txt',
  secret: 'client-secret.txt',
  nextSecret: 'client-secret-next.txt',
} as const;

/** Name of the Secret with a workload's Keycloak client credentials; also its volume's name (53 characters, under the limit of 63). */
export function credentialsSecretName(namespace: string, workload: string): string {
  return `${credentialsPrefix}-${sha256Hex(`${namespace}\0${workload}\0${credentialsPrefix}`).slice(0, 16)}`;
}

/** Name of the AgentCard that is made for a workload: `weather-deployment-card`. */
export function generatedCardName(kind: string, workload: string): string {
  return bounded(`${workload}-${kind.toLowerCase()}-card`, maxName);
}

/**
 * Name of an AgentCard's NetworkPolicy: `weather-signature-policy`. The second of two workloads with the same name
 * passes `kind` and gets `weather-signature-policy-statefulset`, which cannot collide with a plain name.
 */
export function networkPolicyName(workload: string, kind?: string): string {
  const suffix = kind === undefined ? '' : `-${kind.toLowerCase()}`;
  return bounded(`${workload}-signature-policy${suffix}`, maxName);
}

/** A name as a label's value, which has 63 characters at most. */
export function labelValue(name: string): string {
  return bounded(name, 63).replace(/[^A-Za-z0-9]+$/, '');
}

const maxName = 253;

/** Truncates a name and appends a hash, so that different long names stay different. */
function bounded(name: string, length: number): string {
  return name.length <= length ? name : `${name.slice(0, length - 9)}-${sha256Hex(name).slice(0, 8)}`;
}

/** The SPIFFE ID of a pod: SPIFFE's own layout for Kubernetes workloads. `default` is Kubernetes' account when none is named. */
export function spiffeId(trustDomain: string, namespace: string, serviceAccount: string | undefined): string {
  return `spiffe://${trustDomain}/ns/${namespace}/sa/${serviceAccount || 'default'}`;
}
