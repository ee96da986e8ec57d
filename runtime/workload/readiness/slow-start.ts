/** Gives a new pod more time to start while the pods that it replaces still serve. */

import type { PodTrouble } from './pod-trouble.ts';

export interface StartingPod {
  /** RFC 3339. */
  readonly createdAt: string;
  /** The revision of the template that the pod was created from. */
  readonly revision?: string | undefined;
  /** When the pod became ready. Absent while it is not ready. */
  readonly readyMs?: number | undefined;
  readonly troubles: readonly PodTrouble[];
}

/**
 * The time allowed for a start that no startup probe limits. It equals the default progress deadline of a Deployment.
 */
const rolloutMs = 600_000;

/**
 * Returns the troubles of `pod`. If a pod of an older revision among `all` is ready, a slow start is reported later.
 */
export function withTimeToStart(pod: StartingPod, all: readonly StartingPod[]): readonly PodTrouble[] {
  if (!pod.troubles.some(({ starting }) => starting !== undefined)) return pod.troubles;
  const isServed = all.some(
    ({ readyMs, revision, createdAt }) =>
      readyMs !== undefined && revision !== pod.revision && createdAt < pod.createdAt,
  );
  if (!isServed) return pod.troubles;
  const limitMs = (Date.parse(pod.createdAt) || 0) + rolloutMs;
  return pod.troubles.map((trouble) => {
    if (trouble.starting === undefined) return trouble;
    // When a startup probe gives up, the kubelet restarts the container, and the start no longer counts as the first.
    return { ...trouble, fromMs: trouble.starting === 'startup-probe' ? Infinity : Math.max(trouble.fromMs, limitMs) };
  });
}
