/** Observed → Plan: the verified label, the status, events, and when to requeue. */

import type { AgentCardStatus } from '../../api/agent-card.ts';
import type { MergePatch, Plan } from '../../engine/types.ts';
import { conditionEvents } from './events.ts';
import { periodOf, refreshMs } from './fetching/sync-period.ts';
import { foreignRemovals } from './foreign-status.ts';
import { labelRemovals, verifiedLabelPatch } from './labelled-pods.ts';
import type { Observed } from './observed.ts';
import { statusOf } from './status.ts';
import { type SignatureVerdict, signatureVerdictOf } from './verdict.ts';
import { recheckMs } from './verification/assessment-cache.ts';

/** Pure. Applying the plan and observing again gives a plan that changes nothing. */
export function decide(observed: Observed, now: Date): Plan<AgentCardStatus> {
  const verdict = signatureVerdictOf(observed, now);
  const status = statusOf(observed, verdict, now);
  return {
    patch: [...labelPatches(observed, verdict), ...foreignRemovals(observed.card, status)],
    status,
    events: conditionEvents(observed.card.status, status),
    ...requeueAfter(observed, verdict, status, now),
  };
}

/** The earliest time at which the result changes without any event. */
function requeueAfter(observed: Observed, verdict: SignatureVerdict, status: AgentCardStatus, now: Date) {
  const times = [
    verdict.kind === 'signed' ? verdict.signature.expires.getTime() : undefined,
    verdict.kind === 'closed' && verdict.reason === 'NotYetValid' ? now.getTime() + recheckMs : undefined,
    refreshAt(observed, status),
  ].filter((time) => time !== undefined);
  // One millisecond later, because a certificate is still valid at the instant of `notAfter`.
  return times.length === 0 ? {} : { afterMs: Math.max(1, Math.ceil(Math.min(...times) - now.getTime() + 1)) };
}

/** An unchanged answer triggers no reconcile, so `lastSyncTime` needs a timer. */
function refreshAt({ card, fetchStatus }: Observed, status: AgentCardStatus): number | undefined {
  const lastSyncMs = Date.parse(status.lastSyncTime ?? '');
  if (fetchStatus.answeredAt === undefined || !(fetchStatus.answeredAt.getTime() >= lastSyncMs + 1_000))
    return undefined;
  return lastSyncMs + refreshMs(periodOf(card));
}

/**
 * Never patches the pod template, because a verdict must not restart pods. Removals come first, so that a failed write leaves nothing
 * open. The engine patches before it writes the status, so no status says "not verified" while a pod still has the label.
 */
function labelPatches(observed: Observed, verdict: SignatureVerdict): readonly MergePatch[] {
  const { ofPreviousTarget, labelTargets, strays, obstacle } = observed;
  const isOthers = obstacle?.reason === 'DuplicateTarget';
  if (isOthers) return labelRemovals(ofPreviousTarget);
  if (!isLabelled(observed, verdict)) return labelRemovals([...ofPreviousTarget, ...strays, ...labelTargets]);
  const missing = labelTargets
    .filter(({ value }) => value !== 'true')
    .map(({ ref }) => verifiedLabelPatch(ref, 'true'));
  return [...labelRemovals(ofPreviousTarget), ...missing];
}

function isLabelled({ policy }: Observed, verdict: SignatureVerdict): boolean {
  return policy.isRequired && !policy.isAudit && verdict.kind !== 'off' && verdict.isVerified;
}

/** If another card has the same target, that card takes over the labels. */
export function release({ ofPreviousTarget, labelTargets, strays, winner }: Observed): Plan<AgentCardStatus> {
  return { patch: labelRemovals(winner ? ofPreviousTarget : [...ofPreviousTarget, ...strays, ...labelTargets]) };
}
