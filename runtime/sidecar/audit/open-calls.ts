/**
 * Tracks inbound calls that passed without a valid token, to tell whether one of them may have caused an outbound call
 * of the agent. Such outbound calls do not count towards faults, so that an anonymous caller cannot make an agent look
 * broken.
 */

import type { Decided, RequestHead } from '../decision.ts';
import type { Probe } from '../inbound/bypass.ts';

export interface OpenCalls {
  /** Call this for every inbound call that is forwarded to the application. */
  readonly begun: (decided: Decided, nowMs: number) => void;
  readonly ended: (decided: Decided, nowMs: number) => void;
  /**
   * Returns true if the outbound call is not tied to a verified token, and a call without a token is in flight or has
   * just ended.
   */
  readonly mayHaveCaused: (outbound: Decided, nowMs: number) => boolean;
}

/** A call without a token may start work that continues for this long after its response. */
const afterAnswerMs = 60_000;
/** The end of a call can get lost when Envoy restarts, so a call counts as in flight for at most this long. */
const maxCallMs = 10 * 60_000;
const maxInFlight = 1_024;

export function hasValidToken({ decision }: Decided): boolean {
  return decision.kind === 'pass' && decision.reason === 'token';
}

/** All times are monotonic. */
export function createOpenCalls(probes: () => readonly Probe[]): OpenCalls {
  /** The start time of each call without a token that is in flight, oldest first. */
  const inFlight = new Map<RequestHead, number>();
  let suspectUntilMs = -Infinity;

  function forgetLost(nowMs: number): void {
    for (const [head, begunMs] of inFlight) {
      if (inFlight.size <= maxInFlight && nowMs - begunMs < maxCallMs) return;
      inFlight.delete(head);
    }
  }

  /**
   * Agent cards and probes are fetched all the time. If they counted after their response too, they would hide every
   * fault of the agent's own calls.
   */
  function isRoutine({ path }: RequestHead): boolean {
    return path.startsWith('/.well-known/') || probes().some((probe) => probe.path === path);
  }

  return {
    begun: (decided, nowMs) => {
      // From now on, this authenticated caller is a likelier cause than an anonymous call that has already been
      // answered.
      if (hasValidToken(decided)) suspectUntilMs = -Infinity;
      else inFlight.set(decided.head, nowMs);
      forgetLost(nowMs);
    },
    ended: (decided, nowMs) => {
      if (hasValidToken(decided)) return;
      inFlight.delete(decided.head);
      if (!isRoutine(decided.head)) suspectUntilMs = nowMs + afterAnswerMs;
    },
    mayHaveCaused: ({ decision }, nowMs) => {
      if (decision.facts?.bearer !== undefined) return false;
      forgetLost(nowMs);
      return inFlight.size > 0 || nowMs < suspectUntilMs;
    },
  };
}
