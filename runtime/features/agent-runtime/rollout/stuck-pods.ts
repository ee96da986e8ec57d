/**
 * Detects that a workload's rollout is stuck because its pods are refused, missing or left over from before the
 * enrolment, and tracks how long that has lasted.
 */

import { createLru } from '../../../encoding/lru.ts';
import type { PodCounts } from '../../../workload/pod-counts.ts';
import type { Rollout } from '../../../workload/rollout.ts';

/**
 * `refused` means that the API server rejects new pods. `lacking` means that a pod should exist by now and does not.
 * `unseen` means that pods from before the enrolment still run.
 */
export type PodObstacleKind = 'refused' | 'lacking' | 'unseen';

/** `lastedMs` is how long the obstacle has been observed without interruption. */
export interface PodObstacle {
  readonly kind: PodObstacleKind;
  readonly lastedMs: number;
  /** The obstacle is reported after this long. Before that it may be transient, or only lag between two watches. */
  readonly graceMs: number;
}

export interface Pods {
  readonly counts: PodCounts;
  /** The number of pods from before the enrolment. */
  readonly unseen: number;
  readonly rollout: Rollout;
}

/**
 * The grace period for a refusal, which Kubernetes retries several times within it, and for old pods that nothing is
 * replacing.
 */
const shortMs = 5_000;
/** The grace period for pods that a rollout is still expected to create. */
const longMs = 60_000;

/** The most severe obstacle, if any. */
export function podObstacleOf({ counts, unseen, rollout }: Pods): Omit<PodObstacle, 'lastedMs'> | undefined {
  if (counts.refusal !== undefined) return { kind: 'refused', graceMs: shortMs };
  if (counts.lacking !== undefined) return { kind: 'lacking', graceMs: longMs };
  if (unseen > 0) return { kind: 'unseen', graceMs: rollout === 'running' ? longMs : shortMs };
  return undefined;
}

/**
 * Keeps a bounded number of timers in memory, on a monotonic clock. After a restart they begin at zero, and the status
 * keeps the reported obstacle in the meantime.
 */
export interface PodObstacles {
  /** Returns how long `what` has been recorded without interruption. An undefined `what` resets the timer. */
  record(uid: string, what: string | undefined, atMs: number): number;
}

const capacity = 10_000;

export function createPodObstacles(): PodObstacles {
  const known = createLru<{ readonly what: string; readonly sinceMs: number }>(capacity);
  return {
    record: (uid, what, atMs) => {
      const before = known.get(uid);
      if (what === undefined) {
        known.delete(uid);
        return 0;
      }
      if (before?.what === what) return atMs - before.sinceMs;
      known.set(uid, { what, sinceMs: atMs });
      return 0;
    },
  };
}
