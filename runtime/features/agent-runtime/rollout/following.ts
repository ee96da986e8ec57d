/**
 * Decides whether a configuration change can reach the running pods over their streams, or whether the workload must be
 * restarted. When in doubt, it chooses the restart.
 */

import { conditionOf } from '../../../api/conditions.ts';
import { shapeOf } from '../../../config/injection/follows.ts';
import type { PodSettings } from '../../../config/injection/pod-settings.ts';
import { sidecarVariables } from '../../../config/injection/sidecar-variables.ts';
import { newPodsOnly } from '../../../config/injection/wanted-settings.ts';
import type { Effective } from '../../../config/layers.ts';
import { connectionOf } from '../../../workload/sidecars/connection.ts';
import { sidecarWaits } from '../../../workload/sidecars/waits.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { Facts, PodFacts, UsableConfiguration } from '../observed.ts';

/** What a new pod would be built from. */
interface NewPod {
  readonly configuration: UsableConfiguration;
  readonly settings: PodSettings;
}

/**
 * Returns for how many milliseconds the template can keep its hash. `Infinity` means that no pod needs a restart, 0
 * means that the pods must be restarted now, and any other value is the time left for a pod to connect.
 */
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

/**
 * Leaves out the pods that a running rollout is already replacing, so that a live change does not restart the rollout.
 */
function staying(pods: readonly PodFacts[], { rollout }: Workload): readonly PodFacts[] {
  if (rollout !== 'running') return pods;
  const newest = pods.reduce((latest, { createdAt }) => (createdAt > latest ? createdAt : latest), '');
  const revisions = new Set(pods.filter(({ createdAt }) => createdAt === newest).map(({ revision }) => revision));
  return pods.filter(({ revision }) => revisions.has(revision));
}

/** Whether the pod was created from this configuration and has reported no other to this leader. */
function isBuiltFrom({ hash, entry, wanted }: PodFacts, configuration: UsableConfiguration): boolean {
  const inForce = entry?.topics.settings?.inForce;
  return hash === configuration.hash && (inForce === undefined || inForce === wanted?.version);
}

/**
 * Whether the pod can take the whole change while it runs. Changes that come only from the AgentRuntime are ignored,
 * because editing an AgentRuntime does not restart pods.
 */
function canTake({ follows, wanted, settings: had }: PodFacts, now: NewPod, type: 'agent' | 'tool'): boolean {
  if (follows === undefined || wanted === undefined || had === undefined) return false;
  const { layers, effective } = now.configuration;
  const { level, held } = wanted;
  if (!held.every((path) => isHeldForRuntime(path, held, effective))) return false;
  const isSameShape = follows.level === level && follows.shape === shapeOf(layers, type, level);
  // The shape is a hash of the settings that need a new pod. A different shape can still give the same pod, for example
  // if the changed setting is overridden or unused.
  return isSameShape || newPodsOnly(had, now.settings, wanted).every((path) => held.includes(path));
}

/** Whether the pod cannot take this setting because of a value in the AgentRuntime, rather than in another layer. */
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
