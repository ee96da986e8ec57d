/** The package's main entry point. It exports the cdk8s constructs for the platform and for agents and tools. */

export type { FeatureGates } from '../runtime/config/schema/feature-gates.ts';
export type { PartialConfig } from '../runtime/config/schema/platform.ts';
export { Agent, Tool } from './agent.ts';
export { AgentCard, type AgentCardOverrides, type AgentCardProps } from './agent-card.ts';
export { AgentNamespace, type AgentNamespaceProps } from './agent-namespace.ts';
export { AgentPlatform } from './agent-platform.ts';
export type {
  AgentPlatformImagesProps,
  AgentPlatformProps,
  ApiRequestProps,
  LeaderElectionProps,
} from './agent-platform-props.ts';
export type {
  AgentProps,
  AgentVolume,
  AgentWorkloadProps,
  EnvValue,
  KeyReference,
  PlusEnvValue,
  PodTemplatePiece,
} from './agent-props.ts';
export {
  AgentRuntime,
  type AgentRuntimeOverrides,
  type AgentRuntimeProps,
  type IAgentRuntime,
} from './agent-runtime.ts';
export { ExternalPlatform, type ExternalPlatformProps } from './external-platform.ts';
export type { KeycloakDatabase, KeycloakProps, KeycloakStorage } from './keycloak/props.ts';
export type { MonitoringProps } from './monitoring/monitoring.ts';
export { type NamespaceConfig, NamespaceDefaults, type NamespaceDefaultsProps } from './namespace-defaults.ts';
export { OrganisationRule } from './organisation-rules/organisation-rule.ts';
export { RequireDigest } from './organisation-rules/require-digest.ts';
export { RestrictedPods, type RestrictedPodsProps } from './organisation-rules/restricted-pods.ts';
export type { CertificateSource } from './platform/certificates.ts';
export { CustomResourceDefinitions } from './platform/crds.ts';
export type { FleetProps } from './platform/fleet.ts';
export type { PlatformImages } from './platform/images.ts';
export type { OperatorAccount } from './platform/installs.ts';
export type { OAuthClientProps } from './platform/oauth-clients.ts';
export type { ProxyInitSccProps } from './platform/proxy-init-scc.ts';
export type {
  CardFetchProps,
  NetworkPolicyProps,
  TrustBundleSource,
  VerificationProps,
} from './platform/verification.ts';
export type { WatchScope } from './platform/watched-namespaces.ts';
export type { ResourceQuantities } from './props/resource-quantities.ts';
export type { Scheduling, Toleration } from './props/scheduling.ts';
export { type SynthesisWarning, takeWarnings } from './warnings.ts';
export type { WorkloadTarget } from './workload-target.ts';
