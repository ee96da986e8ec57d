/** Adds up the reports of pods by AgentRuntime, in bounded memory that namespaces share fairly. */

import { crc32 } from 'node:zlib';
import type { AgentKey } from '../../api/fleet.ts';
import type { StreamPod } from '../../engine/types.ts';
import { type Bucket, fullBucket, type Rate, takeTokens, tokensIn } from '../../process/token-bucket.ts';
import { AgentSums } from './agent-sums.ts';
import { createRecentStore, type RecentStore } from './recent-store.ts';
import { type Report, readReport } from './report.ts';

/** Who reports, by the API server's word and the cache. Nothing in a report changes it. */
export interface Reporter {
  readonly pod: StreamPod;
  readonly agent: AgentKey;
  /** The agent's workload. */
  readonly workload: string;
}

export interface HeardPod extends Pick<Report, 'startedMs' | 'degraded' | 'clockSkewMs'> {
  readonly pod: StreamPod;
}

export interface SumsReader {
  of(agent: AgentKey): AgentSums | undefined;
  /** Of every namespace that `isWanted`. */
  agents(isWanted: (namespace: string) => boolean): readonly AgentSums[];
  /** Undefined: it has not reported to this holder. */
  pod(uid: string): HeardPod | undefined;
  pods(): readonly HeardPod[];
  /** From the pod's last report. Undefined if it has none, or does not report them. */
  readonly recentOf: RecentStore['of'];
}

export interface Sums extends SumsReader {
  /** `nowMs` is monotonic and `wallMs` is not; `openedMs` is the wall time since which this holder listens. */
  hear(
    from: Reporter,
    body: unknown,
    at: { readonly nowMs: number; readonly openedMs: number; readonly wallMs?: number },
  ): void;
  /** Its calls stay in its agent's sums. */
  forgetPod(uid: string): void;
  forgetAgent(agent: AgentKey): void;
  /** Forgets everything. Another holder counts from here on, and its calls must not be counted again later. */
  clear(): void;
}

export interface SumsOptions {
  /** `by` calls under this count's key were made since the last report; 0 if the count only becomes known. */
  readonly onCounted: (from: Reporter, key: string, by: number) => void;
  readonly keepsRefusals: boolean;
  /** For counts and refusals: of all agents, and of one. */
  readonly mostBytes?: { readonly all: number; readonly agent: number };
}

interface PodState extends HeardPod {
  /** Of its last report: the checksum of each count's key, then the count; likewise for each refusal, with 1. */
  readonly last: readonly number[];
  /** Limits the pod's reports. A report that arrives while the bucket is empty is ignored. */
  readonly bucket: Bucket;
}

interface Space {
  readonly agents: Map<string, AgentSums>;
  bytes: number;
}

/** Twice as much as a sidecar sends. Counts are cumulative, so the next report makes up for an ignored one. */
const reportRate: Rate = { perSecond: 1 / 2.5, burst: 10 };

export function createSums(options: SumsOptions): Sums {
  const { mostBytes = { all: 3 * 1024 * 1024, agent: 96 * 1024 } } = options;
  const spaces = new Map<string, Space>();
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
    while (sums.bytes > mostBytes.agent) sums.shed();
    space.bytes += sums.bytes - before;
    bytes += sums.bytes - before;
  }

  /** Who has most gives way, so a namespace loses nothing while it has less than an equal share. */
  function makeRoom(nowMs: number): void {
    while (bytes > mostBytes.all) {
      const { key } = largest(largest(spaces).agents);
      change(key, nowMs, (sums) => sums.shed());
    }
  }

  return {
    hear: (from, body, { nowMs, openedMs, wallMs }) => {
      const before = pods.get(from.pod.uid);
      const report = tokensIn(before?.bucket ?? fullBucket, reportRate, nowMs) < 1 ? undefined : readReport(body);
      if (report === undefined) return;
      const { startedMs, degraded, clockSkewMs } = report;
      // What a sidecar counted before this holder listened belongs to no minute, and an earlier holder has exported it.
      const atMs = before === undefined && startedMs < openedMs ? undefined : nowMs;
      const known = before?.startedMs === startedMs ? before.last : [];
      let last: readonly number[] = [];
      change(from.agent, nowMs, (sums) => void (last = addNews(sums, { from, report, known, atMs, wallMs }, options)));
      makeRoom(nowMs);
      const bucket = takeTokens(before?.bucket ?? fullBucket, reportRate, nowMs);
      pods.set(from.pod.uid, { pod: from.pod, startedMs, degraded, clockSkewMs, last, bucket });
      // Only the fleet's routes read them.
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

interface News {
  readonly from: Reporter;
  readonly report: Report;
  readonly known: PodState['last'];
  readonly atMs: number | undefined;
  readonly wallMs: number | undefined;
}

/** Adds what the pod's last report did not have. Returns this one as `PodState.last`. */
function addNews(
  sums: AgentSums,
  { from, report, known, atMs, wallMs }: News,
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
