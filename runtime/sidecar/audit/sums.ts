/** Sums up the calls that get no line of their own, in bounded memory. */

import { others } from '../../api/activity.ts';
import type { Entry } from './line.ts';

export interface Sums {
  add(entry: Entry): void;
  /** Offers each sum as one entry, and keeps those that are not taken. */
  drain(take: (entry: Entry) => boolean): void;
  readonly size: number;
}

interface Grouping {
  /** A new sum is begun while there are fewer than this. */
  readonly room: number;
  /** What the calls of a sum have in common, besides direction and reason. */
  readonly shared: (entry: Entry) => Pick<Entry, 'user' | 'caller' | 'target' | 'mcpMethod' | 'mcpName'>;
}

/** The more sums there are, the less a new one tells apart. The last is bounded, because reasons are a fixed set. */
const groupings: readonly Grouping[] = [
  {
    room: 50,
    shared: ({ user, caller, target, mcpMethod, mcpName }) => ({ user, caller, target, mcpMethod, mcpName }),
  },
  { room: 100, shared: ({ caller, target, mcpMethod, mcpName }) => ({ caller, target, mcpMethod, mcpName }) },
  {
    room: Infinity,
    shared: ({ direction, caller, target }) =>
      direction === 'inbound' ? { caller: others, target } : { caller, target: others },
  },
];

interface Sum {
  readonly grouping: Grouping;
  readonly newest: Entry;
  readonly count: number;
}

export function createSums(): Sums {
  const sums = new Map<string, Sum>();
  return {
    add: (entry) => {
      for (const grouping of groupings) {
        const key = keyOf(entry, grouping);
        const count = sums.get(key)?.count ?? 0;
        if (count === 0 && sums.size >= grouping.room) continue;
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

/** No text of an entry holds a line break. */
function keyOf(entry: Entry, { room, shared }: Grouping): string {
  const { user, caller = '', target, mcpMethod = '', mcpName = '' } = shared(entry);
  return `${room}\n${entry.direction}\n${entry.reason}\n${user?.hash ?? ''}\n${caller}\n${target}\n${mcpMethod}\n${mcpName}`;
}

function summed({ grouping, newest, count }: Sum): Entry {
  if (count === 1) return { ...newest, count };
  const { time, decision, reason, status, description, direction, requestId, traceId } = newest;
  const shared = grouping.shared(newest);
  return { time, decision, reason, status, description, direction, ...shared, requestId, traceId, count };
}
