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

/** The times of leader election. With 137, 107 and 26 the leader outlasts a minute without an API server. */
export interface LeaderElectionProps {
  /**
   * How long other replicas wait for a leader that does not renew the Lease. More than `renewDeadlineSeconds`.
   * @default 15
   */
  readonly leaseDurationSeconds?: number;
  /**
   * How long the leader goes on without a renewal before it stops its controllers. More than 1.2 times `retryPeriodSeconds`.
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
   * The images of the operator and of the injected containers in one setting: a registry, or two references.
   * @default `image`, and those of `config.images`
   */
  readonly images?: PlatformImages;
  /**
   * Installs Keycloak in the operator's namespace, prepares a realm and connects the platform to it. `true` is the form
   * for development, with an embedded database on a volume.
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
   * Names this install when a cluster has several, for example one per group of tenants. The name becomes part of the
   * names of its cluster-wide objects, and the label `rossoctl.io/instance` on all its objects. Requires `namespaced`
   * mode, a separate `namespace`, and watched namespaces that no other install watches.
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
   * ServiceAccounts of the operators that other apps install with `crds: shared`, so that they may record verdicts too.
   * Operators in the same app are included automatically.
   * @default none
   */
  readonly operators?: readonly OperatorAccount[];
  /**
   * Inject only in namespaces labelled `rossoctl-enabled: "true"`.
   * @default false
   */
  readonly requireNamespaceLabel?: boolean;
  /**
   * Label each namespace that has an AgentRuntime for Istio's ambient mode. That changes the traffic of all its pods,
   * and lets the operator patch those two labels of every watched Namespace.
   * @default false
   */
  readonly istioAmbient?: boolean;
  /**
   * How the webhooks' certificate is issued. `cert-manager` requires cert-manager in the cluster.
   * @default 'self-managed': the operator makes and rotates it
   */
  readonly certificates?: CertificateSource;
  /**
   * Replicas of the operator: all serve webhooks, one runs controllers.
   * @default 2
   */
  readonly replicas?: number;
  /**
   * Requests and limits of the operator's container.
   * @default requests 200m CPU and 128Mi, limit 512Mi
   */
  readonly resources?: ResourceQuantities;
  /**
   * PriorityClass of the operator's pods. The webhooks fail closed, so consider `system-cluster-critical`. A system class
   * comes with the ResourceQuota that GKE requires for it.
   * @default none
   */
  readonly priorityClassName?: string;
  /**
   * Labels that a node must have to run the operator, besides `kubernetes.io/os: linux`.
   * @default none
   */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /**
   * How the operator's pods are spread, as in a pod's spec. A constraint without `labelSelector` counts these pods.
   * @default over nodes and zones, where possible
   */
  readonly topologySpreadConstraints?: readonly object[];
  /**
   * Port of the operator's pods on which the API server calls the webhooks. The firewall of a private GKE cluster
   * lets 10250 through.
   * @default 9443
   */
  readonly webhookPort?: number;
  /**
   * Port of `/metrics` on the operator's pods. The Service keeps 8080.
   * @default 8080
   */
  readonly metricsPort?: number;
  /**
   * Port of `/healthz` and `/readyz` on the operator's pods.
   * @default 8081
   */
  readonly healthPort?: number;
  /**
   * Port of the operator's pods on which sidecars get their settings. The Service keeps 9444.
   * @default 9444, or the next that no other prop takes
   */
  readonly streamPort?: number;
  /**
   * Run the operator on its node's network, for an API server that cannot reach pods: EKS with Calico or Cilium as an
   * overlay. Each replica needs a node of its own with the four ports free, and the namespace allows privileged pods.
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
   * @default the operator's own: 400 requests a second, 800 at once
   */
  readonly apiRequests?: ApiRequestProps;
  /**
   * The times of leader election. Lengthen them where the control plane has one replica.
   * @default the times of Kubernetes' own controllers
   */
  readonly leaderElection?: LeaderElectionProps;
  /**
   * Whether and how the signatures of agent cards are verified.
   * @default cards are fetched and shown, no signature is verified
   */
  readonly verification?: VerificationProps;
  /**
   * How agent cards are fetched.
   * @default 64 at once, each given up after 10 seconds
   */
  readonly cardFetches?: CardFetchProps;
  /**
   * Whether NetworkPolicies isolate agents whose card is not verified.
   * @default no NetworkPolicies
   */
  readonly networkPolicies?: NetworkPolicyProps;
  /**
   * Dashboards for Grafana, and scraping and alerts for the Prometheus Operator.
   * @default the dashboards alone
   */
  readonly monitoring?: MonitoringProps;
  /**
   * How the operator registers OAuth clients in the realms of `config.oauthClients.registrars`.
   * @default 8 requests at once, a check every 10 minutes
   */
  readonly oauthClients?: OAuthClientProps;
  /**
   * For OpenShift: a SecurityContextConstraints that admits `proxy-init` in the listed namespaces, and an admission policy
   * that keeps its rights from every other container. Mode `proxy-sidecar` needs none.
   * @default none
   */
  readonly proxyInitScc?: ProxyInitSccProps;
  /**
   * For OpenShift: `auto` sets up SPIRE where Zero Trust Workload Identity Manager is installed, and keeps it configured. With `false`
   * the operator has no rights over SPIRE. Only one install of a cluster can manage it.
   * @default 'auto', but false in namespaced mode
   */
  readonly spireOperands?: 'auto' | false;
  /**
   * The JWT issuer of the SPIRE that `spireOperands` sets up. Its host is that of the discovery provider's Route, where Keycloak reads
   * SPIRE's keys.
   * @default derived from the trust domain, as https://oidc-discovery-provider.TRUST-DOMAIN
   */
  readonly spireJwtIssuer?: string;
  /**
   * The fleet page, which `rossoctl dashboard` opens and `why` and `doctor` ask. With `false` the operator serves none, and its Service,
   * account and roles are left out.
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
   * Image of the operator, instead of the one that `images` names.
   * @default that of `images`
   */
  readonly image?: string;
  /** The images of the operator and of the injected containers: a registry, or two references. */
  readonly images: PlatformImages;
}
