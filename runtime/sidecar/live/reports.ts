/** When the sidecar sends its report to the operator. */

import type { Clock } from '../../process/clock.ts';
import { fullBucket, msUntilToken, type Rate, takeTokens } from '../../process/token-bucket.ts';
import type { Reports } from '../audit/audit.ts';

const everyMs = 30_000;
/** A fault also ends without a call, by new settings or by its age, so the report is checked more often while it has one. */
const whileFailingMs = 5_000;
/** A refusal or failure is reported early, but at least this long after the previous report. */
const minIntervalMs = 1_000;
/** During a flood of refusals, a report is sent every five seconds. */
const earlyRate: Rate = { perSecond: 1 / 5, burst: 5 };

/** Sends one now, and then whenever it has changed. Returns how to stop, for the end of the stream. */
export function sendReports(reports: Reports, clock: Clock, send: (line: string) => void): () => void {
  let sent = '';
  let sentMs = 0;
  let bucket = fullBucket;
  let isHurried = false;
  let cancel = (): void => {};

  function report(): void {
    const current = reports.current();
    const line = `${JSON.stringify({ topic: 'activity', report: current })}\n`;
    if (line !== sent) {
      send(line);
      sent = line;
      sentMs = clock.monotonicMs();
      bucket = takeTokens(bucket, earlyRate, sentMs);
    }
    isHurried = false;
    const isFailing = current.recent?.some(({ fault }) => fault?.isCurrent) === true;
    cancel = clock.after(isFailing ? whileFailingMs : everyMs, report);
  }

  const unlisten = reports.onNews(() => {
    if (isHurried) return;
    isHurried = true;
    cancel();
    const nowMs = clock.monotonicMs();
    cancel = clock.after(Math.max(sentMs + minIntervalMs - nowMs, msUntilToken(bucket, earlyRate, nowMs)), report);
  });
  report();
  return () => {
    unlisten();
    cancel();
  };
}
