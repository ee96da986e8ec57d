/**
 * The read side of the ledger, which is the leader's in-memory record of every sidecar that has connected to it. The
 * feature `sidecar-stream` writes the ledger, and the enrolment controller and the fleet routes read it.
 */

import type { FailedCheck } from '../../api/sidecar-health.ts';
import type { Fault, Topic } from '../../api/sidecar-stream.ts';
import type { ObjectKey, Source } from '../../engine/types.ts';

/** The state of one sidecar for one topic of the stream, such as its settings or its quarantine. */
export interface TopicEntry {
  /** The version that the sidecar has reported to be in effect. */
  readonly inForce: string;
  /**
   * The version that the sidecar should have. It is updated within 200 ms of a change, even if the pod is not
   * connected. Undefined if nothing can be sent, for example because a layer cannot be read.
   */
  readonly wanted: string | undefined;
  /**
   * The state is `in-force` only if the sidecar has `wanted` and no other version can still take effect. Without
   * `wanted` it is `behind`.
   */
  readonly state: 'in-force' | 'behind' | 'waiting' | 'refused';
  /** When `state` or `wanted` last changed, in epoch milliseconds. */
  readonly sinceMs: number;
  /** The sidecar's error in the states `waiting` and `refused`, sanitised and truncated. */
  readonly fault?: Fault | undefined;
}

/** The entry stays after the stream is lost, until the pod is deleted or this process stops being the leader. */
export interface PodEntry {
  readonly release: string;
  readonly level: number;
  readonly isConnected: boolean;
  /** When the stream was opened or lost, in epoch milliseconds. */
  readonly sinceMs: number;
  /** Has an entry for each topic that the sidecar announced when it connected. */
  readonly topics: Readonly<Partial<Record<Topic, TopicEntry>>>;
  /**
   * The failed checks of the last health report. Undefined while the sidecar starts, and for releases that send no
   * report.
   */
  readonly failedChecks?: readonly FailedCheck[] | undefined;
}

export interface FollowingPod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** The AgentRuntime from which the documents for a pod were last computed. */
export interface FollowedRuntime extends ObjectKey {
  readonly generation?: number | undefined;
}

export interface ListedPod extends FollowingPod, PodEntry {
  readonly runtime: FollowedRuntime;
}

export interface LedgerReader {
  /** Returns undefined if the pod has not connected to this leader. */
  of(podUid: string): PodEntry | undefined;
  list(): readonly ListedPod[];
  /** Returns the `resourceVersion` of each ConfigMap that all `wanted` versions reflect, keyed by `NAMESPACE/NAME`. */
  madeFrom(): Readonly<Record<string, string>>;
  /**
   * Returns when the port for sidecars was opened, in epoch milliseconds, or undefined while it is closed. A controller
   * may start a moment before the port opens, and must not conclude that no pod is reachable. So until the first
   * attempt to open the port, this returns the time at which `source` was started.
   */
  openedMs(): number | undefined;
  /**
   * Returns a source of reconciles for one controller. It enqueues an AgentRuntime when all of its connected pods have
   * answered. It does so at once when one pod connects, loses its stream, reports a fault or changes its health.
   */
  source(): Source;
}
