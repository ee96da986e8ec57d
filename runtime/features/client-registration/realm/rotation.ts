/**
 * Decides the next step in the rotation of a client secret, which `sync-client.ts` then carries out. So that no call fails, the next
 * secret is first staged beside the current one in the workload's Secret. The provider switches to it once every pod can have read it.
 */

import type { EnsuredClient } from '../provider.ts';

/** How long a secret stays staged. With its default settings, the kubelet refreshes a mounted Secret within two minutes. */
export const deliveryMs = 180_000;
/** The scheduled rotations of one realm start at least this far apart. */
export const slotSpacingMs = 5_000;
const betweenRequestsMs = 3_600_000;
const dayMs = 86_400_000;

export const stagedNote = 'Its secret is being rotated, which takes three minutes.';

/** The times are monotonic. The state is kept only in memory, so a new leader starts a rotation again. */
export type RotationState =
  | { readonly phase: 'idle' }
  /** The rotation may start at `slotMs`. */
  | { readonly phase: 'waiting'; readonly slotMs: number }
  /** The Secret holds both `current` and `next`. The provider switches to `next` at `switchAtMs`. */
  | { readonly phase: 'staged'; readonly current: string; readonly next: string; readonly switchAtMs: number };

export interface RotationFacts {
  /** The secret that the provider has now. */
  readonly secret: NonNullable<EnsuredClient['secret']>;
  /** See `DesiredClient.rotationRequest`. */
  readonly request: string;
  readonly secretDays: number;
  /** The wall-clock time, in epoch milliseconds. */
  readonly nowMs: number;
  readonly monotonicMs: number;
  /** The field manager that created the workload's Secret, if the operator did not. */
  readonly maker: string | undefined;
  /** Returns the running pods whose sidecar would not try a second secret. */
  readonly unfitPods: () => readonly string[];
}

/** `note` goes into the condition. `afterMs` is the delay before the next step; without it, the next resync takes that step. */
export type RotationStep =
  /** No rotation is due, or `note` says what holds it back. A rotation in progress ends. */
  | { readonly kind: 'stop'; readonly note?: string; readonly afterMs?: number }
  | { readonly kind: 'reserve-slot' }
  | { readonly kind: 'wait'; readonly note?: string; readonly afterMs: number }
  /** Generate the next secret and add it to the workload's Secret. */
  | { readonly kind: 'stage' }
  /** Give `next` to the provider, and remove the old secret from the workload's Secret. */
  | { readonly kind: 'switch'; readonly next: string };

export function nextStep(state: RotationState, facts: RotationFacts): RotationStep {
  const { secret, request, monotonicMs } = facts;
  const isRequested = request !== '' && request !== secret.request;
  const stop = reasonToStop(facts, isRequested);
  if (stop !== undefined) return stop;
  if (state.phase === 'staged') {
    const afterMs = state.switchAtMs - monotonicMs;
    return afterMs > 0 ? { kind: 'wait', note: stagedNote, afterMs } : { kind: 'switch', next: state.next };
  }
  // A rotation that a person has requested needs no slot.
  if (isRequested) return { kind: 'stage' };
  if (state.phase === 'idle') return { kind: 'reserve-slot' };
  return monotonicMs < state.slotMs ? { kind: 'wait', afterMs: state.slotMs - monotonicMs } : { kind: 'stage' };
}

function reasonToStop(facts: RotationFacts, isRequested: boolean): RotationStep | undefined {
  const { secret, secretDays, nowMs, maker } = facts;
  const ageMs = nowMs - secret.sinceMs;
  if (!isRequested && (secretDays === 0 || ageMs < secretDays * dayMs)) return { kind: 'stop' };
  if (isRequested && secret.request !== '' && ageMs < betweenRequestsMs) {
    const note = 'The rotation of its secret waits until an hour has passed since the last rotation.';
    return { kind: 'stop', note, afterMs: betweenRequestsMs - ageMs };
  }
  if (!isRequested && maker !== undefined) {
    const note = `Its secret is not rotated, because ${maker} made the Secret and could put the old value back. To let the operator take over the Secret, set the annotation rossoctl.io/rotate-client-secret.`;
    return { kind: 'stop', note };
  }
  const [pod] = facts.unfitPods();
  if (pod === undefined) return undefined;
  const note = `The rotation of its secret waits for pod ${pod}, whose sidecar has not reported that it can switch secrets. The rotation continues once the pod has the sidecar of this release. Run rossoctl status to see whether new pods can start now.`;
  return { kind: 'stop', note, ...(isRequested ? { afterMs: 30_000 } : {}) };
}
