/** Plans the record of each quarantine on its workload, and puts back into the list what it has lost. */

import { kinds } from '../../../api/kinds.ts';
import type { ConfigMap } from '../../../api/kubernetes.ts';
import { annotations, configMaps, fieldManagers } from '../../../api/names.ts';
import { entryText } from '../../../api/quarantine.ts';
import {
  fateOf,
  type HeldQuarantines,
  heldQuarantines,
  heldText,
  idOf,
  type QuarantineRecord,
  recordOf,
  recordText,
} from '../../../api/quarantine-record.ts';
import type { KubeEvent, MergePatch, ObjectRef, Plan } from '../../../engine/types.ts';
import type { Workload } from '../../../workload/workload.ts';

export interface Records {
  /** The operator's. */
  readonly namespace: string;
  readonly list: ConfigMap | undefined;
  /** The workloads that the list closes, with their entry, and those that have a record. */
  readonly workloads: readonly { readonly workload: Workload; readonly entry: QuarantineRecord | undefined }[];
}

interface Wanted {
  readonly workload: Workload;
  /** Undefined: it is released. */
  readonly record: QuarantineRecord | undefined;
}

/** Released quarantines are remembered, because a record can come back: by `kubectl rollout undo`, or from an export. */
const mostReleased = 500;
/** Whoever owns a workload can write a record. Half of a ConfigMap's capacity stays free for `rossoctl quarantine`. */
const mostListBytes = 512 * 1024;
/** Keeps the annotation of the list within the size that Kubernetes allows. */
const mostRecords = 5_000;

const { name } = configMaps.quarantine;

/** The list is written first. A record that it has never held could not be released. */
export function decideRecords({ namespace, list, workloads }: Records): Plan {
  const wanted = workloads.map(({ workload, entry }): Wanted => {
    const record = entry ?? recordOf(workload.object);
    return { workload, record: record && fateOf(record, list) !== 'released' ? record : undefined };
  });
  const closed = wanted.flatMap(({ workload, record }) => (record === undefined ? [] : [{ workload, record }]));
  if (list === undefined) {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name } };
    return closed.length === 0 ? {} : { apply: [{ kind: kinds.configMap, body }] };
  }
  const having = (fate: string) => closed.filter(({ record }) => fateOf(record, list) === fate);
  const lost = fitting(having('lost'), list);
  const held = heldAfter(list, having('listed').slice(0, mostRecords), lost);
  const data = Object.fromEntries(
    lost.map(({ workload, record }) => [record.key, entryText(record.reason, workload.ref)]),
  );
  const writable = wanted.filter(({ record }) => record === undefined || held.has(idOf(record)));
  return { patch: [...listPatch(list, held, data), ...writable.flatMap(recordPatch)], events: lost.map(restoredEvent) };
}

type Closed = Wanted & { readonly record: QuarantineRecord };

function fitting(lost: readonly Closed[], { data = {} }: ConfigMap): readonly Closed[] {
  let bytes = Buffer.byteLength(JSON.stringify(data));
  return lost.slice(0, mostRecords).filter(({ record, workload }) => {
    bytes += Buffer.byteLength(record.key + entryText(record.reason, workload.ref));
    return bytes <= mostListBytes;
  });
}

function heldAfter(list: ConfigMap, listed: readonly Closed[], lost: readonly Closed[]): HeldQuarantines {
  const held = new Map(heldQuarantines(list));
  const idsOf = (all: readonly Closed[]) => all.map(({ record }) => idOf(record));
  for (const id of idsOf(listed)) held.set(id, held.get(id) ?? 'listed');
  for (const id of idsOf(lost)) held.set(id, 'restored');
  const inUse = new Set(idsOf([...listed, ...lost]));
  for (const id of [...held.keys()].filter((each) => !inUse.has(each)).slice(0, -mostReleased)) held.delete(id);
  return held;
}

/** The `resourceVersion` makes it fail if somebody has closed or released an agent, or replaced the list, meanwhile. */
function listPatch(
  list: ConfigMap,
  held: HeldQuarantines,
  data: Readonly<Record<string, string>>,
): readonly MergePatch[] {
  if (heldText(held) === heldText(heldQuarantines(list))) return [];
  const { namespace, resourceVersion } = list.metadata;
  const metadata = { resourceVersion, annotations: { [annotations.heldQuarantines]: heldText(held) } };
  const target = { kind: kinds.configMap, namespace, name };
  return [{ target, body: { metadata, data }, fieldManager: fieldManagers.quarantine }];
}

function recordPatch({ workload, record }: Wanted): readonly MergePatch[] {
  const text = record && recordText(record);
  if (workload.object.metadata.annotations?.[annotations.quarantine] === text) return [];
  const body = { metadata: { annotations: { [annotations.quarantine]: text ?? null } } };
  return [{ target: refOf(workload), body, mayBeGone: true }];
}

function restoredEvent({ workload, record }: Closed): KubeEvent {
  const note = `The list of closed agents had lost ${record.key}, and nobody had released it. It is on the list again and stays closed until rossoctl release opens it.`;
  return { type: 'Warning', reason: 'Quarantined', action: 'Quarantine', note, regarding: refOf(workload) };
}

function refOf({ row, key, uid }: Workload): ObjectRef {
  return { kind: row.watch.kind, ...key, uid };
}
