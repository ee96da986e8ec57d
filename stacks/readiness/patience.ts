/** Follows the verdicts on one agent over time, and says when an update has succeeded or failed. */

import { plainText } from '../../runtime/encoding/plain-text.ts';
import type { Sight } from './sight.ts';
import { type AwaitedAgent, type Remark, verdictOf } from './verdict.ts';

export type Outcome =
  | { readonly state: 'serves'; readonly warnings: readonly string[] }
  | { readonly state: 'waiting' | 'broken'; readonly why: string };

/** A status lags a moment behind a rollout, and so do the nodes' routes to the new pods. */
const settleMs = 1_500;
/** A pod that is this much older than the wait was left by an earlier update. */
const earlierMs = 30_000;
/** If its cause was mended outside the workload, Kubernetes notices that only at its next attempt. */
const earlierPatienceMs = 40_000;

/** Returns a function to call with each new sight of the agent. */
export function follower(agent: AwaitedAgent, began: Date): (sight: Sight | undefined, now: Date) => Outcome {
  let faultsSince = new Map<string | undefined, number>();
  let lastWaitingMs = -Infinity;
  return (sight, now) => {
    const nowMs = now.getTime();
    const verdict = verdictOf(agent, sight, now);
    const faults = 'faults' in verdict ? verdict.faults : [];
    faultsSince = new Map(faults.map(({ reason }) => [reason, faultsSince.get(reason) ?? nowMs]));
    if ('warnings' in verdict) {
      if (nowMs - lastWaitingMs < settleMs) return { state: 'waiting', why: 'It is ready.' };
      return { state: 'serves', warnings: verdict.warnings.map(lineOf) };
    }
    lastWaitingMs = nowMs;
    const least = hasOnlyEarlierPods(sight, began) ? earlierPatienceMs : 0;
    const lasting = faults.find(
      ({ reason, patienceMs }) => nowMs - (faultsSince.get(reason) ?? nowMs) >= Math.max(patienceMs, least),
    );
    return { state: lasting === undefined ? 'waiting' : 'broken', why: lineOf(lasting ?? verdict.awaited) };
  };
}

function hasOnlyEarlierPods(sight: Sight | undefined, began: Date): boolean {
  const created = (sight?.pods ?? []).map(({ metadata }) => Date.parse(metadata.creationTimestamp ?? ''));
  return created.length > 0 && created.every((ms) => ms < began.getTime() - earlierMs);
}

/** The line of `rossoctl status`, without the trouble's age. */
function lineOf({ type, reason, message }: Remark): string {
  return plainText(type === undefined ? message : `${type} (${reason}): ${message}`, 2_000);
}
