/**
 * Sends spans to a collector in batches, by OTLP over gRPC or HTTP. This is the only file that uses OpenTelemetry's
 * SDK, and `exporter.ts` loads it only when there is a span to send.
 */

import { DiagLogLevel, diag, type HrTime, SpanKind, SpanStatusCode, TraceFlags } from '@opentelemetry/api';
import { ExportResultCode } from '@opentelemetry/core';
import { type Resource, resourceFromAttributes } from '@opentelemetry/resources';
import { BatchSpanProcessor, type ReadableSpan, type SpanExporter } from '@opentelemetry/sdk-trace';
import { member } from '../../encoding/json.ts';
import { type Attributes, schemaUrl } from './attributes.ts';
import type { Span } from './span.ts';
import type { SpanContext } from './traceparent.ts';

export interface ClientOptions {
  /** The collector's http or https URL. */
  readonly endpoint: string;
  readonly protocol: 'grpc' | 'http';
  readonly resource: Attributes;
  readonly maxWaiting: number;
  /** By default a batch is sent every 2 seconds, with the SDK's timeout of 10 seconds. */
  readonly timing?: { readonly everyMs: number; readonly withinMs: number };
  /** Called with the result of each batch. Every span that was added is counted exactly once. */
  readonly onExported: (spans: number, error: Error | undefined, partial?: PartialSuccess) => void;
}

/** OTLP's partial success response. A message without any rejected spans is a warning. */
export interface PartialSuccess {
  readonly rejected: number;
  readonly message: string;
}

export interface Client {
  add(span: Span): void;
  /** Sends the queued spans and closes the client. Never rejects. */
  close(): Promise<void>;
  /** Closes the client and reports the queued spans as failed without sending them. */
  abandon(): void;
}

/**
 * Encoding a batch blocks the event loop, and with it every call. The SDK's default of 512 spans would block it for
 * milliseconds.
 */
const batchSize = 64;

/** The SDK reports a partial success only to its diagnostic log, immediately before it calls back with the export's result. */
let lastPartial: PartialSuccess | undefined;

function notePartialSuccess(text: string, json?: unknown): void {
  if (!text.includes('Partial Success') || typeof json !== 'string') return;
  const answer: unknown = JSON.parse(json);
  const [rejected, message] = [member(answer, 'rejectedSpans'), member(answer, 'errorMessage')];
  lastPartial = { rejected: Number(rejected ?? 0), message: typeof message === 'string' ? message : '' };
}

const ignore = (): undefined => undefined;

diag.setLogger(
  { warn: notePartialSuccess, error: ignore, info: ignore, debug: ignore, verbose: ignore },
  DiagLogLevel.WARN,
);

export async function openClient(options: ClientOptions): Promise<Client> {
  const { onExported, timing } = options;
  const otlp = await exporterOf(options);
  const resource = resourceFromAttributes(options.resource);
  let isAbandoned = false;
  const exporter: SpanExporter = {
    export: (spans, done) => {
      const report: typeof done = (result) => {
        const isAccepted = result.code === ExportResultCode.SUCCESS;
        const partial = lastPartial;
        lastPartial = undefined;
        onExported(spans.length, isAccepted ? undefined : (result.error ?? new Error('the export failed')), partial);
        done(result);
      };
      if (isAbandoned) report({ code: ExportResultCode.FAILED });
      else otlp.export(spans, report);
    },
    shutdown: () => Promise.resolve(),
  };
  const batches = new BatchSpanProcessor({
    exporter,
    maxExportBatchSize: batchSize,
    maxQueueSize: options.maxWaiting,
    scheduledDelayMillis: timing?.everyMs ?? 2_000,
  });
  // The SDK's batch processor does not shut down its exporter if the last batch fails, so it is shut down here.
  const close = () =>
    batches
      .shutdown()
      .then(ignore, ignore)
      .then(() => otlp.shutdown())
      .catch(ignore);
  return {
    add: (span) => batches.onEnd(readable(span, resource)),
    close,
    abandon: () => {
      isAbandoned = true;
      void close();
    },
  };
}

async function exporterOf({ endpoint, protocol, timing }: ClientOptions): Promise<SpanExporter> {
  const timeoutMillis = timing?.withinMs;
  if (protocol === 'grpc') {
    const { OTLPTraceExporter } = await import('@opentelemetry/exporter-trace-otlp-grpc');
    return new OTLPTraceExporter({ url: endpoint, timeoutMillis });
  }
  const { OTLPTraceExporter } = await import('@opentelemetry/exporter-trace-otlp-proto');
  const url = new URL(endpoint);
  if (url.pathname === '/') url.pathname = '/v1/traces';
  return new OTLPTraceExporter({ url: url.href, timeoutMillis });
}

const instrumentationScope = { name: 'rossoctl-sidecar', schemaUrl };

/**
 * Converts a span to the SDK's type. The SDK's tracer is not used, because ids and sampling are already decided and it
 * would validate and copy every attribute.
 */
function readable(span: Span, resource: Resource): ReadableSpan {
  const { name, isServer, context, parent, links, begunAtMs, tookMs, hasFailed } = span;
  const own = sdkContext(context);
  const attributes: Attributes = {};
  for (const key in span.attributes) if (span.attributes[key] !== undefined) attributes[key] = span.attributes[key];
  return {
    name,
    kind: isServer ? SpanKind.SERVER : SpanKind.CLIENT,
    spanContext: () => own,
    parentSpanContext: parent && sdkContext(parent, isServer),
    links: links.map((link) => ({ context: sdkContext(link) })),
    startTime: hrTime(begunAtMs),
    endTime: hrTime(begunAtMs + tookMs),
    duration: hrTime(tookMs),
    ended: true,
    status: { code: hasFailed ? SpanStatusCode.ERROR : SpanStatusCode.UNSET },
    attributes,
    events: [],
    resource,
    instrumentationScope,
    droppedAttributesCount: 0,
    droppedEventsCount: 0,
    droppedLinksCount: 0,
  };
}

function sdkContext({ traceId, spanId, isSampled }: SpanContext, isRemote = false) {
  return { traceId, spanId, traceFlags: isSampled ? TraceFlags.SAMPLED : TraceFlags.NONE, isRemote };
}

function hrTime(ms: number): HrTime {
  return [Math.floor(ms / 1000), Math.floor((ms % 1000) * 1e6)];
}
