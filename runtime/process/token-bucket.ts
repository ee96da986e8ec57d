/**
 * A token bucket, for every rate limit that allows bursts. The bucket is a plain value and the functions are pure, so the caller supplies
 * the time and may change the rate between calls.
 */

export interface Rate {
  readonly perSecond: number;
  /** The capacity of the bucket. */
  readonly burst: number;
}

export interface Bucket {
  /** Negative if more tokens were taken than the bucket held. */
  readonly tokens: number;
  /** The monotonic time at which `tokens` was computed. */
  readonly atMs: number;
}

/** A bucket that is full at any rate. */
export const fullBucket: Bucket = { tokens: Number.POSITIVE_INFINITY, atMs: 0 };

export function tokensIn({ tokens, atMs }: Bucket, rate: Rate, nowMs: number): number {
  return Math.min(rate.burst, tokens + ((nowMs - atMs) * rate.perSecond) / 1000);
}

/** Returns the bucket after `count` tokens have been taken. It does not check that the bucket holds that many. */
export function takeTokens(bucket: Bucket, rate: Rate, nowMs: number, count = 1): Bucket {
  return { tokens: tokensIn(bucket, rate, nowMs) - count, atMs: nowMs };
}

/** Returns the whole milliseconds until the bucket holds one token, or 0 if it does now. */
export function msUntilToken(bucket: Bucket, rate: Rate, nowMs: number): number {
  return Math.max(0, Math.round(((1 - tokensIn(bucket, rate, nowMs)) * 1000) / rate.perSecond));
}
