/**
 * Computes the `PodsReady` condition, which says whether the workload's pods are ready. If they are not, it names the
 * most severe cause.
 */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { podMessageStart } from '../../../api/frozen-messages.ts';
import type { Pod } from '../../../api/kubernetes.ts';
import { bySeverity, errorUntilMs, type PodTrouble, troublesOf } from '../../../workload/readiness/pod-trouble.ts';
import { type StartingPod, withTimeToStart } from '../../../workload/readiness/slow-start.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { Observed, PodFacts } from '../observed.ts';
import { blockedBy, type EnrolmentObstacle } from '../obstacles.ts';
import { readyMsOf, revisionOf } from '../pod-facts.ts';
import { explainedTroubles } from '../sidecar-health/messages.ts';

export interface Readiness {
  readonly condition: DesiredCondition;
  /**
   * When to reconcile again. A starting pod gets some time before it is reported, and a pod that was crash-looping must
   * stay up for a while before it counts as recovered.
   */
  readonly afterMs: number | undefined;
}

export interface ReadinessInput extends Pick<Observed, 'pods' | 'counts'> {
  readonly workload: Workload;
  /** Why new pods are not being created, if they are not. */
  readonly obstacle: EnrolmentObstacle | undefined;
  /** What the status last reported for this same workload. */
  readonly previous: DesiredCondition | undefined;
  readonly now: Date;
}

const type = 'PodsReady';
const condition = runtimeCondition(type);

type NamedPod = StartingPod & { readonly name: string };

export interface Troubled {
  readonly pod: string;
  readonly trouble: PodTrouble;
}

export function readiness(input: ReadinessInput): Readiness {
  const { pods, now } = input;
  const atMs = now.getTime();
  const all = troubledOf(pods.map(explained));
  const lasting = all.filter(({ trouble: { untilMs = Infinity } }) => untilMs > atMs);
  const mostSevere = worst(all, now);
  const changes = lasting.flatMap(({ trouble }) => [trouble.fromMs, errorUntilMs(trouble), trouble.untilMs ?? 0]);
  const next = Math.min(...changes.filter((ms) => ms > atMs));
  return {
    condition: readyState(input, mostSevere, recentCrash(all, now)),
    afterMs: Number.isFinite(next) ? next - atMs : undefined,
  };
}

/**
 * Explains an unready pod's troubles with its sidecar's health report. A ready pod's only trouble can be a recent
 * crash, which a report from before it was ready does not explain.
 */
function explained(pod: PodFacts): PodFacts {
  return isReady(pod) ? pod : { ...pod, troubles: explainedTroubles(pod) };
}

export function worstOfFacts(pods: readonly NamedPod[], now: Date): Troubled | undefined {
  return worst(troubledOf(pods), now);
}

/** Returns the most severe trouble that the statuses of these pods show. */
export function worstOfPods(pods: readonly Pod[], now: Date): Troubled | undefined {
  return worstOfFacts(factsOf(pods), now);
}

/** Finds a container that is serving again after a crash loop, but has not run long enough to count as recovered. */
export function recentCrashOfPods(pods: readonly Pod[], now: Date): Troubled | undefined {
  return recentCrash(troubledOf(factsOf(pods)), now);
}

function factsOf(pods: readonly Pod[]): readonly NamedPod[] {
  return pods.map((pod) => ({
    name: pod.metadata.name ?? '',
    createdAt: pod.metadata.creationTimestamp ?? '',
    revision: revisionOf(pod),
    readyMs: readyMsOf(pod),
    troubles: troublesOf(pod),
  }));
}

function troubledOf(pods: readonly NamedPod[]): readonly Troubled[] {
  return pods.flatMap((pod) => withTimeToStart(pod, pods).map((trouble) => ({ pod: pod.name, trouble })));
}

/** Returns the most severe trouble that is an error at `now`. */
function worst(all: readonly Troubled[], now: Date): Troubled | undefined {
  const atMs = now.getTime();
  return all.filter(({ trouble }) => trouble.fromMs <= atMs && atMs < errorUntilMs(trouble)).sort(byTrouble)[0];
}

function recentCrash(all: readonly Troubled[], now: Date): Troubled | undefined {
  const atMs = now.getTime();
  return all.filter(({ trouble }) => errorUntilMs(trouble) <= atMs && atMs < (trouble.untilMs ?? 0)).sort(byTrouble)[0];
}

function byTrouble(a: Troubled, b: Troubled): number {
  return bySeverity(a.trouble, b.trouble) || (a.pod < b.pod ? -1 : 1);
}

function readyState(
  input: ReadinessInput,
  first: Troubled | undefined,
  recovered: Troubled | undefined,
): DesiredCondition {
  const { obstacle, previous, workload, pods, counts } = input;
  const { kind, name } = workload.ref;
  if (obstacle !== undefined) return blockedBy(type, obstacle);
  if (first !== undefined) {
    const reason = first.trouble.isWrongPort === true ? 'WrongPort' : first.trouble.reason;
    return condition('False', reason, sentence(first, previous));
  }
  // `AllReady` is not newly reported in the middle of a rollout.
  const isSettled = workload.rollout === 'finished' || counts.wanted === 0;
  if (isSettled && counts.ready >= counts.wanted && pods.every(isReady)) {
    if (recovered !== undefined) return condition('True', recovered.trouble.reason, sentence(recovered));
    return condition('True', 'AllReady', `Every pod that ${kind} ${name} is to have now is ready.`);
  }
  // Routine replacement of pods and a Job's next run cause no status write.
  const isServed = counts.ready > 0 || !workload.row.restartsPods;
  if (previous?.status === 'True' && isServed) return previous;
  return condition('Unknown', 'PodsStarting', `Pods of ${kind} ${name} are being started or replaced.`);
}

function isReady({ troubles }: PodFacts): boolean {
  return troubles.every(({ untilMs }) => untilMs !== undefined);
}

/**
 * Builds the condition's message. Before Kubernetes 1.32, the kubelet alternates between the pull error and a back-off
 * without a cause, so the previous message is kept if only that one has the cause.
 */
export function sentence({ pod, trouble: { what, why, step } }: Troubled, previous?: DesiredCondition): string {
  const head = `${podMessageStart(pod)} ${what}`;
  if (why === '' && previous?.message.startsWith(`${head}: `) === true) return previous.message;
  return `${head}${why === '' ? '' : `: ${why}`}.${step === '' ? '' : ` ${step}`}`;
}
