/**
 * Works out whether each pod has the current configuration. A pod whose sidecar has connected is judged by what the
 * sidecar reported, and any other pod by the settings that it was created with. The results feed the conditions and
 * `rossoctl proxy-status`.
 */

import { type Fault, type Topic, topics } from '../../../api/sidecar-stream.ts';
import type { SidecarState } from '../../../api/sidecars-page.ts';
import { noSidecars, settingNames } from '../../../config/injection/pod-settings.ts';
import { newPodsOnly, type WantedSettings } from '../../../config/injection/wanted-settings.ts';
import { type Connection, connectionOf } from '../../../workload/sidecars/connection.ts';
import type { TopicEntry } from '../../../workload/sidecars/ledger-types.ts';
import { sidecarWaits } from '../../../workload/sidecars/waits.ts';
import type { Observed, PodFacts } from '../observed.ts';
import { type DesiredPod, outdatedSettings } from '../rollout/outdated.ts';

export interface TopicState extends TopicEntry {
  readonly topic: Topic;
}

export interface PodState {
  readonly pod: PodFacts;
  readonly state: SidecarState;
  /** The pod is known to have everything that is wanted. */
  readonly isCurrent: boolean;
  /**
   * The changed settings that only a new pod can get. Undefined if the pod needs no replacement, and empty if the
   * settings are unknown.
   */
  readonly outdated: readonly string[] | undefined;
  /** In the states `refused` and `waiting`, the topic that the sidecar cannot apply. */
  readonly blocked?: TopicState & { readonly fault: Fault };
  /** When the state will change if nothing else happens, in epoch milliseconds. */
  readonly untilMs?: number | undefined;
}

export interface Compared extends Pick<Observed, 'pods' | 'portOpenedMs'> {
  /** Undefined while a layer is broken and has no fallback. */
  readonly current: DesiredPod | undefined;
  readonly now: Date;
}

export function podStates({ pods, current, portOpenedMs, now }: Compared): readonly PodState[] {
  if (current === undefined)
    return pods.map((pod) => ({ pod, state: 'held-back', isCurrent: false, outdated: undefined }));
  const context = {
    current,
    portOpenedMs,
    nowMs: now.getTime(),
    isAnyConnected: pods.some(({ entry }) => entry?.isConnected),
  };
  return pods.map((pod) => {
    const found = { pod, ...stateOf(pod, context) };
    if (pod.entry !== undefined || pod.hasOtherQuarantine !== true) return found;
    return { ...found, isCurrent: false, state: found.state === 'starting' ? 'behind' : found.state };
  });
}

/** Returns the milliseconds until the first of the states changes if nothing else happens. */
export function nextChangeMs(states: readonly PodState[], now: Date): number | undefined {
  const nextMs = states.reduce((first, { untilMs = Infinity }) => Math.min(first, untilMs), Infinity);
  return nextMs === Infinity ? undefined : nextMs - now.getTime();
}

export function outdatedAmong(states: readonly PodState[]) {
  return states.flatMap(({ pod: { name }, outdated }) =>
    outdated === undefined ? [] : [{ name, settings: outdated }],
  );
}

/**
 * Returns the pod's state for each topic. The ledger learns of a change a moment after the cache, so a ledger entry
 * about another version than the one wanted now counts as `behind`.
 */
export function topicStates({ entry, wanted: settings }: PodFacts): readonly TopicState[] {
  return topics.flatMap((topic) => {
    const known = entry?.topics[topic];
    if (known === undefined) return [];
    const wanted = topic === 'settings' ? settings?.version : known.wanted;
    return [
      wanted === known.wanted ? { ...known, topic } : { ...known, topic, wanted, state: 'behind', fault: undefined },
    ];
  });
}

/** Whether the pod still owes an answer that could confirm a wanted version. */
export function isAnswerAwaited(pod: PodFacts): boolean {
  return topicStates(pod).some(
    ({ state, wanted }) => wanted !== undefined && (state === 'behind' || state === 'waiting'),
  );
}

interface Context extends Pick<Compared, 'portOpenedMs'> {
  readonly current: DesiredPod;
  readonly nowMs: number;
  /** Some pod of the workload has an open stream. */
  readonly isAnyConnected: boolean;
}

type State = Omit<PodState, 'pod'>;

function stateOf(pod: PodFacts, context: Context): State {
  const { current, portOpenedMs = -Infinity } = context;
  if (!pod.isInjected) return { state: 'no-proxy', isCurrent: current.settings === noSidecars, outdated: undefined };
  const { follows, settings, wanted, entry } = pod;
  if (follows === undefined || settings === undefined) {
    const outdated = outdatedSettings(pod, current);
    return { state: pod.hasProxy ? 'older' : 'no-proxy', isCurrent: outdated === undefined, outdated };
  }
  const restartFor = (target: WantedSettings): State['outdated'] => {
    const names = settingNames(newPodsOnly(settings, current.settings, target));
    return names.length === 0 ? undefined : names;
  };
  if (wanted === undefined) {
    const outdated = pod.fallback === undefined ? outdatedSettings(pod, current) : restartFor(pod.fallback);
    return { state: 'held-back', isCurrent: false, outdated };
  }
  const needsRestart = restartFor(wanted);
  const connection = connectionOf('settings', { entry, createdMs: Date.parse(pod.createdAt), portOpenedMs });
  if (connection.kind === 'connected' || connection.kind === 'lost') {
    return fromReports(pod, connection, needsRestart, context);
  }
  // An earlier leader can have sent changes only to a pod whose containers had started.
  if (connection.kind === 'predates-leader' && connection.isCertain && pod.isStarted) {
    const untilMs = connection.portOpenedMs + sidecarWaits.failoverMs;
    if (context.nowMs < untilMs) return { state: 'unheard', isCurrent: false, outdated: needsRestart, untilMs };
    return { state: 'disconnected', isCurrent: false, outdated: outdatedSettings(pod, current) };
  }
  return fromCreation(pod, needsRestart, context);
}

/** Judges a pod by what its sidecar has reported. `outdated` names the changed settings that only a new pod can get. */
function fromReports(pod: PodFacts, connection: Connection, outdated: State['outdated'], { nowMs }: Context): State {
  const all = topicStates(pod);
  const isLost = connection.kind === 'lost';
  const lacking = { isCurrent: false, outdated };
  for (const state of isLost ? [] : (['refused', 'waiting'] as const)) {
    const found = all.find((each) => each.state === state);
    if (found?.fault !== undefined) return { ...lacking, state, blocked: { ...found, fault: found.fault } };
  }
  if (all.some(({ wanted }) => wanted === undefined)) return { ...lacking, state: 'held-back' };
  const hasAll = all.every(({ state }) => state === 'in-force');
  if (isLost && !hasAll) return { ...lacking, state: 'disconnected', outdated: outdated ?? [] };
  const untilMs = isLost ? connection.sinceMs + sidecarWaits.reportDisconnectedMs : undefined;
  const isCurrent = hasAll && outdated === undefined;
  if (nowMs >= (untilMs ?? Infinity)) return { state: 'disconnected', isCurrent, outdated };
  if (outdated !== undefined) return { ...lacking, state: 'needs-restart', untilMs };
  return { state: hasAll ? 'in-force' : 'behind', isCurrent, outdated, untilMs };
}

/** Judges a pod that has never connected by the settings that it was created with. */
function fromCreation(pod: PodFacts, needsRestart: State['outdated'], context: Context): State {
  const { current, nowMs, isAnyConnected } = context;
  const outdated = outdatedSettings(pod, current);
  const readyMs = pod.readyMs === undefined ? undefined : Math.max(Date.parse(pod.createdAt), pod.readyMs);
  const untilMs = readyMs === undefined ? undefined : readyMs + sidecarWaits.reportDisconnectedMs;
  if (nowMs >= (untilMs ?? Infinity)) return { state: 'disconnected', isCurrent: outdated === undefined, outdated };
  if (outdated === undefined) return { state: 'starting', isCurrent: true, outdated, untilMs };
  if (needsRestart !== undefined) return { state: 'needs-restart', isCurrent: false, outdated, untilMs };
  // If other pods of the workload are connected, this pod will most likely connect too and get the change without a restart.
  return { state: 'behind', isCurrent: false, outdated: isAnyConnected ? undefined : outdated, untilMs };
}
