/** Checks the bounds of an AgentCard's `syncPeriod`, for both the webhook and the constructs. */

import { parseDuration } from '../encoding/duration.ts';
import { agentCardDefaults } from './agent-card.ts';

const { minSyncPeriodMs, maxSyncPeriodMs } = agentCardDefaults;

/**
 * Returns a message if the period is too short or too long. Returns undefined if it is in range or is not a duration.
 */
export function syncPeriodProblem(period: string | undefined): string | undefined {
  const ms = period === undefined ? undefined : parseDuration(period);
  if (ms === undefined) return undefined;
  if (ms < minSyncPeriodMs) return `${period} is too short; the shortest is ${minSyncPeriodMs / 1000}s`;
  if (ms > maxSyncPeriodMs) return `${period} is too long; the longest is ${maxSyncPeriodMs / 3_600_000}h`;
  return undefined;
}
