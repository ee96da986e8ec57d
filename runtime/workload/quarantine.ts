/** Whether an agent is closed, read from the cached list (`ConfigWatches.quarantine`) and its workload, and whom a change of the list concerns. */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { conditionOf } from '../api/conditions.ts';
import type { ConfigMap } from '../api/kubernetes.ts';
import { configMaps } from '../api/names.ts';
import { entriesClosing, type QuarantineEntry, type QuarantineSubject, quarantineEntries } from '../api/quarantine.ts';
import { fateOf, heldQuarantines, idOf, type QuarantineRecord, recordOf } from '../api/quarantine-record.ts';
import { known, readable } from '../api/readable.ts';
import { isEqualJson } from '../encoding/json.ts';
import type { Change, ObjectKey, Reader, Watch } from '../engine/types.ts';
import { workloadRows } from './kinds.ts';
import { keyOf } from './trigger.ts';
import { agentRuntimes } from './watches.ts';

export type Quarantine =
  /** `wasLost`: the list had lost the entry. */
  | { readonly kind: 'closed'; readonly reason: string; readonly wasLost?: true }
  | { readonly kind: 'open' }
  /** This process has never seen the list, or the workloads. Nothing may be opened because of that. */
  | { readonly kind: 'unreadable'; readonly why: string };

type ByNamespace = ReadonlyMap<string, readonly QuarantineEntry[]>;

const parsed = new WeakMap<ConfigMap, ByNamespace>();

/** An agent that is not on the list is still closed if its workload has a record that nobody has released. */
export function quarantineOf(reader: Reader, list: Watch<ConfigMap>, runtime: AgentRuntime): Quarantine {
  const found = listIn(reader, list);
  if ('unreadable' in found) return { kind: 'unreadable', why: found.unreadable };
  const subject = subjectOf(runtime);
  const closing = readable(() => entryIn(found.value, subject) ?? recordIn(reader, found.value, subject));
  if ('unreadable' in closing) return { kind: 'unreadable', why: closing.unreadable };
  const { value: entry } = closing;
  if (entry === undefined) return { kind: 'open' };
  const wasLost = fateOf(entry, found.value) === 'lost' || heldQuarantines(found.value).get(idOf(entry)) === 'restored';
  return { kind: 'closed', reason: entry.reason, ...(wasLost && { wasLost }) };
}

/**
 * Why a workload is closed, with or without an AgentRuntime. While the list cannot be read, as with the roles of an earlier release,
 * only an agent whose status or workload says so is closed. A replica that does not hold the Lease has no workloads in its cache.
 */
export function closedBecause(
  reader: Reader,
  list: Watch<ConfigMap>,
  { runtime, ...subject }: Omit<QuarantineSubject, 'runtime'> & { readonly runtime?: AgentRuntime | undefined },
): string | undefined {
  const found = listIn(reader, list);
  const whole = runtime === undefined ? subject : subjectOf(runtime);
  const stored = 'value' in found ? found.value : undefined;
  const entry = entryIn(stored, whole) ?? known(() => recordIn(reader, stored, whole));
  if (entry !== undefined || 'value' in found) return entry?.reason;
  const reported = conditionOf(runtime?.status, 'Quarantined');
  return reported === undefined || reported.reason === 'Opening'
    ? undefined
    : 'the list of closed agents cannot be read';
}

/** Whether the list can be read and names an agent of the namespace. */
export function closesAnyIn(reader: Reader, list: Watch<ConfigMap>, namespace: string): boolean {
  const found = listIn(reader, list);
  return 'value' in found && byNamespace(found.value).has(namespace);
}

/** The namespaces in which the change alters an entry. */
export function namespacesConcerned({ old, now }: Change<ConfigMap>): readonly string[] {
  const [before, after] = [byNamespace(old), byNamespace(now)];
  const all = new Set([...before.keys(), ...after.keys()]);
  return [...all].filter((namespace) => !isEqualJson(before.get(namespace), after.get(namespace)));
}

/** The AgentRuntimes that the change closes, opens or gives another reason. */
export function runtimesConcerned({ old, now }: Change<ConfigMap>, reader: Reader): readonly ObjectKey[] {
  return namespacesConcerned({ old, now })
    .flatMap((value) => reader.list(agentRuntimes, { index: { name: 'namespace', value } }))
    .filter((runtime) => reasonIn(old, subjectOf(runtime)) !== reasonIn(now, subjectOf(runtime)))
    .map(keyOf);
}

function listIn(reader: Reader, list: Watch<ConfigMap>) {
  return readable(() => reader.get(list, { namespace: list.namespace, name: configMaps.quarantine.name }));
}

function subjectOf({ metadata: { namespace = '', name }, spec }: AgentRuntime): QuarantineSubject {
  return { namespace, runtime: name, workload: spec?.targetRef };
}

function reasonIn(list: ConfigMap | undefined, subject: QuarantineSubject): string | undefined {
  return entryIn(list, subject)?.reason;
}

export function entryIn(list: ConfigMap | undefined, subject: QuarantineSubject): QuarantineEntry | undefined {
  const entries = byNamespace(list).get(subject.namespace);
  return entries && entriesClosing(entries, subject)[0];
}

/** The workload's record, unless it is released. Throws `NotSynced`. */
function recordIn(
  reader: Reader,
  list: ConfigMap | undefined,
  { namespace, workload }: QuarantineSubject,
): QuarantineRecord | undefined {
  const row = workloadRows.find(({ kind }) => kind === workload?.kind);
  const object = row && workload && reader.get(row.watch, { namespace, name: workload.name });
  const record = object && recordOf(object);
  return record === undefined || fateOf(record, list) === 'released' ? undefined : record;
}

function byNamespace(list: ConfigMap | undefined): ByNamespace {
  if (list === undefined) return new Map();
  const entries = parsed.get(list) ?? Map.groupBy(quarantineEntries(list), ({ namespace }) => namespace);
  parsed.set(list, entries);
  return entries;
}
