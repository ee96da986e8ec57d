/** Derives Kubernetes events from the changes between an AgentCard's old and new status. */

import type { AgentCardStatus } from '../../api/agent-card.ts';
import { type Condition, fetchReasons } from '../../api/conditions.ts';
import type { KubeEvent } from '../../engine/types.ts';

interface Row {
  readonly type: string;
  /** The condition reasons that the row matches. If absent, it matches every reason. */
  readonly reasons?: readonly string[];
  /** The type of the event. If absent, no event is emitted. */
  readonly event?: KubeEvent['type'];
  /** The event's reason. Defaults to the condition's reason. */
  readonly reason?: string;
  readonly action: string;
  /** If true, no event is emitted when the condition first appears, because this reason is normal for a new card. */
  readonly skipsFirst?: boolean;
}

/** The first row that matches a condition's type and reason is used. */
const rows: readonly Row[] = [
  { type: 'Synced', reasons: ['CardSynced'], event: 'Normal', action: 'FetchCard' },
  { type: 'Synced', reasons: ['Fetching'], action: 'FetchCard' },
  { type: 'Synced', reasons: fetchReasons, event: 'Warning', action: 'FetchCard' },
  { type: 'Synced', reasons: ['WorkloadNotReady'], event: 'Warning', action: 'FindAgent', skipsFirst: true },
  { type: 'Synced', event: 'Warning', action: 'FindAgent' },
  { type: 'Verified', reasons: ['SignatureVerified'], event: 'Normal', action: 'VerifySignature' },
  { type: 'Verified', reasons: ['NotFetched'], action: 'VerifySignature' },
  { type: 'Verified', reasons: ['NotBound'], event: 'Warning', reason: 'BindingFailed', action: 'EvaluateBinding' },
  { type: 'Verified', event: 'Warning', action: 'VerifySignature' },
  { type: 'Bound', reasons: ['Bound'], event: 'Normal', action: 'EvaluateBinding', skipsFirst: true },
  { type: 'Bound', reasons: ['NoIdentity'], action: 'EvaluateBinding' },
  { type: 'Bound', event: 'Warning', reason: 'BindingFailed', action: 'EvaluateBinding' },
  { type: 'Reachable', event: 'Warning', action: 'CheckUrl' },
];

export function conditionEvents(before: AgentCardStatus | undefined, after: AgentCardStatus): readonly KubeEvent[] {
  const old = new Map((before?.conditions ?? []).map((condition) => [condition.type, condition]));
  const now = after.conditions ?? [];
  const isBindingReported = now.some(
    ({ type, status, reason }) => type === 'Bound' && status === 'False' && reason !== 'NoIdentity',
  );
  const events = now.flatMap((condition) => {
    // The event for the Bound condition reports the same failure in more detail.
    if (condition.reason === 'NotBound' && isBindingReported) return [];
    return eventsOf(condition, old.get(condition.type));
  });
  return [...cardChangedEvents(before, after), ...events];
}

function eventsOf(condition: Condition, old: Condition | undefined): readonly KubeEvent[] {
  const row = rows.find(
    ({ type, reasons }) => type === condition.type && (reasons?.includes(condition.reason) ?? true),
  );
  if (row?.event === undefined || !isChanged(row, old, condition)) return [];
  const { event: type, action, reason = condition.reason } = row;
  return [{ type, reason, action, note: condition.message }];
}

function isChanged(row: Row, old: Condition | undefined, now: Condition): boolean {
  if (old === undefined) return row.skipsFirst !== true;
  return old.reason !== now.reason;
}

function cardChangedEvents(before: AgentCardStatus | undefined, after: AgentCardStatus): readonly KubeEvent[] {
  const { cardHash: old } = before ?? {};
  const { cardHash: now } = after;
  if (old === undefined || now === undefined || old === now) return [];
  const note = `The agent's card has changed. Its new hash is SHA-256 ${now}.`;
  return [{ type: 'Normal', reason: 'CardChanged', action: 'FetchCard', note }];
}
