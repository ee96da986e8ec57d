/**
 * Detects a pod template whose pods the injection webhook would refuse. Enrolling such a workload would only take down
 * its running pods.
 */

import { annotations } from '../../../api/names.ts';
import { componentsOf } from '../../../config/injection/components.ts';
import { type InjectionConflict, templateConflict } from '../../../config/injection/conflicts.ts';
import { restrictingLevel } from '../../../workload/pod-security.ts';
import type { Workload } from '../../../workload/workload.ts';
import { inForce } from '../configuration.ts';
import { type InjectionFacts, injectionOff } from '../injection-off.ts';
import { type EnrolmentObstacle, wouldBeRefused } from '../obstacles.ts';

/**
 * Returns undefined if new pods would be admitted, if injection is off, or if the configuration is unreadable, which is
 * reported separately.
 */
export function templateRefusal(facts: InjectionFacts, workload: Workload): EnrolmentObstacle | undefined {
  const found = conflictOf(facts, workload);
  return found === undefined ? undefined : wouldBeRefused(workload, found.reason, found.note);
}

/** Returns the same refusal as the text of an admission warning. */
export function refusalOfNewPods(facts: InjectionFacts, workload: Workload): string | undefined {
  const found = conflictOf(facts, workload);
  const { kind, name } = workload.ref;
  return found && `pods of ${kind} ${name} will be refused: ${found.note}`;
}

function conflictOf(facts: InjectionFacts, workload: Workload): InjectionConflict | undefined {
  const { configuration, namespace, hasCsiDriver: csiDriver } = facts;
  const { metadata = {}, spec } = workload.row.template(workload.object) ?? {};
  const used = inForce(configuration);
  if (spec === undefined || used === undefined) return undefined;
  if (injectionOff(facts, workload) !== undefined) return undefined;
  const { effective } = used;
  const pod = { metadata, spec };
  const components = componentsOf(pod, effective, csiDriver);
  const level = restrictingLevel(namespace.labels, facts.runtime);
  const where = { namespace: workload.namespace, restrictingLevel: level, idRanges: namespace.idRanges };
  const found = templateConflict({ pod, ...where, csiDriver, effective, components }, workload.name);
  // The cluster or the configuration causes this conflict, not the template. The dry run or the pods' status reports
  // it.
  return found?.reason === 'SpiffeUnavailable' ? undefined : found;
}

const watched = [annotations.injected, annotations.outboundPortsExclude, annotations.inboundPortsExclude];

/** Returns the template fields that affect a refusal, so that a trigger can detect a change in them. */
export function fieldsAffectingRefusal({ row, object }: Workload): unknown {
  const { metadata, spec } = row.template(object) ?? {};
  const users = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].map(({ name, securityContext }) => [
    name,
    securityContext?.runAsUser,
  ]);
  const { os, nodeSelector, affinity, hostNetwork, hostUsers, securityContext, volumes } = spec ?? {};
  const host = [os, nodeSelector, affinity, hostNetwork, hostUsers];
  return [watched.map((name) => metadata?.annotations?.[name]), users, host, securityContext, volumes];
}
