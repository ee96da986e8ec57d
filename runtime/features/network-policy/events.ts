/** Derives Kubernetes events from changes of an AgentCard's NetworkPolicyReady condition. */

import type { DesiredCondition } from '../../api/conditions.ts';
import type { KubeEvent } from '../../engine/types.ts';
import type { NetworkPolicyReason } from './desired-policy.ts';

interface Row {
  readonly type: KubeEvent['type'];
  readonly reason: string;
  /**
   * If set, the event is emitted only when the previous reason was this one. Every agent starts with a restrictive
   * policy, and that needs no event.
   */
  readonly onlyAfter?: NetworkPolicyReason;
}

const warning = (reason: string): Row => ({ type: 'Warning', reason });

/** The event for each reason. Reasons without a row are transient, or are reported by another condition of the card. */
const rows: Readonly<Partial<Record<string, Row>>> = {
  Permissive: { type: 'Normal', reason: 'NetworkOpened' },
  Restrictive: { type: 'Warning', reason: 'NetworkClosed', onlyAfter: 'Permissive' },
  NameTaken: warning('NetworkPolicyNameTaken'),
  Unenforced: warning('NetworkPolicyUnenforced'),
  SelectsOperator: warning('NetworkPolicySelectsOperator'),
  NoPodSelector: warning('NetworkPolicyNoPodSelector'),
  HostNetwork: warning('NetworkPolicyHostNetwork'),
  ConfigInvalid: warning('NetworkPolicyConfigInvalid'),
};

export function conditionEvents(
  before: { readonly reason: string } | undefined,
  now: DesiredCondition,
): readonly KubeEvent[] {
  const row = rows[now.reason];
  if (row === undefined || before?.reason === now.reason) return [];
  if (row.onlyAfter !== undefined && row.onlyAfter !== before?.reason) return [];
  return [{ type: row.type, reason: row.reason, action: 'EnforceNetworkPolicy', note: now.message }];
}
