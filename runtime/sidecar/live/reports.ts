/** When the sidecar sends its report to the operator. */

import type { Clock } from '../../process/clock.ts';
import type { Reports } from '../audit/audit.ts';

const everyMs = 30_000;
/** A fault also ends without a call, by new settings or by its age, so the report is checked more often while it has one. */
const whileFailingMs = 5_000;
/** News is reported at once, but at least a second after the last report, and in a flood every five seconds. */
const early = { apartMs: 1_000, burst: 5, refillMs: 5_000 };

/** Sends one now, and then whenever it has changed. Returns how to stop, for the end of the stream. */
export function sendReports(reports: Reports, clock: Clock, send: (line: string) => void): () => void {
  let sent = '';
  let sentMs = 0;
  /** When the whole burst is available again. */
  let refilledMs = 0;
  let isHurried = false;
  let cancel = (): void => {};

  function report(): void {
    const current = reports.current();
    const line = `${JSON.stringify({ topic: 'activity', report: current })}\n`;
    if (line !== sent) {
      send(line);
      sent = line;
      sentMs = clock.monotonicMs();
      refilledMs = Math.max(refilledMs, sentMs) + early.refillMs;
    }
    isHurried = false;
    const isFailing = current.recent?.some(({ fault }) => fault?.isCurrent) === true;
    cancel = clock.after(isFailing ? whileFailingMs : everyMs, report);
  }

  const unlisten = reports.onNews(() => {
    if (isHurried) return;
    isHurried = true;
    cancel();
    const atMs = Math.max(sentMs + early.apartMs, refilledMs - (early.burst - 1) * early.refillMs);
    cancel = clock.after(atMs - clock.monotonicMs(), report);
  });
  report();
  return () => {
    unlisten();
    cancel();
  };
}
