/**
 * Adds up the sidecars' activity reports for each AgentRuntime. The memory for this is limited, and namespaces share it
 * fairly.
 */

import { crc32 } from 'node:zlib';
import type { AgentKey } from '../../api/fleet.ts';
import type { StreamPod } from '../../engine/types.ts';
import { type Bucket, fullBucket, type Rate, takeTokens, tokensIn } from '../../process/token-bucket.ts';
import { AgentSums } from './agent-sums.ts';
import { createRecentStore, type RecentStore } from './recent-store.ts';
import { type Report, readReport } from './report.ts';

/** The sender of a report. It comes from the TokenReview and the cache, so the report's content cannot forge it. */
export interface Reporter {
  readonly pod: StreamPod;
  readonly agent: AgentKey;
  /** The name of the agent's workload. */
  readonly workload: string;
}

export interface ReportingPod extends Pick<Report, 'startedMs' | 'degraded' | 'clockSkewMs'> {
  readonly pod: StreamPod;
}

export interface SumsReader {
  of(agent: AgentKey): AgentSums | undefined;
  /** Returns the sums of all agents in the namespaces that `isWanted` accepts. */
  agents(isWanted: (namespace: string) => boolean): readonly AgentSums[];
  /** Returns undefined if the pod has not reported to this leader. */
  pod(uid: string): ReportingPod | undefined;
  pods(): readonly ReportingPod[];
  /** Returns the recent calls in the pod's last report, or undefined if it has reported none. */
  readonly recentOf: RecentStore['of'];
}

export interface Sums extends SumsReader {
  /**
   * Adds a pod's report. `nowMs` is monotonic time and `wallMs` is wall time. `openedMs` is the wall time at which this
   * leader began to accept streams.
   */
  addReport(
    from: Reporter,
    body: unknown,
    at: { readonly nowMs: number; readonly openedMs: number; readonly wallMs?: number },
  ): void;
  /** Forgets a pod. Its calls remain in its agent's sums. */
  forgetPod(uid: string): void;
  forgetAgent(agent: AgentKey): void;
  /**
   * Forgets everything when the lease is lost. The next leader counts the calls from then on, and this replica must not
   * count them again if it leads later.
   */
  clear(): void;
}

export interface SumsOptions {
  /**
   * Called when a count has increased by `by` since the last report. `by` is 0 if the calls may predate this leader.
   */
  readonly onCounted: (from: Reporter, key: string, by: number) => void;
  readonly keepsRefusals: boolean;
  /** The memory limits for counts and refusals, for all agents together and for each agent. */
  readonly maxBytes?: { readonly all: number; readonly agent: number };
}

interface PodState extends ReportingPod {
  /**
   * A compact form of the pod's last report, as a flat list of pairs. Each count is the CRC-32 of its key followed by
   * its value, and each refusal is its CRC-32 followed by 1.
   */
  readonly last: readonly number[];
  /** Limits the pod's reports. A report that arrives while the bucket is empty is ignored. */
  readonly bucket: Bucket;
}

interface NamespaceSums {
  readonly agents: Map<string, AgentSums>;
  bytes: number;
}

/**
 * Allows twice the rate at which a sidecar reports. Counts are cumulative, so the next report makes up for an ignored
 * one.
 */
const reportRate: Rate = { perSecond: 1 / 2.5, burst: 10 };

export function createSums(options: SumsOptions): Sums {
  const { maxBytes = { all: 3 * 1024 * 1024, agent: 96 * 1024 } } = options;
  const spaces = new Map<string, NamespaceSums>();
  const pods = new Map<string, PodState>();
  const recent = createRecentStore();
  let bytes = 0;

  function change({ namespace, name }: AgentKey, nowMs: number, how: (sums: AgentSums) => void): void {
    const space = spaces.get(namespace) ?? { agents: new Map<string, AgentSums>(), bytes: 0 };
    const sums = space.agents.get(name) ?? new AgentSums({ namespace, name }, nowMs);
    spaces.set(namespace, space);
    space.agents.set(name, sums);
    const before = sums.bytes;
    how(sums);
    while (sums.bytes > maxBytes.agent) sums.shed();
    space.bytes += sums.bytes - before;
    bytes += sums.bytes - before;
  }

  /**
   * Shrinks the largest agent of the largest namespace until the total fits. A namespace that uses less than an equal
   * share therefore loses nothing.
   */
  function makeRoom(nowMs: number): void {
    while (bytes > maxBytes.all) {
      const { key } = largest(largest(spaces).agents);
      change(key, nowMs, (sums) => sums.shed());
    }
  }

  return {
    addReport: (from, body, { nowMs, openedMs, wallMs }) => {
      const before = pods.get(from.pod.uid);
      const report = tokensIn(before?.bucket ?? fullBucket, reportRate, nowMs) < 1 ? undefined : readReport(body);
      if (report === undefined) return;
      const { startedMs, degraded, clockSkewMs } = report;
      // The first report of a sidecar that predates this leader includes calls of unknown age, which an earlier leader
      // has exported. They count only in the totals.
      const atMs = before === undefined && startedMs < openedMs ? undefined : nowMs;
      const known = before?.startedMs === startedMs ? before.last : [];
      let last: readonly number[] = [];
      change(
        from.agent,
        nowMs,
        (sums) => void (last = addIncrements(sums, { from, report, known, atMs, wallMs }, options)),
      );
      makeRoom(nowMs);
      const bucket = takeTokens(before?.bucket ?? fullBucket, reportRate, nowMs);
      pods.set(from.pod.uid, { pod: from.pod, startedMs, degraded, clockSkewMs, last, bucket });
      // Only the fleet page reads recent calls, and `keepsRefusals` is set exactly when it is enabled.
      if (options.keepsRefusals) recent.put(from.pod.uid, report.recent);
    },
    forgetPod: (uid) => {
      pods.delete(uid);
      recent.put(uid, undefined);
    },
    forgetAgent: ({ namespace, name }) => {
      const space = spaces.get(namespace);
      const freed = space?.agents.get(name)?.bytes ?? 0;
      if (space?.agents.delete(name) !== true) return;
      space.bytes -= freed;
      bytes -= freed;
      if (space.agents.size === 0) spaces.delete(namespace);
    },
    clear: () => {
      for (const uid of pods.keys()) recent.put(uid, undefined);
      pods.clear();
      spaces.clear();
      bytes = 0;
    },
    of: ({ namespace, name }) => spaces.get(namespace)?.agents.get(name),
    agents: (isWanted) => [...spaces].flatMap(([name, { agents }]) => (isWanted(name) ? [...agents.values()] : [])),
    pod: (uid) => pods.get(uid),
    pods: () => [...pods.values()],
    recentOf: recent.of,
  };
}

interface ReportUpdate {
  readonly from: Reporter;
  readonly report: Report;
  readonly known: PodState['last'];
  readonly atMs: number | undefined;
  readonly wallMs: number | undefined;
}

/**
 * Adds the counts and refusals that are new since the pod's last report. Returns this report in the form of
 * `PodState.last`.
 */
function addIncrements(
  sums: AgentSums,
  { from, report, known, atMs, wallMs }: ReportUpdate,
  options: SumsOptions,
): readonly number[] {
  const had = new Map<number | undefined, number | undefined>();
  for (let at = 0; at < known.length; at += 2) had.set(known[at], known[at + 1]);
  const counts = [...report.counts].flatMap(([key, count]) => {
    const checksum = crc32(key);
    const by = count - (had.get(checksum) ?? 0);
    if (by > 0) {
      sums.count(key, by, atMs);
      if (atMs !== undefined && wallMs !== undefined) sums.grewAt(key, wallMs);
      options.onCounted(from, key, atMs === undefined ? 0 : by);
    }
    return [checksum, count];
  });
  const refusals = (options.keepsRefusals ? report.refusals : []).flatMap((line) => {
    const checksum = crc32(`${line.time} ${line.direction} ${line.requestId}`);
    const target = line.direction === 'inbound' ? `${from.agent.namespace}/${from.workload}` : line.target;
    if (!had.has(checksum)) sums.keep({ pod: from.pod.name, line: { ...line, target } });
    return [checksum, 1];
  });
  return counts.concat(refusals);
}

function largest<T extends { readonly bytes: number }>(all: ReadonlyMap<string, T>): T {
  return [...all.values()].reduce((most, each) => (each.bytes > most.bytes ? each : most));
}
