/** Decides whether running pods get a changed configuration without a restart. Doubt restarts them. */

import { conditionOf } from '../../../api/conditions.ts';
import { shapeOf } from '../../../config/injection/follows.ts';
import type { PodSettings } from '../../../config/injection/pod-settings.ts';
import { sidecarVariables } from '../../../config/injection/sidecar-variables.ts';
import { newPodsOnly } from '../../../config/injection/wanted-settings.ts';
import type { Effective } from '../../../config/layers.ts';
import { connectionOf } from '../../../workload/sidecars/connection.ts';
import { sidecarWaits } from '../../../workload/sidecars/waits.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { Facts, PodFacts, Usable } from '../observed.ts';

/** What a new pod would be built from. */
interface NewPod {
  readonly configuration: Usable;
  readonly settings: PodSettings;
}

/** For how many milliseconds the template can keep its hash: `Infinity` until something changes, 0 if the pods must be restarted. */
export function keepsPodsForMs(facts: Facts, workload: Workload, now: NewPod): number {
  const { runtime, pods = [], portOpenedMs, podsGoneMs, nowMs } = facts;
  if (portOpenedMs === undefined || nowMs === undefined) return 0;
  if (podsGoneMs !== undefined) return Math.max(0, podsGoneMs + sidecarWaits.replacementPodsMs - nowMs);
  if (!pods.some(({ follows }) => follows !== undefined)) return 0;
  const reason = conditionOf(runtime.status, 'ConfigPropagated')?.reason;
  const wereConnected = reason !== undefined && !['Disconnected', 'OlderSidecars'].includes(reason);
  const ends = staying(pods, workload).map((pod) => {
    if (isBuiltFrom(pod, now.configuration)) return Infinity;
    return canTake(pod, now, runtime.spec.type) ? reachableUntilMs(pod, portOpenedMs, wereConnected) : 0;
  });
  return Math.max(0, ends.reduce((a, b) => Math.min(a, b), Infinity) - nowMs);
}

/** Without those that a rollout is replacing already, so that a live change does not begin it anew. */
function staying(pods: readonly PodFacts[], { rollout }: Workload): readonly PodFacts[] {
  if (rollout !== 'running') return pods;
  const newest = pods.reduce((latest, { createdAt }) => (createdAt > latest ? createdAt : latest), '');
  const revisions = new Set(pods.filter(({ createdAt }) => createdAt === newest).map(({ revision }) => revision));
  return pods.filter(({ revision }) => revisions.has(revision));
}

/** And it has taken nothing else since, as far as this holder knows. */
function isBuiltFrom({ hash, entry, wanted }: PodFacts, configuration: Usable): boolean {
  const inForce = entry?.topics.settings?.inForce;
  return hash === configuration.hash && (inForce === undefined || inForce === wanted?.version);
}

/** What only the AgentRuntime has changed does not count, because editing one restarts nothing. */
function canTake({ follows, wanted, settings: had }: PodFacts, now: NewPod, type: 'agent' | 'tool'): boolean {
  if (follows === undefined || wanted === undefined || had === undefined) return false;
  const { layers, effective } = now.configuration;
  const { level, held } = wanted;
  if (!held.every((path) => isHeldForRuntime(path, held, effective))) return false;
  const isSameShape = follows.level === level && follows.shape === shapeOf(layers, type, level);
  // Another shape can still give the same pod, for example by a setting that is overridden or unused.
  return isSameShape || newPodsOnly(had, now.settings, wanted).every((path) => held.includes(path));
}

function isHeldForRuntime(path: string, held: readonly string[], { config, origins }: Effective): boolean {
  const sources = sidecarVariables.find((setting) => setting.path === path)?.paths(config) ?? [path];
  return sources.some((source) => held.includes(source) && origins.get(source)?.layer === 'agent-runtime');
}

/**
 * Returns the epoch time until which the change may still reach the pod over its stream. `wereConnected` says that the stored
 * status shows the workload's pods as connected to an earlier leader.
 */
function reachableUntilMs(pod: PodFacts, portOpenedMs: number, wereConnected: boolean): number {
  const { entry, wanted, readyMs, troubles } = pod;
  const createdMs = Date.parse(pod.createdAt) || 0;
  const connection = connectionOf('settings', { entry, createdMs, portOpenedMs });
  if (connection.kind === 'connected') return Infinity;
  if (connection.kind === 'lost') {
    const hasConfirmed = connection.topic.state === 'in-force' && connection.topic.inForce === wanted?.version;
    return hasConfirmed ? Infinity : connection.sinceMs + sidecarWaits.reconnectMs;
  }
  // The sidecar connected without announcing the topic, so waiting cannot help.
  if (entry !== undefined) return 0;
  // An unscheduled pod runs nothing yet, and its replacement would find no node either.
  if (troubles.some(({ reason }) => reason === 'NotScheduled')) return Infinity;
  const connectByMs =
    readyMs === undefined ? createdMs + sidecarWaits.podStartMs : readyMs + sidecarWaits.firstConnectMs;
  if (connection.kind === 'never-connected') return connectByMs;
  return Math.max(connectByMs, portOpenedMs + (wereConnected ? sidecarWaits.failoverMs : sidecarWaits.shortFailoverMs));
}
