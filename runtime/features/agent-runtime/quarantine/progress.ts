/** Tracks which pods of an agent have confirmed its quarantine or release, and which of them are late. */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import { conditionOf } from '../../../api/conditions.ts';
import type { Pod } from '../../../api/kubernetes.ts';
import type { Quarantine } from '../../../workload/quarantine.ts';
import { sidecarWaits } from '../../../workload/sidecars/waits.ts';
import { closingState, type Evidence, openingState, type QuarantinePodState } from './pods.ts';

export interface PodProgress {
  /** Empty for a pod from before the enrolment, which is known only from the count in the workload's status. */
  readonly name: string;
  readonly state: QuarantinePodState;
  /** The pod has not confirmed in time. */
  readonly isLate: boolean;
}

export interface QuarantineProgress {
  /** The reason of the quarantine. Undefined while the agent is being released. */
  readonly reason: string | undefined;
  readonly pods: readonly PodProgress[];
  /** The milliseconds until the next pod becomes late. */
  readonly afterMs: number | undefined;
}

export interface QuarantineFacts {
  readonly runtime: AgentRuntime;
  readonly quarantine?: Quarantine;
  /** The workload's pods, including terminating ones. */
  readonly existingPods?: readonly Pod[];
  /** The number of pods from before the enrolment. */
  readonly unseen: number;
}

/**
 * Returns undefined if the agent is neither quarantined nor being released, and while the quarantine list cannot be
 * read.
 */
export type TrackProgress = (facts: QuarantineFacts) => QuarantineProgress | undefined;

/** The tracker remembers when it began to wait for each pod. `nowMs` must be the same clock as the ledger's. */
export function createProgressTracker(given: Evidence['ledger'] | undefined, nowMs: () => number): TrackProgress {
  const ledger = given ?? { of: () => undefined, openedMs: () => undefined };
  const waits = new Map<string, ReadonlyMap<string, number>>();
  return ({ runtime, quarantine, unseen, existingPods = [] }) => {
    const { uid = '', deletionTimestamp } = runtime.metadata;
    const before = waits.get(uid);
    waits.delete(uid);
    const evidence = { ledger, previous: conditionOf(runtime.status, 'Quarantined') };
    const reason = quarantine?.kind === 'closed' ? quarantine.reason : undefined;
    const isOpening = quarantine?.kind === 'open' && evidence.previous !== undefined;
    if (deletionTimestamp !== undefined || (reason === undefined && !isOpening)) return undefined;

    const states = existingPods.map((pod) => ({
      id: `${pod.metadata.uid} ${reason}`,
      name: pod.metadata.name ?? '',
      state: reason === undefined ? openingState(pod, evidence) : closingState(pod, reason, evidence),
    }));
    const unnamed = { id: 'unseen', name: '', state: 'uncaptured' } as const;
    const all = [...states, ...Array.from({ length: isOpening ? 0 : unseen }, () => unnamed)];
    const atMs = nowMs();
    const awaited = all.filter(({ state }) => state !== 'confirmed' && state !== 'starting');
    const since = new Map(awaited.map(({ id }) => [id, before?.get(id) ?? atMs]));
    if (since.size > 0) waits.set(uid, since);

    const earliestMs = (ledger.openedMs() ?? -Infinity) + sidecarWaits.shortFailoverMs;
    const leftMs = (id: string) =>
      Math.max((since.get(id) ?? Infinity) + sidecarWaits.confirmQuarantineMs, earliestMs) - atMs;
    const soon = [...since.keys()].map(leftMs).filter((ms) => ms > 0);
    return {
      reason,
      pods: all.map(({ id, name, state }) => ({ name, state, isLate: leftMs(id) <= 0 })),
      afterMs: soon.length === 0 ? undefined : soon.reduce((a, b) => Math.min(a, b)),
    };
  };
}
