/**
 * Sends the sidecar's health checks to the operator over the stream whenever the failing checks change, at a limited
 * rate.
 */

import { type FailedCheck, healthTopic, readFailedChecks } from '../../api/sidecar-health.ts';
import type { Clock } from '../../process/clock.ts';
import type { HealthReport } from '../../process/health.ts';
import { fullBucket, type Rate, takeTokens, tokensIn } from '../../process/token-bucket.ts';

/**
 * Starts reporting on one stream: the current state first, and then each change. Returns the function that stops it.
 */
export type SendHealth = (send: (line: string) => void) => () => void;

/** Checks do not announce their changes, so they are polled. Reading them takes only microseconds. */
const pollIntervalMs = 500;
/**
 * The identity, keys and credentials normally arrive within seconds of the start. Their absence is not reported during
 * this time.
 */
const startingMs = 15_000;
/** Each report causes a reconcile, so a check that flaps is reported only every five seconds. */
const rate: Rate = { perSecond: 1 / 5, burst: 5 };
/** If the same checks keep failing and only their messages change, reports are at least this far apart. */
const rewordedMs = 30_000;

/** Call this once, when the sidecar starts, because the grace period for starting begins with the call. */
export function createHealthSender(read: () => HealthReport, clock: Clock): SendHealth {
  const isStarting = watchStart(readFailedChecks(read()) ?? [], clock);
  return (send) => {
    let sent: { readonly names: string; readonly text: string } | undefined;
    let bucket = fullBucket;
    let rewordedAtMs = -Infinity;
    let cancel = (): void => {};

    function poll(): void {
      cancel = clock.after(pollIntervalMs, poll);
      const [health, nowMs] = [read(), clock.monotonicMs()];
      const failed = readFailedChecks(health) ?? [];
      const text = JSON.stringify(failed);
      if (isStarting(failed) || text === sent?.text) return;
      const names = failed.map(({ check, isBlocking }) => `${check} ${isBlocking}`).join();
      const isReworded = names === sent?.names;
      if (isReworded && nowMs < rewordedAtMs + rewordedMs) return;
      if (tokensIn(bucket, rate, nowMs) < 1) return;
      send(`${JSON.stringify({ topic: healthTopic, health })}\n`);
      sent = { names, text };
      bucket = takeTokens(bucket, rate, nowMs);
      rewordedAtMs = isReworded ? nowMs : -Infinity;
    }

    poll();
    return () => cancel();
  };
}

/**
 * Returns a function that tells whether the sidecar is still starting. The start is over when no check fails, when a
 * check fails that did not fail at first, or after `startingMs`.
 */
function watchStart(first: readonly FailedCheck[], clock: Clock): (failed: readonly FailedCheck[]) => boolean {
  const untilMs = clock.monotonicMs() + startingMs;
  const awaited = new Set(first.map(({ check }) => check));
  let isStarting = true;
  return (failed) =>
    (isStarting &&=
      clock.monotonicMs() < untilMs && failed.length > 0 && failed.every(({ check }) => awaited.has(check)));
}
