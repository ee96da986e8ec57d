/** Stores the recent calls from each pod's latest report, within a memory limit. */

import type { RecentCalls } from '../../api/recent-calls.ts';

export interface RecentStore {
  readonly put: (podUid: string, rows: readonly RecentCalls[] | undefined) => void;
  /** Returns undefined if the pod does not report recent calls. */
  readonly of: (podUid: string) => readonly RecentCalls[] | undefined;
}

/**
 * Every pod may store this many rows. A sidecar sends its inbound row first and failing targets next, so they are
 * enough to judge its health.
 */
const guaranteedRows = 3;

/**
 * Rows beyond the guaranteed ones come from a shared pool of `maxSharedRows`. When the pool is empty, a pod keeps only
 * its guaranteed rows and never evicts those of another pod.
 */
export function createRecentStore(maxSharedRows = 8_000): RecentStore {
  const pods = new Map<string, readonly RecentCalls[]>();
  let sharedRows = 0;
  const sharedOf = (rows: readonly RecentCalls[] = []): number => Math.max(0, rows.length - guaranteedRows);
  return {
    put: (podUid, rows) => {
      sharedRows -= sharedOf(pods.get(podUid));
      const kept = rows?.slice(0, guaranteedRows + maxSharedRows - sharedRows);
      sharedRows += sharedOf(kept);
      if (kept === undefined) pods.delete(podUid);
      else pods.set(podUid, kept);
    },
    of: (podUid) => pods.get(podUid),
  };
}
