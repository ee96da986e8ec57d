/**
 * Builds the audit line for a decision. An audit line contains only the fields that are listed here, so nothing else of
 * a request can leak into the log.
 */

import type { AuditLine } from '../../api/activity.ts';
import type { AuditSection } from '../../config/schema/telemetry.ts';
import { authorityOf } from '../../encoding/authority.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { callerOf, type Decided, type RequestHead, type User } from '../decision.ts';
import { mcpOf } from '../facts/mcp.ts';
import { cleanText, hostOf, pathOf } from '../facts/text.ts';

/**
 * An audit line before it is written. It holds every form of the user's name, because `audit.user` is applied only when
 * the line is written or reported.
 */
export interface AuditEntry extends Omit<AuditLine, 'log' | 'time' | 'user'> {
  readonly time: Date;
  readonly user?: User | undefined;
}

/** `agent` is the sidecar's own workload, as `NAMESPACE/NAME`. */
export function entryOf({ head, decision, requestId, traceId }: Decided, agent: string, time: Date): AuditEntry {
  const { direction } = head;
  const { bearer, route } = decision.facts ?? {};
  const refusal = decision.kind === 'refuse' ? decision : undefined;
  const isInbound = direction === 'inbound';
  const caller = isInbound ? callerOf(head, decision) : agent;
  const host = hostOf(head.authority);
  const mcp = mcpOf(head);
  return {
    time,
    decision: refusal === undefined ? 'allow' : 'refuse',
    reason: decision.reason,
    rule: route,
    status: refusal?.status,
    description: refusal?.description,
    direction,
    user: bearer?.user,
    caller: caller && cleanText(caller),
    client: isInbound ? bearer?.client : undefined,
    target: isInbound ? agent : targetHostOf(head),
    method: cleanText(head.method),
    host,
    path: pathOf(head.path),
    mcpMethod: mcp.method,
    mcpName: mcp.name,
    mcpVersion: mcp.version,
    requestId,
    traceId,
  };
}

/** Returns the host that an outbound call is addressed to, in lower case and without its port. */
export function targetHostOf({ authority }: RequestHead): string {
  const host = hostOf(authority);
  return authorityOf(host)?.host ?? host;
}

/** The description may be longer than other fields, because it ends with the remedy. */
const maxDescriptionLength = 512;

export function lineOf(entry: AuditEntry, form: AuditSection['user']): AuditLine {
  const { time, user, description, path } = entry;
  return {
    log: 'audit',
    ...entry,
    time: time.toISOString(),
    description: description && plainText(description, maxDescriptionLength),
    user: form === 'none' ? undefined : user?.[form],
    // A CONNECT request has no path.
    path: path === '' ? undefined : path,
  };
}
