/** The props of `AgentPlatform` and their defaults. */

import type { FeatureGates } from '../runtime/config/schema/feature-gates.ts';
import type { PartialConfig } from '../runtime/config/schema/platform.ts';
import type { KeycloakProps } from './keycloak/props.ts';
import type { MonitoringProps } from './monitoring/monitoring.ts';
import type { CertificateSource } from './platform/certificates.ts';
import type { FleetProps } from './platform/fleet.ts';
import type { PlatformImages } from './platform/images.ts';
import type { OperatorAccount } from './platform/installs.ts';
import type { OAuthClientProps } from './platform/oauth-clients.ts';
import type { ProxyInitSccProps } from './platform/proxy-init-scc.ts';
import type { CardFetchProps, NetworkPolicyProps, VerificationProps } from './platform/verification.ts';
import type { WatchScope } from './platform/watched-namespaces.ts';
import type { ResourceQuantities } from './props/resource-quantities.ts';
import type { Scheduling } from './props/scheduling.ts';

/** The rate and priority of the operator's requests to the API server. */
export interface ApiRequestProps {
  /**
   * Requests per second.
   * @default 400
   */
  readonly qps?: number;
  /**
   * Number of requests allowed in a burst above that rate.
   * @default 800
   */
  readonly burst?: number;
  /**
   * Whether to create a FlowSchema, so that renewals of the operator's Lease never queue behind other requests.
   * @default true
   */
  readonly flowSchema?: boolean;
}

/**
 * The timing of leader election. With a lease of 137 seconds, a deadline of 107 and a retry period of 26, the leader
 * survives a one-minute outage of the API server.
 */
export interface LeaderElectionProps {
  /**
   * How long other replicas wait before they take over from a leader that has stopped renewing the Lease. It must be
   * greater than `renewDeadlineSeconds`.
   * @default 15
   */
  readonly leaseDurationSeconds?: number;
  /**
   * How long the leader keeps trying to renew the Lease before it stops its controllers. It must be greater than 1.2
   * times `retryPeriodSeconds`.
   * @default 10
   */
  readonly renewDeadlineSeconds?: number;
  /**
   * The time between attempts to renew or take the Lease.
   * @default 2
   */
  readonly retryPeriodSeconds?: number;
}

/** Props of `AgentPlatform`. */
export interface AgentPlatformProps extends Scheduling {
  /** Image of the operator; may be left out if `images` is set. In production, pin it by digest: `registry/rossoctl@sha256:…`. */
  readonly image: string;
  /**
   * Sets the images of the operator and of the injected containers together. Give either a registry or both image
   * references.
   * @default `image`, and the images in `config.images`
   */
  readonly images?: PlatformImages;
  /**
   * Installs Keycloak in the operator's namespace, prepares a realm and connects the platform to it. `true` installs a
   * Keycloak for development, with an embedded database on a volume.
   * @default false: `config.identity` names your own identity provider
   */
  readonly keycloak?: KeycloakProps | boolean;
  /**
   * When the kubelet pulls the image.
   * @default 'IfNotPresent'
   */
  readonly imagePullPolicy?: 'Always' | 'IfNotPresent' | 'Never';
  /**
   * Names of pull Secrets in the operator's namespace.
   * @default none
   */
  readonly imagePullSecrets?: readonly string[];
  /**
   * The operator's namespace.
   * @default 'rossoctl-system'
   */
  readonly namespace?: string;
  /**
   * Whether to create the operator's Namespace object. Set to false if it is managed elsewhere.
   * @default true
   */
  readonly createNamespace?: boolean;
  /**
   * The operator's ServiceAccount. Without `instance`, it is also the prefix of the role names.
   * @default 'rossoctl-operator', with an instance 'rossoctl-operator-INSTANCE'
   */
  readonly serviceAccountName?: string;
  /**
   * Name of the operator's Deployment.
   * @default 'rossoctl-operator'
   */
  readonly deploymentName?: string;
  /**
   * The namespaces that the operator manages. `namespaced` creates a Role in each listed namespace, and grants
   * cluster-wide access only to the cluster-scoped objects that the operator needs.
   * @default { kind: 'cluster' }: all of them
   */
  readonly watch?: WatchScope;
  /**
   * A name for this install, for clusters that have several, such as one per group of tenants. The name is added to the
   * names of the install's cluster-wide objects, and all its objects get it as the label `rossoctl.io/instance`.
   * Requires `namespaced` mode, a separate `namespace`, and watched namespaces that no other install watches.
   * @default none, for the only install of a cluster
   */
  readonly instance?: string;
  /**
   * Whether this install creates the objects that all installs share: the CustomResourceDefinitions and the admission
   * policy that protects signature verdicts. Exactly one install must. The others set `shared` and can be added and
   * removed freely.
   * @default 'install'
   */
  readonly crds?: 'install' | 'shared';
  /**
   * ServiceAccounts of the operators that other apps install with `crds: shared`. Listing them allows them to label
   * pods as verified. Operators in the same app are included automatically.
   * @default none
   */
  readonly operators?: readonly OperatorAccount[];
  /**
   * Inject only in namespaces labelled `rossoctl-enabled: "true"`.
   * @default false
   */
  readonly requireNamespaceLabel?: boolean;
  /**
   * Label each namespace that has an AgentRuntime for Istio's ambient mode. This affects the traffic of all pods in the
   * namespace. It also gives the operator permission to patch the two Istio labels of every watched Namespace.
   * @default false
   */
  readonly istioAmbient?: boolean;
  /**
   * How the webhooks' certificate is issued. `cert-manager` requires cert-manager in the cluster.
   * @default 'self-managed': the operator issues and rotates it
   */
  readonly certificates?: CertificateSource;
  /**
   * Number of operator replicas. All replicas serve the webhooks, and the leader also runs the controllers.
   * @default 2
   */
  readonly replicas?: number;
  /**
   * Requests and limits of the operator's container.
   * @default requests 200m CPU and 128Mi, limit 512Mi
   */
  readonly resources?: ResourceQuantities;
  /**
   * PriorityClass of the operator's pods. No agent pod can start while the operator is down, so consider
   * `system-cluster-critical`. For a system class, the construct also creates the ResourceQuota that GKE requires.
   * @default none
   */
  readonly priorityClassName?: string;
  /**
   * Labels that a node must have to run the operator, besides `kubernetes.io/os: linux`.
   * @default none
   */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /**
   * How the operator's pods are spread, as in a pod's spec. A constraint without `labelSelector` selects the operator's
   * pods.
   * @default over nodes and zones, where possible
   */
  readonly topologySpreadConstraints?: readonly object[];
  /**
   * Port of the operator's pods on which the API server calls the webhooks. On a private GKE cluster, use 10250, which
   * the default firewall allows.
   * @default 9443
   */
  readonly webhookPort?: number;
  /**
   * Port of `/metrics` on the operator's pods. The Service's port is always 8080.
   * @default 8080
   */
  readonly metricsPort?: number;
  /**
   * Port of `/healthz` and `/readyz` on the operator's pods.
   * @default 8081
   */
  readonly healthPort?: number;
  /**
   * Port of the operator's pods from which sidecars get their settings. The Service's port is always 9444.
   * @default 9444, or the next free port if another prop uses 9444
   */
  readonly streamPort?: number;
  /**
   * Run the operator on the host network. Use this if the API server cannot reach pods, as on EKS with a Calico or
   * Cilium overlay. Each replica needs its own node on which the four ports are free, and the namespace is labelled to
   * allow privileged pods.
   * @default false
   */
  readonly hostNetwork?: boolean;
  /**
   * The lowest level that the operator logs.
   * @default 'info'
   */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error';
  /**
   * The rate and priority of the operator's requests to the API server.
   * @default 400 requests per second, with bursts of 800
   */
  readonly apiRequests?: ApiRequestProps;
  /**
   * The timing of leader election. Use longer times if the control plane has a single replica.
   * @default the same times as Kubernetes' own controllers
   */
  readonly leaderElection?: LeaderElectionProps;
  /**
   * Whether and how the signatures of agent cards are verified.
   * @default cards are fetched and shown, no signature is verified
   */
  readonly verification?: VerificationProps;
  /**
   * How agent cards are fetched.
   * @default 64 concurrent fetches, with a timeout of 10 seconds
   */
  readonly cardFetches?: CardFetchProps;
  /**
   * Whether NetworkPolicies isolate agents whose card is not verified.
   * @default no NetworkPolicies
   */
  readonly networkPolicies?: NetworkPolicyProps;
  /**
   * Dashboards for Grafana, and scraping and alerts for the Prometheus Operator.
   * @default only the dashboards
   */
  readonly monitoring?: MonitoringProps;
  /**
   * How the operator registers OAuth clients in the realms of `config.oauthClients.registrars`.
   * @default 8 concurrent requests, and a check every 10 minutes
   */
  readonly oauthClients?: OAuthClientProps;
  /**
   * For OpenShift. Creates a SecurityContextConstraints that admits `proxy-init` in the listed namespaces, and an
   * admission policy that denies the extra privileges to every other container. Mode `proxy-sidecar` does not need
   * this.
   * @default none
   */
  readonly proxyInitScc?: ProxyInitSccProps;
  /**
   * For OpenShift. With `auto`, the operator sets up SPIRE and keeps it configured if Zero Trust Workload Identity
   * Manager is installed. With `false`, the operator gets no permissions on SPIRE. Only one install in a cluster can
   * manage SPIRE.
   * @default 'auto', but false in namespaced mode
   */
  readonly spireOperands?: 'auto' | false;
  /**
   * The JWT issuer of the SPIRE that `spireOperands` sets up. Its host name is also used for the Route of the discovery
   * provider, from which Keycloak reads SPIRE's keys.
   * @default derived from the trust domain, as https://oidc-discovery-provider.TRUST-DOMAIN
   */
  readonly spireJwtIssuer?: string;
  /**
   * Settings of the fleet page. `rossoctl dashboard` opens the page, and `rossoctl why` and `rossoctl doctor` query it.
   * With `false`, the operator does not serve the page, and its Service, ServiceAccount and roles are not created.
   * @default served, without links to traces
   */
  readonly fleet?: FleetProps | false;
  /**
   * Platform configuration that differs from the compiled defaults, as ConfigMap `rossoctl-platform-config`.
   * @default no ConfigMap
   */
  readonly config?: PartialConfig;
  /**
   * Feature gates that differ from their defaults, as ConfigMap `rossoctl-feature-gates`.
   * @default no ConfigMap
   */
  readonly featureGates?: Partial<FeatureGates>;
}

/** Props of an `AgentPlatform` that takes the operator's image from `images`. */
export interface AgentPlatformImagesProps extends Omit<AgentPlatformProps, 'image'> {
  /**
   * Image of the operator. It overrides the operator's image from `images`.
   * @default the operator's image from `images`
   */
  readonly image?: string;
  /** The images of the operator and of the injected containers: a registry, or two references. */
  readonly images: PlatformImages;
}
