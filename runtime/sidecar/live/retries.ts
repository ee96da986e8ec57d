/** How long a sidecar waits before it connects to the operator again. */

import { delayMs } from '../../process/back-off.ts';

/** How an attempt or a stream ended. */
export interface Ending {
  /** `unreached`: no replica listens there. `unknown`: the operator does not know the pod, perhaps not yet. */
  readonly kind: 'unreached' | 'unknown' | 'failed';
  readonly why: string;
  /** The server proved that it is the operator. */
  readonly isVerified?: boolean;
  /** How long the stream had been open. */
  readonly lastedMs?: number;
}

/** A new pod reaches the operator's cache within moments. */
const quick = { tries: 8, withinMs: 250 };
/** A stream that lasted this long was a success. */
const steadyMs = 10_000;
/** Longer than any failover. After it an absent operator is asked less often. */
const eagerMs = 120_000;

/** Every delay is random, so that the pods of a lost holder do not return at one moment. */
export function createRetries(monotonicMs: () => number, random: () => number) {
  let failures = 0;
  let quickTries = 0;
  let sinceMs = monotonicMs();
  return {
    delayMs: ({ kind, lastedMs = 0 }: Ending): number => {
      if (lastedMs >= steadyMs) [failures, quickTries, sinceMs] = [0, 0, monotonicMs()];
      if (kind === 'unknown' && quickTries < quick.tries) {
        quickTries += 1;
        return quick.withinMs * random();
      }
      failures += 1;
      const capMs = monotonicMs() - sinceMs < eagerMs ? 4_000 : 30_000;
      return delayMs({ baseMs: 1_000, capMs, jitter: 1 }, failures - 1, random);
    },
  };
}
