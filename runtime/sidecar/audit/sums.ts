/**
 * Groups the calls that get no audit line of their own, so that each group can be written as one summary line with a
 * count. The number of groups is bounded.
 */

import { others } from '../../api/activity.ts';
import type { AuditEntry } from './line.ts';

export interface Sums {
  add(entry: AuditEntry): void;
  /** Passes each group to `take` as one entry. A group for which `take` returns false is kept for the next time. */
  drain(take: (entry: AuditEntry) => boolean): void;
  readonly size: number;
}

interface Grouping {
  /** A new group with this grouping is started only while there are fewer groups than this in total. */
  readonly maxGroups: number;
  /** Returns the fields that the calls of a group have in common, besides direction and reason. */
  readonly shared: (entry: AuditEntry) => Pick<AuditEntry, 'user' | 'caller' | 'target' | 'mcpMethod' | 'mcpName'>;
}

/**
 * As the table fills, new groups omit the user, and then also the peer and the tool. The last grouping needs no limit,
 * because there is only a fixed set of reasons.
 */
const groupings: readonly Grouping[] = [
  {
    maxGroups: 50,
    shared: ({ user, caller, target, mcpMethod, mcpName }) => ({ user, caller, target, mcpMethod, mcpName }),
  },
  { maxGroups: 100, shared: ({ caller, target, mcpMethod, mcpName }) => ({ caller, target, mcpMethod, mcpName }) },
  {
    maxGroups: Infinity,
    shared: ({ direction, caller, target }) =>
      direction === 'inbound' ? { caller: others, target } : { caller, target: others },
  },
];

interface Sum {
  readonly grouping: Grouping;
  readonly newest: AuditEntry;
  readonly count: number;
}

export function createSums(): Sums {
  const sums = new Map<string, Sum>();
  return {
    add: (entry) => {
      for (const grouping of groupings) {
        const key = keyOf(entry, grouping);
        const count = sums.get(key)?.count ?? 0;
        if (count === 0 && sums.size >= grouping.maxGroups) continue;
        sums.set(key, { grouping, newest: entry, count: count + 1 });
        return;
      }
    },
    drain: (take) => {
      for (const [key, sum] of sums) if (take(summed(sum))) sums.delete(key);
    },
    get size() {
      return sums.size;
    },
  };
}

/** A line break is a safe separator, because no field of an entry contains one. */
function keyOf(entry: AuditEntry, { maxGroups, shared }: Grouping): string {
  const { user, caller = '', target, mcpMethod = '', mcpName = '' } = shared(entry);
  return `${maxGroups}\n${entry.direction}\n${entry.reason}\n${user?.hash ?? ''}\n${caller}\n${target}\n${mcpMethod}\n${mcpName}`;
}

function summed({ grouping, newest, count }: Sum): AuditEntry {
  if (count === 1) return { ...newest, count };
  const { time, decision, reason, status, description, direction, requestId, traceId } = newest;
  const shared = grouping.shared(newest);
  return { time, decision, reason, status, description, direction, ...shared, requestId, traceId, count };
}
