/**
 * Computes the `PodsInjected` condition, which says whether all pods have sidecars, whether new pods are being created,
 * and whether any pod has an outdated configuration.
 */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { Observed, PodFacts } from '../observed.ts';
import { blockedBy, type EnrolmentObstacle } from '../obstacles.ts';
import { outdatedAmong, type PodState } from '../propagation/pod-states.ts';
import type { DesiredPod } from '../rollout/outdated.ts';
import type { PodObstacle } from '../rollout/stuck-pods.ts';
import {
  borrowedTemplateMessage,
  deletionAdvice,
  olderPodsMessage,
  outdatedPods,
  refused,
  stalled,
} from './pod-messages.ts';

export interface InjectionSummary {
  readonly configuredPods: number;
  readonly condition: DesiredCondition;
  /** Makes `Ready` False because new pods are refused or are not being created. */
  readonly obstacle: EnrolmentObstacle | undefined;
  /** When to reconcile again. A running rollout is assessed once its newest pod has had time to start. */
  readonly afterMs: number | undefined;
}

export interface InjectionSummaryInput
  extends Pick<Observed, 'pods' | 'counts' | 'unseen' | 'borrower' | 'podObstacle'> {
  readonly workload: Workload;
  /** Why injection is off, if it is. */
  readonly off: string | undefined;
  /** The hash on the template. */
  readonly hash: string | undefined;
  /** What a new pod would get; undefined while the configuration is unreadable. */
  readonly current: DesiredPod | undefined;
  readonly states: readonly PodState[];
  /** A configuration change is waiting for a rollout slot. */
  readonly isPending: boolean;
  /** Why pods must not be restarted now; see `restartHold`. */
  readonly hold: string | undefined;
  readonly isRolling: boolean;
  /** What the status last reported for this same workload. */
  readonly previous: Previous;
  readonly now: Date;
}

export interface Previous {
  /** Reused during a rollout, so that the rollout costs one status write instead of one per pod. */
  readonly count: number | undefined;
  /** The `PodsInjected` condition. */
  readonly condition: DesiredCondition | undefined;
  /** The AgentRuntime was edited after the status was last written. */
  readonly isEdited: boolean;
}

/** A rollout counts as settled, finished or not, once its newest updated pod is this old. */
const settleMs = 60_000;
const namesShown = 10;
const type = 'PodsInjected';
const condition = runtimeCondition(type);

export function summarizeInjection(input: InjectionSummaryInput): InjectionSummary {
  const obstacle = input.off === undefined ? obstacleOf(input) : undefined;
  const unsettledMs = input.isRolling ? unsettledFor(input) : undefined;
  const isSettled = unsettledMs === undefined || obstacle !== undefined;
  const injected = input.pods.filter((pod) => pod.isInjected);
  return {
    configuredPods: isSettled ? injected.length : (input.previous.count ?? 0),
    condition: obstacle === undefined ? injectionState(input, isSettled) : blockedBy(type, obstacle),
    obstacle,
    afterMs: soonest(isSettled || unsettledMs === 0 ? undefined : unsettledMs, graceLeft(input.podObstacle)),
  };
}

const obstacles: readonly string[] = ['PodsRefused', 'RolloutStalled'];

/** An obstacle is reported after its grace period. One already in the status stays there, so an operator restart does not clear it. */
function obstacleOf(input: InjectionSummaryInput): EnrolmentObstacle | undefined {
  const { workload, counts, unseen, podObstacle, previous } = input;
  if (podObstacle === undefined || podObstacle.kind === 'unseen') return undefined;
  const reported = obstacles.includes(previous.condition?.reason ?? '') ? previous.condition : undefined;
  if (hasLasted(podObstacle) || (reported !== undefined && podObstacle.kind === 'refused')) {
    if (counts.refusal === undefined) return stalled(workload, counts, unseen);
    return refused(workload, counts.refusal, unseen, input.current?.configuration.effective.config);
  }
  return reported === undefined ? undefined : reportedObstacle(reported);
}

function reportedObstacle({ reason, message }: DesiredCondition): EnrolmentObstacle {
  return reason === 'PodsRefused'
    ? { reason: 'PodsRefused', phase: 'Error', message }
    : { reason: 'RolloutStalled', phase: 'Pending', message };
}

function hasLasted({ lastedMs, graceMs }: PodObstacle): boolean {
  return lastedMs >= graceMs;
}

function graceLeft(podObstacle: PodObstacle | undefined): number | undefined {
  return podObstacle === undefined || hasLasted(podObstacle) ? undefined : podObstacle.graceMs - podObstacle.lastedMs;
}

export function soonest(...times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}

/**
 * Returns the milliseconds until a rollout counts as settled, or undefined if it has settled. Returns 0 while no pod
 * from the new template exists.
 */
function unsettledFor({ pods, hash, current, now }: InjectionSummaryInput): number | undefined {
  // After a live change the template keeps its old hash, but its new pods carry the hash of the new configuration.
  const isKept = current !== undefined && current.configuration.hash !== hash;
  const fresh = pods.filter((pod) => pod.hash === hash || (isKept && pod.follows !== undefined));
  if (fresh.length === 0) return 0;
  const newest = Math.max(...fresh.map(({ createdAt }) => Date.parse(createdAt) || 0));
  const leftMs = newest + settleMs - now.getTime();
  return leftMs > 0 ? leftMs : undefined;
}

function injectionState(input: InjectionSummaryInput, isSettled: boolean): DesiredCondition {
  const { workload, pods, off, borrower } = input;
  if (off !== undefined) {
    const message = `New pods get no sidecars: ${off} Callers are not asked for a token.`;
    return condition('False', 'InjectionOff', message);
  }
  if (borrower !== undefined)
    return condition('False', 'PodsWithoutSidecars', borrowedTemplateMessage(workload, borrower));
  const uninjected = pods.filter((pod) => !pod.isInjected && !pod.isGated);
  if (uninjected.length > 0) {
    const message = `Pods that run without sidecars: ${listed(uninjected)}. ${deletionAdvice(workload, uninjected.length, input.hold)}`;
    return condition('False', 'PodsWithoutSidecars', message);
  }
  if (pods.some((pod) => pod.isGated)) return awaited(input);
  return ofUnseen(input, isSettled) ?? ofInjected(input, isSettled);
}

/**
 * Returns the condition for pods that should exist but that the operator does not see, or undefined if there are none.
 * `PodsAwaited` stays until the rollout settles.
 */
function ofUnseen(input: InjectionSummaryInput, isSettled: boolean): DesiredCondition | undefined {
  const { workload, pods, counts, unseen, podObstacle, previous } = input;
  const reported = previous.condition;
  const wasReported = reported?.reason === 'PodsWithoutSidecars';
  if (unseen > 0 && podObstacle?.kind === 'unseen' && (wasReported || hasLasted(podObstacle))) {
    return condition('False', 'PodsWithoutSidecars', olderPodsMessage(workload));
  }
  const isAwaited = reported?.reason === 'PodsAwaited' && !isSettled;
  if (!isAwaited && unseen === 0 && (counts.wanted === 0 || pods.length > 0)) return undefined;
  return stillTrue(input, isSettled) ?? awaited(input);
}

/** The reported reason remains while replacement pods are awaited, unless the pods that it was about are gone. */
function stillTrue(input: InjectionSummaryInput, isSettled: boolean): DesiredCondition | undefined {
  const {
    workload,
    unseen,
    previous: { condition: reported },
  } = input;
  if (reported?.reason === 'PodsOutdated') return ofInjected(input, isSettled);
  if (reported?.reason === 'PodsWithoutSidecars') {
    return unseen > 0 ? condition('False', 'PodsWithoutSidecars', olderPodsMessage(workload)) : undefined;
  }
  return reported?.status === 'True' ? reported : undefined;
}

/** One message for the whole rollout: a DaemonSet deletes pods before it creates their replacements, a Deployment afterwards. */
function awaited({ workload: { ref } }: InjectionSummaryInput): DesiredCondition {
  const message = `Waiting for ${ref.kind} ${ref.name} to create pods from the enrolled template. Kubernetes replaces any older pods at its own pace.`;
  return condition('Unknown', 'PodsAwaited', message);
}

/** Called when all pods are injected, and either a pod exists or the workload needs none. */
function ofInjected(input: InjectionSummaryInput, isSettled: boolean): DesiredCondition {
  const outdated = ofOutdated(input, isSettled);
  if (outdated !== undefined) return outdated;
  const { pods } = input;
  const older = isSettled ? pods.filter((pod) => !pod.hasOurDefaults) : [];
  if (older.length > 0) {
    const message = `Every pod carries the sidecars. Pods built with the defaults of another release: ${listed(older)}. They get this release's defaults when they are replaced.`;
    return condition('True', 'OlderDefaults', message);
  }
  return condition('True', 'AllInjected', 'Every pod of the target carries the sidecars.');
}

/**
 * Outdated pods are normal during a rollout. They are reported then only if the status already reported them or the
 * AgentRuntime was edited.
 */
function ofOutdated(input: InjectionSummaryInput, isSettled: boolean) {
  const { workload, states, current, isPending, previous } = input;
  const wasReported = previous.condition?.reason === 'PodsOutdated' ? previous.condition : undefined;
  if (current === undefined) {
    if (wasReported === undefined || states.length === 0) return undefined;
    return condition('False', 'PodsOutdated', outdatedPods(workload, [], input.hold));
  }
  if ((!isSettled || isPending) && wasReported === undefined && !previous.isEdited) return undefined;
  const found = outdatedAmong(states);
  if (found.length === 0) return undefined;
  const message = outdatedPods(workload, found, input.hold);
  return condition('False', 'PodsOutdated', message);
}

function listed(pods: readonly PodFacts[]): string {
  const names = pods.map(({ name }) => name).sort();
  return `${names.slice(0, namesShown).join(', ')}${names.length > namesShown ? ' and more' : ''}`;
}
