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
  /**
   * An informational label on every object of a named install. We cannot use `app.kubernetes.io/instance`, because Argo
   * CD reserves it.
   */
  instance: 'rossoctl.io/instance',
  defaults: 'rossoctl.io/defaults',
  /** On the Secret of a dynamically registered client. The value is a hash of the issuer's URL. */
  issuer: 'rossoctl.io/issuer',
  /**
   * Developers put a label such as `protocol.rossoctl.io/a2a` on a workload to declare its protocol. The value is
   * ignored.
   */
  protocolPrefix: 'protocol.rossoctl.io/',
  signatureVerified: 'agent.rossoctl.dev/signature-verified',
  /** A Namespace needs this label only if the operator runs with `--require-namespace-label`. */
  enabled: 'rossoctl-enabled',
  /** Istio's label on a Namespace or a pod. */
  istioDataplaneMode: 'istio.io/dataplane-mode',
  /** The label on a Namespace that Istio's discovery selectors usually match. */
  istioDiscovery: 'istio-discovery',
  /** On a NetworkPolicy that the operator created. The value names the AgentCard whose verdict the policy enforces. */
  agentCard: 'rossoctl.dev/agentcard',
  policyType: 'rossoctl.dev/policy-type',
} as const;

/** Kubernetes sets this label on every Namespace, with the Namespace's name as its value. */
export const namespaceNameLabel = 'kubernetes.io/metadata.name';

/** The value of `labels.policyType` on a NetworkPolicy that the operator created. */
export const policyType = 'identity-verification';

/** Selects the operator's pods in NetworkPolicies, Services and disruption budgets. */
export const operatorPodLabels = {
  'app.kubernetes.io/name': 'rossoctl-operator',
  'app.kubernetes.io/component': 'operator',
} as const;

export const annotations = {
  /**
   * The hash of the configuration. It is on the pod template, and on each injected pod with the hash that the pod was
   * built from.
   */
  configHash: 'rossoctl.io/config-hash',
  /** Marks an injected pod. The value lists the injected containers, separated by commas. */
  injected: 'rossoctl.io/injected',
  /**
   * On an injected pod. The value is the hash of the release's built-in defaults. A mismatch shows in the status but
   * causes no restart.
   */
  defaultsHash: 'rossoctl.io/defaults-hash',
  /**
   * On an injected pod. The value lists the settings that the pod was built from, except the release's defaults. See
   * `PodSettings`.
   */
  settings: 'rossoctl.io/settings',
  /** On an injected pod whose sidecar accepts new settings while it runs. The value is `LEVEL.SHAPE`; see `Follows`. */
  follows: 'rossoctl.io/follows',
  /** `"true"` on a Job that the operator has suspended in order to enrol it, and will resume. */
  suspended: 'rossoctl.io/suspended-for-enrolment',
  /**
   * On a quarantined workload, with the value `AGENTRUNTIME: REASON`. If the quarantine list loses the entry, the
   * operator restores it from this annotation.
   */
  quarantine: 'rossoctl.io/quarantine',
  /**
   * On the quarantine list. The value records the quarantines that the list contains or has contained. See
   * `heldQuarantines`.
   */
  heldQuarantines: 'rossoctl.io/held-quarantines',
  /** If this is `"true"` on an AgentRuntime, its workload is restarted without a dry run of a new pod. */
  skipDryRun: 'rossoctl.io/skip-dry-run',
  /**
   * `"true"` on an AgentRuntime declares that the API server exempts its pods from the namespace's Pod Security level.
   */
  podSecurityExempt: 'rossoctl.io/pod-security-exempt',
  /** Each new value of this annotation on an AgentRuntime rotates its client secret, at most once an hour. */
  rotateClientSecret: 'rossoctl.io/rotate-client-secret',
  /** Each new value of this annotation on an AgentRuntime makes the operator check its OAuth client immediately. */
  checkClient: 'rossoctl.io/check-client',
  /**
   * The operator sets this on a pod after it writes the client's Secret, because any change to a pod makes the kubelet
   * refresh its volumes.
   */
  credentialsWrittenAt: 'rossoctl.io/credentials-written-at',
  /**
   * On the Secret of a dynamically registered client. The value counts the clients that may exist at the provider but
   * that the operator cannot manage.
   */
  unconfirmedClients: 'rossoctl.io/unconfirmed-clients',
  /** On the Secret of a dynamically registered client. The value is its workload, as `NAMESPACE/KIND/NAME`. */
  workload: 'rossoctl.io/workload',
  /** If this is `disabled` on a Namespace, the operator does not label the Namespace for Istio. */
  istioMesh: 'rossoctl.io/istio-mesh',
  skills: 'rossoctl.io/skills',
  port: 'rossoctl.io/port',
  /** On a pod or a Service. The value is the path of the agent's card, if it is not served at a well-known path. */
  cardPath: 'rossoctl.io/card-path',
  credentialsSecret: 'rossoctl.io/keycloak-client-credentials-secret-name',
  outboundPortsExclude: 'rossoctl.io/outbound-ports-exclude',
  inboundPortsExclude: 'rossoctl.io/inbound-ports-exclude',
  /**
   * On a NetworkPolicy that the operator created. While the policy is open, the value is a hash of the AgentCard's spec
   * fields that the verdict applies to. While it is closed, the value is `none`.
   */
  verdictFor: 'rossoctl.dev/verdict-for',
  /** On the operator's Lease. The value is the `HOST:PORT` of the leader's webhook server. */
  address: 'rossoctl.io/address',
  /**
   * On a SPIRE operand. The value lists the fields of its `spec` that the operator does not change, separated by
   * commas.
   */
  leftAlone: 'rossoctl.io/left-alone',
  /** On a SPIRE operand. The value is the namespace of the operator that manages it. */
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
  /** A ConfigMap with a namespace's defaults can have any name. It is found by the label `labels.defaults`. */
  namespaceDefaults: { key: 'config.yaml' },
  /**
   * The operator creates this ConfigMap in each enrolled namespace. It holds the values that the injected environment
   * variables refer to. The key `lastGood` holds the namespace's last valid configuration, and `lastGoodDefaults` holds
   * the part of it that comes from the namespace's own defaults.
   */
  authBridge: {
    name: 'rossoctl-authbridge-config',
    lastGood: 'last-good-config.yaml',
    lastGoodDefaults: 'last-good-defaults.yaml',
  },
  /** The operator stores the platform's last valid configuration in this ConfigMap in its own namespace. */
  lastGood: { name: 'rossoctl-last-good-config' },
  /** This ConfigMap exists in the operator's namespace while the API server cannot call the webhooks. */
  webhookFailure: { name: 'rossoctl-webhook-failure', message: 'message', watched: 'namespaces' },
  /**
   * `rossoctl uninstall --oauth-clients` creates this ConfigMap in the operator's namespace, and waits for the operator
   * to add the key `result`.
   */
  clientRemoval: { name: 'rossoctl-client-removal', result: 'result.json' },
  /** The quarantine list, in the operator's namespace. The Role that allows editing it has the same name. */
  quarantine: { name: 'rossoctl-quarantine' },
  /**
   * This ConfigMap in the operator's namespace carries the AgentRuntimes and AgentCards of an app that also installs
   * the platform.
   */
  carried: { name: 'rossoctl-resources', key: 'resources.json', mode: 'mode' },
  /** The operator records in this ConfigMap which carried resources were applied and which were refused. */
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

/**
 * The name of the SecurityContextConstraints that admits `proxy-init` on OpenShift, and of its role, bindings and
 * admission policy.
 */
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

/**
 * Returns the instance suffix of a webhook configuration's name. The result is empty if the name has no suffix, and
 * undefined if the name is not ours.
 */
export function instanceOfRegistration(name: string): string | undefined {
  const base = Object.values(webhookConfigurations).find((plain) => name === plain || name.startsWith(`${plain}-`));
  if (base === undefined || name === base) return base === undefined ? undefined : '';
  const instance = name.slice(base.length + 1);
  return new RegExp(instancePattern).test(instance) ? instance : undefined;
}

const credentialsPrefix = 'rossoctl-keycloak-client-credentials';

/**
 * The name prefixes of the Secrets that the operator may write. `credentials` are in the agents' namespaces, and
 * `registration` in its own.
 */
export const secretPrefixes = { credentials: `${credentialsPrefix}-`, registration: 'rossoctl-registration-' } as const;
/** The keys of a Secret with an OAuth client's credentials. `nextSecret` exists only during a rotation. */
export const credentialFiles = {
  id: 'client-id.txt',
  secret: 'client-secret.txt',
  nextSecret: 'client-secret-next.txt',
} as const;

/**
 * Returns the name of the Secret with a workload's client credentials. It has 53 characters, so it also fits as the
 * name of the volume.
 */
export function credentialsSecretName(namespace: string, workload: string): string {
  return `${credentialsPrefix}-${sha256Hex(`${namespace}\0${workload}\0${credentialsPrefix}`).slice(0, 16)}`;
}

/** Returns the name of the AgentCard that the operator generates for a workload, such as `weather-deployment-card`. */
export function generatedCardName(kind: string, workload: string): string {
  return bounded(`${workload}-${kind.toLowerCase()}-card`, maxName);
}

/**
 * Returns the name of an AgentCard's NetworkPolicy, such as `weather-signature-policy`. If two workloads have the same
 * name, the second passes `kind` and gets `weather-signature-policy-statefulset`, which cannot collide with a name
 * without a kind.
 */
export function networkPolicyName(workload: string, kind?: string): string {
  const suffix = kind === undefined ? '' : `-${kind.toLowerCase()}`;
  return bounded(`${workload}-signature-policy${suffix}`, maxName);
}

/** Shortens a name to a valid label value, which has at most 63 characters. */
export function labelValue(name: string): string {
  return bounded(name, 63).replace(/[^A-Za-z0-9]+$/, '');
}

const maxName = 253;

/** Truncates a name and appends a hash, so that different long names stay different. */
function bounded(name: string, length: number): string {
  return name.length <= length ? name : `${name.slice(0, length - 9)}-${sha256Hex(name).slice(0, 8)}`;
}

/**
 * Returns the SPIFFE ID of a pod, in the usual layout for Kubernetes workloads. A pod that names no ServiceAccount runs
 * as `default`.
 */
export function spiffeId(trustDomain: string, namespace: string, serviceAccount: string | undefined): string {
  return `spiffe://${trustDomain}/ns/${namespace}/sa/${serviceAccount || 'default'}`;
}
