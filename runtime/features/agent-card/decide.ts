/**
 * Turns the observed state of an AgentCard into a plan: the patches of the verified label, the status, the events and
 * the requeue delay.
 */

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

/** This function is pure. Once its plan is applied, the next reconcile changes nothing. */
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

/** Schedules a reconcile for the earliest time at which the result could change without a watch event. */
function requeueAfter(observed: Observed, verdict: SignatureVerdict, status: AgentCardStatus, now: Date) {
  const times = [
    verdict.kind === 'signed' ? verdict.signature.expires.getTime() : undefined,
    verdict.kind === 'closed' && verdict.reason === 'NotYetValid' ? now.getTime() + recheckMs : undefined,
    refreshAt(observed, status),
  ].filter((time) => time !== undefined);
  // Add one millisecond, because a certificate is still valid at the instant of `notAfter`.
  return times.length === 0 ? {} : { afterMs: Math.max(1, Math.ceil(Math.min(...times) - now.getTime() + 1)) };
}

/**
 * Returns when `lastSyncTime` is next due to be written. It needs a timer, because an unchanged card triggers no
 * reconcile.
 */
function refreshAt({ card, fetchStatus }: Observed, status: AgentCardStatus): number | undefined {
  const lastSyncMs = Date.parse(status.lastSyncTime ?? '');
  if (fetchStatus.answeredAt === undefined || !(fetchStatus.answeredAt.getTime() >= lastSyncMs + 1_000))
    return undefined;
  return lastSyncMs + refreshMs(periodOf(card));
}

/**
 * Sets or removes the verified label on the workload and its running pods. The pod template is never patched, because a
 * verdict must not restart pods.
 *
 * Removals come first, so that a failed write does not leave an unverified pod labelled. The engine applies patches
 * before it writes the status, so the status never says "not verified" while a pod still has the label.
 */
function labelPatches(observed: Observed, verdict: SignatureVerdict): readonly MergePatch[] {
  const { ofPreviousTarget, labelTargets, strays, obstacle } = observed;
  const isDuplicate = obstacle?.reason === 'DuplicateTarget';
  if (isDuplicate) return labelRemovals(ofPreviousTarget);
  if (!shouldBeLabelled(observed, verdict)) return labelRemovals([...ofPreviousTarget, ...strays, ...labelTargets]);
  const missing = labelTargets
    .filter(({ value }) => value !== 'true')
    .map(({ ref }) => verifiedLabelPatch(ref, 'true'));
  return [...labelRemovals(ofPreviousTarget), ...missing];
}

function shouldBeLabelled({ policy }: Observed, verdict: SignatureVerdict): boolean {
  return policy.isRequired && !policy.isAudit && verdict.kind !== 'off' && verdict.isVerified;
}

/**
 * Removes the labels when the AgentCard is deleted. If another card has the same target, that card takes the labels
 * over.
 */
export function release({ ofPreviousTarget, labelTargets, strays, winner }: Observed): Plan<AgentCardStatus> {
  return { patch: labelRemovals(winner ? ofPreviousTarget : [...ofPreviousTarget, ...strays, ...labelTargets]) };
}
