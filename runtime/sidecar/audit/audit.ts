/**
 * The entry point of this folder. It records each decision of the sidecar twice: as an audit line on standard output,
 * and in the report of calls that is sent to the operator.
 */

import type { Activity } from '../../api/activity.ts';
import type { Health } from '../../process/health.ts';
import { type Decided, isQuiet } from '../decision.ts';
import type { CallEnd } from '../envoy/call-ends.ts';
import type { ProxySettings } from '../settings.ts';
import type { Traffic } from '../traffic.ts';
import { entryOf } from './line.ts';
import { createRecent } from './recent.ts';
import { createTally } from './report.ts';
import { createWriter, type WriterOptions } from './writer.ts';

export interface Reports {
  current(): Activity;
  /**
   * Calls `listener` when the report should be sent soon, as after a refusal, a failure or the end of a fault. Returns
   * the function that unsubscribes.
   */
  onNews(listener: () => void): () => void;
}

export interface AuditOptions extends Omit<WriterOptions, 'settings'> {
  /** Returns the settings that are in effect. */
  readonly settings: () => Pick<ProxySettings, 'audit' | 'agent' | 'pod' | 'probes'>;
  readonly health: Pick<Health, 'readyz'>;
  readonly traffic: Pick<Traffic, 'clockSkewMs'>;
}

export interface Audit {
  readonly record: (decided: Decided) => void;
  /** Call this once for every decided call, when the call has ended. */
  readonly ended: (decided: Decided, end: CallEnd) => void;
  readonly reports: Reports;
  /** Writes the summary lines that are still pending. */
  readonly stop: () => void;
}

export function createAudit(options: AuditOptions): Audit {
  const { clock, health } = options;
  const agent = `${options.settings().pod.namespace}/${options.settings().agent.name}`;
  const settings = () => options.settings().audit;
  const writer = createWriter({ ...options, settings });
  const tally = createTally(clock.now());
  const listeners = new Set<() => void>();
  const onNews = (): void => listeners.forEach((listener) => listener());
  const recent = createRecent({ clock, settings: options.settings, onNews });
  return {
    record: (decided) => {
      recent.decided(decided);
      if (isQuiet(decided.decision)) return;
      const entry = entryOf(decided, agent, clock.now());
      writer.add(entry);
      tally.add(entry);
      if (entry.decision === 'refuse') onNews();
    },
    ended: recent.ended,
    reports: {
      current: () => {
        const degraded = health.readyz().degraded.map(({ name, reason = name }) => reason);
        const totals = tally.report(settings(), { degraded, clockSkewMs: options.traffic.clockSkewMs() });
        return { ...totals, recent: recent.report() };
      },
      onNews: (listener) => {
        listeners.add(listener);
        return () => void listeners.delete(listener);
      },
    },
    stop: () => writer.stop(),
  };
}
