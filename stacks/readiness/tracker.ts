/**
 * Tracks the verdicts on one agent over time. The wait succeeds when the agent has been ready for a moment, and fails
 * when a fault has lasted longer than its grace period.
 */

import { plainText } from '../../runtime/encoding/plain-text.ts';
import type { AgentSnapshot } from './snapshot.ts';
import { type AwaitedAgent, type Remark, verdictOf } from './verdict.ts';

export type WaitState =
  | { readonly state: 'serves'; readonly warnings: readonly string[] }
  | { readonly state: 'waiting' | 'broken'; readonly why: string };

/** How long an agent must stay ready. Its status and the nodes' routes to the new pods both lag behind a rollout. */
const settleMs = 1_500;
/** A pod that was created this long before the wait began is left over from an earlier update. */
const earlierMs = 30_000;
/**
 * The minimum grace period for leftover pods. If their fault was fixed outside the workload, Kubernetes notices only at
 * its next retry.
 */
const earlierGraceMs = 40_000;

/** Returns a function to call with each new snapshot of the agent. */
export function waitTracker(
  agent: AwaitedAgent,
  began: Date,
): (snapshot: AgentSnapshot | undefined, now: Date) => WaitState {
  let faultsSince = new Map<string | undefined, number>();
  let lastWaitingMs = -Infinity;
  return (snapshot, now) => {
    const nowMs = now.getTime();
    const verdict = verdictOf(agent, snapshot, now);
    const faults = 'faults' in verdict ? verdict.faults : [];
    faultsSince = new Map(faults.map(({ reason }) => [reason, faultsSince.get(reason) ?? nowMs]));
    if ('warnings' in verdict) {
      if (nowMs - lastWaitingMs < settleMs) return { state: 'waiting', why: 'It is ready.' };
      return { state: 'serves', warnings: verdict.warnings.map(lineOf) };
    }
    lastWaitingMs = nowMs;
    const minGraceMs = hasOnlyEarlierPods(snapshot, began) ? earlierGraceMs : 0;
    const lasting = faults.find(
      ({ reason, graceMs }) => nowMs - (faultsSince.get(reason) ?? nowMs) >= Math.max(graceMs, minGraceMs),
    );
    return { state: lasting === undefined ? 'waiting' : 'broken', why: lineOf(lasting ?? verdict.awaited) };
  };
}

function hasOnlyEarlierPods(snapshot: AgentSnapshot | undefined, began: Date): boolean {
  const created = (snapshot?.pods ?? []).map(({ metadata }) => Date.parse(metadata.creationTimestamp ?? ''));
  return created.length > 0 && created.every((ms) => ms < began.getTime() - earlierMs);
}

/** Formats a trouble as `rossoctl status` does, but without its age. */
function lineOf({ type, reason, message }: Remark): string {
  return plainText(type === undefined ? message : `${type} (${reason}): ${message}`, 2_000);
}
