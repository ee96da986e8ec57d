/**
 * Says whether the leader can reach a pod's sidecar. Propagation, rollout and quarantine all start from this answer, and
 * `waits.ts` says how long each of them waits for a pod that is not connected.
 */

import type { Topic } from '../../api/sidecar-stream.ts';
import type { PodEntry, TopicEntry } from './ledger-types.ts';

export type Connection =
  /** The sidecar has an open stream. `topic` is what it has reported about the topic in question. */
  | { readonly kind: 'connected'; readonly topic: TopicEntry }
  /** The stream ended at `sinceMs`. `topic` is what the sidecar had reported until then. */
  | { readonly kind: 'lost'; readonly topic: TopicEntry; readonly sinceMs: number }
  /** The pod was created under this leader and has not connected, so it still has the values that it was created with. */
  | { readonly kind: 'never-connected' }
  /**
   * The pod has not connected and is older than this leader, so an earlier leader may have sent it changes. Kubernetes rounds
   * creation times down to a second, so `isCertain` is false if the pod may really have been created just after the port opened.
   */
  | { readonly kind: 'predates-leader'; readonly portOpenedMs: number; readonly isCertain: boolean };

/** Times are epoch milliseconds. */
export interface ConnectionFacts {
  /** The pod's entry in the ledger, if it has one. */
  readonly entry: PodEntry | undefined;
  readonly createdMs: number;
  /** When this leader opened its port for sidecars. */
  readonly portOpenedMs: number;
}

const creationTimePrecisionMs = 1_000;

/** A sidecar that did not announce the topic is never sent it, so for that topic it counts as a pod that has not connected. */
export function connectionOf(name: Topic, { entry, createdMs, portOpenedMs }: ConnectionFacts): Connection {
  const topic = entry?.topics[name];
  if (entry !== undefined && topic !== undefined) {
    return entry.isConnected ? { kind: 'connected', topic } : { kind: 'lost', topic, sinceMs: entry.sinceMs };
  }
  return createdMs < portOpenedMs
    ? { kind: 'predates-leader', portOpenedMs, isCertain: createdMs + creationTimePrecisionMs <= portOpenedMs }
    : { kind: 'never-connected' };
}
