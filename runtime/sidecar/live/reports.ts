/**
 * Sends the sidecar's report of calls to the operator over the stream: every 30 seconds if it has changed, and sooner
 * after a refusal or failure. `../audit/` builds the report.
 */

import type { Clock } from '../../process/clock.ts';
import { fullBucket, msUntilToken, type Rate, takeTokens } from '../../process/token-bucket.ts';
import type { Reports } from '../audit/audit.ts';

const intervalMs = 30_000;
/**
 * A fault can also end without a call, through new settings or by age. The report is therefore checked more often while
 * it contains one.
 */
const intervalWhileFailingMs = 5_000;
/** A refusal or failure is reported early, but at least this long after the previous report. */
const minIntervalMs = 1_000;
/** During a flood of refusals, a report is sent every five seconds. */
const earlyRate: Rate = { perSecond: 1 / 5, burst: 5 };

/** Sends a report now, and then whenever it has changed. Returns the function to call when the stream ends. */
export function sendReports(reports: Reports, clock: Clock, send: (line: string) => void): () => void {
  let sent = '';
  let sentMs = 0;
  let bucket = fullBucket;
  let isEarlyReportScheduled = false;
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
    isEarlyReportScheduled = false;
    const isFailing = current.recent?.some(({ fault }) => fault?.isCurrent) === true;
    cancel = clock.after(isFailing ? intervalWhileFailingMs : intervalMs, report);
  }

  const unsubscribe = reports.onNews(() => {
    if (isEarlyReportScheduled) return;
    isEarlyReportScheduled = true;
    cancel();
    const nowMs = clock.monotonicMs();
    cancel = clock.after(Math.max(sentMs + minIntervalMs - nowMs, msUntilToken(bucket, earlyRate, nowMs)), report);
  });
  report();
  return () => {
    unsubscribe();
    cancel();
  };
}
