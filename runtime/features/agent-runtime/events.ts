/** Derives the Kubernetes events of an AgentRuntime. Most events report that a condition has changed. */

import { type Condition, conflictReasons, targetReasons } from '../../api/conditions.ts';
import { plainText } from '../../encoding/plain-text.ts';
import type { KubeEvent } from '../../engine/types.ts';
import { enrolled } from '../../workload/enrolment.ts';
import type { Workload } from '../../workload/workload.ts';
import { injectionOff } from './injection-off.ts';
import type { Observed } from './observed.ts';

interface Row {
  readonly type: string;
  readonly reasons: readonly string[];
  /** The event's reason. It defaults to the condition's reason. */
  readonly reason?: string;
  /** Defaults to `Warning`. */
  readonly eventType?: KubeEvent['type'];
  readonly action: string;
  /** Also emit the event when only the message changes, for example when another line of a layer is invalid. */
  readonly onMessage?: boolean;
  /** Do not emit the event when the condition is first set, because every enrolment would then cause one. */
  readonly onlyLater?: boolean;
  /**
   * Do not emit the event on a transition from this reason, because a platform change would then cause one for each
   * workload.
   */
  readonly notAfter?: string;
}

/** The first matching row wins. */
const rows: readonly Row[] = [
  { type: 'Ready', reasons: ['Configured'], action: 'ApplyConfig', eventType: 'Normal', notAfter: 'RolloutPending' },
  // Creating the AgentRuntime before its workload is the recommended order, so this is not a warning.
  { type: 'Ready', reasons: ['TargetNotFound'], action: 'ResolveTarget', eventType: 'Normal', onMessage: true },
  { type: 'Ready', reasons: [...targetReasons, 'DuplicateTarget'], action: 'ResolveTarget', onMessage: true },
  { type: 'Ready', reasons: ['ConfigInvalid', 'ConfigUnavailable'], action: 'ResolveConfig', onMessage: true },
  { type: 'Ready', reasons: [...conflictReasons, 'FieldConflict'], action: 'ApplyConfig' },
  { type: 'Ready', reasons: ['PodsRefused', 'RolloutStalled'], action: 'SweepPods' },
  { type: 'ConfigResolved', reasons: ['ConfigWarning'], action: 'ResolveConfig', onMessage: true },
  {
    type: 'SkillsResolved',
    reasons: ['SkillsInvalid'],
    action: 'ReadLinkedSkills',
    reason: 'SkillAnnotationParseError',
  },
  { type: 'PodsInjected', reasons: ['PodsWithoutSidecars'], action: 'SweepPods' },
  { type: 'Protected', reasons: ['ProxyMissing'], action: 'CheckProtection' },
  { type: 'ServiceReady', reasons: ['ProxyBypassed'], action: 'CheckProtection' },
  { type: 'ConfigPropagated', reasons: ['Refused', 'Waiting', 'Disconnected'], action: 'PropagateConfig' },
  { type: 'SpiffeReady', reasons: ['SpiffeUnavailable'], action: 'ResolveIdentity', onlyLater: true },
  { type: 'Quarantined', reasons: ['Closed'], action: 'Quarantine', reason: 'Quarantined' },
  { type: 'Quarantined', reasons: ['PodsSilent', 'NotCaptured'], action: 'Quarantine' },
];

export function conditionEvents(before: readonly Condition[], after: readonly Condition[]): readonly KubeEvent[] {
  const old = new Map(before.map((condition) => [condition.type, condition]));
  const changes = after.flatMap((condition): readonly KubeEvent[] => {
    const row = rows.find(({ type, reasons }) => type === condition.type && reasons.includes(condition.reason));
    if (row === undefined || !shouldEmit(row, old.get(condition.type), condition)) return [];
    const { eventType: type = 'Warning', action, reason = condition.reason } = row;
    return [{ type, reason, action, note: condition.message }];
  });
  const isReleased = old.has('Quarantined') && !after.some(({ type }) => type === 'Quarantined');
  return isReleased ? [...changes, released] : changes;
}

const released: KubeEvent = {
  type: 'Normal',
  reason: 'Released',
  action: 'Quarantine',
  note: 'Every pod is open again.',
};

function shouldEmit(row: Row, old: Condition | undefined, now: Condition): boolean {
  if (old === undefined) return row.onlyLater !== true;
  const isNewReason = old.reason !== now.reason && old.reason !== row.notAfter;
  return isNewReason || (row.onMessage === true && old.message !== now.message);
}

/** Returns the warnings for a step that is applied although no dry run has shown that new pods would be admitted. */
export function uncheckedEvents(observed: Observed, workload: Workload): readonly KubeEvent[] {
  const { dryRun, webhookProblem } = observed;
  const isFirst = enrolled(workload).configHash === undefined;
  if (webhookProblem !== undefined && isFirst && injectionOff(observed, workload) === undefined) {
    const note = `${workload.ref.kind} ${workload.name} is enrolled, so that no pod starts without sidecars. ${webhookProblem}`;
    return [{ type: 'Warning', reason: 'PodsRefused', action: 'ApplyConfig', note }];
  }
  if (dryRun?.kind !== 'unavailable') return [];
  const note = `Pods are restarted without a check that new ones are admitted: ${plainText(dryRun.why, 600)}. If a permission is missing, apply the roles of this release. If a webhook is named, give it sideEffects: NoneOnDryRun.`;
  return [{ type: 'Warning', reason: 'DryRunUnavailable', action: 'ApplyConfig', note }];
}
