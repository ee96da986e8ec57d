/**
 * Detects that the calls to one host, or an agent's inbound calls, keep failing. A streak of failures without a success
 * in between is reported as a fault. Several separate streaks within a few calls are reported as intermittent failures.
 */

import { type CallFailure, currentFaultMs, type RecentCalls, recentWindowMs } from '../../api/recent-calls.ts';
import type { RequestHead } from '../decision.ts';

/** One call that has ended. */
export interface Attempt {
  readonly head: Pick<RequestHead, 'method' | 'path'>;
  /** Identifies the user or client for whom the call was made. */
  readonly user: string;
  /** The wall-clock time of the call's outcome. For a successful stream, this is when its response began. */
  readonly atMs: number;
}

export interface Faults {
  readonly hasFault: () => boolean;
  readonly failed: (attempt: Attempt, failure: CallFailure) => void;
  readonly succeeded: (attempt: Attempt) => void;
  /** Forgets a fault that new settings may have fixed. The next calls show whether they did. */
  readonly settingsChanged: () => void;
  readonly report: (nowMs: number) => Pick<RecentCalls, 'succeededAt' | 'fault' | 'intermittent'>;
}

/** Failures in a row. */
interface Streak {
  readonly failure: CallFailure;
  readonly count: number;
  /** Up to `maxUsers` distinct users whose calls failed. */
  readonly users: readonly string[];
  /** The highest `weightOf` among the failed calls. */
  readonly weight: number;
  readonly sinceMs: number;
  readonly lastMs: number;
}

const maxUsers = 3;
/**
 * Failures count as intermittent if this many streaks began within this many calls. A single outage is only one streak.
 */
const intermittent = { streaks: 4, calls: 20 } as const;
/**
 * Concurrent calls end in any order, so a success may be this much older than the last failure and still end the
 * streak. A stream whose response began long before the failure does not end it.
 */
const overlapMs = 1_000;

/**
 * Ranks a request by how much its success proves. A success ends a streak only if it ranks at least as high as the
 * calls that failed. Clients fetch an agent card or list models between failing calls, and those requests succeed
 * without a token or a working model.
 */
function weightOf({ method, path }: Attempt['head']): number {
  if (path.includes('/.well-known/')) return 0;
  return ['GET', 'HEAD', 'OPTIONS'].includes(method) ? 1 : 2;
}

function extended(before: Streak | undefined, { head, user, atMs }: Attempt, failure: CallFailure): Streak {
  const { count = 0, users = [], weight = 0, sinceMs = atMs, lastMs = atMs } = before ?? {};
  return {
    failure,
    count: count + 1,
    users: users.includes(user) || users.length === maxUsers ? users : [...users, user],
    weight: Math.max(weight, weightOf(head)),
    sinceMs,
    lastMs: Math.max(lastMs, atMs),
  };
}

/**
 * Returns true for a refusal by the sidecar, HTTP 401 or 403, and gRPC's UNAUTHENTICATED (16). New settings may fix
 * those.
 */
function dependsOnSettings({ kind, code }: CallFailure): boolean {
  return kind === 'refused' || (kind === 'status' && [401, 403].includes(code)) || (kind === 'grpc' && code === 16);
}

const timeOf = (atMs: number): string => new Date(atMs).toISOString();

export function createFaults(): Faults {
  let streak: Streak | undefined;
  let succeededMs = -Infinity;
  let calls = 0;
  /** The latest streaks, each with the sequence number, time and failure of its first call. */
  let streakStarts: readonly { readonly call: number; readonly atMs: number; readonly failure: CallFailure }[] = [];

  function expire(nowMs: number): void {
    if (streak !== undefined && nowMs - streak.lastMs >= recentWindowMs) streak = undefined;
  }

  function intermittentFailure(nowMs: number): CallFailure | undefined {
    const counted = streakStarts.filter(
      ({ call, atMs }) => calls - call < intermittent.calls && nowMs - atMs < recentWindowMs,
    );
    const newest = counted[intermittent.streaks - 1];
    return newest !== undefined && nowMs - newest.atMs < currentFaultMs ? newest.failure : undefined;
  }

  return {
    hasFault: () => streak !== undefined,
    failed: (attempt, failure) => {
      const { atMs } = attempt;
      expire(atMs);
      // A problem of one user must neither replace a fault that affects everybody nor add to its count.
      if (failure.isPersonal && streak?.failure.isPersonal === false) return;
      const before = streak?.failure.isPersonal === failure.isPersonal ? streak : undefined;
      calls += 1;
      if (before === undefined && !failure.isPersonal) {
        streakStarts = [...streakStarts, { call: calls, atMs, failure }].slice(-intermittent.streaks);
      }
      streak = extended(before, attempt, failure);
    },
    succeeded: ({ head, atMs }) => {
      const weight = weightOf(head);
      if (streak !== undefined && (weight < streak.weight || atMs < streak.lastMs - overlapMs)) return;
      streak = undefined;
      calls += 1;
      if (weight > 0) succeededMs = Math.max(succeededMs, atMs);
    },
    settingsChanged: () => {
      if (streak !== undefined && dependsOnSettings(streak.failure)) streak = undefined;
      streakStarts = streakStarts.filter(({ failure }) => !dependsOnSettings(failure));
    },
    report: (nowMs) => {
      expire(nowMs);
      const fault = streak && {
        ...streak.failure,
        count: streak.count,
        users: streak.users.length,
        since: timeOf(streak.sinceMs),
        lastAt: timeOf(streak.lastMs),
        isCurrent: nowMs - streak.lastMs < currentFaultMs,
      };
      const succeededAt = nowMs - succeededMs < recentWindowMs ? timeOf(succeededMs) : undefined;
      return { succeededAt, fault, intermittent: intermittentFailure(nowMs) };
    },
  };
}
