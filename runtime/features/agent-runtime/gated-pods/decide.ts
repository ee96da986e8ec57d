/**
 * Plans what happens to pods that wait at the scheduling gate. They are deleted so that injected pods replace them, or
 * they lose the gate if injection is off.
 */

import { agentTypes } from '../../../api/agent-runtime.ts';
import { kinds } from '../../../api/kinds.ts';
import type { Job, Pod } from '../../../api/kubernetes.ts';
import { annotations, labels } from '../../../api/names.ts';
import type { MergePatch, ObjectRef, Plan } from '../../../engine/types.ts';
import { enrolled, enrolmentPatch, resumption } from '../../../workload/enrolment.ts';
import { gateRemoval } from '../../../workload/scheduling-gate.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { Gated } from './observe.ts';

/** The minimum time between two replacements in one workload, in case its new pods are gated again. */
export const replacementIntervalMs = 10_000;

/** Returns the pods to delete. If injection is off, pods from the enrolled template only need to lose their gate. */
export function podsToReplace({ pods, isInjectionOff, hasInjector }: Gated): readonly Pod[] {
  if (isInjectionOff) return pods.filter((pod) => !isOfEnrolledTemplate(pod));
  return hasInjector ? pods : [];
}

/** `mayReplace` is false if pods of this workload were replaced a moment ago. */
export function decide(gated: Gated, mayReplace: boolean): Plan {
  const released = gated.isInjectionOff ? gated.pods.filter(isOfEnrolledTemplate) : [];
  const replaced = mayReplace ? podsToReplace(gated) : [];
  return {
    patch: [
      ...released.map((pod) => ({ target: refOf(pod), body: { spec: gateRemoval(pod.spec) }, mayBeGone: true })),
      ...replaced.flatMap(uncounted),
      ...gated.jobs.flatMap((job) => jobStep(job, gated.workload)),
    ],
    remove: replaced.map(refOf),
    // The operator does not watch pods without the type label, so it has to check again on a timer.
    ...(gated.pods.length === 0 ? {} : { afterMs: replacementIntervalMs }),
  };
}

function isOfEnrolledTemplate({ metadata }: Pod): boolean {
  return metadata.labels?.[labels.type] !== undefined;
}

const jobTracking = 'batch.kubernetes.io/job-tracking';

/**
 * Removes the Job's tracking finalizer from a pod, so that deleting the pod does not count against the Job's
 * `backoffLimit`.
 */
function uncounted(pod: Pod): readonly MergePatch[] {
  const { finalizers = [] } = pod.metadata;
  if (!finalizers.includes(jobTracking)) return [];
  const body = { metadata: { finalizers: finalizers.filter((name) => name !== jobTracking) } };
  return [{ target: refOf(pod), body, mayBeGone: true }];
}

/**
 * Returns the next patch for enrolling a Job that has already started. A Job's template can be changed only while the
 * Job is suspended and has no start time, so this takes several reconciles:
 * 1. Suspend the Job, which deletes its pods without counting them as failed.
 * 2. Clear its start time.
 * 3. Enrol it.
 * 4. Resume it, unless its owner had suspended it.
 */
function jobStep(job: Workload, workload: Workload): readonly MergePatch[] {
  const target = { kind: kinds.job, ...job.key, uid: job.uid };
  const patch = (body: MergePatch['body']) => [{ target, body, mayBeGone: true }];
  if (enrolled(job).configHash !== undefined) return patch(resumption(job));
  const isRun = job.uid !== workload.uid;
  const template = isRun ? enrolledTemplateOf(workload, job) : {};
  if (template === undefined) return [];
  const { spec, status = {} } = job.object as Job;
  if (job.row.canLabelTemplate(job.object)) return isRun ? patch(template) : [];
  if (spec.suspend !== true) {
    return patch({ metadata: { annotations: { [annotations.suspended]: 'true' } }, spec: { suspend: true } });
  }
  if ((status.active ?? 0) > 0) return [];
  return [{ target, subresource: 'status', body: { status: { startTime: null } }, mayBeGone: true }];
}

/**
 * Returns the template fields that a Job would have inherited from an enrolled CronJob, or undefined while the CronJob
 * is not enrolled. They are written here because the enrolment controller labels only the target itself.
 */
function enrolledTemplateOf(cronJob: Workload, run: Workload): MergePatch['body'] | undefined {
  const { type: label, configHash } = enrolled(cronJob);
  const type = agentTypes.find((each) => each === label);
  if (type === undefined || configHash === undefined) return undefined;
  const { metadata: _, ...template } = enrolmentPatch(run.row, { type, configHash, managedBy: false });
  return template;
}

function refOf({ metadata: { namespace, name = '', uid } }: Pod): ObjectRef {
  return { kind: kinds.pod, namespace, name, uid };
}
