/** Limits how many workloads restart their pods at once. Slots are granted first come, first served. */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import { keyOf, keyText } from '../../../encoding/object-key.ts';
import type { ObjectKey, Reader, Source } from '../../../engine/types.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import { lookUpTarget } from '../../../workload/find.ts';
import { agentRuntimes } from '../../../workload/watches.ts';

/** The limits from the section `rollout` of the platform configuration. */
export interface RolloutLimits {
  readonly maxConcurrent: number;
  /** No new rollout starts; running ones continue. */
  readonly paused: boolean;
  /** A rollout that takes longer loses its slot. */
  readonly deadlineMs: number;
}

/** Whether a workload may restart its pods now. */
export type RolloutSlot =
  /** The workload neither holds nor wants a slot. */
  | { readonly kind: 'none' }
  /** The slot expires after `leftMs`. */
  | { readonly kind: 'held'; readonly leftMs: number }
  /** The workload is reconciled when it gets a slot, or after `retryMs`. */
  | { readonly kind: 'waiting'; readonly waitedMs: number; readonly retryMs: number; readonly isPaused: boolean };

/**
 * Keeps the rollout slots in memory, keyed by AgentRuntime. Calls are O(1), and times come from one monotonic clock. An
 * AgentRuntime frees its slot in its own reconcile. If it disappears instead, the first call after the slot's deadline
 * frees the slot.
 */
export interface Rollouts {
  /** Requests a slot, or returns the one already held. None is granted before `begin`. */
  request(key: ObjectKey, limits: RolloutLimits, atMs: number): RolloutSlot;
  /** Returns the slot that the key holds, without requesting one. */
  held(key: ObjectKey, atMs: number): RolloutSlot;
  /** Removes the key from the queue and passes its slot, if any, to the next in line. */
  settle(key: ObjectKey, atMs: number): void;
  /**
   * Starts granting slots. `running` lists the rollouts that a previous leader began, which count against the limit.
   */
  begin(running: readonly ObjectKey[], atMs: number, wake: (key: ObjectKey) => void): void;
  /** Stops granting and forgets everything. */
  end(): void;
  /** For the gauges `rossoctl_rollout_in_progress` and `rossoctl_rollout_waiting`. */
  readonly inProgress: number;
  readonly waiting: number;
}

interface Entry {
  readonly key: ObjectKey;
  readonly sinceMs: number;
}

/** Applies to slots granted before any limits are known. */
const defaultDeadlineMs = 600_000;

export function createRollouts(): Rollouts {
  /** The slots in the order in which they were granted. All last equally long, so the first one expires first. */
  const slots = new Map<string, Entry>();
  /** The waiting AgentRuntimes, in the order of their requests. */
  const queue = new Map<string, Entry>();
  let limits: RolloutLimits = { maxConcurrent: 0, paused: false, deadlineMs: defaultDeadlineMs };
  let wake: ((key: ObjectKey) => void) | undefined;

  /**
   * Grants free slots to waiting AgentRuntimes and wakes them. `asking` is not woken, because it gets its slot as a
   * return value.
   */
  function grant(atMs: number, asking?: string): void {
    dropOverdue(atMs);
    if (wake === undefined || limits.paused) return;
    for (const [id, { key }] of queue) {
      if (slots.size >= limits.maxConcurrent) return;
      queue.delete(id);
      slots.set(id, { key, sinceMs: atMs });
      if (id !== asking) wake(key);
    }
  }

  function held(id: string, atMs: number): RolloutSlot {
    dropOverdue(atMs);
    const slot = slots.get(id);
    return slot === undefined ? { kind: 'none' } : { kind: 'held', leftMs: slot.sinceMs + limits.deadlineMs - atMs };
  }

  function dropOverdue(atMs: number): void {
    for (const [id, { sinceMs }] of slots) {
      if (sinceMs + limits.deadlineMs > atMs) return;
      slots.delete(id);
    }
  }

  return {
    request: (key, asked, atMs) => {
      limits = asked;
      const id = keyText(key);
      dropOverdue(atMs);
      if (!slots.has(id) && !queue.has(id)) queue.set(id, { key, sinceMs: atMs });
      grant(atMs, id);
      const slot = held(id, atMs);
      if (slot.kind === 'held') return slot;
      const waitedMs = atMs - (queue.get(id)?.sinceMs ?? atMs);
      return { kind: 'waiting', waitedMs, retryMs: limits.deadlineMs, isPaused: limits.paused };
    },
    held: (key, atMs) => held(keyText(key), atMs),
    settle: (key, atMs) => {
      const id = keyText(key);
      const waited = queue.delete(id);
      if (slots.delete(id) || waited) grant(atMs);
    },
    begin: (running, atMs, wakeKey) => {
      wake = wakeKey;
      for (const key of running) slots.set(keyText(key), { key, sinceMs: atMs });
      for (const { key } of queue.values()) wakeKey(key);
    },
    end: () => {
      wake = undefined;
      slots.clear();
      queue.clear();
    },
    get inProgress() {
      return slots.size;
    },
    get waiting() {
      return queue.size;
    },
  };
}

/** Counts the rollouts under way when the controller starts, so that a new leader does not start as many again. */
export function rolloutSource(rollouts: Rollouts, monotonicMs: () => number): Source {
  return {
    name: 'rollouts',
    start: (wake, reader) => {
      const running = reader.list(agentRuntimes).filter((runtime) => isRolling(runtime, reader));
      rollouts.begin(running.map(keyOf), monotonicMs(), wake);
      return () => rollouts.end();
    },
  };
}

function isRolling(runtime: AgentRuntime, reader: Reader): boolean {
  const ref = runtime.spec?.targetRef;
  if (ref === undefined) return false;
  const target = lookUpTarget(reader, runtime.metadata.namespace ?? '', ref);
  if (!('found' in target)) return false;
  const { row, rollout } = target.found;
  return row.restartsPods && rollout === 'running' && enrolled(target.found).complete;
}
