/**
 * Accumulates the reports of one agent's pods: call counts, calls per minute for the last hour, and the newest
 * refusals.
 */

import { type AuditLine, others } from '../../api/activity.ts';
import type { AgentKey, Tally } from '../../api/fleet.ts';
import { mayHaveId } from '../../api/request-id.ts';
import { type Counted, countedOf, countKey } from './report.ts';

export interface KeptRefusal {
  readonly pod: string;
  readonly line: AuditLine;
}

const minuteMs = 60_000;
const keptMinutes = 60;
const rateMinutes = 5;
/** The estimated overhead of one Map or Set entry plus the header of its string. */
const entryBytes = 72;

/** All `nowMs` arguments are monotonic times. This is a class so that thousands of instances share their methods. */
export class AgentSums {
  readonly key: AgentKey;
  readonly #firstReportMs: number;
  readonly #counts = new Map<string, number>();
  /** The wall time at which each count of refusals last increased. */
  readonly #refusedAtMs = new Map<string, number>();
  /** The refusals as JSON text, oldest first. */
  readonly #refusals = new Set<string>();
  /** A ring buffer with two numbers for each minute: all calls and refused calls. */
  readonly #minutes = new Float32Array(2 * keptMinutes);
  #newestMinute = 0;
  #calls = 0;
  #refused = 0;
  #countBytes = 0;
  #refusalBytes = 0;

  constructor(key: AgentKey, nowMs: number) {
    this.key = key;
    this.#firstReportMs = nowMs;
  }

  /** The estimated memory that `shed` can free. */
  get bytes(): number {
    return this.#countBytes + this.#refusalBytes;
  }

  get total(): Tally {
    return { calls: this.#calls, refused: this.#refused };
  }

  /**
   * Adds `by` to a count. If `nowMs` is undefined, the time of the calls is unknown and they are added only to the
   * totals.
   */
  count(key: string, by: number, nowMs: number | undefined): void {
    this.#add(key, by);
    const { of, decision } = countedOf(key);
    if (of === 'tool') return;
    const refused = decision === 'refuse' ? by : 0;
    this.#calls += by;
    this.#refused += refused;
    if (nowMs === undefined) return;
    const minute = this.#minuteOf(nowMs);
    for (let at = Math.max(this.#newestMinute, minute - keptMinutes) + 1; at <= minute; at += 1) {
      this.#minutes.set([0, 0], slotOf(at));
    }
    this.#newestMinute = minute;
    const before = this.#tallyOf(minute);
    this.#minutes.set([before.calls + by, before.refused + refused], slotOf(minute));
  }

  /** Records the time at which a count of refusals increased. Other counts are ignored. */
  grewAt(key: string, wallMs: number): void {
    if (countedOf(key).decision === 'refuse') this.#refusedAtMs.set(key, wallMs);
  }

  keep(refusal: KeptRefusal): void {
    const text = JSON.stringify(refusal);
    if (!this.#refusals.has(text)) this.#refusalBytes += bytesOf(text);
    this.#refusals.add(text);
  }

  /**
   * Frees memory by halving the refusals or the counts, whichever use more. It drops the older refusals, or merges the
   * smaller counts into `others`. The totals do not change.
   */
  shed(): void {
    if (this.#refusalBytes >= this.#countBytes) {
      for (const text of firstHalf([...this.#refusals])) {
        this.#refusals.delete(text);
        this.#refusalBytes -= bytesOf(text);
      }
      return;
    }
    const named = [...this.#counts].filter(([key]) => !isOthersKey(key)).sort((a, b) => a[1] - b[1]);
    for (const [key, count] of firstHalf(named)) {
      this.#counts.delete(key);
      this.#refusedAtMs.delete(key);
      this.#countBytes -= bytesOf(key);
      this.#add(countKey({ ...countedOf(key), reason: others, name: others }), count);
    }
  }

  /** `refusedAtMs` is the time at which a count of refusals last increased, if known. */
  counts(): readonly (Counted & { readonly count: number; readonly refusedAtMs?: number })[] {
    return [...this.#counts].map(([key, count]) => {
      const refusedAtMs = this.#refusedAtMs.get(key);
      return { ...countedOf(key), count, ...(refusedAtMs !== undefined && { refusedAtMs }) };
    });
  }

  /**
   * Returns the refusals, oldest first. With `id`, it skips those that cannot contain that id, and the caller must
   * check the rest.
   */
  refusals(id?: string): readonly KeptRefusal[] {
    return [...this.#refusals]
      .filter((each) => id === undefined || mayHaveId(each, id))
      .map((each) => JSON.parse(each) as KeptRefusal);
  }

  /** Returns one tally per minute, ending with the current minute. */
  minutes(nowMs: number, max = keptMinutes): readonly Tally[] {
    const present = this.#minuteOf(nowMs);
    const length = Math.min(max, present + 1);
    return Array.from({ length }, (_, at) => this.#tallyOf(present - length + 1 + at));
  }

  /** Returns the average rate over about the last five minutes, or undefined during the first minute. */
  perMinute(nowMs: number): Tally | undefined {
    const passed = (nowMs - this.#firstReportMs) / minuteMs;
    if (passed < 1) return undefined;
    const minutes = this.minutes(nowMs, rateMinutes + 1);
    const covered = minutes.length - 1 + (passed % 1);
    const rate = (of: keyof Tally) => Number((minutes.reduce((sum, each) => sum + each[of], 0) / covered).toFixed(1));
    return { calls: rate('calls'), refused: rate('refused') };
  }

  #add(key: string, by: number): void {
    const before = this.#counts.get(key);
    if (before === undefined && !isOthersKey(key)) this.#countBytes += bytesOf(key);
    this.#counts.set(key, (before ?? 0) + by);
  }

  #minuteOf(nowMs: number): number {
    return Math.floor((nowMs - this.#firstReportMs) / minuteMs);
  }

  #tallyOf(minute: number): Tally {
    if (minute > this.#newestMinute) return { calls: 0, refused: 0 };
    return { calls: this.#minutes[slotOf(minute)] ?? 0, refused: this.#minutes[slotOf(minute) + 1] ?? 0 };
  }
}

function slotOf(minute: number): number {
  return 2 * (minute % keptMinutes);
}

/** Whether this is an `others` key, into which small counts are merged. An agent has at most six of them. */
function isOthersKey(key: string): boolean {
  return key.endsWith(`\t${others}\t${others}`);
}

function bytesOf(text: string): number {
  return entryBytes + text.length * (/^[\t -~]*$/.test(text) ? 1 : 2);
}

function firstHalf<T>(all: readonly T[]): readonly T[] {
  return all.slice(0, Math.ceil(all.length / 2));
}
