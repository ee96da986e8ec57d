/**
 * The middle stage of a reconcile, between `observe` and `decide`. It chooses the next step and updates the state that
 * outlives a reconcile, such as rollout slots and timers.
 */

import { fieldManagers } from '../../api/names.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { LiveReader, ObjectKey } from '../../engine/types.ts';
import { enrolled } from '../../workload/enrolment.ts';
import { isReady } from '../../workload/pods.ts';
import { serviceTargets } from '../../workload/services.ts';
import type { LedgerReader } from '../../workload/sidecars/ledger-types.ts';
import type { Workload } from '../../workload/workload.ts';
import type { DryRuns } from './dry-run/dry-runs.ts';
import type { DryRunClient } from './dry-run/read.ts';
import { type ConflictState, type FieldConflicts, lastOtherManager } from './field-conflicts.ts';
import { injectionOff } from './injection-off.ts';
import type { ClusterState, Facts, Observed, PodObjects, RunningPods } from './observed.ts';
import { withMeshReplacement } from './older-capture.ts';
import { isAnswerAwaited } from './propagation/pod-states.ts';
import { podFactsWithStream } from './propagation/stream-facts.ts';
import type { TrackProgress } from './quarantine/progress.ts';
import { withQuarantineReplacement } from './quarantine/replace.ts';
import { readFirstPods } from './rollout/first-pods.ts';
import type { GonePods } from './rollout/gone-pods.ts';
import type { RolloutLimits, RolloutSlot, Rollouts } from './rollout/slots.ts';
import { type PodObstacle, type PodObstacles, podObstacleOf } from './rollout/stuck-pods.ts';
import type { Sidecars } from './sidecar-health/poller.ts';
import { type EnrolmentStep, enrolmentStepOf } from './step.ts';

/** The controller's in-memory state. */
export interface Tracker {
  readonly rollouts: Rollouts;
  readonly fieldConflicts: FieldConflicts;
  readonly podObstacles: PodObstacles;
  readonly dryRuns: DryRuns;
  readonly sidecars: Sidecars;
  readonly ledger: Pick<LedgerReader, 'of' | 'openedMs'> | undefined;
  readonly gonePods: GonePods;
  readonly quarantines: TrackProgress;
  readonly monotonicMs: () => number;
  /** Epoch milliseconds, from the same clock as the ledger's times. */
  readonly nowMs: () => number;
  readonly setPodsWithoutSidecars: (key: ObjectKey, count: number) => void;
}

export interface Tracked {
  readonly observed: Observed;
  readonly step: EnrolmentStep;
}

/**
 * `client` makes the API requests that depend on the step: the dry run, the lookup of who reverted the operator's
 * fields, and the search for a new Deployment's first pods.
 */
export async function track(
  cached: ClusterState & PodObjects,
  client: DryRunClient,
  tracker: Tracker,
): Promise<Tracked> {
  const { live } = client;
  const state = withPods(cached, tracker);
  const quarantineProgress = tracker.quarantines(state);
  const step = withQuarantineReplacement(withMeshReplacement(enrolmentStepOf(state), state), state, quarantineProgress);
  const key = keyOf(state.runtime);
  const workload = 'found' in state.target ? state.target.found : undefined;
  const isDeleted = state.runtime.metadata.deletionTimestamp !== undefined;

  const podObstacle = workload && trackPodObstacle(workload, state, tracker);
  const answersAwaitedMs = trackAnswers(state, tracker);
  const needsSidecars = !isDeleted && step.owns !== undefined && injectionOff(state, step.owns) === undefined;
  const uninjected = state.pods.filter(({ isInjected, isGated }) => !isInjected && !isGated).length + state.unseen;
  tracker.setPodsWithoutSidecars(key, needsSidecars ? uninjected : 0);

  const slot = isDeleted ? freeSlot(key, tracker) : trackSlot(key, step, state, tracker);
  const hasTurn = step.pace === 'now' || slot.kind === 'held';
  const dryRun = await tracker.dryRuns.check(state, step, hasTurn, client);
  const isHeld = dryRun?.kind === 'held';
  const conflict = isDeleted
    ? forgetConflict(workload, tracker)
    : await trackConflict(step, hasTurn && !isHeld, live, tracker);
  if ((isHeld || conflict.kind === 'paused') && slot.kind === 'held') freeSlot(key, tracker);

  const firstPods = needsSidecars ? await readFirstPods(step.owns, state.unseen, live) : [];
  const tracked = { firstPods, podObstacle, answersAwaitedMs, slot, dryRun, conflict, quarantineProgress };
  return { step, observed: { ...state, ...tracked } };
}

function withPods({ runningPods, ...state }: ClusterState & PodObjects, tracker: Tracker): ClusterState & RunningPods {
  const { services } = state;
  const key = keyOf(state.runtime);
  const pods = runningPods.map((pod) => ({
    ...podFactsWithStream(pod, state, tracker.ledger),
    sidecar: tracker.sidecars.of(pod, key),
    targets: services !== undefined && isReady(pod) ? serviceTargets(pod, services) : undefined,
  }));
  const nowMs = tracker.nowMs();
  const podsGoneMs = 'found' in state.target ? tracker.gonePods(state.target.found.uid, pods, nowMs) : undefined;
  return { ...state, pods, portOpenedMs: tracker.ledger?.openedMs(), podsGoneMs, nowMs };
}

/**
 * Returns how long sidecars have been owing an answer. It reuses the timers of pod obstacles, keyed by the uid of the
 * AgentRuntime.
 */
function trackAnswers({ runtime, pods }: Pick<Observed, 'runtime' | 'pods'>, tracker: Tracker): number | undefined {
  const what = pods.some(isAnswerAwaited) ? 'answers' : undefined;
  const lastedMs = tracker.podObstacles.record(runtime.metadata.uid ?? '', what, tracker.monotonicMs());
  return what === undefined ? undefined : lastedMs;
}

/** Pod problems are ignored until the workload is enrolled, because the operator cannot have caused them. */
function trackPodObstacle(
  workload: Workload,
  { counts, unseen }: ClusterState,
  tracker: Tracker,
): PodObstacle | undefined {
  const pods = { counts, unseen, rollout: workload.rollout };
  const found = enrolled(workload).complete ? podObstacleOf(pods) : undefined;
  const { kind, name } = counts.lacking ?? workload.ref;
  const what = found && `${found.kind} ${kind} ${name}`;
  const lastedMs = tracker.podObstacles.record(workload.uid, what, tracker.monotonicMs());
  return found && { ...found, lastedMs };
}

/** Requests a slot when the step needs one, holds it during the rollout, and frees it afterwards. */
function trackSlot(key: ObjectKey, step: EnrolmentStep, facts: Facts, tracker: Tracker): RolloutSlot {
  const atMs = tracker.monotonicMs();
  if (step.pace === 'rollout') return tracker.rollouts.request(key, limitsOf(facts), atMs);
  const slot = tracker.rollouts.held(key, atMs);
  const isRolling = step.apply === undefined && step.owns?.rollout === 'running';
  return slot.kind === 'held' && isRolling ? slot : freeSlot(key, tracker);
}

function freeSlot(key: ObjectKey, { rollouts, monotonicMs }: Tracker): RolloutSlot {
  rollouts.settle(key, monotonicMs());
  return { kind: 'none' };
}

function limitsOf({ configuration }: Facts): RolloutLimits {
  if (configuration.kind === 'broken') return { maxConcurrent: 0, paused: true, deadlineMs: 600_000 };
  const { maxConcurrentWorkloads, paused, deadlineSeconds } = configuration.effective.config.rollout;
  return { maxConcurrent: maxConcurrentWorkloads, paused, deadlineMs: deadlineSeconds * 1000 };
}

/** Records whether the workload still has our fields. When a pause begins, it looks up the field manager that reverted them. */
async function trackConflict(
  { owns: workload, apply }: EnrolmentStep,
  mayWrite: boolean,
  live: LiveReader,
  { fieldConflicts, monotonicMs }: Tracker,
): Promise<ConflictState> {
  if (workload === undefined || !mayWrite) return { kind: 'none' };
  const { type = '', configHash = '' } = apply ?? enrolled(workload);
  const { uid = '', resourceVersion = '' } = workload.object.metadata;
  const observation = { uid, wanted: `${type} ${configHash}`, resourceVersion, carries: apply === undefined };
  const conflict = fieldConflicts.record(observation, monotonicMs());
  if (conflict.kind !== 'paused' || !conflict.isNew) return conflict;
  const object = await live.get(workload.row.watch.kind, workload.key);
  const manager =
    lastOtherManager(object?.metadata.managedFields ?? [], fieldManagers.agentRuntime) ?? conflict.manager;
  fieldConflicts.setManager(uid, manager);
  return { ...conflict, manager };
}

function forgetConflict(workload: Workload | undefined, { fieldConflicts }: Tracker): ConflictState {
  if (workload !== undefined) fieldConflicts.forget(workload.uid);
  return { kind: 'none' };
}
