/**
 * The formats in which a sidecar records calls. It writes an audit line for each decision, and sends the operator an
 * activity report that sums up those lines.
 */

import type { RecentCalls } from './recent-calls.ts';

export type AuditDecision = 'allow' | 'refuse';

/** The audit record of one decision. Fields without a value are omitted. */
export interface AuditLine {
  readonly log: 'audit';
  /** RFC 3339, in UTC. On a line that sums up several calls, this is the time of the newest call. */
  readonly time: string;
  readonly decision: AuditDecision;
  /** The same value as the label `reason` of `rossoctl_sidecar_decisions_total`. */
  readonly reason: string;
  /** The host pattern of the route that matched the call. */
  readonly rule?: string;
  /** The HTTP status of a refusal. */
  readonly status?: number;
  /** The explanation that a refused caller received. */
  readonly description?: string;
  readonly direction: 'inbound' | 'outbound';
  readonly user?: string;
  /**
   * For an inbound call, the SPIFFE ID of the caller's certificate, or else the OAuth client of its token. For an
   * outbound call, this agent.
   */
  readonly caller?: string;
  /** For an inbound call, the OAuth client that the token was issued to. */
  readonly client?: string;
  /**
   * For an inbound call, this agent as NAMESPACE/NAME. For an outbound call, the host in lower case and without its
   * port.
   */
  readonly target: string;
  readonly method?: string;
  readonly host?: string;
  /** The path without its query string. */
  readonly path?: string;
  readonly mcpMethod?: string;
  readonly mcpName?: string;
  readonly mcpVersion?: string;
  /** On a line that sums up several calls, this is the id of the newest call. */
  readonly requestId: string;
  readonly traceId?: string;
  /** The number of calls. It is present only on a line that sums up several. */
  readonly count?: number;
}

export interface CallCount {
  readonly direction: AuditLine['direction'];
  /**
   * The caller of inbound calls or the target of outbound calls. It is empty for callers that did not prove an
   * identity.
   */
  readonly peer: string;
  readonly decision: AuditDecision;
  readonly reason: string;
  readonly count: number;
}

export interface ToolCount {
  readonly name: string;
  readonly decision: AuditDecision;
  readonly count: number;
}

/**
 * The body of a report on the topic `activity`. The counts are cumulative for as long as `startedAt` stays the same.
 */
export interface Activity {
  /** When the sidecar began to count, in RFC 3339. */
  readonly startedAt: string;
  readonly calls: readonly CallCount[];
  readonly tools: readonly ToolCount[];
  /** Recent refusals, newest first. */
  readonly refusals: readonly AuditLine[];
  /** The problems that the sidecar's health page lists as degraded. */
  readonly degraded: readonly string[];
  /** The issuer's clock minus the pod's clock, accurate to a second. */
  readonly clockSkewMs?: number;
  /**
   * Statistics for the last five minutes, which replace those of the previous report. Older sidecars do not send them.
   */
  readonly recent?: readonly RecentCalls[];
}

/**
 * The maximum number of rows in each list, including rows for `others`, and the maximum size of a report without
 * `recent`.
 */
export const activityLimits = { calls: 80, tools: 30, refusals: 12, degraded: 5, bytes: 16 * 1024 } as const;

/** The name under which a report groups all peers, reasons or tools that do not get a row of their own. */
export const others = 'others';
