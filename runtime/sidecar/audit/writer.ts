/**
 * Writes audit lines to standard output. A call that exceeds `audit.linesPerSecond`, or that comes while the output is
 * backed up, is counted in a summary line instead. Summary lines are written every ten seconds.
 */

import type { AuditDecision } from '../../api/activity.ts';
import type { AuditSection } from '../../config/schema/telemetry.ts';
import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import { type Output, roomFor } from '../../process/output.ts';
import { type AuditEntry, lineOf } from './line.ts';
import { createSums } from './sums.ts';

export interface WriterOptions {
  /** Returns the settings that are in effect. */
  readonly settings: () => AuditSection;
  readonly output: Output;
  readonly clock: Clock;
  readonly metrics: Metrics;
}

export interface Writer {
  add(entry: AuditEntry): void;
  /** Writes the summary lines that are still pending. */
  stop(): void;
}

const sumEveryMs = 10_000;

/**
 * Allowed and refused calls have separate rate limits and summaries, so that a flood of one kind does not hide the
 * other.
 */
export function createWriter({ settings, output, clock, metrics }: WriterOptions): Writer {
  const total = metrics.counter<'result'>({
    name: 'rossoctl_sidecar_audit_lines_total',
    help: 'Decisions that have an audit line of their own (written), or are counted in a line with others (summed).',
    labels: ['result'],
  });
  for (const result of ['written', 'summed']) total.inc({ result }, 0);
  const lane = () => ({ sinceMs: -Infinity, written: 0, sums: createSums() });
  const lanes = { refuse: lane(), allow: lane() };
  let cancel: (() => void) | undefined;

  const write = (entry: AuditEntry, maxBytes = roomFor.audit): boolean =>
    output.write(`${JSON.stringify(lineOf(entry, settings().user))}\n`, maxBytes);

  function isWithinRate(decision: AuditDecision): boolean {
    const own = lanes[decision];
    const nowMs = clock.monotonicMs();
    if (nowMs - own.sinceMs >= 1_000) Object.assign(own, { sinceMs: nowMs, written: 0 });
    own.written += 1;
    return own.written <= settings().linesPerSecond;
  }

  function writeSums(): void {
    for (const { sums } of Object.values(lanes)) sums.drain(write);
    cancel = lanes.refuse.sums.size + lanes.allow.sums.size > 0 ? clock.after(sumEveryMs, writeSums) : undefined;
  }

  return {
    add: (entry) => {
      const { lines } = settings();
      if (lines === 'none' || (lines === 'refused' && entry.decision === 'allow')) return;
      if (isWithinRate(entry.decision) && write(entry)) return total.inc({ result: 'written' });
      total.inc({ result: 'summed' });
      lanes[entry.decision].sums.add(entry);
      cancel ??= clock.after(sumEveryMs, writeSums);
    },
    stop: () => {
      cancel?.();
      for (const { sums } of Object.values(lanes)) sums.drain((entry) => write(entry, Infinity));
    },
  };
}
