/** Decides whether running pods get a changed configuration without a restart. Doubt restarts them. */

import { conditionOf } from '../../../api/conditions.ts';
import { shapeOf } from '../../../config/injection/follows.ts';
import type { PodSettings } from '../../../config/injection/pod-settings.ts';
import { sidecarVariables } from '../../../config/injection/sidecar-variables.ts';
import { newPodsOnly } from '../../../config/injection/wanted-settings.ts';
import type { Effective } from '../../../config/layers.ts';
import type { Workload } from '../../../workload/workload.ts';
import { failoverWaits } from '../failover.ts';
import type { Facts, PodFacts, Usable } from '../observed.ts';

/** What a new pod would be built from. */
interface NewPod {
  readonly configuration: Usable;
  readonly settings: PodSettings;
}

/** For a lost stream to come back, and for a new pod to start. */
const returnMs = 120_000;
/** For a ready pod to connect. */
const connectMs = 10_000;
/** For the successors of pods that were evicted or deleted. They start with the settings of now. */
const successorsMs = 60_000;

/** For how many milliseconds the template can keep its hash: `Infinity` until something changes, 0 if the pods must be restarted. */
export function keepsPodsForMs(facts: Facts, workload: Workload, now: NewPod): number {
  const { runtime, pods = [], portOpenedMs, podsGoneMs, nowMs } = facts;
  if (portOpenedMs === undefined || nowMs === undefined) return 0;
  if (podsGoneMs !== undefined) return Math.max(0, podsGoneMs + successorsMs - nowMs);
  if (!pods.some(({ follows }) => follows !== undefined)) return 0;
  const reason = conditionOf(runtime.status, 'ConfigPropagated')?.reason;
  const wereTold = reason !== undefined && !['Disconnected', 'OlderSidecars'].includes(reason);
  const ends = staying(pods, workload).map((pod) => {
    if (isBuiltFrom(pod, now.configuration)) return Infinity;
    return canTake(pod, now, runtime.spec.type) ? reachableUntilMs(pod, portOpenedMs, wereTold) : 0;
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

function reachableUntilMs(pod: PodFacts, openedMs: number, wereTold: boolean): number {
  const { entry, wanted, readyMs, troubles } = pod;
  if (entry !== undefined) {
    const { settings } = entry.topics;
    if (settings === undefined) return 0;
    const hasConfirmed = settings.state === 'in-force' && settings.inForce === wanted?.version;
    return entry.isConnected || hasConfirmed ? Infinity : entry.sinceMs + returnMs;
  }
  // Nothing of it runs yet, and a successor would have no node either.
  if (troubles.some(({ reason }) => reason === 'NotScheduled')) return Infinity;
  const createdMs = Date.parse(pod.createdAt) || 0;
  const own = readyMs === undefined ? createdMs + returnMs : readyMs + connectMs;
  const failoverMs = wereTold ? failoverWaits.longMs : failoverWaits.shortMs;
  return createdMs < openedMs ? Math.max(own, openedMs + failoverMs) : own;
}
