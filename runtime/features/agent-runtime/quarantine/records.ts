/**
 * Plans the writes that keep the quarantine list and the records on workloads in sync. It copies each entry to its
 * workload, removes the records of released agents, and restores entries that the list has lost.
 */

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
  /** The operator's namespace. */
  readonly namespace: string;
  readonly list: ConfigMap | undefined;
  /** The workloads that have an entry in the list or a record of their own. */
  readonly workloads: readonly { readonly workload: Workload; readonly entry: QuarantineRecord | undefined }[];
}

interface Wanted {
  readonly workload: Workload;
  /** Undefined if the workload is not quarantined, so that any record on it is removed. */
  readonly record: QuarantineRecord | undefined;
}

/**
 * The list remembers this many released quarantines, because `kubectl rollout undo` or an export can bring an old
 * record back.
 */
const maxReleased = 500;
/**
 * Restored entries may fill only half of the ConfigMap, because any owner of a workload can write a record. The other
 * half stays free for `rossoctl quarantine`.
 */
const maxListBytes = 512 * 1024;
/** Keeps the annotation of the list within the size that Kubernetes allows. */
const maxRecords = 5_000;

const { name } = configMaps.quarantine;

/**
 * A record is written only after the list has noted its quarantine in an annotation. Without that note, a release would
 * look like a lost entry and be undone.
 */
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
  const held = heldAfter(list, having('listed').slice(0, maxRecords), lost);
  const data = Object.fromEntries(
    lost.map(({ workload, record }) => [record.key, entryText(record.reason, workload.ref)]),
  );
  const writable = wanted.filter(({ record }) => record === undefined || held.has(idOf(record)));
  return { patch: [...listPatch(list, held, data), ...writable.flatMap(recordPatch)], events: lost.map(restoredEvent) };
}

type Closed = Wanted & { readonly record: QuarantineRecord };

/** Returns as many of the lost entries as fit into the list. */
function fitting(lost: readonly Closed[], { data = {} }: ConfigMap): readonly Closed[] {
  let bytes = Buffer.byteLength(JSON.stringify(data));
  return lost.slice(0, maxRecords).filter(({ record, workload }) => {
    bytes += Buffer.byteLength(record.key + entryText(record.reason, workload.ref));
    return bytes <= maxListBytes;
  });
}

/** Returns the new value of the list's annotation that notes every quarantine that the list holds or has held. */
function heldAfter(list: ConfigMap, listed: readonly Closed[], lost: readonly Closed[]): HeldQuarantines {
  const held = new Map(heldQuarantines(list));
  const idsOf = (all: readonly Closed[]) => all.map(({ record }) => idOf(record));
  for (const id of idsOf(listed)) held.set(id, held.get(id) ?? 'listed');
  for (const id of idsOf(lost)) held.set(id, 'restored');
  const inUse = new Set(idsOf([...listed, ...lost]));
  for (const id of [...held.keys()].filter((each) => !inUse.has(each)).slice(0, -maxReleased)) held.delete(id);
  return held;
}

/**
 * The patch includes the `resourceVersion`, so it fails if somebody has quarantined or released an agent, or replaced
 * the list, in the meantime.
 */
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
  const note = `The quarantine list had lost ${record.key}, although nobody had released it. The operator has restored the entry, and the agent stays closed until rossoctl release opens it.`;
  return { type: 'Warning', reason: 'Quarantined', action: 'Quarantine', note, regarding: refOf(workload) };
}

function refOf({ row, key, uid }: Workload): ObjectRef {
  return { kind: row.watch.kind, ...key, uid };
}
