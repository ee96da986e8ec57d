/**
 * The controller that keeps the two copies of each quarantine in sync. One is an entry in the quarantine list, a
 * ConfigMap in the operator's namespace. The other is a record in an annotation on the workload, which survives if the
 * list is lost.
 */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import type { ConfigMap } from '../../../api/kubernetes.ts';
import { annotations, configMaps, fieldManagers } from '../../../api/names.ts';
import { recordOf } from '../../../api/quarantine-record.ts';
import { known } from '../../../api/readable.ts';
import type { Change, Controller, KubeObject, ObjectKey, Reader, Watch } from '../../../engine/types.ts';
import { workloadRows } from '../../../workload/kinds.ts';
import { firstRuntime } from '../../../workload/precedence.ts';
import { closesAnyIn, entryIn } from '../../../workload/quarantine.ts';
import { isSame, namespaceOf, trigger } from '../../../workload/trigger.ts';
import { agentRuntimes, runtimesTargeting } from '../../../workload/watches.ts';
import { workloadOf } from '../../../workload/workload.ts';
import { decideRecords, type Records } from './records.ts';

/** The controller's only primary object is the operator's namespace, because the list itself may be missing. */
export function createQuarantineRecordsController(list: Watch<ConfigMap>, ownNamespace: Watch): Controller {
  const namespace = list.namespace ?? '';
  const own: readonly ObjectKey[] = [{ name: namespace }];
  const recordText = ({ metadata }: KubeObject) => metadata.annotations?.[annotations.quarantine];
  const ofWorkload = (change: Change, reader: Reader) => {
    const isRecordChanged = (change.old && recordText(change.old)) !== (change.now && recordText(change.now));
    const isNew = !isSame(change, ({ metadata }) => [metadata.uid]);
    return isRecordChanged || (isNew && closesAnyIn(reader, list, namespaceOf(change))) ? own : [];
  };
  const ofRuntime = (change: Change<AgentRuntime>, reader: Reader) =>
    !isSame(change, ({ spec }) => [spec?.targetRef]) && closesAnyIn(reader, list, namespaceOf(change)) ? own : [];
  const workloads = workloadRows.map(({ watch }) => watch);
  const controller: Controller<KubeObject, Records | undefined> = {
    name: 'agentruntime-quarantine-records',
    fieldManager: fieldManagers.agentRuntime,
    primary: ownNamespace,
    optional: [list as Watch, ...workloads],
    triggers: [
      trigger(list, () => own),
      trigger(agentRuntimes, ofRuntime),
      ...workloads.map((watch) => trigger(watch, ofWorkload)),
    ],
    wakeOn: 'spec',
    observe: async (_, { reader }) => known(() => observe(reader, list, namespace)),
    decide: (records) => (records === undefined ? {} : decideRecords(records)),
  };
  return controller as Controller;
}

/** Throws `NotSynced` if the list cannot be read. A kind of workload that cannot be read is left out. */
function observe(reader: Reader, watch: Watch<ConfigMap>, namespace: string): Records {
  const list = reader.get(watch, { namespace, name: configMaps.quarantine.name });
  const workloads = workloadRows
    .flatMap((row) => (known(() => reader.list(row.watch)) ?? []).map((object) => ({ row, object })))
    .filter(
      ({ object }) => recordOf(object) !== undefined || closesAnyIn(reader, watch, object.metadata.namespace ?? ''),
    )
    .map(({ row, object }) => {
      const workload = workloadOf(row, object);
      const runtime = firstRuntime(known(() => runtimesTargeting(reader, workload.namespace, workload.ref)) ?? []);
      const subject = { namespace: workload.namespace, runtime: runtime?.metadata.name, workload: workload.ref };
      return { workload, entry: entryIn(list, subject) };
    });
  return { namespace, list, workloads };
}
