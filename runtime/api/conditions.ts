/** Condition types and reasons, and helpers that build and find conditions. */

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

/** Why a pod is refused, or why the pods of a workload's template would be. */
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

/** Why a target cannot be enrolled. */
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
  /** Present only where pods get the proxy, or still have it. */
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
  /** Present only where a NetworkPolicy follows the verdict on the target's AgentCard. */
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
  /** Present only where traffic is not redirected. */
  TrafficCaptured: ['ExplicitProxy', 'ProxyOff', 'CaptureLost', 'OlderCapture'],
  /** Present only where a workload asks for protection and its pods get no proxy. */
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
  /** Present only where pods get the proxy. */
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
  /** Present only where the platform has a registrar. */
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
  /** Present only where the client is registered and a route names an audience. */
  AudiencesGranted: ['Granted', 'NotGranted', 'NotManaged'],
  /** Present only while the gate `skillDiscovery` is on. */
  SkillsResolved: ['SkillsFound', 'SkillsInvalid'],
  /** Present only from `rossoctl quarantine` until every pod is open again. */
  Quarantined: ['Closed', 'Closing', 'PodsSilent', 'NotCaptured', 'Opening'],
  /** It can also take the reason of the most severe other condition. */
  Healthy: ['Serving', 'NoPods'],
} as const;

/** The reasons of `ConfigPropagated` for which a pod that follows the operator lacks a version that was sent to it. */
export const unconfirmedReasons: readonly string[] = ['Refused', 'Waiting', 'Propagating'];

/** The conditions that the controller `clientregistration` writes. */
export const clientConditionTypes = ['ClientRegistered', 'AudiencesGranted'] as const;

/** A shorter wait for a client's turn is not reported: with hundreds waiting, the status writes would double the time. */
export const quietClientWaitMs = 30_000;

/** The reasons of `ClientRegistered` for which nobody has to act. */
export const passingClientReasons: readonly string[] = ['ClientPending', 'ProviderUnavailable'];

/** Builds the conditions of one type, with only that type's reasons. */
export function runtimeCondition<T extends keyof typeof agentRuntimeReasons>(type: T) {
  type Reason = (typeof agentRuntimeReasons)[T][number];
  return (status: Condition['status'], reason: Reason, message: string): DesiredCondition => ({
    type,
    status,
    reason,
    message,
  });
}

/** Why fetching a card failed. */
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
  /** Present only where signatures are verified. The rest: `signatureReasons` in CamelCase (`X5cMissing`). */
  Verified: ['SignatureVerified', 'NotFetched', 'ContactLost', 'TrustBundleUnavailable', 'NotBound', 'Quarantined'],
  /** Present only when `spec.identityBinding` is. */
  Bound: ['Bound', 'TrustDomainMismatch', 'WorkloadMismatch', 'NoIdentity'],
  Ready: ['CardReady', 'NotSynced', 'NotVerified', 'CardTooLarge'],
  /** Present only when False. */
  Reachable: ['LocalAddress', 'PortNotServed', 'InvalidUrl'],
  /** Present only where network policies are enforced, and only on the card that counts for its workload. */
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

/** Why a signature does not verify: metrics label, CLI output and, in CamelCase, condition reason. */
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

/** `x5c-missing` → `X5cMissing`. */
export function conditionReason(reason: string): string {
  return reason.replaceAll(/(?:^|-)([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/**
 * Completes the conditions and sorts them by type. The engine keeps the stored `lastTransitionTime` of each whose status is unchanged.
 * Messages must not contain times or counts that vary between reconciles.
 */
export function stampConditions(desired: readonly DesiredCondition[], now: Date, generation?: number): Condition[] {
  const stamp = { lastTransitionTime: kubeTime(now), ...withoutUndefined({ observedGeneration: generation }) };
  return desired.map((condition) => ({ ...condition, ...stamp })).sort((a, b) => (a.type < b.type ? -1 : 1));
}
