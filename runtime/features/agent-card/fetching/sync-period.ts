/** Computes how often a card is fetched, and how often its `lastSyncTime` is written. */

import { type AgentCard, agentCardDefaults } from '../../../api/agent-card.ts';
import { parseDuration } from '../../../encoding/duration.ts';

const { syncPeriodMs, minSyncPeriodMs, maxSyncPeriodMs } = agentCardDefaults;

/**
 * Returns `spec.syncPeriod` in milliseconds, clamped to between 5 s and 24 h. An absent or invalid value gives 30 s.
 */
export function periodOf({ spec }: AgentCard): number {
  const { syncPeriod } = (spec as AgentCard['spec'] | undefined) ?? {};
  const wanted = syncPeriod === undefined ? undefined : parseDuration(syncPeriod);
  return Math.min(maxSyncPeriodMs, Math.max(minSyncPeriodMs, wanted ?? syncPeriodMs));
}

const periods = 10;
const hourMs = 3_600_000;

/**
 * Returns how many milliseconds may pass before `lastSyncTime` is written even though nothing else changed. This is ten
 * sync periods or one hour, whichever is longer.
 */
export function refreshMs(periodMs: number): number {
  return Math.max(periods * periodMs, hourMs);
}
