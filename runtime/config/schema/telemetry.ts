/** The schema and defaults of the `trace` and `audit` sections, which control what sidecars record about calls. */

import { Type } from 'typebox';
import { Endpoint } from '../../api/agent-runtime.ts';
import { oneOf } from '../../api/schema.ts';

export const perSecond = { minimum: 1, maximum: 10_000 } as const;

export const TraceSection = Type.Object({
  /**
   * Address of the OpenTelemetry collector. Agents may always reach the collector that the platform sets. A collector
   * that a namespace or an AgentRuntime sets is treated like any other outbound host.
   */
  endpoint: Endpoint,
  /** Protocol of the collector (OTLP). */
  protocol: oneOf(['grpc', 'http']),
  /** Trace sampling. */
  sampling: Type.Object({
    /** How traces are sampled: `always`, `never`, or `probabilistic`, at the given rate. */
    type: oneOf(['probabilistic', 'always', 'never']),
    /** Share of traces that `probabilistic` keeps. */
    rate: Type.Number({ minimum: 0, maximum: 1 }),
  }),
  /** The maximum number of spans that one sidecar exports per second. Further spans are dropped and counted. */
  maxSpansPerSecond: Type.Integer(perSecond),
  /**
   * Whether an outbound call joins the trace of the inbound call that had the same token. Turn it off for agents that
   * pass work and its token on to another pod.
   */
  joinByToken: Type.Boolean(),
  /**
   * Whether application containers get `OTEL_*` variables that point to the collector. They are added only if
   * `endpoint` is set or the default collector's Service exists. Containers with their own tracing variables or with
   * `envFrom` never get them.
   */
  application: Type.Boolean(),
});
export type TraceSection = Type.Static<typeof TraceSection>;

/** The Service at the default `endpoint`. */
export const defaultCollector = { namespace: 'observability', name: 'otel-collector' } as const;

export const traceDefaults: TraceSection = {
  endpoint: `${defaultCollector.name}.${defaultCollector.namespace}:4317`,
  protocol: 'grpc',
  sampling: { type: 'probabilistic', rate: 0.1 },
  maxSpansPerSecond: 200,
  joinByToken: true,
  application: true,
};

export const auditedDecisions = ['all', 'refused', 'none'] as const;
export const userForms = ['name', 'id', 'hash', 'none'] as const;

export const AuditSection = Type.Object({
  /** Which decisions get an audit line. */
  lines: oneOf(auditedDecisions),
  /**
   * The maximum number of audit lines that one sidecar writes per second, counted separately for allowed and refused
   * calls. Further calls are summarised every 10 seconds.
   */
  linesPerSecond: Type.Integer(perSecond),
  /**
   * How audit lines and reports identify the user. `name` uses the claim `preferred_username`, or `sub` if that is
   * missing. `id` uses `sub`, `hash` uses a digest of the issuer and `sub`, and `none` leaves the user out.
   */
  user: oneOf(userForms),
});
export type AuditSection = Type.Static<typeof AuditSection>;

export const auditDefaults: AuditSection = { lines: 'all', linesPerSecond: 50, user: 'name' };
