/** The scheduling gate that keeps the pods of a workload from starting until the platform has decided on their sidecars. */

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

/** A merge patch of a pod spec that removes our gate and keeps those of others. */
export function gateRemoval(spec: Gates | undefined): Readonly<Record<string, unknown>> {
  const others = (spec?.schedulingGates ?? []).filter(({ name }) => name !== protectionGate);
  return { schedulingGates: others.length === 0 ? null : others };
}

/** Whether this is a Job with the gate that is still to run and none of whose pods has ended. The operator can enrol such a Job late. */
export function isWaitingJob(workload: Workload): boolean {
  if (workload.row.kind !== 'Job' || !hasGatedTemplate(workload)) return false;
  const { succeeded = 0, failed = 0, ready = 0, conditions = [] } = (workload.object as Job).status ?? {};
  const hasEnded = conditions.some(({ type, status }) => status === 'True' && ['Complete', 'Failed'].includes(type));
  return succeeded + failed + ready === 0 && !hasEnded;
}
