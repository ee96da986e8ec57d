/**
 * Counts decisions by peer and by tool since the sidecar started, and keeps recent refusals, for the report to the
 * operator. The report never exceeds `activityLimits`. Counts that do not fit are added to a row named `others`.
 */

import { type Activity, activityLimits, type CallCount, others } from '../../api/activity.ts';
import type { AuditSection } from '../../config/schema/telemetry.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { type AuditEntry, lineOf } from './line.ts';
import { bytesOf, fitting } from './targets.ts';

export interface Tally {
  add(entry: AuditEntry): void;
  report(settings: AuditSection, health: Pick<Activity, 'degraded' | 'clockSkewMs'>): Activity;
}

/**
 * When the list of refusals is full and holds more than this many with the same reason and peer, or from anonymous
 * callers, the oldest of those is dropped first.
 */
const maxAlike = 4;
/** The room that is reserved for the message around the report. */
const envelopeBytes = 64;

/**
 * Each direction gets half of the room, so that an agent that calls many hosts does not crowd its callers out of the
 * report.
 */
export function createTally(startedAt: Date): Tally {
  const half = { rows: activityLimits.calls / 2, bytes: 4_096 };
  const calls = {
    inbound: createCounts<Omit<CallCount, 'count'>>(half),
    outbound: createCounts<Omit<CallCount, 'count'>>(half),
  };
  const tools = createCounts<{ name: string; decision: AuditEntry['decision'] }>({
    rows: activityLimits.tools,
    bytes: 2_048,
  });
  /** The recent refusals, newest first. */
  const refusals: AuditEntry[] = [];

  function keep(entry: AuditEntry): void {
    if (refusals.unshift(entry) <= activityLimits.refusals) return;
    const alike = (other: AuditEntry) => other.reason === entry.reason && peerOf(other) === peerOf(entry);
    const crowding = [alike, isAnonymous].find((isOfKind) => refusals.filter(isOfKind).length > maxAlike);
    refusals.splice(crowding === undefined ? -1 : refusals.findLastIndex(crowding), 1);
  }

  return {
    add: (entry) => {
      const { direction, decision, reason } = entry;
      const peer = peerOf(entry);
      if (!calls[direction].add(`${decision} ${reason} ${peer}`, { direction, peer, decision, reason })) {
        calls[direction].addToRest(decision, { direction, peer: others, decision, reason: others });
      }
      const name = toolOf(entry);
      if (name !== undefined && (name === others || !tools.add(`${decision} ${name}`, { name, decision }))) {
        tools.addToRest(decision, { name: others, decision });
      }
      if (decision === 'refuse') keep(entry);
    },
    report: ({ lines, user }, { degraded, clockSkewMs }) => {
      const counted = {
        startedAt: startedAt.toISOString(),
        calls: [...calls.inbound.rows(), ...calls.outbound.rows()],
        tools: tools.rows(),
        refusals: [],
        degraded: degraded.slice(0, activityLimits.degraded).map((sentence) => plainText(sentence, 250)),
        clockSkewMs,
      };
      const newest = lines === 'none' ? [] : refusals.map((entry) => lineOf(entry, user));
      return { ...counted, refusals: fitting(newest, activityLimits.bytes - envelopeBytes - bytesOf(counted)) };
    },
  };
}

const peerOf = ({ direction, caller = '', target }: AuditEntry): string => (direction === 'inbound' ? caller : target);

const isAnonymous = (entry: AuditEntry): boolean => entry.direction === 'inbound' && peerOf(entry) === '';

/**
 * Returns the MCP tool that an inbound call names. Refused anonymous calls are left out, because such a caller could
 * fill the table with invented names.
 */
function toolOf({ direction, decision, caller, user, mcpMethod, mcpName }: AuditEntry): string | undefined {
  if (direction !== 'inbound' || mcpMethod !== 'tools/call') return undefined;
  return decision === 'allow' || (caller ?? user) !== undefined ? mcpName : undefined;
}

/**
 * A bounded table of counters. A row is never evicted, so its count only grows. Two rows are reserved for everything
 * that does not fit, one for allowed and one for refused calls.
 */
function createCounts<Row extends object>(room: { readonly rows: number; readonly bytes: number }) {
  type Counts = Map<string, Row & { count: number }>;
  const named: Counts = new Map();
  const rest: Counts = new Map();
  let leftBytes = room.bytes;
  const count = (counts: Counts, key: string, row: Row): void => {
    const known = counts.get(key);
    if (known === undefined) counts.set(key, { ...row, count: 1 });
    else known.count += 1;
  };
  return {
    /** Returns false if the row is new and there is no room for it. */
    add: (key: string, row: Row): boolean => {
      if (!named.has(key)) {
        const needed = named.size < room.rows - 2 ? bytesOf({ ...row, count: Number.MAX_SAFE_INTEGER }) : Infinity;
        if (needed > leftBytes) return false;
        leftBytes -= needed;
      }
      count(named, key, row);
      return true;
    },
    addToRest: (decision: AuditEntry['decision'], row: Row): void => count(rest, decision, row),
    rows: () => [...named.values(), ...rest.values()].map((row) => ({ ...row })),
  };
}
