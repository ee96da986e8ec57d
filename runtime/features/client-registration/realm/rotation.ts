/** Decides the next step of a client secret's rotation. Pods get the new secret beside the old one before the provider does. */

import type { EnsuredClient } from '../provider.ts';

/** The kubelet refreshes a mounted Secret within its sync period and its cache's delay, by default a minute or two. */
export const deliveryMs = 180_000;
/** Between scheduled rotations in one realm. */
export const spreadMs = 5_000;
const betweenRequestsMs = 3_600_000;
const dayMs = 86_400_000;

export interface RotationFacts {
  readonly secret: NonNullable<EnsuredClient['secret']>;
  /** See `DesiredClient.rotationRequest`. */
  readonly request: string;
  readonly secretDays: number;
  readonly nowMs: number;
  /** Who made the Secret, if not the operator. */
  readonly maker: string | undefined;
  /** The running pods that would not try a second secret. */
  readonly unfitPods: () => readonly string[];
}

export type RotationNeed =
  | { readonly kind: 'none' }
  | { readonly kind: 'requested' | 'scheduled' }
  /** Without `retryMs` the next resync looks again. */
  | { readonly kind: 'held'; readonly note: string; readonly retryMs?: number };

export function rotationNeed({ secret, request, secretDays, nowMs, maker, unfitPods }: RotationFacts): RotationNeed {
  const ageMs = nowMs - secret.sinceMs;
  const isRequested = request !== '' && request !== secret.request;
  if (!isRequested && (secretDays === 0 || ageMs < secretDays * dayMs)) return { kind: 'none' };
  if (isRequested && secret.request !== '' && ageMs < betweenRequestsMs) {
    const note = 'The rotation of its secret waits until an hour has passed since the last.';
    return { kind: 'held', note, retryMs: betweenRequestsMs - ageMs };
  }
  if (!isRequested && maker !== undefined) {
    const note = `Its secret is not rotated, because ${maker} made the Secret and could put the old value back. The annotation rossoctl.io/rotate-client-secret hands the Secret to the operator.`;
    return { kind: 'held', note };
  }
  const [pod] = unfitPods();
  if (pod === undefined) return { kind: isRequested ? 'requested' : 'scheduled' };
  const note = `The rotation of its secret waits for pod ${pod}, whose sidecar has not reported that it can switch secrets. It goes on once the pod has the sidecar of this release; rossoctl status says whether new pods can start now.`;
  return { kind: 'held', note, ...(isRequested ? { retryMs: 30_000 } : {}) };
}
