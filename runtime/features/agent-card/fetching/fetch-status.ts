/**
 * Registers each AgentCard with the poller, and discards the card's fetch state when its target changes or is
 * recreated.
 */

import type { AgentCard } from '../../../api/agent-card.ts';
import type { PodEndpoints, Poller, PollState } from '../../../polling/types.ts';
import { targetIndex } from '../../../workload/watches.ts';
import { periodOf } from './sync-period.ts';

export type FetchStatus = PollState;

export interface FetchTarget {
  /** The workload's uid, or undefined if the workload cannot be read now. */
  readonly workload: string | undefined;
  /** Undefined if no pod can be reached now. */
  readonly endpoints: PodEndpoints | undefined;
  /** See `PollRequest.isNew`. */
  readonly isNew: boolean;
  /** The time since which the agent had not responded to a previous operator process, if that is known. */
  readonly silentSince: Date | undefined;
}

export interface FetchTracker {
  has(card: AgentCard): boolean;
  /** Returns whether the card's agent has responded since this process started. */
  hasAnswered(card: AgentCard): boolean;
  /**
   * Starts or updates polling, and returns the current state. Responses from a previous target are discarded.
   * Idempotent.
   */
  with(card: AgentCard, target: FetchTarget): FetchStatus;
  /** Fetches the body again. */
  refetch(card: AgentCard): void;
  forget(uid: string): void;
}

export interface FetchTrackerOptions {
  readonly poller: Poller;
  /** The number of sync periods without a response from the agent after which its verdict is withdrawn. */
  readonly verdictSyncPeriods: number;
  readonly now: () => Date;
}

export const neverFetched: FetchStatus = Object.freeze({ isAnswered: false, isLost: false, via: '' });

export function createFetchTracker({ poller, verdictSyncPeriods, now }: FetchTrackerOptions): FetchTracker {
  const workloads = new Map<string, { readonly ref: string; readonly uid: string | undefined }>();

  /** Discards the fetch state if the target reference changed, or if the old and new uids are both known and differ. */
  function resetIfReplaced(cardUid: string, ref: string, uid: string | undefined): void {
    const previous = workloads.get(cardUid);
    const isSame = previous?.ref === ref && (uid === undefined || previous.uid === undefined || uid === previous.uid);
    if (!isSame) poller.forget(cardUid);
    workloads.set(cardUid, { ref, uid: isSame ? (uid ?? previous.uid) : uid });
  }

  return {
    has: ({ metadata }) => poller.of(metadata.uid ?? '') !== undefined,
    hasAnswered: ({ metadata }) => poller.of(metadata.uid ?? '')?.answeredAt !== undefined,
    with: (card, { workload, endpoints, isNew, silentSince }) => {
      const { uid = '', namespace, name = '' } = card.metadata;
      resetIfReplaced(uid, targetIndex(card.spec.targetRef), workload);
      const periodMs = periodOf(card);
      const lostAfterMs = verdictSyncPeriods * periodMs;
      const silentForMs = silentSince === undefined ? 0 : now().getTime() - silentSince.getTime();
      poller.keep(uid, { namespace, name }, { endpoints: endpoints ?? [], periodMs, lostAfterMs, isNew, silentForMs });
      return poller.of(uid) ?? neverFetched;
    },
    refetch: ({ metadata }) => poller.refresh(metadata.uid ?? ''),
    forget: (uid) => {
      workloads.delete(uid);
      poller.forget(uid);
    },
  };
}
