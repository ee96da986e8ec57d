/** The `PodsReady` condition: whether the target's pods are ready and, if not, the most severe cause. */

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
  /** When to reconcile again: a starting pod gets some time, and one that was crash-looping has to stay up for a while. */
  readonly afterMs: number | undefined;
}

export interface ReadinessInput extends Pick<Observed, 'pods' | 'counts'> {
  readonly workload: Workload;
  /** Why new pods are not created, if so. */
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

/** A ready pod is in trouble only for a recent crash. A report of its sidecar from before it was ready does not explain that. */
function explained(pod: PodFacts): PodFacts {
  return isReady(pod) ? pod : { ...pod, troubles: explainedTroubles(pod) };
}

export function worstOfFacts(pods: readonly NamedPod[], now: Date): Troubled | undefined {
  return worst(troubledOf(pods), now);
}

/** The most severe trouble in the status of these pods. */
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

/** The most severe trouble that applies at `now`. */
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

/** Before Kubernetes 1.32 the kubelet alternates between the pull error and a bare back-off. The message with the cause is retained. */
export function sentence({ pod, trouble: { what, why, step } }: Troubled, previous?: DesiredCondition): string {
  const head = `${podMessageStart(pod)} ${what}`;
  if (why === '' && previous?.message.startsWith(`${head}: `) === true) return previous.message;
  return `${head}${why === '' ? '' : `: ${why}`}.${step === '' ? '' : ` ${step}`}`;
}
