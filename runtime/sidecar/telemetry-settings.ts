/**
 * Reads the proxy's settings for tracing and audit from the environment, and the name of the workload that spans and
 * audit lines are attributed to.
 */

import type { AuditSection } from '../config/schema/telemetry.ts';
import { auditDefaults, auditedDecisions, perSecond, traceDefaults, userForms } from '../config/schema/telemetry.ts';
import type { Reader } from './environment.ts';

/** The workload that the pod belongs to. */
export interface AgentSettings {
  /** If an older release printed the pod's template, this is the name of the pod itself. */
  readonly name: string;
  /** For example `Deployment`. Undefined if an older release printed the template. */
  readonly kind: string | undefined;
  readonly type: 'agent' | 'tool';
}

export interface TraceSettings {
  /** The collector's http or https URL. If it is undefined, no spans are exported. */
  readonly endpoint: string | undefined;
  /**
   * The URL of the collector that the agent may always reach. Undefined if tracing is off, or if a namespace or an
   * AgentRuntime names its own collector.
   */
  readonly platformEndpoint: string | undefined;
  readonly protocol: 'grpc' | 'http';
  readonly sampling: 'probabilistic' | 'always' | 'never';
  /** The share of traces that `probabilistic` sampling records, from 0 to 1. */
  readonly rate: number;
  readonly maxSpansPerSecond: number;
  readonly joinsByToken: boolean;
}

export interface TelemetrySettings {
  readonly agent: AgentSettings;
  readonly trace: TraceSettings;
  readonly audit: AuditSection;
}

const samplings = { parentbased_traceidratio: 'probabilistic', always_on: 'always', always_off: 'never' } as const;
const range = { min: perSecond.minimum, max: perSecond.maximum };

export function telemetrySettings(read: Reader): TelemetrySettings {
  return {
    agent: {
      name: read.optional('WORKLOAD_NAME') ?? read.optional('POD_NAME') ?? '',
      kind: read.optional('WORKLOAD_KIND'),
      type: read.oneOf('WORKLOAD_TYPE', ['agent', 'tool'], 'agent'),
    },
    trace: traceSettings(read),
    audit: {
      lines: read.oneOf('AUDIT_LINES', auditedDecisions, auditDefaults.lines),
      linesPerSecond: read.number('AUDIT_LINES_PER_SECOND', { ...range, otherwise: auditDefaults.linesPerSecond }),
      user: read.oneOf('AUDIT_USER', userForms, auditDefaults.user),
    },
  };
}

/**
 * Other webhooks may set `OTEL_*` variables too. As in OpenTelemetry's SDKs, an invalid value of one of them counts as
 * unset.
 */
function traceSettings(read: Reader): TraceSettings {
  const urlIn = (name: string): string | undefined => {
    const text = read.optional(name) ?? '';
    return /^https?:\/\//.test(text) && URL.canParse(text) ? text : undefined;
  };
  const sampler = Object.entries(samplings).find(([name]) => name === read.optional('OTEL_TRACES_SAMPLER'));
  const rate = Number(read.optional('OTEL_TRACES_SAMPLER_ARG'));
  const otherwise = traceDefaults.maxSpansPerSecond;
  return {
    endpoint: urlIn('OTEL_EXPORTER_OTLP_ENDPOINT'),
    platformEndpoint: urlIn('TRACE_PLATFORM_ENDPOINT'),
    protocol: read.optional('OTEL_EXPORTER_OTLP_PROTOCOL')?.startsWith('http') === true ? 'http' : 'grpc',
    sampling: sampler?.[1] ?? traceDefaults.sampling.type,
    rate: rate >= 0 && rate <= 1 ? rate : traceDefaults.sampling.rate,
    maxSpansPerSecond: read.number('TRACE_MAX_SPANS_PER_SECOND', { ...range, otherwise }),
    joinsByToken: read.oneOf('TRACE_JOIN_BY_TOKEN', ['true', 'false'], 'true') === 'true',
  };
}
