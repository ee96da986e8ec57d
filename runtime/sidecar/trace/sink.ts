/** Takes finished spans: holds them to the limit of the settings, and gives them to the collector that the settings name. */

import { pause } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import { fullBucket, takeTokens, tokensIn } from '../../process/token-bucket.ts';
import type { ProxySettings } from '../settings.ts';
import { type Described, resourceOf } from './attributes.ts';
import { type Export, type ExportOptions, type SpanResult, spanResults, startExport } from './keeper.ts';
import type { Span } from './span.ts';

export interface SinkOptions extends Pick<ExportOptions, 'resolve' | 'timing' | 'clock' | 'log'> {
  /** Those in force. */
  readonly settings: () => Described & Pick<ProxySettings, 'trace'>;
  readonly metrics: Metrics;
}

export interface SpanSink {
  /** Whether that many spans may be made. If not, they are counted as lost. */
  admit(count: number): 'admitted' | 'over-limit' | 'paused';
  /** The settings name a collector, and its name has an address. False until the first look-up has ended. */
  hasCollector(): boolean;
  add(spans: readonly Span[]): void;
  /** Counts a span that could not be finished. */
  drop(): void;
  /** Sends what waits, for two seconds at most. */
  close(): Promise<void>;
}

const closingMs = 2_000;

export function createSpanSink(options: SinkOptions): SpanSink {
  const { settings, clock } = options;
  const count = spanCounter(options.metrics);
  let budget = fullBucket;
  let current: { readonly endpoint: string | undefined; readonly protocol: string; readonly to: Export } | undefined;

  /** Follows the settings. What waits for the collector before is still sent there. */
  function exportNow(): Export | undefined {
    const { endpoint, protocol } = settings().trace;
    if (current?.endpoint === endpoint && current?.protocol === protocol) return current.to;
    void current?.to.close();
    current = undefined;
    if (endpoint === undefined) return undefined;
    const to = startExport({ ...options, endpoint, protocol, resource: resourceOf(settings()), count });
    current = { endpoint, protocol, to };
    return to;
  }

  function isWithinLimit(spans: number): boolean {
    const { maxSpansPerSecond: perSecond } = settings().trace;
    // The bucket holds the spans of one second, and always enough for one call.
    const rate = { perSecond, burst: Math.max(perSecond, spans) };
    const nowMs = clock.monotonicMs();
    if (tokensIn(budget, rate, nowMs) < spans) return false;
    budget = takeTokens(budget, rate, nowMs, spans);
    return true;
  }

  return {
    admit: (spans) => {
      const pausedFor = exportNow()?.pausedFor();
      if (pausedFor === undefined && isWithinLimit(spans)) return 'admitted';
      count(pausedFor ?? 'dropped', spans);
      return pausedFor === undefined ? 'over-limit' : 'paused';
    },
    hasCollector: () => exportNow()?.isFound() === true,
    add: (spans) => {
      const to = exportNow();
      if (to === undefined) count('dropped', spans.length);
      else for (const span of spans) to.add(span);
    },
    drop: () => count('dropped', 1),
    close: async () => {
      const over = new AbortController();
      await Promise.race([current?.to.close(), pause(clock, closingMs, over.signal)]);
      over.abort();
    },
  };
}

function spanCounter(metrics: Metrics): (result: SpanResult, spans: number) => void {
  const total = metrics.counter<'result'>({
    name: 'rossoctl_sidecar_spans_total',
    help: "Sampled spans: exported, dropped (limit or queue), failed (the collector did not take them), no-collector (the collector's name has no address).",
    labels: ['result'],
  });
  for (const result of spanResults) total.inc({ result }, 0);
  return (result, spans) => total.inc({ result }, spans);
}
