/**
 * Detects that another tool, such as a GitOps controller, keeps reverting the operator's labels and hash on a workload.
 * The operator then backs off, because each revert and each new write restarts the pods.
 */

import { createLru } from '../../encoding/lru.ts';
import type { ManagedFields } from '../../engine/types.ts';
import { lastManager } from '../../workload/field-managers.ts';

const limits = {
  /** This many reverts within `windowMs` make a conflict. */
  count: 3,
  /** A conflict also ends after this long without a revert. */
  windowMs: 120_000,
  /** The first pause. Each further revert doubles it, up to `maxPauseMs`. */
  pauseMs: 10_000,
  maxPauseMs: 300_000,
} as const;

export interface WorkloadObservation {
  readonly uid: string;
  /** Identifies the fields that the operator wants on the workload. */
  readonly wanted: string;
  /** Tells a revert from a stale read of the object as it was before the operator's write. */
  readonly resourceVersion: string;
  /** Whether the workload has the wanted fields. */
  readonly carries: boolean;
}

/** `forMs` is how long the state lasts if nothing else happens. */
export type ConflictState =
  | { readonly kind: 'none' }
  /**
   * The operator must not write for `forMs`. `isNew` means that the revert was just detected, so the caller should look
   * up its field manager.
   */
  | { readonly kind: 'paused'; readonly forMs: number; readonly isNew: boolean; readonly manager: string }
  /** The operator writes the fields again and watches whether they stay. */
  | { readonly kind: 'probation'; readonly forMs: number; readonly manager: string };

/**
 * Keeps a bounded history for each workload in memory, so a restart clears it. All times come from one monotonic clock.
 */
export interface FieldConflicts {
  /** Call this only if the workload has the wanted fields or the operator is about to apply them. */
  record(observation: WorkloadObservation, atMs: number): ConflictState;
  /** Records the field manager that reverted the fields. */
  setManager(uid: string, manager: string): void;
  forget(uid: string): void;
}

interface History {
  readonly wanted: string;
  /** The `resourceVersion` that the workload had when the operator last applied its fields. */
  readonly version: string;
  readonly appliedAtMs: number;
  /** Times of the reverts within the window, ascending; at most `count`. */
  readonly timesMs: readonly number[];
  /** The number of pauses so far; 0 means no conflict. */
  readonly level: number;
  readonly pausedUntilMs: number;
  readonly manager: string;
}

const capacity = 10_000;

export function createFieldConflicts(): FieldConflicts {
  const histories = createLru<History>(capacity);

  /** The workload has our fields. A conflict ends once they have stayed for a whole window. */
  function whileIntact(uid: string, known: History | undefined, atMs: number): ConflictState {
    if (known === undefined || known.level === 0) return { kind: 'none' };
    const leftMs = known.appliedAtMs + limits.windowMs - atMs;
    if (leftMs > 0) return { kind: 'probation', forMs: leftMs, manager: known.manager };
    histories.delete(uid);
    return { kind: 'none' };
  }

  return {
    record: (observation, atMs) => {
      const before = histories.get(observation.uid);
      const known = before?.wanted === observation.wanted ? before : undefined;
      if (observation.carries) return whileIntact(observation.uid, known, atMs);
      const { next, state } = whileMissing(observation, known, atMs);
      histories.set(observation.uid, next);
      return state;
    },
    setManager: (uid, manager) => {
      const history = histories.get(uid);
      if (history !== undefined) histories.set(uid, { ...history, manager });
    },
    forget: (uid) => histories.delete(uid),
  };
}

/** The workload lacks our fields. That counts as a revert if we had applied them and the object has changed since. */
function whileMissing(
  observation: WorkloadObservation,
  known: History | undefined,
  atMs: number,
): { readonly next: History; readonly state: ConflictState } {
  if (known === undefined) {
    const { wanted, resourceVersion: version } = observation;
    const next = { wanted, version, appliedAtMs: atMs, timesMs: [], level: 0, pausedUntilMs: 0, manager: '' };
    return { next, state: { kind: 'none' } };
  }
  const isApplied = known.appliedAtMs >= known.pausedUntilMs;
  const isNew = isApplied && observation.resourceVersion !== known.version;
  const history = isNew ? withRevert(known, atMs) : known;
  const version = observation.resourceVersion;
  if (atMs < history.pausedUntilMs) {
    const { manager } = history;
    const state: ConflictState = { kind: 'paused', forMs: history.pausedUntilMs - atMs, isNew, manager };
    return { next: { ...history, version }, state };
  }
  const next = { ...history, version, appliedAtMs: atMs };
  const { level, manager } = history;
  return { next, state: level === 0 ? { kind: 'none' } : { kind: 'probation', forMs: limits.windowMs, manager } };
}

function withRevert(history: History, atMs: number): History {
  const timesMs = [...history.timesMs, atMs].filter((at) => atMs - at < limits.windowMs).slice(-limits.count);
  const isConflict = history.level > 0 || timesMs.length >= limits.count;
  if (!isConflict) return { ...history, timesMs };
  const pauseMs = Math.min(limits.pauseMs * 2 ** history.level, limits.maxPauseMs);
  return { ...history, timesMs, level: history.level + 1, pausedUntilMs: atMs + pauseMs };
}

const kubernetes: readonly string[] = ['kube-controller-manager', 'kube-scheduler', 'kubelet'];

/**
 * Returns the last field manager that is neither the operator nor Kubernetes. There may be none, because the API server
 * does not record a manager that only removes fields.
 */
export function lastOtherManager(entries: readonly ManagedFields[], ours: string): string | undefined {
  return lastManager(entries.filter(({ manager = '' }) => !['', ours, ...kubernetes].includes(manager)));
}
