/** Finds the pods and Jobs of an AgentRuntime's workload that wait at the scheduling gate. */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import { kinds } from '../../../api/kinds.ts';
import type { Pod } from '../../../api/kubernetes.ts';
import { annotations, labels } from '../../../api/names.ts';
import type { LiveReader, ObserveContext, Reader } from '../../../engine/types.ts';
import { targetOf } from '../../../workload/cards/agent-cards.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import { lookUpTarget } from '../../../workload/find.ts';
import { rowOf } from '../../../workload/kinds.ts';
import { controllerUid } from '../../../workload/owner.ts';
import { isRunning, podsOf, unseenPods } from '../../../workload/pods.ts';
import { awaitsEnrolment, hasGatedTemplate, isGated } from '../../../workload/scheduling-gate.ts';
import { selectorOf, selectorText } from '../../../workload/selector.ts';
import { type Workload, workloadOf } from '../../../workload/workload.ts';
import { injectionOff } from '../injection-off.ts';
import { type Observing, observe as observeEnrolment } from '../observe.ts';
import { enrolmentStepOf } from '../step.ts';

export interface Gated {
  readonly workload: Workload;
  /** Gated pods whose replacement would be created from an enrolled template. */
  readonly pods: readonly Pod[];
  /** Jobs that started before they were enrolled and have run no pod, and Jobs that the operator has suspended. */
  readonly jobs: readonly Workload[];
  /** Whether the pods are meant to run without sidecars. */
  readonly isInjectionOff: boolean;
  /** Whether the injection webhook is registered and has its CA. Without it, a new pod would be gated again. */
  readonly hasInjector: boolean;
}

/**
 * Returns undefined if nothing waits at the gate. The API server is queried only while pods from before the enrolment
 * may exist.
 */
export async function observe(
  runtime: AgentRuntime,
  { reader, live }: ObserveContext,
  by: Observing,
): Promise<Gated | undefined> {
  const ref = targetOf(runtime);
  const target = ref && lookUpTarget(reader, runtime.metadata.namespace ?? '', ref);
  if (target === undefined || !('found' in target)) return undefined;
  const workload = target.found;
  const makers = podMakersOf(reader, workload);
  const pods = await Promise.all(makers.map((maker) => gatedPodsOf(maker, reader, live)));
  const late = await Promise.all(makers.map(async (job) => ((await isLateJob(job, live)) ? [job] : [])));
  const found = { pods: pods.flat(), jobs: late.flat() };
  if (found.pods.length + found.jobs.length === 0) return undefined;
  const facts = observeEnrolment(runtime, reader, by);
  if (enrolmentStepOf(facts).owns === undefined) return undefined;
  return {
    workload,
    ...found,
    // A quarantined agent must not start without sidecars. The injection webhook also refuses such a pod.
    isInjectionOff: injectionOff(facts, workload) !== undefined && facts.quarantine?.kind !== 'closed',
    hasInjector: by.injector === undefined || facts.operatorCa !== undefined,
  };
}

const jobRow = rowOf(kinds.job);

/** Returns the Jobs of a CronJob, or else the workload itself. */
function podMakersOf(reader: Reader, workload: Workload): readonly Workload[] {
  if (workload.row.kind !== 'CronJob' || jobRow === undefined) return [workload];
  const { namespace, uid } = workload;
  const jobs = reader.list(jobRow.watch, { namespace, index: { name: 'owner', value: uid } });
  return jobs.map((job) => workloadOf(jobRow, job));
}

/**
 * A Deployment's pods from before the enrolment are left out. Their ReplicaSet would only create them again, and the
 * rollout removes them anyway.
 */
async function gatedPodsOf(maker: Workload, reader: Reader, live: LiveReader): Promise<readonly Pod[]> {
  if (enrolled(maker).configHash === undefined) return [];
  const hasOlder =
    maker.row.kind !== 'Deployment' &&
    hasGatedTemplate(maker) &&
    unseenPods(reader, maker, maker.row.pods(maker.object)) > 0;
  const older = hasOlder ? await unlabelledPodsOf(maker, live) : [];
  const replaceable = older.filter((pod) => !isHeldByPartition(maker, pod));
  return [...podsOf(reader, maker), ...replaceable].filter(({ spec }) => isGated(spec));
}

/** A StatefulSet creates the pods below its partition from their old template. */
function isHeldByPartition({ object }: Workload, { metadata }: Pod): boolean {
  const { spec } = object as { readonly spec?: { updateStrategy?: { rollingUpdate?: { partition?: number } } } };
  const index = Number(metadata.labels?.['apps.kubernetes.io/pod-index']);
  return index < (spec?.updateStrategy?.rollingUpdate?.partition ?? 0);
}

/**
 * Whether the Job started before it was enrolled and can still be enrolled. A Job is left alone if somebody has removed
 * the gate from one of its pods, because suspending the Job would end that pod.
 */
async function isLateJob(job: Workload, live: LiveReader): Promise<boolean> {
  if (job.object.metadata.annotations?.[annotations.suspended] !== undefined) return true;
  if (job.row.kind !== 'Job' || !awaitsEnrolment(job)) return false;
  return (await unlabelledPodsOf(job, live)).every(({ spec }) => isGated(spec));
}

async function unlabelledPodsOf(maker: Workload, live: LiveReader): Promise<readonly Pod[]> {
  const selector = `${selectorText(selectorOf(maker))},!${labels.type}`;
  const pods = await live.list(kinds.pod, { namespace: maker.namespace, labels: selector });
  return pods.filter((pod) => controllerUid(pod)[0] === maker.uid && isRunning(pod));
}
