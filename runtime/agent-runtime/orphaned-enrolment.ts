/** Removes the enrolment from workloads that no AgentRuntime targets. */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { kinds } from '../api/kinds.ts';
import type { ConfigMap } from '../api/kubernetes.ts';
import { fieldManagers } from '../api/names.ts';
import { quarantineEntries } from '../api/quarantine.ts';
import type { Change, Controller, ObjectKey, ObserveContext, Plan, Watch } from '../engine/types.ts';
import { enrolled, releaseEnrolment } from '../workload/enrolment.ts';
import { type WorkloadRow, workloadRows } from '../workload/kinds.ts';
import { declaredController } from '../workload/owner.ts';
import { ownerTargets } from '../workload/owner-targets.ts';
import { closedBecause } from '../workload/quarantine.ts';
import { namespaceOf, trigger } from '../workload/trigger.ts';
import { agentRuntimes, targetIndex, workloadIndex } from '../workload/watches.ts';
import { type Workload, workloadOf } from '../workload/workload.ts';

/**
 * Orphans come from an export applied while the webhook is down, or from a finalizer removed by hand. Each kind has its own
 * controller, so an unreadable kind does not block the others. A closed workload stays enrolled until it is released: its pods
 * would come back without sidecars.
 */
export function createStrayControllers(quarantine: Watch<ConfigMap>): readonly Controller[] {
  return workloadRows.map((row) => ({
    name: `agentruntime-strays-${row.kind.toLowerCase()}`,
    fieldManager: fieldManagers.agentRuntime,
    primary: row.watch,
    optional: [quarantine as Watch],
    triggers: [
      trigger(agentRuntimes, (change) => deletedTarget(row, change)),
      trigger(quarantine, ({ old }) => closedWorkloads(row, old)),
    ],
    wakeOn: 'spec',
    observe: (object, gathering) => orphanOf(workloadOf(row, object), gathering, quarantine),
    decide: (orphan) => withdrawal(orphan as Workload | undefined),
  }));
}

/** Rechecks the target of a deleted AgentRuntime, in case its finalizer did not run. */
function deletedTarget(row: WorkloadRow, { old, now }: Change<AgentRuntime>): readonly ObjectKey[] {
  const ref = now === undefined ? old?.spec?.targetRef : undefined;
  if (ref === undefined || targetIndex(ref) !== workloadIndex(row, ref.name)) return [];
  return [{ namespace: namespaceOf({ old, now } as Change), name: ref.name }];
}

function closedWorkloads({ kind }: WorkloadRow, list: ConfigMap | undefined): readonly ObjectKey[] {
  return quarantineEntries(list).flatMap(({ namespace, workload }) =>
    workload?.startsWith(`${kind}/`) ? [{ namespace, name: workload.slice(kind.length + 1) }] : [],
  );
}

/** Confirms with live reads: the cache may miss a new AgentRuntime, or a release that has just happened. */
async function orphanOf(
  workload: Workload,
  { reader, live }: ObserveContext,
  quarantine: Watch<ConfigMap>,
): Promise<Workload | undefined> {
  const { namespace, object, row } = workload;
  const targets = [targetIndex(workload.ref), ...ownerTargets(object)];
  const isNamed = (value: string) =>
    reader.list(agentRuntimes, { namespace, index: { name: 'target', value } }).length > 0;
  if (!isEnrolled(workload) || targets.some(isNamed)) return undefined;
  const closable = [workload.ref, declaredController(object)];
  if (closable.some((one) => closedBecause(reader, quarantine, { namespace, workload: one }))) return undefined;
  const now = await live.get(row.watch.kind, workload.key);
  if (now === undefined || !isEnrolled(workloadOf(row, now))) return undefined;
  const all = await live.list(kinds.agentRuntime, { namespace });
  return all.some(({ spec }) => targets.includes(targetIndex(spec.targetRef))) ? undefined : workloadOf(row, now);
}

/** The workload has our hash and something can still be removed. A running Job's template is immutable. */
function isEnrolled(workload: Workload): boolean {
  return enrolled(workload).configHash !== undefined && releaseEnrolment(workload) !== undefined;
}

function withdrawal(orphan: Workload | undefined): Plan {
  const patch = orphan && releaseEnrolment(orphan);
  if (orphan === undefined || patch === undefined) return {};
  const { kind, name } = orphan.ref;
  const note = `No AgentRuntime names ${kind} ${name}, so the label rossoctl.io/type and the configuration hash were taken off it. Where it is to be enrolled, create one.`;
  return { patch: [patch], events: [{ type: 'Warning', reason: 'EnrolmentWithdrawn', action: 'Release', note }] };
}
