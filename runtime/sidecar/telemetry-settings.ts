/** Reads what the proxy records about calls, and in whose name. */

import type { AuditSection } from '../config/schema/telemetry.ts';
import { auditDefaults, auditedDecisions, perSecond, traceDefaults, userForms } from '../config/schema/telemetry.ts';
import type { Reader } from './environment.ts';

/** The workload that the pod belongs to. */
export interface AgentSettings {
  /** The pod's own name in a template that an earlier release printed. */
  readonly name: string;
  /** Such as `Deployment`; undefined in such a template. */
  readonly kind: string | undefined;
  readonly type: 'agent' | 'tool';
}

export interface TraceSettings {
  /** An http or https URL. Undefined: nothing is exported. */
  readonly endpoint: string | undefined;
  /** The URL of the collector that the agent may always reach. Undefined: a namespace or AgentRuntime names its own. */
  readonly platformEndpoint: string | undefined;
  readonly protocol: 'grpc' | 'http';
  readonly sampling: 'probabilistic' | 'always' | 'never';
  /** Used by `probabilistic`. */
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
const range = { least: perSecond.minimum, most: perSecond.maximum };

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

/** Other webhooks may write `OTEL_*` too. As in OpenTelemetry's SDKs, a value that is not understood counts as not set. */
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
