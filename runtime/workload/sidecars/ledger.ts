/**
 * Implements the ledger, which records in memory what each sidecar should have and what it has confirmed. When an entry
 * changes, the ledger has the pod's AgentRuntime reconciled.
 */

import type { FailedCheck } from '../../api/sidecar-health.ts';
import { type Hello, type Topic, type TopicAnswer, topics } from '../../api/sidecar-stream.ts';
import { isEqualJson } from '../../encoding/json.ts';
import { keyText } from '../../encoding/object-key.ts';
import type { Clock, ObjectKey } from '../../engine/types.ts';
import type { FollowedRuntime, FollowingPod, LedgerReader, ListedPod, TopicEntry } from './ledger-types.ts';
import { afterAnswer, afterSend, afterWant, isDue, stateOf, type TopicProgress } from './topic-progress.ts';

/** The wanted version of each topic, or undefined if nothing can be sent for it. */
export type Versions = Readonly<Record<Topic, string | undefined>>;

/**
 * The write side of the ledger, which only the feature `sidecar-stream` uses. Calls about an unknown pod or topic do
 * nothing.
 */
export interface Ledger extends LedgerReader {
  readonly open: () => void;
  /** Records that the port was closed or cannot be opened, and forgets every pod. */
  readonly close: () => void;
  /**
   * Call this after leadership is lost and the port is closed. If this process becomes the leader again, the ledger
   * then starts as it did the first time.
   */
  reset(): void;
  connect(pod: FollowingPod, hello: Hello, runtime: FollowedRuntime, wanted: Versions): void;
  disconnect(podUid: string): void;
  forget(podUid: string): void;
  want(podUid: string, runtime: FollowedRuntime, wanted: Versions): void;
  /** Whether the wanted version is to be sent now. */
  isDue(podUid: string, topic: Topic): boolean;
  /** Records that the wanted version was sent. */
  sent(podUid: string, topic: Topic): void;
  /** Records that the operator cannot send the wanted version. */
  refuse(podUid: string, topic: Topic, sentence: string): void;
  answer(podUid: string, answer: TopicAnswer): void;
  noteHealth(podUid: string, failedChecks: readonly FailedCheck[]): void;
  /**
   * Records the `resourceVersion` of ConfigMaps by `NAMESPACE/NAME`. Undefined means that the ConfigMap was deleted.
   */
  noteSources(versions: ReadonlyMap<string, string | undefined>): void;
}

type ByTopic<T> = Readonly<Partial<Record<Topic, T>>>;

interface Row {
  readonly pod: ListedPod;
  readonly progress: ByTopic<TopicProgress>;
}

export function createLedger(clock: Pick<Clock, 'now'>): Ledger {
  const nowMs = (): number => clock.now().getTime();
  const listeners = new Set<(key: ObjectKey) => void>();
  const rows = createRows((key) => listeners.forEach((wake) => wake(key)));
  const sources = new Map<string, string>();
  let port: { readonly openedMs: number | undefined } | undefined;

  const change = (uid: string, topic: Topic, step: (progress: TopicProgress) => TopicProgress): void => {
    const row = rows.get(uid);
    const before = row?.progress[topic];
    if (row === undefined || before === undefined) return;
    rows.set(uid, rowOf(row.pod, { ...row.progress, [topic]: step(before) }, nowMs()));
  };

  return {
    of: (uid) => rows.get(uid)?.pod,
    list: () => rows.list().map(({ pod }) => pod),
    madeFrom: () => Object.fromEntries(sources),
    openedMs: () => port?.openedMs,
    source: () => ({
      name: 'sidecar-streams',
      start: (wake) => {
        port ??= { openedMs: nowMs() };
        listeners.add(wake);
        return () => void listeners.delete(wake);
      },
    }),
    open: () => void (port = { openedMs: nowMs() }),
    close: () => {
      port = { openedMs: undefined };
      for (const { pod } of rows.list()) rows.set(pod.uid, undefined);
    },
    reset: () => {
      port = undefined;
      sources.clear();
    },
    connect: (pod, { release, level, has }, runtime, wanted) => {
      const before = rows.get(pod.uid)?.pod ?? { topics: {} };
      const listed = { ...before, ...pod, runtime, release, level, isConnected: true, sinceMs: nowMs() };
      const progress = mapTopics(has, (inForce, topic) => ({ inForce, wanted: wanted[topic], isPending: false }));
      rows.set(pod.uid, rowOf(listed, progress, nowMs()));
    },
    disconnect: (uid) => {
      const row = rows.get(uid);
      if (row?.pod.isConnected) rows.set(uid, { ...row, pod: { ...row.pod, isConnected: false, sinceMs: nowMs() } });
    },
    forget: (uid) => rows.set(uid, undefined),
    want: (uid, runtime, wanted) => {
      const row = rows.get(uid);
      if (row === undefined) return;
      const progress = mapTopics(row.progress, (before, topic) => afterWant(before, wanted[topic]));
      rows.set(uid, rowOf({ ...row.pod, runtime }, progress, nowMs()));
    },
    isDue: (uid, topic) => {
      const row = rows.get(uid);
      const progress = row?.progress[topic];
      return row?.pod.isConnected === true && progress !== undefined && isDue(progress);
    },
    sent: (uid, topic) => change(uid, topic, afterSend),
    refuse: (uid, topic, sentence) =>
      change(uid, topic, (before) => {
        const { wanted: version = '', inForce: has } = before;
        return { ...before, last: { topic, version, has, outcome: 'refused', fault: { sentence } } };
      }),
    answer: (uid, answer) => change(uid, answer.topic, (before) => afterAnswer(before, answer)),
    noteHealth: (uid, failedChecks) => {
      const row = rows.get(uid);
      if (row !== undefined) rows.set(uid, { ...row, pod: { ...row.pod, failedChecks } });
    },
    noteSources: (versions) => {
      for (const [name, version] of versions) {
        if (version === undefined) sources.delete(name);
        else sources.set(name, version);
      }
    },
  };
}

function rowOf(pod: ListedPod, progress: ByTopic<TopicProgress>, nowMs: number): Row {
  const entries = mapTopics(progress, (one, topic): TopicEntry => {
    const before = pod.topics[topic];
    const { state, fault } = stateOf(one);
    const { inForce, wanted } = one;
    const sinceMs = before?.state === state && before.wanted === wanted ? before.sinceMs : nowMs;
    return { inForce, wanted, state, sinceMs, fault };
  });
  return { pod: { ...pod, topics: entries }, progress };
}

function mapTopics<A, B>(values: ByTopic<A>, map: (value: A, topic: Topic) => B): ByTopic<B> {
  const mapped: Partial<Record<Topic, B>> = {};
  for (const topic of topics) {
    const value = values[topic];
    if (value !== undefined) mapped[topic] = map(value, topic);
  }
  return mapped;
}

/**
 * Stores the rows by pod uid, and wakes an AgentRuntime when its rows change. It counts the pods that still owe each
 * AgentRuntime an answer, so that it recognises the last answer without a search.
 */
function createRows(wake: (key: ObjectKey) => void) {
  const rows = new Map<string, Row>();
  const awaited = new Map<string, number>();
  const count = (pod: ListedPod | undefined, by: number): void => {
    if (pod === undefined || !isAwaited(pod)) return;
    const sum = (awaited.get(runtimeName(pod)) ?? 0) + by;
    if (sum === 0) awaited.delete(runtimeName(pod));
    else awaited.set(runtimeName(pod), sum);
  };
  return {
    get: (uid: string) => rows.get(uid),
    list: () => [...rows.values()],
    set: (uid: string, row: Row | undefined): void => {
      const [before, now] = [rows.get(uid)?.pod, row?.pod];
      if (row === undefined) rows.delete(uid);
      else rows.set(uid, row);
      count(before, -1);
      count(now, 1);
      const isSameStream = before !== undefined && now !== undefined && streamOf(before) === streamOf(now);
      if (isSameStream && !isUrgentChange(before, now) && (awaited.has(runtimeName(now)) || isEqualJson(before, now))) {
        return;
      }
      for (const pod of isSameStream ? [now] : [before, now]) {
        if (pod !== undefined) wake({ namespace: pod.runtime.namespace, name: pod.runtime.name });
      }
    },
  };
}

const runtimeName = ({ runtime }: ListedPod): string => keyText(runtime);

const streamOf = (pod: ListedPod): string => `${runtimeName(pod)} ${pod.isConnected} ${pod.sinceMs}`;

function isAwaited({ isConnected, topics: entries }: ListedPod): boolean {
  return isConnected && Object.values(entries).some(({ state, wanted }) => state === 'behind' && wanted !== undefined);
}

/**
 * Whether the pod's health changed or it has a new fault. Such a change is reported at once, without waiting for the
 * answers of other pods.
 */
function isUrgentChange(before: ListedPod, now: ListedPod): boolean {
  if (!isEqualJson(before.failedChecks, now.failedChecks)) return true;
  return topics.some((topic) => {
    const [was, is] = [before.topics[topic], now.topics[topic]];
    return is?.fault !== undefined && (was?.state !== is.state || !isEqualJson(was.fault, is.fault));
  });
}
