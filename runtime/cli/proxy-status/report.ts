/**
 * Builds and formats the report of `rossoctl proxy-status`. It compares the operator's list of sidecars with the
 * objects in the API server, to confirm that the operator has seen the latest changes.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf } from '../../api/conditions.ts';
import type { ConfigMap } from '../../api/kubernetes.ts';
import { topics } from '../../api/sidecar-stream.ts';
import {
  type RuntimeSidecars,
  type SidecarRow,
  type SidecarsPage,
  sidecarStates,
  type TopicVersions,
} from '../../api/sidecars-page.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { shortList } from '../../encoding/sentence.ts';
import { columns } from '../columns.ts';

/** The objects as they are in the API server now. */
export interface StoredObjects {
  readonly operatorNamespace: string;
  /** The AgentRuntimes that the user asked about. */
  readonly runtimes: readonly AgentRuntime[];
  readonly configMaps: readonly ConfigMap[];
}

export interface SidecarsReport {
  /** True if there is an AgentRuntime, the operator has read every change, and every pod has the wanted version. */
  readonly isCurrent: boolean;
  /** The objects whose last change the operator has not read. */
  readonly unread: readonly string[];
  readonly runtimes: readonly RuntimeSidecars[];
  /**
   * Notes that say which agents are in quarantine and why an AgentRuntime is not current. They come from the
   * conditions, because the operator's list has no messages.
   */
  readonly notes: readonly string[];
}

export function buildReport(page: SidecarsPage, stored: StoredObjects): SidecarsReport {
  const reported = new Map(page.runtimes.map((each) => [each.uid, each]));
  const pairs = stored.runtimes.map((runtime) => ({ runtime, seen: reported.get(runtime.metadata.uid ?? '') }));
  const unread = [
    ...unreadConfigMaps(page, stored),
    ...pairs
      .filter(({ runtime, seen }) => seen === undefined || seen.generation !== runtime.metadata.generation)
      .map(({ runtime }) => `AgentRuntime ${keyText(runtime.metadata)}`),
  ];
  const runtimes = pairs.flatMap(({ seen }) => seen ?? []);
  return {
    isCurrent: pairs.length > 0 && unread.length === 0 && runtimes.every(isCurrent),
    unread,
    runtimes,
    notes: pairs.flatMap(({ runtime, seen }) =>
      [...quarantineNote(runtime), ...(seen === undefined ? [] : notesOn(runtime, seen))].map(
        (note) => `${keyText(runtime.metadata)}: ${plainText(note, 1_000)}`,
      ),
    ),
  };
}

function isCurrent({ obstacle, unenrolledPods, pods }: RuntimeSidecars): boolean {
  return obstacle === undefined && unenrolledPods === 0 && pods.every((pod) => pod.isCurrent);
}

/**
 * Lists the ConfigMaps that were created, changed or deleted since the operator read them. Namespace defaults count
 * only in the namespaces of the selected AgentRuntimes.
 */
function unreadConfigMaps(
  page: SidecarsPage,
  { operatorNamespace, runtimes, configMaps }: StoredObjects,
): readonly string[] {
  const relevant = new Set([operatorNamespace, ...runtimes.map(({ metadata }) => metadata.namespace)]);
  const versions = (all: readonly Partial<SidecarsPage['configMaps'][number]>[]) =>
    new Map(
      all.filter(({ namespace }) => relevant.has(namespace)).map((each) => [keyText(each), each.resourceVersion]),
    );
  const read = versions(page.configMaps);
  const now = versions(configMaps.map(({ metadata }) => metadata));
  const names = [...new Set([...read.keys(), ...now.keys()])].sort();
  return names.filter((name) => read.get(name) !== now.get(name)).map((name) => `ConfigMap ${name}`);
}

/** The pods of a quarantined agent are also current, so the table alone would not show the quarantine. */
function quarantineNote({ status }: AgentRuntime): readonly string[] {
  const condition = conditionOf(status, 'Quarantined');
  if (condition === undefined) return [];
  return [`${condition.reason === 'Opening' ? 'Leaving' : 'In'} quarantine: ${condition.message}`];
}

function notesOn({ status }: AgentRuntime, seen: RuntimeSidecars): readonly string[] {
  if (seen.obstacle !== undefined) {
    const ready = conditionOf(status, 'Ready');
    return [`${seen.obstacle}${ready?.reason === seen.obstacle ? `: ${ready.message}` : ''}`];
  }
  const propagated = conditionOf(status, 'ConfigPropagated');
  const isExplained = propagated?.status === 'False' && seen.pods.some(({ state }) => state !== 'in-force');
  return [
    ...(isExplained ? [`${propagated.reason}: ${propagated.message}`] : []),
    ...(seen.unenrolledPods > 0 ? ['pods from before the enrolment run without sidecars'] : []),
  ];
}

export function awaitedLine({ unread, runtimes }: SidecarsReport): string {
  if (unread.length > 0) return `waiting for the operator to read ${shortList(unread, 1)}`;
  const rows = rowsOf(runtimes);
  const awaited = [
    ...runtimes
      .filter(({ obstacle, unenrolledPods }) => obstacle !== undefined || unenrolledPods > 0)
      .map((runtime) => `${keyText(runtime)} (${runtime.obstacle ?? 'pods without sidecars'})`),
    ...rows
      .filter(({ pod }) => !pod.isCurrent)
      .map(({ runtime, pod }) => `${runtime.namespace}/${pod.name} (${pod.state})`),
  ];
  if (awaited.length === 0) return 'waiting for an AgentRuntime';
  return `${summary(rows)}; waiting for ${shortList(awaited, 1)}`;
}

interface Row {
  readonly runtime: RuntimeSidecars;
  readonly pod: SidecarRow;
}

/** Pods that are not current come first, the most severe state before the others. */
function rowsOf(runtimes: readonly RuntimeSidecars[]): readonly Row[] {
  const rank = ({ pod }: Row) => (pod.isCurrent ? sidecarStates.length : sidecarStates.indexOf(pod.state));
  return runtimes.flatMap((runtime) => runtime.pods.map((pod) => ({ runtime, pod }))).sort((a, b) => rank(a) - rank(b));
}

function summary(rows: readonly Row[]): string {
  return `${rows.filter(({ pod }) => pod.isCurrent).length} of ${rows.length} pods are current`;
}

const header = ['NAMESPACE', 'POD', 'AGENTRUNTIME', 'STATE', 'CURRENT', 'VERSION', 'WANTED', 'SINCE', 'SETTINGS'];

export function reportLines({ runtimes, unread, notes }: SidecarsReport, now: Date): readonly string[] {
  if (runtimes.length === 0 && unread.length === 0) return ['There are no AgentRuntimes.'];
  const rows = rowsOf(runtimes);
  const table = rows.length === 0 ? [] : [header, ...rows.map((row) => cellsOf(row, now))];
  return [
    // Users copy the names of pods, so no cell is truncated.
    ...table.map(columns(table, Infinity)),
    ...notes.map((note) => `! ${note}`),
    ...unread.map((name) => `! The operator has not read the last change of ${name} yet.`),
    summary(rows),
  ];
}

/** The row shows the versions of the first topic that is not up to date, or otherwise those of the settings. */
function cellsOf({ runtime, pod }: Row, now: Date): readonly string[] {
  const differs = (versions?: TopicVersions) => versions?.wanted !== undefined && versions.wanted !== versions.inForce;
  const topic = topics.find((each) => differs(pod.topics[each])) ?? 'settings';
  const { inForce = '-', wanted = '-' } = pod.topics[topic] ?? {};
  const settings = pod.settings.join(',') || (topic === 'settings' ? '-' : topic);
  const cells = [pod.state, pod.isCurrent ? 'yes' : 'no', inForce, wanted, ageOf(pod.since, now), settings];
  return [runtime.namespace, pod.name, runtime.name, ...cells].map((cell) => plainText(cell, 300));
}

const units = [
  ['d', 86_400],
  ['h', 3_600],
  ['m', 60],
] as const;

/** Formats an age in the style of kubectl, such as `5m`. */
function ageOf(since: string | undefined, now: Date): string {
  if (since === undefined) return '-';
  const seconds = Math.max(0, (now.getTime() - Date.parse(since)) / 1000);
  const [unit, each] = units.find(([, least]) => seconds >= 2 * least) ?? ['s', 1];
  return `${Math.floor(seconds / each)}${unit}`;
}
