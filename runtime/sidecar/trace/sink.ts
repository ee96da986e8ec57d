/**
 * Receives finished spans from the tracer. It enforces `trace.maxSpansPerSecond` and passes the spans to the exporter
 * for the collector in the current settings.
 */

import { pause } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import { fullBucket, takeTokens, tokensIn } from '../../process/token-bucket.ts';
import type { ProxySettings } from '../settings.ts';
import { type Described, resourceOf } from './attributes.ts';
import { type Exporter, type ExporterOptions, type SpanResult, spanResults, startExporter } from './exporter.ts';
import type { Span } from './span.ts';

export interface SinkOptions extends Pick<ExporterOptions, 'resolve' | 'timing' | 'clock' | 'log'> {
  /** Returns the settings that are in effect. */
  readonly settings: () => Described & Pick<ProxySettings, 'trace'>;
  readonly metrics: Metrics;
}

export interface SpanSink {
  /** Asks for permission to record `count` spans. If it is not given, the spans are counted as lost. */
  admit(count: number): 'admitted' | 'over-limit' | 'paused';
  /**
   * Returns whether the settings name a collector whose host resolves. It is false until the first lookup has finished.
   */
  hasCollector(): boolean;
  add(spans: readonly Span[]): void;
  /** Counts a span that could not be finished. */
  drop(): void;
  /** Sends the queued spans, and waits at most two seconds for that. */
  close(): Promise<void>;
}

const closingMs = 2_000;

export function createSpanSink(options: SinkOptions): SpanSink {
  const { settings, clock } = options;
  const count = spanCounter(options.metrics);
  let budget = fullBucket;
  let current:
    | { readonly endpoint: string | undefined; readonly protocol: string; readonly exporter: Exporter }
    | undefined;

  /**
   * Returns the exporter for the current settings. If the collector has changed, the queued spans are still sent to the
   * previous one.
   */
  function currentExporter(): Exporter | undefined {
    const { endpoint, protocol } = settings().trace;
    if (current?.endpoint === endpoint && current?.protocol === protocol) return current.exporter;
    void current?.exporter.close();
    current = undefined;
    if (endpoint === undefined) return undefined;
    const exporter = startExporter({ ...options, endpoint, protocol, resource: resourceOf(settings()), count });
    current = { endpoint, protocol, exporter };
    return exporter;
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
      const pausedFor = currentExporter()?.pausedFor();
      if (pausedFor === undefined && isWithinLimit(spans)) return 'admitted';
      count(pausedFor ?? 'dropped', spans);
      return pausedFor === undefined ? 'over-limit' : 'paused';
    },
    hasCollector: () => currentExporter()?.isFound() === true,
    add: (spans) => {
      const exporter = currentExporter();
      if (exporter === undefined) count('dropped', spans.length);
      else for (const span of spans) exporter.add(span);
    },
    drop: () => count('dropped', 1),
    close: async () => {
      const over = new AbortController();
      await Promise.race([current?.exporter.close(), pause(clock, closingMs, over.signal)]);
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
