/**
 * The last stage of a reconcile. It turns the observed state and the chosen step into a plan: the writes to the
 * workload and its prerequisites, the status of the AgentRuntime, and events.
 */

import type { AgentRuntimeStatus } from '../../api/agent-runtime.ts';
import { conditionOf, quietClientWaitMs, stampConditions } from '../../api/conditions.ts';
import { recordOf } from '../../api/quarantine-record.ts';
import { withoutUndefined } from '../../encoding/json.ts';
import type { MergePatch, Plan } from '../../engine/types.ts';
import { deliberateRelease, enrolled, enrolment, releaseEnrolment } from '../../workload/enrolment.ts';
import type { Workload } from '../../workload/workload.ts';
import { healthy } from './conditions/healthy.ts';
import { istioMeshEnrolled } from './conditions/istio-mesh-enrolled.ts';
import { soonest } from './conditions/pods-injected.ts';
import { quarantined } from './conditions/quarantined.ts';
import { configCondition, readyCondition, targetCondition } from './conditions/ready.ts';
import { conditionEvents, uncheckedEvents } from './events.ts';
import type { Observed } from './observed.ts';
import type { EnrolmentObstacle } from './obstacles.ts';
import { leftovers, prerequisites, settingsFor } from './prerequisites.ts';
import { clientConditions } from './rollout/awaited-client.ts';
import { scaleToZero } from './rollout/first-pods.ts';
import type { EnrolmentStep, Settled } from './step.ts';
import { emptyStatus, spiffePart, type WorkloadStatus, workloadStatusOf } from './workload-status.ts';

/** This function is pure. Applying its plan and observing again gives a plan that changes nothing. */
export function decide(observed: Observed, step: EnrolmentStep, now: Date): Plan<AgentRuntimeStatus> {
  const patch = previousTargetRelease(observed) ?? systemNamespaceRelease(observed, step);
  if (patch !== undefined) return { patch: [patch], afterMs: 1 };
  const gate = applyGateOf(observed, step);
  const quietMs = quietForMs(observed, step, gate, now);
  const deadlineMs = soonest(step.afterMs, observed.quarantineProgress?.afterMs);
  if (isQuiet(quietMs, observed))
    return { apply: writes(observed, step, gate), events: [], ...earliest(quietMs, deadlineMs) };
  const written = gate.isApplied ? step.apply : undefined;
  const isPending = step.apply !== undefined && written === undefined;
  const report =
    step.owns === undefined
      ? emptyStatus
      : workloadStatusOf(observed, { workload: step.owns, written, isPending, blockedBy: step.obstacle, now });
  const status = statusOf(observed, { step, gate, report, now });
  return {
    apply: writes(observed, step, gate),
    ...(observed.firstPods.length === 0 ? {} : { patch: observed.firstPods.map(scaleToZero) }),
    status,
    events: [
      ...conditionEvents(observed.runtime.status?.conditions ?? [], status.conditions ?? []),
      ...(gate.isApplied && step.owns !== undefined ? uncheckedEvents(observed, step.owns) : []),
    ],
    ...earliest(deadlineMs, gate.afterMs, report.afterMs, 'unreadable' in observed.target ? unreadableMs : undefined),
  };
}

/**
 * Whether to postpone the status write. A new quarantine is never postponed: when the agent is released later, only the
 * stored condition shows that its pods may still be closed.
 */
function isQuiet(quietMs: number, { quarantineProgress, runtime }: Observed): boolean {
  return quietMs > 0 && (quarantineProgress === undefined || conditionOf(runtime.status, 'Quarantined') !== undefined);
}

/**
 * Returns how long the status may stay unchanged. A short wait for a rollout slot, for the answers of sidecars or for a
 * first OAuth client is not worth a write.
 */
function quietForMs(
  { runtime: { status, metadata }, answersAwaitedMs = quietWaitMs }: Observed,
  { apply, obstacle }: EnrolmentStep,
  gate: ApplyGate,
  now: Date,
): number {
  if (gate.isQuiet === true && status?.observedGeneration === metadata.generation) return gate.afterMs ?? 0;
  // A step that writes to the workload or is blocked has to be recorded at once.
  if (apply === undefined && obstacle === undefined && status !== undefined) return quietWaitMs - answersAwaitedMs;
  if (obstacle?.reason !== 'ClientAwaited' || status !== undefined) return 0;
  // Give the controller `clientregistration` time to report first. The age can be negative if the API server's clock is
  // ahead.
  const ageMs = now.getTime() - Date.parse(metadata.creationTimestamp ?? '');
  return ageMs > -quietWaitMs ? quietClientWaitMs + quietWaitMs - ageMs : 0;
}

/**
 * How often an unreadable kind of workload is retried. If the target does not exist, no watch event signals that access
 * is restored.
 */
const unreadableMs = 30_000;

/** Prerequisites come first, because labelling the template creates pods that need them. */
function writes(observed: Observed, { apply, owns, obstacle }: EnrolmentStep, { isApplied }: ApplyGate) {
  // If the workload is created later, the webhook enrols it at admission, and its first pod needs the ConfigMap at
  // once.
  if (obstacle?.reason === 'TargetNotFound') return settingsFor(observed);
  const isClosed = obstacle?.reason === 'TargetImmutable';
  const isIdle = apply === undefined && owns !== undefined && enrolled(owns).configHash === undefined;
  if (owns === undefined || isClosed || isIdle) return [];
  const around = prerequisites(observed, owns);
  return isApplied && apply !== undefined ? [...around, enrolment(owns, apply)] : around;
}

/**
 * After `spec.targetRef` has changed, the enrolment is first removed from the previous target, in a reconcile of its
 * own.
 */
function previousTargetRelease({ previousTarget }: Observed): MergePatch | undefined {
  return previousTarget === undefined ? undefined : releaseEnrolment(previousTarget);
}

/**
 * Removes the enrolment from a workload in a namespace that is never injected. The template's hash or `status.target`
 * shows that the operator enrolled it.
 */
function systemNamespaceRelease({ target, runtime }: Observed, { obstacle }: EnrolmentStep): MergePatch | undefined {
  if (obstacle?.reason !== 'SystemNamespace' || !('found' in target)) return undefined;
  const isOurs = enrolled(target.found).configHash !== undefined || runtime.status?.target?.uid === target.found.uid;
  return isOurs ? releaseEnrolment(target.found) : undefined;
}

interface StatusInput {
  readonly step: EnrolmentStep;
  readonly gate: ApplyGate;
  readonly report: WorkloadStatus;
  readonly now: Date;
}

function statusOf(observed: Observed, { step, gate, report, now }: StatusInput): AgentRuntimeStatus {
  const { runtime, target } = observed;
  const obstacle = mostSevere(gate.obstacle, step.obstacle, report.obstacle);
  const whenReady =
    'found' in target ? `${target.found.ref.kind} ${target.found.name} is enrolled as ${runtime.spec.type}.` : '';
  const ready = readyCondition(obstacle, whenReady);
  const conditions = [
    targetCondition(observed, step),
    configCondition(observed),
    ready,
    ...report.conditions,
    ...istioMeshEnrolled(observed),
    ...quarantined(observed),
  ];
  const generation = runtime.metadata.generation;
  const health = healthy([...conditions, ...clientConditions(observed, step.owns)], isScaledToZero(observed));
  return withoutUndefined({
    phase: obstacle?.phase ?? 'Active',
    message: ready.message,
    observedGeneration: generation,
    conditions: stampConditions([...conditions, health], now, generation),
    ...('unreadable' in target
      ? lastKnownStatus(runtime)
      : { ...report.status, ...settledStatus(runtime, step, gate) }),
  });
}

function isScaledToZero({ target, counts, pods }: Observed): boolean {
  return 'found' in target && target.found.row.restartsPods && counts.wanted === 0 && pods.length === 0;
}

/**
 * Records the step's configuration only once it is applied. While it waits for a rollout slot, the status keeps the old
 * one.
 */
function settledStatus(
  { status = {} }: Observed['runtime'],
  step: EnrolmentStep,
  { isApplied }: ApplyGate,
): Partial<Settled> {
  if (step.owns === undefined) return {};
  const { layersHash, podSettings } = status;
  const isReached = step.settled !== undefined && (step.apply === undefined || isApplied);
  return isReached ? step.settled : ({ layersHash, podSettings } as Partial<Settled>);
}

/** Returns the first obstacle in phase `Error`, or else the first obstacle. */
function mostSevere(...obstacles: readonly (EnrolmentObstacle | undefined)[]): EnrolmentObstacle | undefined {
  const known = obstacles.filter((obstacle) => obstacle !== undefined);
  return known.find(({ phase }) => phase === 'Error') ?? known[0];
}

/**
 * Keeps the last known status while the target is unreadable. `target` matters most, because it names the workload to
 * unenrol if the spec changes.
 */
function lastKnownStatus({ status = {} }: Observed['runtime']): AgentRuntimeStatus {
  const { configuredPods, configHash, layersHash, podSettings, target, linkedSkills } = status;
  const identity = spiffePart(status);
  return withoutUndefined({ configuredPods, configHash, layersHash, podSettings, target, identity, linkedSkills });
}

function earliest(...times: readonly (number | undefined)[]): { readonly afterMs?: number } {
  const ms = soonest(...times);
  return ms === undefined ? {} : { afterMs: Math.max(1, Math.ceil(ms)) };
}

/**
 * Plans the cleanup for a deleted AgentRuntime. A missing target, an unsupported kind or an invalid spec leaves nothing
 * to do and never blocks the finalizer.
 */
export function release(observed: Observed): Plan<AgentRuntimeStatus> {
  const { target, siblings } = observed;
  const current =
    'found' in target && siblings.length === 0 && !isClosed(observed, target.found) ? target.found : undefined;
  const ofPrevious = previousTargetRelease(observed);
  const patch = [
    ...(current === undefined ? [] : deliberateRelease(current)),
    ...(ofPrevious === undefined ? [] : [ofPrevious]),
  ];
  return { patch, remove: leftovers(observed) };
}

/**
 * A quarantined workload stays enrolled, even during an uninstall, because its pods would otherwise come back without
 * sidecars.
 */
function isClosed({ quarantine }: Observed, { object }: Workload): boolean {
  return quarantine?.kind === 'closed' || (quarantine?.kind === 'unreadable' && recordOf(object) !== undefined);
}

/** Whether the step may be written in this reconcile, and if not, why. */
interface ApplyGate {
  /** Whether the step's `apply` is written now. */
  readonly isApplied: boolean;
  /** Reported in `Ready` ahead of the step's own obstacle. */
  readonly obstacle: EnrolmentObstacle | undefined;
  readonly afterMs: number | undefined;
  /** The wait for a slot is still short, so the status is left unchanged. */
  readonly isQuiet?: boolean;
}

/** A wait that is shorter than this is not worth a status write. */
const quietWaitMs = 5_000;

/** Holds back a valid step while its pods would be refused, it has no rollout slot, or another actor keeps reverting it. */
function applyGateOf(observed: Observed, step: EnrolmentStep): ApplyGate {
  const { conflict, slot, dryRun } = observed;
  if (dryRun?.kind === 'held') return { isApplied: false, obstacle: dryRun.obstacle, afterMs: dryRun.retryMs };
  if (conflict.kind === 'paused') {
    return { isApplied: false, obstacle: fieldConflict(observed, conflict.manager), afterMs: conflict.forMs };
  }
  if (step.apply !== undefined && step.pace === 'rollout' && slot.kind !== 'held') return queued(observed);
  const afterMs = slot.kind === 'held' ? slot.leftMs : undefined;
  const isApplied = step.apply !== undefined;
  if (conflict.kind !== 'probation') return { isApplied, obstacle: undefined, afterMs };
  const obstacle = fieldConflict(observed, conflict.manager);
  return { isApplied, obstacle, afterMs: Math.min(conflict.forMs, afterMs ?? conflict.forMs) };
}

function queued({ slot }: Observed): ApplyGate {
  if (slot.kind !== 'waiting') return { isApplied: false, obstacle: undefined, afterMs: undefined };
  if (slot.waitedMs < quietWaitMs) {
    return { isApplied: false, obstacle: undefined, afterMs: quietWaitMs - slot.waitedMs, isQuiet: true };
  }
  const message = slot.isPaused
    ? 'A new configuration is waiting because rollout.paused is true in the platform configuration. Set it to false to continue.'
    : 'A new configuration waits for its turn, because the limit rollout.maxConcurrentWorkloads is reached. It is applied when another workload has finished restarting.';
  return { isApplied: false, obstacle: { reason: 'RolloutPending', phase: 'Pending', message }, afterMs: slot.retryMs };
}

function fieldConflict({ runtime }: Observed, manager: string): EnrolmentObstacle {
  const { kind, name } = runtime.spec.targetRef;
  const who = manager === '' ? 'Another actor' : `Field manager "${manager}"`;
  return {
    reason: 'FieldConflict',
    phase: 'Error',
    message: `${who} keeps undoing the label rossoctl.io/type (metadata and pod template) or the annotation rossoctl.io/config-hash on ${kind} ${name}. The operator retries at growing intervals. Configure the other tool to ignore these fields.`,
  };
}
