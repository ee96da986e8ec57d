/** Makes the audit line of a decision. Nothing of a request is recorded that is not named here. */

import type { AuditLine } from '../../api/activity.ts';
import type { AuditSection } from '../../config/schema/telemetry.ts';
import { authorityOf } from '../../encoding/authority.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { callerOf, type Decided, type RequestHead, type User } from '../decision.ts';
import { mcpOf } from '../facts/mcp.ts';
import { cleanText, hostOf, pathOf } from '../facts/text.ts';

/** A line as it is kept. How the user is named is decided when it leaves, by the settings of that moment. */
export interface Entry extends Omit<AuditLine, 'log' | 'time' | 'user'> {
  readonly time: Date;
  readonly user?: User | undefined;
}

/** `agent` is this one, as NAMESPACE/NAME. */
export function entryOf({ head, decision, requestId, traceId }: Decided, agent: string, time: Date): Entry {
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

/** The host that an outbound call names, in lower case and without its port. */
export function targetHostOf({ authority }: RequestHead): string {
  const host = hostOf(authority);
  return authorityOf(host)?.host ?? host;
}

/** Longer than other texts, since it ends with the remedy. */
const longestDescription = 512;

export function lineOf(entry: Entry, form: AuditSection['user']): AuditLine {
  const { time, user, description, path } = entry;
  return {
    log: 'audit',
    ...entry,
    time: time.toISOString(),
    description: description && plainText(description, longestDescription),
    user: form === 'none' ? undefined : user?.[form],
    // A tunnel has none.
    path: path === '' ? undefined : path,
  };
}
