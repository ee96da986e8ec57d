/**
 * The `AgentPlatform` construct, which installs the operator with its namespace, CRDs, configuration, RBAC, admission
 * policies and webhooks. The individual objects are built in `platform/` and `admission-policies/`.
 */

import type { ApiObject } from 'cdk8s';
import { Construct } from 'constructs';
import { install, nameOfInstance } from '../runtime/api/names.ts';
import type { FeatureGates } from '../runtime/config/schema/feature-gates.ts';
import type { PartialConfig } from '../runtime/config/schema/platform.ts';
import { CardStatusProtection } from './admission-policies/card-status-protection.ts';
import { DryRunOnly } from './admission-policies/dry-run-only.ts';
import { LabelProtection } from './admission-policies/label-protection.ts';
import { operatorLimits } from './admission-policies/operator-limits.ts';
import { SignatureProtection } from './admission-policies/signature-protection.ts';
import { checkedProps } from './agent-platform-checked.ts';
import type { AgentPlatformImagesProps, AgentPlatformProps } from './agent-platform-props.ts';
import { declarePlatform } from './app-settings.ts';
import { refuseCollisions } from './collisions.ts';
import { BundledKeycloak } from './keycloak/bundled-keycloak.ts';
import { keycloakOf } from './keycloak/settings.ts';
import { configWithScrapers, MonitoringObjects } from './monitoring/monitoring.ts';
import { CarriedResources } from './platform/carried-resources.ts';
import { CertManagerCertificate } from './platform/certificates.ts';
import { CustomResourceDefinitions } from './platform/crds.ts';
import { OperatorDeployment } from './platform/deployment.ts';
import { DeveloperRoles } from './platform/developer-roles.ts';
import { identityOf } from './platform/effective-props.ts';
import { FleetAccess } from './platform/fleet.ts';
import { unpublishedImageWarnings } from './platform/images.ts';
import { type Install, installConflicts } from './platform/installs.ts';
import { leaderElectionFlags } from './platform/leader-election.ts';
import { portsOf } from './platform/network.ts';
import { oauthClientFlags, serviceAccountOf } from './platform/oauth-clients.ts';
import { defaultResources } from './platform/operator-pod.ts';
import { allPermissions } from './platform/permissions.ts';
import { PlatformConfigMaps } from './platform/platform-config.ts';
import { labelInstance, platformObject } from './platform/platform-objects.ts';
import { leaseFlowSchema, priorityQuota } from './platform/priorities.ts';
import { ProxyInitScc } from './platform/proxy-init-scc.ts';
import { QuarantineList } from './platform/quarantine.ts';
import { OperatorRbac } from './platform/rbac.ts';
import { verificationFlags } from './platform/verification.ts';
import { agentNamespaceViolations, WatchedNamespaces } from './platform/watched-namespaces.ts';
import { OperatorWebhooks } from './platform/webhooks.ts';
import { proxyUserTaken, strictWithoutIdentity, unservedConstructs } from './platform-checks.ts';
import { refuse } from './props/refusal.ts';
import { addWarnings } from './warnings.ts';

/**
 * Installs the platform. All object names are explicit, so moving the construct or renaming its chart replaces nothing.
 * Admission policies and webhooks depend on the operator and are applied last.
 */
export class AgentPlatform extends Construct {
  /** The operator's namespace. */
  readonly namespace: string;
  /** The account the operator runs as. */
  readonly serviceAccountName: string;
  /** Name of the operator's Deployment. */
  readonly deploymentName: string;
  /** The operator's Deployment, for changes that no prop covers: `platform.deployment.addJsonPatch(…)`. */
  readonly deployment: ApiObject;
  /**
   * The objects that other installs rely on: the CustomResourceDefinitions and the policy `signature-label-protection`.
   * Keep them when you remove this install. The list is empty for the only install of a cluster.
   */
  readonly shared: readonly Construct[];
  /** The `iss` claim of the tokens that agents accept. */
  readonly issuer: string;
  /** The identity provider's token endpoint, as pods reach it. */
  readonly tokenUrl: string;
  /** The prop `config`, plus the settings that follow from `images` and `keycloak`. Defaults are not filled in. */
  readonly config: PartialConfig;
  /** The prop `featureGates`. Defaults are not filled in. */
  readonly featureGates: Partial<FeatureGates>;
  readonly #watched: WatchedNamespaces;
  readonly #install: Install;
  readonly #rbac: OperatorRbac;
  readonly #carried: CarriedResources;
  readonly #fleet: FleetAccess | undefined;

  /**
   * Throws on an unknown or invalid prop. Synthesis fails if namespaced mode lists no namespace; if the configuration
   * is invalid; if a second platform in the app lacks its own instance and namespaces; if agents, cards or defaults are
   * in the operator's namespace or in an unwatched one; or if an agent runs as the proxy's user.
   */
  constructor(scope: Construct, id: string, given: AgentPlatformProps | AgentPlatformImagesProps) {
    super(scope, id);
    const props = checkedProps(this, given);
    this.config = props.config ?? {};
    this.featureGates = props.featureGates ?? {};
    ({ issuer: this.issuer, tokenUrl: this.tokenUrl } = identityOf(props));
    this.namespace = props.namespace;
    refuseCollisions(this);
    const { instance, crds: definitions = 'install' } = props;
    if (instance !== undefined) labelInstance(this, instance);
    this.serviceAccountName = serviceAccountOf(props);
    this.deploymentName = props.deploymentName ?? install.deployment;
    this.#watched = new WatchedNamespaces(props.watch);
    declarePlatform(this, {
      config: this.config,
      featureGates: this.featureGates,
      requireNamespaceLabel: props.requireNamespaceLabel,
      watches: (name) => this.watches(name),
    });
    addWarnings(this, () => unpublishedImageWarnings(this.config, this.featureGates));
    const { namespace, serviceAccountName } = this;
    const watched = this.#watched;
    const account = { namespace, serviceAccountName };
    this.#install = {
      ...account,
      path: this.node.path,
      instance,
      crds: definitions,
      watched,
      spireOperands: props.spireOperands,
    };

    if (props.createNamespace ?? true) operatorNamespace(this, namespace, props);
    const crds = definitions === 'install' ? [new CustomResourceDefinitions(this, 'crds')] : [];
    const [config, featureGates] = [configWithScrapers(props), props.featureGates];
    const configMaps = new PlatformConfigMaps(this, 'config', { namespace, config, featureGates });
    const permissions = allPermissions(props);
    const prefix = instance === undefined ? serviceAccountName : nameOfInstance(install.serviceAccount, instance);
    this.#rbac = new OperatorRbac(this, 'rbac', { ...account, prefix, watched, permissions });
    this.#carried = new CarriedResources(this, 'carried', { ...account, prefix, watched });
    if (watched.kind === 'cluster') new DeveloperRoles(this, 'developer-roles');
    new QuarantineList(this, 'quarantine', namespace);
    this.#fleet = props.fleet === false ? undefined : new FleetAccess(this, 'fleet', { namespace, instance, watched });
    this.#scc(props);
    const operator = this.#operator(props);
    operator.node.addDependency(...crds, configMaps, this.#rbac, this.#priorities(props));
    this.deployment = operator.deployment;
    this.#keycloak(props);
    const verdicts = definitions === 'install' ? [this.#signatureProtection(props)] : [];
    const policies = [
      new LabelProtection(this, 'label-protection', { ...account, watched, instance }),
      new CardStatusProtection(this, 'card-status-protection', { ...account, watched, instance }),
      new DryRunOnly(this, 'dry-run-only', { ...account, watched, instance }),
      ...operatorLimits(this, { ...account, instance, permissions }),
      ...verdicts,
    ];
    this.shared = isOneOfSeveral(props) ? [...crds, ...verdicts] : [];
    this.#webhooks(props).node.addDependency(operator, ...policies);
    for (const policy of policies) policy.node.addDependency(operator);
    new MonitoringObjects(this, 'monitoring', { ...props.monitoring, namespace, watched, crds: definitions });
    this.node.addValidation({
      validate: () => [
        ...nothingWatched(watched),
        ...this.#conflicts(),
        ...unservedConstructs(this, this.#all()),
        ...strictWithoutIdentity(this, featureGates),
        ...proxyUserTaken(this, config?.proxy?.uid),
      ],
    });
  }

  /**
   * Adds a watched namespace: the operator gets a Role there, and the webhooks and policies cover it. Repeating the
   * call has no effect. Throws in cluster mode and for a namespace that cannot hold agents.
   */
  watchNamespace(name: string): void {
    const advice = `the platform watches every namespace; set watch: { kind: 'namespaced', namespaces: […] }`;
    const path = 'watchNamespace';
    refuse(
      this,
      this.#watched.kind === 'cluster'
        ? [{ path, message: `cannot watch ${name} in particular: ${advice}` }]
        : agentNamespaceViolations(name, this.namespace, path),
    );
    this.#watched.add(name);
    this.#rbac.addNamespace(name);
    this.#carried.update();
    this.#fleet?.addNamespace(name);
  }

  /** The watched namespaces, sorted. Empty in cluster mode, which watches all of them. */
  get watchedNamespaces(): readonly string[] {
    return this.#watched.names;
  }

  /** Whether the platform manages agents in this namespace. */
  watches(namespace: string): boolean {
    return this.#watched.kind === 'cluster' || this.#watched.names.includes(namespace);
  }

  #operator(props: AgentPlatformProps): OperatorDeployment {
    return new OperatorDeployment(this, 'operator', {
      namespace: this.namespace,
      deploymentName: this.deploymentName,
      serviceAccountName: this.serviceAccountName,
      watched: this.#watched,
      image: props.image,
      imagePullPolicy: props.imagePullPolicy ?? 'IfNotPresent',
      imagePullSecrets: props.imagePullSecrets ?? [],
      replicas: props.replicas ?? 2,
      resources: props.resources ?? defaultResources,
      priorityClassName: props.priorityClassName,
      scheduling: props,
      ports: portsOf(props),
      hostNetwork: props.hostNetwork ?? false,
      certificates: props.certificates ?? 'self-managed',
      fleet: props.fleet,
      flags: {
        instance: props.instance,
        ...(this.deploymentName === install.deployment ? {} : { 'deployment-name': this.deploymentName }),
        'webhook-port': props.webhookPort,
        'metrics-port': props.metricsPort,
        'health-port': props.healthPort,
        'log-level': props.logLevel,
        'kube-api-qps': props.apiRequests?.qps,
        'kube-api-burst': props.apiRequests?.burst,
        ...(props.requireNamespaceLabel === true ? { 'require-namespace-label': 'true' } : {}),
        'manage-spire-operands': props.spireOperands?.toString(),
        'spire-jwt-issuer': props.spireJwtIssuer,
        ...(props.istioAmbient === true ? { 'enrol-istio-ambient': 'true' } : {}),
        ...leaderElectionFlags(props),
        ...verificationFlags(props),
        ...oauthClientFlags(props),
      },
    });
  }

  #priorities({ priorityClassName, apiRequests, instance }: AgentPlatformProps): Construct {
    const priorities = new Construct(this, 'priorities');
    priorityQuota(priorities, this.namespace, priorityClassName);
    if (apiRequests?.flowSchema ?? true) leaseFlowSchema(priorities, this, instance);
    return priorities;
  }

  #keycloak(props: AgentPlatformProps): void {
    const keycloak = keycloakOf(props);
    if (keycloak === undefined) return;
    new BundledKeycloak(this, 'keycloak', keycloak, { ...props, serviceAccountName: this.serviceAccountName });
  }

  #scc({ proxyInitScc, instance, config }: AgentPlatformProps): void {
    if (proxyInitScc === undefined) return;
    new ProxyInitScc(this, 'proxy-init-scc', { ...proxyInitScc, instance, image: config?.images?.proxyInit });
  }

  /** Returns every platform in the app, in the order of the construct tree. */
  #all(): readonly AgentPlatform[] {
    return this.node.root.node.findAll().filter((other) => other instanceof AgentPlatform);
  }

  /** Only the later of two platforms reports their conflict. */
  #conflicts(): readonly string[] {
    const all = this.#all();
    return all.slice(0, all.indexOf(this)).flatMap((other) => installConflicts(this.#install, other.#install));
  }

  #signatureProtection({ operators = [] }: AgentPlatformProps): SignatureProtection {
    const { namespace, serviceAccountName } = this;
    const others = () => [...operators, ...this.#all()];
    return new SignatureProtection(this, 'signature-protection', { namespace, serviceAccountName, others });
  }

  #webhooks(props: AgentPlatformProps): OperatorWebhooks {
    const certificate =
      props.certificates === 'cert-manager'
        ? new CertManagerCertificate(this, 'certificate', this.namespace)
        : undefined;
    return new OperatorWebhooks(this, 'webhooks', {
      namespace: this.namespace,
      serviceAccountName: this.serviceAccountName,
      watched: this.#watched,
      instance: props.instance,
      requireNamespaceLabel: props.requireNamespaceLabel ?? false,
      annotations: certificate?.injectCaAnnotations,
    });
  }
}

function isOneOfSeveral({ instance, operators = [] }: AgentPlatformProps): boolean {
  return instance !== undefined || operators.length > 0;
}

/**
 * Creates the operator's Namespace. The operator meets the Pod Security level "restricted", but only "baseline" is
 * enforced so that other components can share the namespace. The host network requires "privileged".
 */
function operatorNamespace(scope: Construct, name: string, { hostNetwork }: AgentPlatformProps): void {
  const [enforce, warn] = hostNetwork === true ? ['privileged', 'privileged'] : ['baseline', 'restricted'];
  platformObject(scope, 'namespace', {
    apiVersion: 'v1',
    kind: 'Namespace',
    name,
    component: 'namespace',
    labels: { 'pod-security.kubernetes.io/enforce': enforce, 'pod-security.kubernetes.io/warn': warn },
  });
}

/** Rejects namespaced mode with an empty list, which the operator would interpret as "watch every namespace". */
function nothingWatched(watched: WatchedNamespaces): string[] {
  if (watched.kind === 'cluster' || watched.names.length > 0) return [];
  return ['namespaced mode without a namespace: list one in watch.namespaces or call watchNamespace'];
}
