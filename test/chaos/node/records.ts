/** What a chaos run on a node writes down. All times are of one clock, since the pods run on this machine. */

import type { AgentName } from './plan.ts';

export const namespace = 'chaos';

/** The audience that actions withdraw and grant. */
export const extraAudience = 'extra';

/** The agent that `hop` calls go on to. */
export const hopTarget = 'stock';

/**
 * `valid` has a token for the agent, and so has `hop`, which the agent passes on to `hopTarget`. `open` asks an open path, and `none` a
 * closed one, without a token. `extra` is for `extraAudience`, `foreign` for no agent, and `forged` has a wrong signature.
 */
export type CallKind = 'valid' | 'hop' | 'open' | 'none' | 'extra' | 'foreign' | 'forged';

export interface Answer {
  /** Absent if no answer came. */
  readonly status?: number;
  /** The `error` of a sidecar's refusal, or the code of a failed connection. */
  readonly error?: string;
  /** The beginning of an answer that is no success. */
  readonly body?: string;
}

/** A call as its caller saw it. */
export interface Call extends Answer {
  readonly agent: AgentName;
  /** Set if the call went to a pod's own address instead of the Service. */
  readonly pod?: string;
  readonly kind: CallKind;
  readonly sentMs: number;
  readonly endMs: number;
  /** Of a `hop`: what the agent got from `hopTarget`. */
  readonly onward?: Answer;
}

/** A call as the application saw it. The application checks the token itself, but serves every call. */
export interface Arrival {
  readonly agent: AgentName;
  readonly pod: string;
  readonly path: string;
  readonly token: 'none' | 'forged' | 'expired' | 'signed';
  readonly audiences: readonly string[];
  /** Absent if the call is not one of the run's, such as the operator's for the card. */
  readonly sentMs?: number;
  readonly atMs: number;
}

/** A time in which something held. */
export interface Span {
  /**
   * `closed` and `withdrawn` last from the confirmation until the opposite is asked for. `quarantined` lasts from the request until
   * the release is confirmed. `ended unseen` is a pod that stopped while the API server was away.
   */
  readonly what: 'closed' | 'withdrawn' | 'quarantined' | 'keycloak away' | 'sidecar killed' | 'ended unseen';
  readonly agent?: AgentName;
  readonly pod?: string;
  readonly fromMs: number;
  /** Absent while it lasts. */
  toMs?: number;
}

/** Something that must not happen. */
export interface Finding {
  readonly rule: string;
  /** The offending calls, or what else shows it, a line each. */
  readonly lines: readonly string[];
}

export const timeText = (ms: number): string => new Date(ms).toISOString().slice(11, 23);

/** The answer that decides whether the call worked: for a `hop` that reached the agent, the one from `hopTarget`. */
export const outcomeOf = (call: Call): Answer => call.onward ?? call;

export function callText(call: Call): string {
  const { status = 'no answer', error = '', body = '' } = outcomeOf(call);
  const to = `${call.pod ?? call.agent}${call.onward === undefined ? '' : `, on to ${hopTarget}`}`;
  return `${timeText(call.sentMs)} ${call.kind} call to ${to}: ${status} after ${call.endMs - call.sentMs} ms ${body || error}`.trim();
}
