/**
 * Assigns a severity to each condition of an AgentRuntime, and computes the `Healthy` condition that summarises them.
 */

import type { DesiredCondition } from '../../../api/conditions.ts';

/**
 * The severities, most severe first.
 * - `error`: calls fail or are not checked as configured.
 * - `waiting`: the agent has not been seen working yet.
 * - `warning`: the agent serves calls but lacks something.
 * - `note`: the state may be intended, but is worth knowing.
 */
export const severities = ['error', 'waiting', 'warning', 'note'] as const;
export type Severity = (typeof severities)[number];

/** Reasons whose severity does not follow from the condition's status. */
const byReason: Readonly<Record<string, Severity | 'none'>> = {
  Closed: 'error',
  TargetNotFound: 'waiting',
  RolloutPending: 'waiting',
  ClientAwaited: 'waiting',
  ClientPending: 'waiting',
  ProviderUnavailable: 'waiting',
  Waiting: 'waiting',
  Propagating: 'waiting',
  Disconnected: 'warning',
  SpiffeUnavailable: 'warning',
  IdentityMissing: 'warning',
  OAuthClientMissing: 'warning',
  SkillsInvalid: 'warning',
  ConfigWarning: 'warning',
  OpenedByOthers: 'warning',
  PolicyHindered: 'warning',
  OtherPortClosed: 'warning',
  InjectionOff: 'warning',
  ProxyOff: 'warning',
  OlderCapture: 'warning',
  LabelsMissing: 'warning',
  SharedIdentity: 'warning',
  IssuerDiffers: 'warning',
  SecretTaken: 'warning',
  ClientConflict: 'warning',
  NoService: 'note',
  ExplicitProxy: 'note',
  PortsUnknown: 'note',
  SpiffeDisabled: 'none',
  SpiffeNotUsed: 'none',
  RealmNotServed: 'none',
  NotManaged: 'none',
  // A namespace shares its routes, so this agent may never use the faulty one. If it does, its refused calls are
  // reported instead.
  NotGranted: 'none',
  TokenRefused: 'none',
  OptedOut: 'none',
  SidecarMode: 'none',
  // `Ready` and `PodsInjected` report these when there is something to do.
  HeldBack: 'none',
  OlderSidecars: 'none',
  NewPodsOnly: 'none',
};

const byStatus = { True: 'none', False: 'error', Unknown: 'waiting' } as const;

/** Returns undefined if the condition reports no problem. */
export function severityOf({ type, status, reason }: DesiredCondition): Severity | undefined {
  // On `Ready`, this reason means that every pod is refused because of strict mutual TLS.
  if (type === 'Ready' && reason === 'SpiffeUnavailable') return 'error';
  // Every pod is ready, but one has crashed recently.
  if (status === 'True' && reason === 'CrashLooping') return 'note';
  // A client that was registered but cannot be checked now is only a warning.
  const otherwise = type === 'ClientRegistered' && status === 'Unknown' ? 'warning' : byStatus[status];
  const severity = byReason[reason] ?? otherwise;
  return severity === 'none' ? undefined : severity;
}

/** Breaks ties in severity. `PodsReady` precedes `PodsInjected` because a failing new pod is what keeps outdated pods running. */
const tieBreakOrder: readonly string[] = [
  'Quarantined',
  'Ready',
  'Protected',
  'PodsReady',
  'StrictMutualTLS',
  'PodsInjected',
  'ConfigPropagated',
  'TrafficCaptured',
  'NetworkOpen',
  'ClientRegistered',
  'TokensReady',
];

const statusBySeverity = { error: 'False', waiting: 'Unknown', warning: 'True', note: 'True' } as const;

/** `Healthy` copies the reason and message of the most severe condition. */
export function healthy(conditions: readonly DesiredCondition[], isScaledToZero: boolean): DesiredCondition {
  const type = 'Healthy';
  const ordered = [
    ...tieBreakOrder.flatMap((first) => conditions.filter((each) => each.type === first)),
    ...conditions,
  ];
  for (const severity of severities) {
    if (severity === 'waiting' && isScaledToZero) {
      return { type, status: 'Unknown', reason: 'NoPods', message: 'The workload needs no pods at the moment.' };
    }
    const found = ordered.find((each) => severityOf(each) === severity);
    if (found !== undefined)
      return { type, status: statusBySeverity[severity], reason: found.reason, message: found.message };
  }
  const message = 'All pods are ready, have the current settings, and report no problem.';
  return { type, status: 'True', reason: 'Serving', message };
}
