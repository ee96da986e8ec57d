/**
 * Helpers for the scheduling gate that the constructs put in a pod template. The injection webhook removes the gate
 * from each pod, so a pod that missed injection never starts.
 */

import type { Job, PodSpec } from '../api/kubernetes.ts';
import { annotations, protectionGate } from '../api/names.ts';
import type { Workload } from './workload.ts';

type Gates = Pick<PodSpec, 'schedulingGates'>;

/** Whether the spec of a pod or of a template has our gate. */
export function isGated(spec: Gates | undefined): boolean {
  return spec?.schedulingGates?.some(({ name }) => name === protectionGate) === true;
}

export function hasGatedTemplate({ row, object }: Workload): boolean {
  return isGated(row.template(object)?.spec);
}

/** Whether the workload is not enrolled and its new pods therefore wait at the gate. */
export function awaitsEnrolment(workload: Workload): boolean {
  if (annotations.configHash in workload.templateAnnotations) return false;
  return workload.row.kind === 'Job' ? isWaitingJob(workload) : hasGatedTemplate(workload);
}

/** Returns a merge patch for a pod spec that removes our gate and keeps any other gates. */
export function gateRemoval(spec: Gates | undefined): Readonly<Record<string, unknown>> {
  const others = (spec?.schedulingGates ?? []).filter(({ name }) => name !== protectionGate);
  return { schedulingGates: others.length === 0 ? null : others };
}

/**
 * Whether this is a gated Job that has not finished and has no pod that is ready or has ended. The operator can still
 * enrol such a Job.
 */
export function isWaitingJob(workload: Workload): boolean {
  if (workload.row.kind !== 'Job' || !hasGatedTemplate(workload)) return false;
  const { succeeded = 0, failed = 0, ready = 0, conditions = [] } = (workload.object as Job).status ?? {};
  const hasEnded = conditions.some(({ type, status }) => status === 'True' && ['Complete', 'Failed'].includes(type));
  return succeeded + failed + ready === 0 && !hasEnded;
}
