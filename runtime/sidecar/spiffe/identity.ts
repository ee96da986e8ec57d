/**
 * Defines the states of the pod's SPIFFE identity (none, held or expired), and the health messages for each.
 * `identity-source.ts` keeps the state up to date.
 */

import type { JwtAnswer } from './jwt-cache.ts';
import type { X509Svid } from './svid.ts';

/** `reason` and `failure` are sentences without a full stop. */
export type IdentityState =
  /** With `withdrawal`, an SVID that was given earlier must no longer be used. */
  | { readonly kind: 'none'; readonly since: Date; readonly reason: string; readonly withdrawal?: Withdrawal }
  /** `failure` says why the SVID is not being renewed. */
  | { readonly kind: 'held'; readonly since: Date; readonly svid: X509Svid; readonly failure: string | undefined }
  /** `since` is the expiry. The SVID must no longer be used. */
  | { readonly kind: 'expired'; readonly since: Date; readonly svid: X509Svid; readonly reason: string };

/** Records that the SPIRE agent has said that the pod has no identity. */
export interface Withdrawal {
  readonly at: Date;
  /** The SPIFFE ID that this process had until then, if any. */
  readonly spiffeId: string | undefined;
}

export interface Identity {
  /** Computed on access, so an expired SVID is never `held`. */
  readonly state: IdentityState;
  /** Calls back on each change. Returns a function that unsubscribes. */
  subscribe(listener: (state: IdentityState) => void): () => void;
  /**
   * Returns one JWT-SVID that is valid for all these audiences. It is cached, and renewed after half its lifetime or
   * four minutes. Never rejects, and waits up to five seconds for the SPIRE agent.
   */
  jwt(...audiences: readonly string[]): Promise<JwtAnswer>;
}

export interface IdentityRecord {
  /** When the sidecar began to ask for an identity. */
  readonly startedAt: Date;
  readonly svid: X509Svid | undefined;
  /** When `svid` was received. */
  readonly receivedAt: Date;
  /** Why no updates arrive; undefined if the stream is healthy. */
  readonly failure: string | undefined;
  /** Ignored while there is an `svid`. */
  readonly withdrawal?: Withdrawal;
}

/** Returns the state at `now`. A certificate is still valid at exactly its `notAfter` time. */
export function stateAt(
  { startedAt, svid, receivedAt, failure, withdrawal }: IdentityRecord,
  now: Date,
): IdentityState {
  if (svid === undefined) {
    const none = { kind: 'none', since: startedAt, reason: failure ?? 'the SPIRE agent has not answered yet' } as const;
    return withdrawal === undefined ? none : { ...none, since: withdrawal.at, withdrawal };
  }
  if (now.getTime() <= svid.notAfter) return { kind: 'held', since: receivedAt, svid, failure };
  const reason = failure ?? 'the SPIRE agent has not sent a newer one';
  return { kind: 'expired', since: new Date(svid.notAfter), svid, reason };
}

/**
 * Returns why a pod that needs its identity is not ready, or undefined if the identity is valid. Operators of all
 * versions match this wording (`features/agent-runtime/sidecar-health/messages.ts`), so do not change it.
 */
export function readyLine(state: IdentityState): string | undefined {
  if (state.kind === 'held') return undefined;
  const when = `at ${timeText(state.since)}: ${state.reason}`;
  if (state.kind === 'expired') return `the SPIFFE identity ${state.svid.spiffeId} ended ${when}`;
  const lost = state.withdrawal?.spiffeId;
  return lost === undefined
    ? `no SPIFFE identity yet: ${state.reason}`
    : `the SPIFFE identity ${lost} was withdrawn ${when}`;
}

/**
 * Returns any problem with the identity, including those that leave it valid for now, or undefined if there is none.
 */
export function degradedLine(state: IdentityState): string | undefined {
  if (state.kind !== 'held') return readyLine(state);
  const { svid, failure } = state;
  if (failure !== undefined) {
    return `the SPIFFE identity ${svid.spiffeId} is not being renewed and expires at ${timeText(new Date(svid.notAfter))}: ${failure}`;
  }
  const [warning, ...more] = svid.warnings;
  return warning === undefined ? undefined : `${warning}${more.length > 0 ? ` (and ${more.length} more)` : ''}`;
}

/** Formats a time in whole seconds, which is the precision of certificates. */
export function timeText(time: Date): string {
  return time.toISOString().replace(/\.\d+Z$/, 'Z');
}
