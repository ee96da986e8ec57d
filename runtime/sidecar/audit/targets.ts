/**
 * The bounded table behind `recent.ts`. It has one row for inbound calls, one for each host that the agent calls, and
 * one for all hosts that do not fit. A call is "judged" if it counts towards faults as well as rates.
 */

import { others } from '../../api/activity.ts';
import { type CallFailure, type RecentCalls, recentLimits } from '../../api/recent-calls.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { createFaults, type Faults } from './faults.ts';
import { type CallWindow, createWindow } from './window.ts';

export interface TargetRow {
  readonly window: CallWindow;
  readonly faults: Faults;
  /** The monotonic time of the last judged call. */
  judgedMs: number;
}

export interface Targets {
  readonly inbound: TargetRow;
  /** The shared row of all hosts that have none of their own. It never has a fault. */
  readonly rest: TargetRow;
  /** Returns the host's row, or `rest` if the table is full. Only a judged call can evict the row of another host. */
  readonly rowOf: (host: string, isJudged: boolean, nowMs: number) => TargetRow;
  readonly settingsChanged: () => void;
  readonly report: (at: { readonly nowMs: number; readonly wallMs: number }) => readonly RecentCalls[];
}

const maxHosts = recentLimits.rows - 2;
const maxDescriptionLength = 512;

const newRow = (): TargetRow => ({ window: createWindow(), faults: createFaults(), judgedMs: -Infinity });

export function createTargets(): Targets {
  const [inbound, rest] = [newRow(), newRow()];
  const hosts = new Map<string, TargetRow>();

  /**
   * Removes all empty rows. If the table is still full, a judged call evicts the least recently judged row, preferring
   * rows without a fault. Returns whether there is room now.
   */
  function makeRoom(isJudged: boolean, nowMs: number): boolean {
    for (const [host, row] of hosts) if (row.window.isEmpty(nowMs) && !row.faults.hasFault()) hosts.delete(host);
    if (hosts.size < maxHosts || !isJudged) return hosts.size < maxHosts;
    const [victim] = [...hosts].sort(
      ([, a], [, b]) => Number(a.faults.hasFault()) - Number(b.faults.hasFault()) || (a.judgedMs < b.judgedMs ? -1 : 1),
    );
    return victim !== undefined && hosts.delete(victim[0]);
  }

  return {
    inbound,
    rest,
    rowOf: (host, isJudged, nowMs) => {
      const known = hosts.get(host);
      const hasRoom = () => host !== others && (hosts.size < maxHosts || makeRoom(isJudged, nowMs));
      if (known === undefined && !hasRoom()) return rest;
      const row = known ?? newRow();
      hosts.set(host, row);
      if (isJudged) row.judgedMs = nowMs;
      return row;
    },
    settingsChanged: () => hosts.forEach(({ faults }) => faults.settingsChanged()),
    report: ({ nowMs, wallMs }) => {
      const reportOf = (
        direction: RecentCalls['direction'],
        target: string,
        { window, faults }: TargetRow,
      ): RecentCalls => {
        const { fault, intermittent, succeededAt } = faults.report(wallMs);
        const judged = {
          succeededAt,
          fault: fault && truncateDescription(fault),
          intermittent: intermittent && truncateDescription(intermittent),
        };
        return { direction, target, ...window.totals(nowMs), ...judged };
      };
      const outbound = [...hosts]
        .sort(([, a], [, b]) => Number(b.judgedMs > -Infinity) - Number(a.judgedMs > -Infinity))
        .map(([host, row]) => reportOf('outbound', host, row))
        .sort((a, b) => Number(b.fault !== undefined) - Number(a.fault !== undefined));
      const all = [reportOf('inbound', '', inbound), ...outbound, reportOf('outbound', others, rest)];
      return fitting(
        all.filter(({ succeeded, failed, refused, fault }) => succeeded + failed + refused > 0 || fault !== undefined),
        recentLimits.bytes,
      );
    },
  };
}

function truncateDescription<T extends CallFailure>(failure: T): T {
  return { ...failure, description: failure.description && plainText(failure.description, maxDescriptionLength) };
}

export const bytesOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

/** Returns the rows that fit into `bytes` bytes of JSON. Earlier rows have priority. */
export function fitting<T>(rows: readonly T[], bytes: number): T[] {
  let left = bytes;
  return rows.filter((row) => {
    const needed = bytesOf(row) + 1;
    if (needed > left) return false;
    left -= needed;
    return true;
  });
}
