/**
 * Parses a sidecar's activity report. Any code in the pod could have written the report, so every value is validated,
 * sanitized and truncated.
 */

import { type AuditDecision, type AuditLine, activityLimits } from '../../api/activity.ts';
import type { RecentCalls } from '../../api/recent-calls.ts';
import { isObject, type JsonRecord, member } from '../../encoding/json.ts';
import { readRecent } from './recent.ts';
import { directionOf, isCount, maxDescriptionLength, maxTextLength, reasonOf, textOf, timeOf } from './values.ts';

/** Identifies one counter. For a tool, `reason` is empty. */
export interface Counted {
  readonly of: AuditLine['direction'] | 'tool';
  readonly decision: AuditDecision;
  readonly reason: string;
  /** The name of the peer or the tool. */
  readonly name: string;
}

export interface Report {
  readonly startedMs: number;
  /** The cumulative counts, keyed by `countKey`. */
  readonly counts: ReadonlyMap<string, number>;
  /** The reported refusals, oldest first. */
  readonly refusals: readonly AuditLine[];
  readonly degraded: readonly string[];
  readonly clockSkewMs: number | undefined;
  readonly recent: readonly RecentCalls[] | undefined;
}

/** The optional string fields of an audit line. */
const optionalTexts = 'rule description user caller client method host path mcpMethod mcpName mcpVersion traceId'.split(
  ' ',
);

/** Joins the parts with tabs, because one string uses far less memory than an object. No part can contain a tab. */
export function countKey({ of, decision, reason, name }: Counted): string {
  return [of, decision, reason, name].join('\t');
}

export function countedOf(key: string): Counted {
  const [of, decision, reason = '', name = ''] = key.split('\t');
  return { of: of as Counted['of'], decision: decision as AuditDecision, reason, name };
}

/**
 * Returns undefined if the report has no valid `startedAt`. Malformed rows are skipped, and so are counts beyond twice
 * the sidecar's own limits.
 */
export function readReport(body: unknown): Report | undefined {
  const startedMs = timeOf(member(body, 'startedAt'));
  if (startedMs === undefined) return undefined;
  const listed = (name: 'calls' | 'tools' | 'refusals' | 'degraded', times = 1): readonly unknown[] => {
    const list = member(body, name);
    return Array.isArray(list) ? list.slice(0, times * activityLimits[name]) : [];
  };
  const rows = [
    ...listed('calls', 2).flatMap((row) => (isObject(row) ? callCount(row) : [])),
    ...listed('tools', 2).flatMap((row) => (isObject(row) ? countOf(row, 'tool', '', row['name']) : [])),
  ];
  const counts = new Map<string, number>();
  for (const { key, count } of rows) counts.set(key, (counts.get(key) ?? 0) + count);
  const skew = member(body, 'clockSkewMs');
  return {
    startedMs,
    counts,
    refusals: listed('refusals')
      .flatMap((line) => (isObject(line) ? refusalOf(line) : []))
      .toReversed(),
    degraded: listed('degraded').flatMap((sentence) => textOf(sentence) ?? []),
    clockSkewMs: typeof skew === 'number' && Number.isFinite(skew) ? Math.round(skew) : undefined,
    recent: readRecent(member(body, 'recent')),
  };
}

function callCount(row: JsonRecord) {
  const [direction, reason] = [directionOf(row), reasonOf(row)];
  return direction === undefined || reason === undefined ? [] : countOf(row, direction, reason, row['peer']);
}

function countOf({ decision, count }: JsonRecord, of: Counted['of'], reason: string, raw: unknown) {
  const name = textOf(raw);
  if (name === undefined || (decision !== 'allow' && decision !== 'refuse') || !isCount(count)) return [];
  return [{ key: countKey({ of, decision, reason, name }), count }];
}

function refusalOf(line: JsonRecord): readonly AuditLine[] {
  const [direction, reason, atMs] = [directionOf(line), reasonOf(line), timeOf(line['time'])];
  const [target, requestId] = [textOf(line['target']), textOf(line['requestId'])];
  if (direction === undefined || reason === undefined || atMs === undefined) return [];
  if (line['decision'] !== 'refuse' || target === undefined || requestId === undefined) return [];
  const texts = optionalTexts.map(
    (name) => [name, textOf(line[name], name === 'description' ? maxDescriptionLength : maxTextLength)] as const,
  );
  return [
    {
      log: 'audit',
      time: new Date(atMs).toISOString(),
      decision: 'refuse',
      reason,
      direction,
      target,
      requestId,
      ...(isCount(line['status']) && { status: line['status'] }),
      ...Object.fromEntries(texts.filter(([, text]) => text !== undefined)),
    },
  ];
}
