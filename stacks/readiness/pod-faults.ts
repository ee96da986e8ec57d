/**
 * Distinguishes pods that cannot start until someone fixes them from pods that are only slow, so that `pulumi up` can
 * fail early.
 */

import { isAboutPod } from '../../runtime/api/frozen-messages.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { sentence } from '../../runtime/features/agent-runtime/conditions/pods-ready.ts';
import { errorUntilMs, nameOf, type PodTrouble, troublesOf } from '../../runtime/workload/readiness/pod-trouble.ts';
import type { AgentSnapshot, PodEvent } from './snapshot.ts';

/** A problem that fails the update if it lasts longer than its grace period. */
export interface Fault {
  /** The condition type and the reason, as `rossoctl status` names them. */
  readonly type?: string | undefined;
  readonly reason?: string | undefined;
  readonly message: string;
  /** The grace period. Many faults clear up by themselves. */
  readonly graceMs: number;
}

/** Long enough for the kubelet to retry a pull or restart a container, which it first does after 10 s. */
export const shortGraceMs = 20_000;
/** Long enough for the operator to poll an unhealthy sidecar again, which it does every 30 s. */
export const longGraceMs = 45_000;

/** Returns the faults of the pods of the workload's current template, most severe first. */
export function podFaults(snapshot: AgentSnapshot, now: Date): readonly Fault[] {
  const { pods = [], events } = snapshot;
  const faults = pods.flatMap((pod) => {
    const own = events.filter(({ involvedObject }) => involvedObject?.uid === pod.metadata.uid);
    return troublesOf(pod).flatMap((trouble) => {
      const { graceMs, why = trouble.why } = graceRules[trouble.reason]({ pod, trouble, events: own, now });
      return graceMs === undefined ? [] : [faultOf(snapshot, pod, { ...trouble, why }, graceMs)];
    });
  });
  return [...faults, ...wrongPort(snapshot), ...stuckPods(snapshot)];
}

/**
 * Takes `WrongPort` from the operator, which alone knows a pod's listening ports. Reports about replaced pods are
 * ignored.
 */
function wrongPort({ troubles, pods = [] }: AgentSnapshot): readonly Fault[] {
  const unready = pods.filter((pod) => troublesOf(pod).length > 0).map(({ metadata }) => metadata.name ?? '');
  return troubles
    .filter((trouble) => trouble.reason === 'WrongPort' && unready.some((name) => isAboutPod(trouble, name)))
    .map((trouble) => ({ ...trouble, graceMs: 10_000 }));
}

/**
 * Prefers the operator's message about the same pod, as `rossoctl status` does, because it includes the sidecar's
 * report.
 */
function faultOf({ troubles }: AgentSnapshot, pod: Pod, trouble: PodTrouble, graceMs: number): Fault {
  const { reason, why } = trouble;
  const name = pod.metadata.name ?? '';
  const shown = troubles.find((each) => each.reason === reason && isAboutPod(each, name) && each.message.includes(why));
  return { type: 'PodsReady', reason, message: shown?.message ?? sentence({ pod: name, trouble }), graceMs };
}

interface Evidence {
  readonly pod: Pod;
  readonly trouble: PodTrouble;
  readonly events: readonly PodEvent[];
  readonly now: Date;
}

/**
 * Returns the grace period for a pod's trouble. If there is none, the pod is only slow, and the update waits until its
 * timeout.
 */
type GraceRule = (evidence: Evidence) => { readonly graceMs?: number; readonly why?: string };

const graceRules: Readonly<Record<PodTrouble['reason'], GraceRule>> = {
  ImagePullFailed: () => ({ graceMs: shortGraceMs }),
  NotStarted: ({ trouble, events }) => {
    if (trouble.starting === undefined) return { graceMs: shortGraceMs };
    // In the pod's status a missing volume looks the same as a slow pull.
    const why = missingVolume(events);
    return why === undefined ? {} : { graceMs: shortGraceMs, why };
  },
  CrashLooping: ({ pod, trouble, now }) => {
    const hasRecovered = errorUntilMs(trouble) <= now.getTime();
    return hasRecovered || exitsOf(pod, trouble.container) < 3 ? {} : { graceMs: 2_000 };
  },
  NotScheduled: ({ pod, events }) => {
    const isGated = pod.status?.conditions?.some(({ reason }) => reason === 'SchedulingGated') === true;
    return isGated || events.some(({ reason = '' }) => nodeIsComing.has(reason)) ? {} : { graceMs: 40_000 };
  },
  NotReady: ({ trouble, now }) =>
    trouble.starting !== undefined || now.getTime() < trouble.fromMs ? {} : { graceMs: longGraceMs },
};

/** The reasons of the events with which Cluster Autoscaler and Karpenter announce a new node for a pod. */
const nodeIsComing: ReadonlySet<string> = new Set(['TriggeredScaleUp', 'Nominated']);

/**
 * Returns the kubelet's message about a missing Secret, ConfigMap or key, unless the pod has since begun to pull its
 * images.
 */
function missingVolume(events: readonly PodEvent[]): string | undefined {
  if (events.some(({ reason }) => reason === 'Pulling' || reason === 'Pulled')) return undefined;
  const isMissing = /(secret|configmap) "[^"]+" not found|references non-existent/;
  return events.find(({ reason, message = '' }) => reason === 'FailedMount' && isMissing.test(message))?.message;
}

/** Counts the container's exits. Many applications exit once or twice while a dependency starts. */
function exitsOf({ status }: Pod, container: string | undefined): number {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const { restartCount = 0, state } = all.find(({ name }) => name === container) ?? {};
  return restartCount + (state?.running === undefined ? 1 : 0);
}

/**
 * Finds broken pods of an old template. A StatefulSet that starts its pods in order never replaces a pod that is not
 * ready.
 */
function stuckPods({ workload, replaced, pods = [] }: AgentSnapshot): readonly Fault[] {
  if (workload?.kind !== 'StatefulSet' || pods.some((pod) => troublesOf(pod).length > 0)) return [];
  return replaced.flatMap((pod) =>
    troublesOf(pod)
      .filter(({ starting, untilMs }) => starting === undefined && untilMs === undefined)
      .map((trouble) => {
        const step = `It has an earlier template, and a StatefulSet replaces only ready pods. Delete it: kubectl delete pod ${nameOf(pod)}`;
        const message = sentence({ pod: pod.metadata.name ?? '', trouble: { ...trouble, step } });
        return { type: 'PodsReady', reason: trouble.reason, message, graceMs: shortGraceMs };
      }),
  );
}
