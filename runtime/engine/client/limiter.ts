/** A token bucket that limits the request rate and allows bursts. */

import type { Clock } from '../../process/clock.ts';
import { fullBucket, msUntilToken, type Rate, takeTokens, tokensIn } from '../../process/token-bucket.ts';

export interface Limiter {
  /**
   * Takes one token and returns how many milliseconds the caller must wait before acting. Callers are served in order.
   */
  reserve(): number;
  /** Takes one token if there is one now. */
  tryTake(): boolean;
}

/** The bucket starts full. */
export function createLimiter(rate: Rate, clock: Clock): Limiter {
  let bucket = fullBucket;
  return {
    reserve: () => {
      const nowMs = clock.monotonicMs();
      const waitMs = msUntilToken(bucket, rate, nowMs);
      bucket = takeTokens(bucket, rate, nowMs);
      return waitMs;
    },
    tryTake: () => {
      const nowMs = clock.monotonicMs();
      if (tokensIn(bucket, rate, nowMs) < 1) return false;
      bucket = takeTokens(bucket, rate, nowMs);
      return true;
    },
  };
}

/** A limiter for requests that must never wait behind others, such as those of leader election. */
export const unlimited: Limiter = { reserve: () => 0, tryTake: () => true };
