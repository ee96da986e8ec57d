/**
 * Computes how long a sidecar waits before it connects to the operator again, depending on how the last attempt ended.
 */

import { delayMs } from '../../process/back-off.ts';

/** How a connection attempt or an established stream ended. */
export interface Ending {
  /**
   * `unreached` means that no replica listens at the address. `unknown` means that the operator does not know the pod,
   * perhaps not yet. `failed` covers everything else.
   */
  readonly kind: 'unreached' | 'unknown' | 'failed';
  readonly why: string;
  /** The server's certificate proved that it is the operator. */
  readonly isVerified?: boolean;
  /** How long the stream had been open. */
  readonly lastedMs?: number;
}

/** A new pod appears in the operator's cache within moments, so the first `unknown` endings are retried quickly. */
const quick = { tries: 8, withinMs: 250 };
/** A stream that lasted this long counts as a success and resets the back-off. */
const steadyMs = 10_000;
/**
 * For this long, which is longer than any failover, retries are at most 4 seconds apart. After that they are at most 30
 * seconds apart.
 */
const eagerMs = 120_000;

/** Every delay is random, so that the pods of a lost leader do not all reconnect at the same moment. */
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
