/** Tells whether a caller without a valid token could have caused one of the agent's own calls, by calling an open path. */

import type { Decided, RequestHead } from '../decision.ts';
import type { Probe } from '../inbound/bypass.ts';

export interface OpenCalls {
  /** Takes every inbound call that reaches the application. */
  readonly begun: (decided: Decided, nowMs: number) => void;
  readonly ended: (decided: Decided, nowMs: number) => void;
  readonly mayHaveCaused: (outbound: Decided, nowMs: number) => boolean;
}

/** An open path may start work that goes on after its answer. */
const afterAnswerMs = 60_000;
/** The end of a call is lost if Envoy restarts, so a call is not taken to be under way for longer than this. */
const longestCallMs = 10 * 60_000;
const maxUnderWay = 1_024;

export function hasValidToken({ decision }: Decided): boolean {
  return decision.kind === 'pass' && decision.reason === 'token';
}

/** Times are monotonic. */
export function createOpenCalls(probes: () => readonly Probe[]): OpenCalls {
  /** When each began, the oldest first. */
  const underWay = new Map<RequestHead, number>();
  let suspectUntilMs = -Infinity;

  function forgetLost(nowMs: number): void {
    for (const [head, begunMs] of underWay) {
      if (underWay.size <= maxUnderWay && nowMs - begunMs < longestCallMs) return;
      underWay.delete(head);
    }
  }

  /** Cards and probes are fetched all the time, so they would otherwise hide every fault of the agent's own calls. */
  function isRoutine({ path }: RequestHead): boolean {
    return path.startsWith('/.well-known/') || probes().some((probe) => probe.path === path);
  }

  return {
    begun: (decided, nowMs) => {
      // From here on, this caller is the likelier cause than an open path that has been answered.
      if (hasValidToken(decided)) suspectUntilMs = -Infinity;
      else underWay.set(decided.head, nowMs);
      forgetLost(nowMs);
    },
    ended: (decided, nowMs) => {
      if (hasValidToken(decided)) return;
      underWay.delete(decided.head);
      if (!isRoutine(decided.head)) suspectUntilMs = nowMs + afterAnswerMs;
    },
    mayHaveCaused: ({ decision }, nowMs) => {
      if (decision.facts?.bearer !== undefined) return false;
      forgetLost(nowMs);
      return underWay.size > 0 || nowMs < suspectUntilMs;
    },
  };
}
