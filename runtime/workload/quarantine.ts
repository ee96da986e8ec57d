/**
 * Reads from the cache whether an agent is quarantined (closed). The sources are the quarantine list, a ConfigMap in
 * the operator's namespace, and the record on the agent's workload. It also finds the agents that a change to the list
 * affects.
 */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { conditionOf } from '../api/conditions.ts';
import type { ConfigMap } from '../api/kubernetes.ts';
import { configMaps } from '../api/names.ts';
import { entriesFor, type QuarantineEntry, type QuarantineSubject, quarantineEntries } from '../api/quarantine.ts';
import { fateOf, heldQuarantines, idOf, type QuarantineRecord, recordOf } from '../api/quarantine-record.ts';
import { known, readable } from '../api/readable.ts';
import { isEqualJson } from '../encoding/json.ts';
import { keyOf } from '../encoding/object-key.ts';
import type { Change, ObjectKey, Reader, Watch } from '../engine/types.ts';
import { workloadRows } from './kinds.ts';
import { agentRuntimes } from './watches.ts';

export type Quarantine =
  /** `wasLost` means that the list had lost the entry, and the record on the workload kept the agent closed. */
  | { readonly kind: 'closed'; readonly reason: string; readonly wasLost?: true }
  | { readonly kind: 'open' }
  /** This process has never been able to read the list or the workloads. Callers must not treat that as a release. */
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
 * Returns the reason of a workload's quarantine, whether or not it has an AgentRuntime. The list may be unreadable, for
 * example with the roles of an earlier release. An agent then counts as quarantined only if its status or its workload
 * says so. Only the leader caches workloads, so other replicas do not see the record.
 */
export function quarantineReasonOf(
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
  return reported === undefined || reported.reason === 'Opening' ? undefined : 'the quarantine list cannot be read';
}

/** Whether the list can be read and names an agent of the namespace. */
export function closesAnyIn(reader: Reader, list: Watch<ConfigMap>, namespace: string): boolean {
  const found = listIn(reader, list);
  return 'value' in found && byNamespace(found.value).has(namespace);
}

/** Returns the namespaces whose entries differ between the old and the new list. */
export function namespacesConcerned({ old, now }: Change<ConfigMap>): readonly string[] {
  const [before, after] = [byNamespace(old), byNamespace(now)];
  const all = new Set([...before.keys(), ...after.keys()]);
  return [...all].filter((namespace) => !isEqualJson(before.get(namespace), after.get(namespace)));
}

/** Returns the AgentRuntimes that the change quarantines, releases or gives another reason. */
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
  return entries && entriesFor(entries, subject)[0];
}

/**
 * Returns the workload's record, unless that quarantine was released. Throws `NotSynced` if the workloads are not
 * cached.
 */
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
