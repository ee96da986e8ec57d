/**
 * Lists the condition types and reasons of AgentRuntimes and AgentCards, with helpers that build and find conditions.
 * Each reason is explained in `runtime/diagnosis/meanings/`.
 */

import { withoutUndefined } from '../encoding/json.ts';
import { kubeTime } from '../encoding/time.ts';

export interface Condition {
  readonly type: string;
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
  readonly lastTransitionTime: string;
  readonly observedGeneration?: number;
}

/** A condition without the fields that `stampConditions` fills in. */
export type DesiredCondition = Omit<Condition, 'lastTransitionTime' | 'observedGeneration'>;

export function conditionOf(status: { readonly conditions?: readonly Condition[] } | undefined, type: string) {
  return status?.conditions?.find((condition) => condition.type === type);
}

/**
 * The reasons for which the injection webhook refuses a pod. The controller reports the same reasons for a pod
 * template.
 */
export const conflictReasons = [
  'UnsupportedOS',
  'ContainerNameTaken',
  'HostNetworkConflict',
  'PodSecurityConflict',
  'SpiffeUnavailable',
  'ProxyUidTaken',
  'InvalidAnnotation',
  'VolumeNameTaken',
  'MarkerForged',
] as const;

/** The reasons for which a target cannot be enrolled. */
export const targetReasons = [
  'TargetNotFound',
  'TargetUnavailable',
  'TargetUnsupported',
  'TargetImmutable',
  'SystemNamespace',
] as const;

/** Every reason an AgentRuntime's conditions can have, by condition type. */
export const agentRuntimeReasons = {
  TargetResolved: ['TargetFound', ...targetReasons],
  ConfigResolved: ['ConfigResolved', 'ConfigWarning', 'ConfigInvalid', 'ConfigUnavailable'],
  Ready: [
    'Configured',
    ...targetReasons,
    'ConfigInvalid',
    'ConfigUnavailable',
    'DuplicateTarget',
    'FieldConflict',
    ...conflictReasons,
    'ClientAwaited',
    'RolloutPending',
    'PodsRefused',
    'RolloutStalled',
  ],
  PodsInjected: [
    'AllInjected',
    'PodsAwaited',
    'PodsRefused',
    'RolloutStalled',
    'PodsWithoutSidecars',
    'PodsOutdated',
    'OlderDefaults',
    'InjectionOff',
  ],
  /** Present only if new pods get the proxy or running pods still have it. */
  ConfigPropagated: [
    'InForce',
    'NoPods',
    'Refused',
    'Waiting',
    'HeldBack',
    'Propagating',
    'Disconnected',
    'OlderSidecars',
    'NewPodsOnly',
  ],
  PodsReady: [
    'AllReady',
    'PodsStarting',
    'ImagePullFailed',
    'NotStarted',
    'CrashLooping',
    'NotScheduled',
    'NotReady',
    'WrongPort',
    'PodsRefused',
    'RolloutStalled',
  ],
  /** Present only if a NetworkPolicy enforces the verdict on the target's AgentCard. */
  NetworkOpen: ['CardVerified', 'CardNotVerified', 'OpenedByOthers', 'PolicyHindered'],
  /** Present once the sidecar of a ready pod has reported the application's listening ports. */
  ServiceReady: [
    'PortOpen',
    'ProxyBypassed',
    'PortClosed',
    'OtherPortClosed',
    'SelectorMismatch',
    'NoService',
    'PortsUnknown',
    'SidecarsSilent',
  ],
  /** Present only with `--enrol-istio-ambient`. */
  IstioMeshEnrolled: ['NamespaceLabeled', 'LabelsMissing', 'OptedOut', 'SidecarMode'],
  /** Present only if the pods' traffic is not redirected to the proxy. */
  TrafficCaptured: ['ExplicitProxy', 'ProxyOff', 'CaptureLost', 'OlderCapture'],
  /** Present only if a workload asks for protection but its pods get no proxy. */
  Protected: ['ProxyMissing'],
  SpiffeReady: [
    'SpiffeAvailable',
    'SpiffeUnavailable',
    'SpiffeDisabled',
    'SpiffeNotUsed',
    'IdentityMissing',
    'SidecarsSilent',
  ],
  /** Present only while strict mutual TLS cannot work. */
  StrictMutualTLS: ['IdentityRequired'],
  /** Present only if the pods get the proxy. */
  TokensReady: [
    'TokensChecked',
    'IssuerKeysMissing',
    'IssuerMismatch',
    'NoAudience',
    'OAuthClientMissing',
    'OAuthClientRefused',
    'TokenRefused',
    'SidecarsSilent',
  ],
  /** Present only if the platform has a registrar. */
  ClientRegistered: [
    'Registered',
    'SharedIdentity',
    'IssuerDiffers',
    'RealmNotServed',
    'ClientPending',
    'ProviderUnavailable',
    'LoginRefused',
    'RightMissing',
    'RealmMissing',
    'ClientRefused',
    'ClientDisabled',
    'ClientTaken',
    'ClientConflict',
    'ClientIdTooLong',
    'ClientUnconfirmed',
    'SecretExpired',
    'SecretTaken',
    'SecretForbidden',
  ],
  /** Present only if the client is registered and a route names an audience. */
  AudiencesGranted: ['Granted', 'NotGranted', 'NotManaged'],
  /** Present only while the feature gate `skillDiscovery` is on. */
  SkillsResolved: ['SkillsFound', 'SkillsInvalid'],
  /** Present from `rossoctl quarantine` until every pod has been released again. */
  Quarantined: ['Closed', 'Closing', 'PodsSilent', 'NotCaptured', 'Opening'],
  /** This condition can also take its reason from the most severe of the other conditions. */
  Healthy: ['Serving', 'NoPods'],
} as const;

/** The reasons of `ConfigPropagated` which mean that a connected pod has not applied a version that was sent to it. */
export const unconfirmedReasons: readonly string[] = ['Refused', 'Waiting', 'Propagating'];

/** The conditions that the controller `clientregistration` writes. */
export const clientConditionTypes = ['ClientRegistered', 'AudiencesGranted'] as const;

/**
 * How long a client may wait for registration before the wait appears in the status. When hundreds of clients are
 * waiting, writing each status at once would double the time that registration takes.
 */
export const quietClientWaitMs = 30_000;

/** The reasons of `ClientRegistered` that are temporary and need no action from the user. */
export const transientClientReasons: readonly string[] = ['ClientPending', 'ProviderUnavailable'];

/** Returns a function that builds conditions of one type. The compiler accepts only the reasons of that type. */
export function runtimeCondition<T extends keyof typeof agentRuntimeReasons>(type: T) {
  type Reason = (typeof agentRuntimeReasons)[T][number];
  return (status: Condition['status'], reason: Reason, message: string): DesiredCondition => ({
    type,
    status,
    reason,
    message,
  });
}

/** The reasons for which fetching a card can fail. */
export const fetchReasons = [
  'ConnectionFailed',
  'Timeout',
  'TooLarge',
  'NotJSON',
  'NotACard',
  'Redirected',
  'HTTPStatus',
] as const;
export type FetchReason = (typeof fetchReasons)[number];

/** Every reason an AgentCard's conditions can have, by condition type. */
export const agentCardReasons = {
  Synced: [
    'CardSynced',
    'DuplicateTarget',
    'WorkloadNotFound',
    'WorkloadUnavailable',
    'TargetUnsupported',
    'NotAgentWorkload',
    'NoProtocol',
    'WorkloadNotReady',
    'ServiceNotFound',
    'Fetching',
    ...fetchReasons,
  ],
  /**
   * Present only if signatures are verified. The reason can also be any of `signatureReasons` in CamelCase, such as
   * `X5cMissing`.
   */
  Verified: ['SignatureVerified', 'NotFetched', 'ContactLost', 'TrustBundleUnavailable', 'NotBound', 'Quarantined'],
  /** Present only if `spec.identityBinding` is set. */
  Bound: ['Bound', 'TrustDomainMismatch', 'WorkloadMismatch', 'NoIdentity'],
  Ready: ['CardReady', 'NotSynced', 'NotVerified', 'CardTooLarge'],
  /** Present only while its status is False. */
  Reachable: ['LocalAddress', 'PortNotServed', 'InvalidUrl'],
  /**
   * Present only if network policies are enforced. If a workload has several cards, only the card in effect has this
   * condition.
   */
  NetworkPolicyReady: [
    'Permissive',
    'Restrictive',
    'NameTaken',
    'Unenforced',
    'NameHeld',
    'SelectsOperator',
    'NoPodSelector',
    'HostNetwork',
    'TargetNotFound',
    'TargetUnavailable',
    'TargetUnsupported',
    'ConfigInvalid',
  ],
} as const;

/**
 * The reasons for which a signature can fail verification. They appear in metrics, in the output of the command line
 * and, in CamelCase, in conditions.
 */
export const signatureReasons = [
  'malformed-json',
  'duplicate-member',
  'limit-exceeded',
  'no-signature',
  'malformed-signature',
  'crit-not-supported',
  'alg-not-allowed',
  'alg-key-mismatch',
  'x5c-missing',
  'x5c-malformed',
  'no-trust-anchors',
  'untrusted-chain',
  'expired',
  'not-yet-valid',
  'weak-key',
  'weak-signature-algorithm',
  'unsupported-critical-extension',
  'intermediate-not-ca',
  'pathlen-violated',
  'name-constraints',
  'leaf-is-ca',
  'leaf-key-usage',
  'spiffe-id-invalid',
  'signature-invalid',
  'payload-mismatch',
] as const;
export type SignatureReason = (typeof signatureReasons)[number];

/** Converts a signature reason to CamelCase, for example `x5c-missing` to `X5cMissing`. */
export function conditionReason(reason: string): string {
  return reason.replaceAll(/(?:^|-)([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/**
 * Adds the transition time and generation to the conditions, and sorts them by type. If a condition's status has not
 * changed, the engine keeps the stored `lastTransitionTime`. Messages must not contain times or counts that vary
 * between reconciles, or every reconcile would write the status.
 */
export function stampConditions(desired: readonly DesiredCondition[], now: Date, generation?: number): Condition[] {
  const stamp = { lastTransitionTime: kubeTime(now), ...withoutUndefined({ observedGeneration: generation }) };
  return desired.map((condition) => ({ ...condition, ...stamp })).sort((a, b) => (a.type < b.type ? -1 : 1));
}
