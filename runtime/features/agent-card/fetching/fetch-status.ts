/** Registers each card with the poller, and resets its state when the card comes to mean another workload. */

import type { AgentCard } from '../../../api/agent-card.ts';
import type { PodEndpoints, Poller, PollState } from '../../../polling/types.ts';
import { targetIndex } from '../../../workload/watches.ts';
import { periodOf } from './sync-period.ts';

export type FetchStatus = PollState;

export interface FetchTarget {
  /** The workload's uid; undefined if it cannot be read now. */
  readonly workload: string | undefined;
  /** Undefined if no pod can be reached now. */
  readonly endpoints: PodEndpoints | undefined;
  /** See `PollRequest.isNew`. */
  readonly isNew: boolean;
  /** Since when a previous process had no answer, if that is known. */
  readonly silentSince: Date | undefined;
}

export interface FetchTracker {
  has(card: AgentCard): boolean;
  /** The card's agent has answered this process. */
  hasAnswered(card: AgentCard): boolean;
  /** Idempotent. Discards the answers of any other workload. */
  with(card: AgentCard, target: FetchTarget): FetchStatus;
  /** Fetches the body again. */
  askAgain(card: AgentCard): void;
  forget(uid: string): void;
}

export interface FetchTrackerOptions {
  readonly poller: Poller;
  /** Sync periods without an answer after which a verdict is withdrawn. */
  readonly verdictSyncPeriods: number;
  readonly now: () => Date;
}

export const neverFetched: FetchStatus = Object.freeze({ isAnswered: false, isLost: false, via: '' });

export function createFetchTracker({ poller, verdictSyncPeriods, now }: FetchTrackerOptions): FetchTracker {
  const workloads = new Map<string, { readonly ref: string; readonly uid: string | undefined }>();

  /** Compares by reference, and by uid where both are known. */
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
    askAgain: ({ metadata }) => poller.refresh(metadata.uid ?? ''),
    forget: (uid) => {
      workloads.delete(uid);
      poller.forget(uid);
    },
  };
}
