/** Tells the pods that will not start without a person from those that are only slow. */

import { isAboutPod } from '../../runtime/api/frozen-messages.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { sentence } from '../../runtime/features/agent-runtime/conditions/pods-ready.ts';
import { errorUntilMs, nameOf, type PodTrouble, troublesOf } from '../../runtime/workload/readiness/pod-trouble.ts';
import type { PodEvent, Sight } from './sight.ts';

/** Something that fails the update if it lasts. */
export interface Fault {
  /** The condition type and the reason, as `rossoctl status` names them. */
  readonly type?: string | undefined;
  readonly reason?: string | undefined;
  readonly message: string;
  /** For how long it may last, because it often passes by itself. */
  readonly patienceMs: number;
}

/** The kubelet tries a pull or a container again after 10 s. */
export const briefMs = 20_000;
/** The operator asks a sidecar that reports a problem every 30 s. */
export const longMs = 45_000;

/** The faults of the pods that the workload's current template has made, most severe first. */
export function podFaults(sight: Sight, now: Date): readonly Fault[] {
  const { pods = [], events } = sight;
  const faults = pods.flatMap((pod) => {
    const own = events.filter(({ involvedObject }) => involvedObject?.uid === pod.metadata.uid);
    return troublesOf(pod).flatMap((trouble) => {
      const { patienceMs, why = trouble.why } = judgements[trouble.reason]({ pod, trouble, events: own, now });
      return patienceMs === undefined ? [] : [faultOf(sight, pod, { ...trouble, why }, patienceMs)];
    });
  });
  return [...faults, ...wrongPort(sight), ...stuckPods(sight)];
}

/** Only the operator knows the ports on which a pod listens. It may still report a pod that this update replaces. */
function wrongPort({ troubles, pods = [] }: Sight): readonly Fault[] {
  const unready = pods.filter((pod) => troublesOf(pod).length > 0).map(({ metadata }) => metadata.name ?? '');
  return troubles
    .filter((trouble) => trouble.reason === 'WrongPort' && unready.some((name) => isAboutPod(trouble, name)))
    .map((trouble) => ({ ...trouble, patienceMs: 10_000 }));
}

/** The operator's sentence about the same pod is preferred, as in `rossoctl status`, because it has the sidecar's report. */
function faultOf({ troubles }: Sight, pod: Pod, trouble: PodTrouble, patienceMs: number): Fault {
  const { reason, why } = trouble;
  const name = pod.metadata.name ?? '';
  const shown = troubles.find((each) => each.reason === reason && isAboutPod(each, name) && each.message.includes(why));
  return { type: 'PodsReady', reason, message: shown?.message ?? sentence({ pod: name, trouble }), patienceMs };
}

interface Evidence {
  readonly pod: Pod;
  readonly trouble: PodTrouble;
  readonly events: readonly PodEvent[];
  readonly now: Date;
}

/** Without `patienceMs` the pod is only slow, and the update waits for it until its timeout. */
type Judgement = (evidence: Evidence) => { readonly patienceMs?: number; readonly why?: string };

const judgements: Readonly<Record<PodTrouble['reason'], Judgement>> = {
  ImagePullFailed: () => ({ patienceMs: briefMs }),
  NotStarted: ({ trouble, events }) => {
    if (trouble.starting === undefined) return { patienceMs: briefMs };
    // In the pod's status a missing volume looks the same as a slow pull.
    const why = missingVolume(events);
    return why === undefined ? {} : { patienceMs: briefMs, why };
  },
  CrashLooping: ({ pod, trouble, now }) => {
    const hasRecovered = errorUntilMs(trouble) <= now.getTime();
    return hasRecovered || exitsOf(pod, trouble.container) < 3 ? {} : { patienceMs: 2_000 };
  },
  NotScheduled: ({ pod, events }) => {
    const isGated = pod.status?.conditions?.some(({ reason }) => reason === 'SchedulingGated') === true;
    return isGated || events.some(({ reason = '' }) => nodeIsComing.has(reason)) ? {} : { patienceMs: 40_000 };
  },
  NotReady: ({ trouble, now }) =>
    trouble.starting !== undefined || now.getTime() < trouble.fromMs ? {} : { patienceMs: longMs },
};

/** The events by which Cluster Autoscaler and Karpenter say that they add a node for a pod. */
const nodeIsComing: ReadonlySet<string> = new Set(['TriggeredScaleUp', 'Nominated']);

/** The kubelet's message about a Secret, a ConfigMap or a key that does not exist, unless it has got further since. */
function missingVolume(events: readonly PodEvent[]): string | undefined {
  if (events.some(({ reason }) => reason === 'Pulling' || reason === 'Pulled')) return undefined;
  const isMissing = /(secret|configmap) "[^"]+" not found|references non-existent/;
  return events.find(({ reason, message = '' }) => reason === 'FailedMount' && isMissing.test(message))?.message;
}

/** How often the container has ended. Many applications do so once or twice while a dependency starts. */
function exitsOf({ status }: Pod, container: string | undefined): number {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const { restartCount = 0, state } = all.find(({ name }) => name === container) ?? {};
  return restartCount + (state?.running === undefined ? 1 : 0);
}

/** A StatefulSet that starts its pods in order never replaces one that is not ready, even after its template is corrected. */
function stuckPods({ workload, replaced, pods = [] }: Sight): readonly Fault[] {
  if (workload?.kind !== 'StatefulSet' || pods.some((pod) => troublesOf(pod).length > 0)) return [];
  return replaced.flatMap((pod) =>
    troublesOf(pod)
      .filter(({ starting, untilMs }) => starting === undefined && untilMs === undefined)
      .map((trouble) => {
        const step = `It has an earlier template, and a StatefulSet replaces only ready pods. Delete it: kubectl delete pod ${nameOf(pod)}`;
        const message = sentence({ pod: pod.metadata.name ?? '', trouble: { ...trouble, step } });
        return { type: 'PodsReady', reason: trouble.reason, message, patienceMs: briefMs };
      }),
  );
}
