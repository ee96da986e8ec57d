/**
 * The controllers for strays, which are enrolled workloads that no AgentRuntime targets. They decide whether a stray
 * keeps its enrolment or loses it.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import type { ConfigMap } from '../../api/kubernetes.ts';
import { fieldManagers } from '../../api/names.ts';
import { quarantineEntries } from '../../api/quarantine.ts';
import { known } from '../../api/readable.ts';
import { isSameTarget } from '../../api/target-ref.ts';
import { createLru, type Lru } from '../../encoding/lru.ts';
import type { Change, Controller, ObjectKey, ObserveContext, Plan, Reader, Watch } from '../../engine/types.ts';
import { enrolled, releaseEnrolment } from '../../workload/enrolment.ts';
import { lookUpTarget } from '../../workload/find.ts';
import { type WorkloadRow, workloadRows } from '../../workload/kinds.ts';
import { declaredController } from '../../workload/owner.ts';
import { ownerTargets } from '../../workload/owner-targets.ts';
import { isInjected, podsOf } from '../../workload/pods.ts';
import { quarantineReasonOf } from '../../workload/quarantine.ts';
import { isGated } from '../../workload/scheduling-gate.ts';
import { strayNote } from '../../workload/stray.ts';
import { namespaceOf, trigger } from '../../workload/trigger.ts';
import {
  agentRuntimes,
  enrolledPods,
  enrolledReplicaSets,
  targetIndex,
  workloadIndex,
} from '../../workload/watches.ts';
import { type Workload, workloadOf } from '../../workload/workload.ts';

/** The uids of the workloads whose AgentRuntime this process has seen deleted or retargeted. */
type Abandoned = Lru<true>;

interface Stray {
  readonly workload: Workload;
  readonly isKept: boolean;
}

/**
 * A stray normally keeps its enrolment, because its AgentRuntime may not be restored yet (docs/decisions, "Protection
 * outlives the operator"). A quarantined workload always keeps it. Each kind of workload has its own controller, so an
 * unreadable kind does not block the others.
 */
export function createStrayControllers(quarantine: Watch<ConfigMap>): readonly Controller[] {
  const abandoned: Abandoned = createLru(4_096);
  return workloadRows.map((row) => ({
    name: `agentruntime-strays-${row.kind.toLowerCase()}`,
    fieldManager: fieldManagers.agentRuntime,
    primary: row.watch,
    reads: [enrolledPods as Watch, enrolledReplicaSets],
    optional: [quarantine as Watch],
    triggers: [
      trigger(agentRuntimes, (change, reader) => leftTarget(row, change, reader, abandoned)),
      trigger(quarantine, ({ old }) => closedWorkloads(row, old)),
    ],
    wakeOn: 'spec',
    observe: async (object, gathering): Promise<Stray | undefined> => {
      const cached = workloadOf(row, object);
      if (!isEnrolled(cached)) abandoned.delete(cached.uid);
      const workload = await orphanOf(cached, gathering, quarantine);
      return workload && { workload, isKept: !abandoned.get(workload.uid) && isProtected(workload, gathering.reader) };
    },
    decide: (stray) => (stray === undefined ? {} : planFor(stray as Stray)),
  }));
}

/**
 * When an AgentRuntime is deleted or retargeted, marks its old workload as abandoned and reconciles it. The workload
 * may still be enrolled if the finalizer did not run or the workload was quarantined.
 */
function leftTarget(
  row: WorkloadRow,
  { old, now }: Change<AgentRuntime>,
  reader: Reader,
  abandoned: Abandoned,
): readonly ObjectKey[] {
  const [ref, next] = [old?.spec?.targetRef, now?.spec?.targetRef];
  if (ref === undefined || targetIndex(ref) !== workloadIndex(row, ref.name)) return [];
  if (next !== undefined && isSameTarget(ref, next)) return [];
  const key = { namespace: namespaceOf({ old, now } as Change), name: ref.name };
  const uid = known(() => reader.get(row.watch, key))?.metadata.uid;
  if (uid !== undefined) abandoned.set(uid, true);
  return [key];
}

/** Returns the workloads of one kind that the quarantine list names. */
function closedWorkloads({ kind }: WorkloadRow, list: ConfigMap | undefined): readonly ObjectKey[] {
  return quarantineEntries(list).flatMap(({ namespace, workload }) =>
    workload?.startsWith(`${kind}/`) ? [{ namespace, name: workload.slice(kind.length + 1) }] : [],
  );
}

/**
 * Returns the workload if it is a stray. Live reads confirm this, because the cache may lack a new AgentRuntime or may
 * still show an enrolment that was just removed.
 */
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
  if (closable.some((one) => quarantineReasonOf(reader, quarantine, { namespace, workload: one }))) return undefined;
  const now = await live.get(row.watch.kind, workload.key);
  if (now === undefined || !isEnrolled(workloadOf(row, now))) return undefined;
  const all = await live.list(kinds.agentRuntime, { namespace });
  return all.some(({ spec }) => targets.includes(targetIndex(spec.targetRef))) ? undefined : workloadOf(row, now);
}

/**
 * Whether the workload has the operator's hash and fields that can still be removed. A running Job's template is
 * immutable.
 */
function isEnrolled(workload: Workload): boolean {
  return enrolled(workload).configHash !== undefined && releaseEnrolment(workload) !== undefined;
}

/**
 * Whether the enrolment still protects anything. It does not if a person has removed the workload's own type label. Nor
 * does it if all pods started without sidecars while the webhook was absent, because only a new enrolment replaces
 * those pods.
 */
function isProtected(workload: Workload, reader: Reader): boolean {
  const pods = known(() => podsOf(reader, workload)) ?? [];
  const areAllBare = pods.length > 0 && !pods.some((pod) => isInjected(pod) || isGated(pod.spec));
  return enrolled(enrolledThrough(workload, reader)).complete && !areAllBare;
}

/** Returns the CronJob for one of its Jobs, because such a Job has the type label only in its template. */
function enrolledThrough(workload: Workload, reader: Reader): Workload {
  const owner = declaredController(workload.object);
  const target = owner && lookUpTarget(reader, workload.namespace, owner);
  return target !== undefined && 'found' in target ? target.found : workload;
}

function planFor({ workload, isKept }: Stray): Plan {
  if (isKept) {
    const note = `The enrolment is kept: ${strayNote(workload.namespace, workload.ref)}`;
    return { events: [{ type: 'Warning', reason: 'NoAgentRuntime', action: 'Enrol', note }] };
  }
  const patch = releaseEnrolment(workload);
  if (patch === undefined) return {};
  const { kind, name } = workload.ref;
  const note = `No AgentRuntime names ${kind} ${name}, so the label rossoctl.io/type and the configuration hash were removed from it. To enrol it again, create an AgentRuntime.`;
  return { patch: [patch], events: [{ type: 'Warning', reason: 'EnrolmentWithdrawn', action: 'Release', note }] };
}
