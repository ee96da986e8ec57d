/** What the holder of the Lease knows of the sidecars that follow it. */

import type { FailedCheck } from '../../api/sidecar-health.ts';
import type { Fault, Topic } from '../../api/sidecar-stream.ts';
import type { ObjectKey, Source } from '../../engine/types.ts';

export interface TopicEntry {
  /** By the pod's own word. */
  readonly inForce: string;
  /** Undefined: nothing can be sent, for example because a layer cannot be read. It follows a change within 200 ms, stream or not. */
  readonly wanted: string | undefined;
  /** `in-force` only if the pod has `wanted` and no other version can still come into force. Without `wanted` it is `behind`. */
  readonly state: 'in-force' | 'behind' | 'waiting' | 'refused';
  /** Since when `state` holds for `wanted`, by `Clock.now`. */
  readonly sinceMs: number;
  /** With `waiting` and `refused`; cleaned and cut. */
  readonly fault?: Fault | undefined;
}

/** Kept after the stream is lost, until the pod is deleted or the Lease is given back. */
export interface PodEntry {
  readonly release: string;
  readonly level: number;
  readonly isConnected: boolean;
  /** When the stream began or was lost, by `Clock.now`. */
  readonly sinceMs: number;
  /** Those that the pod named. */
  readonly topics: Readonly<Partial<Record<Topic, TopicEntry>>>;
  /** From its last health report. Undefined while it starts, and for releases that send none. */
  readonly failedChecks?: readonly FailedCheck[] | undefined;
}

export interface FollowingPod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** The AgentRuntime that a pod's documents were last made from. */
export interface FollowedRuntime extends ObjectKey {
  readonly generation?: number | undefined;
}

export interface ListedPod extends FollowingPod, PodEntry {
  readonly runtime: FollowedRuntime;
}

export interface LedgerReader {
  /** Undefined: the pod has not connected to this holder. */
  of(podUid: string): PodEntry | undefined;
  list(): readonly ListedPod[];
  /** By `NAMESPACE/NAME`: the `resourceVersion` of each ConfigMap that every `wanted` has taken into account. */
  madeFrom(): Readonly<Record<string, string>>;
  /**
   * When the port was opened, by `Clock.now`; undefined while it is closed. A controller may start a moment before the port opens, and
   * must not conclude that no pod can be told: until the first attempt this is when `source` was started.
   */
  openedMs(): number | undefined;
  /**
   * A source for one controller. It enqueues an AgentRuntime when all of its connected pods have answered, when one is waiting or has
   * refused, when the health of one has changed, and when one has connected or lost its stream.
   */
  source(): Source;
}
