/**
 * Remembers when a workload lost its last pod, if its pods took settings over their streams. `following.ts` then waits
 * for their replacements instead of changing the template.
 */

import { createLru } from '../../../encoding/lru.ts';
import type { PodFacts } from '../observed.ts';

/**
 * Records the running pods of a workload. Returns when the last one disappeared, or undefined if there is nothing to
 * wait for.
 */
export type GonePods = (workloadUid: string, pods: readonly PodFacts[], nowMs: number) => number | undefined;

const capacity = 10_000;

export function createGonePods(): GonePods {
  const known = createLru<{ readonly goneMs?: number }>(capacity);
  return (uid, pods, nowMs) => {
    if (pods.some(({ follows }) => follows !== undefined)) known.set(uid, {});
    else if (pods.length > 0) known.delete(uid);
    else if (known.get(uid) !== undefined) known.set(uid, { goneMs: known.get(uid)?.goneMs ?? nowMs });
    return known.get(uid)?.goneMs;
  };
}
