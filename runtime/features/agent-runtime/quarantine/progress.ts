/** How far the pods of an agent are with its quarantine or release, and which of them are late. */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import { conditionOf } from '../../../api/conditions.ts';
import type { Pod } from '../../../api/kubernetes.ts';
import type { Quarantine } from '../../../workload/quarantine.ts';
import { sidecarWaits } from '../../../workload/sidecars/waits.ts';
import { closingState, type Evidence, openingState, type PodState } from './pods.ts';

export interface PodProgress {
  /** Empty for the pods that only the workload's status counts. */
  readonly name: string;
  readonly state: PodState;
  /** Its time to confirm is over. */
  readonly isLate: boolean;
}

export interface Progress {
  /** Undefined: the agent is being opened. */
  readonly reason: string | undefined;
  readonly pods: readonly PodProgress[];
  /** When the next pod becomes late. */
  readonly afterMs: number | undefined;
}

export interface QuarantineFacts {
  readonly runtime: AgentRuntime;
  readonly quarantine?: Quarantine;
  /** With terminating ones. */
  readonly existingPods?: readonly Pod[];
  /** Pods that only the workload's status counts. */
  readonly unseen: number;
}

/** Undefined for an agent that is open and has been, and while the list cannot be read. */
export type TrackProgress = (facts: QuarantineFacts) => Progress | undefined;

/** Remembers since when each pod has been waited for. `nowMs` is the ledger's clock. */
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
