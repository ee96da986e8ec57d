/** Whether an agent is closed, read from the cached list (`ConfigWatches.quarantine`), and whom a change of the list concerns. */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { conditionOf } from '../api/conditions.ts';
import type { ConfigMap } from '../api/kubernetes.ts';
import { configMaps } from '../api/names.ts';
import { entriesClosing, type QuarantineEntry, type QuarantineSubject, quarantineEntries } from '../api/quarantine.ts';
import { readable } from '../api/readable.ts';
import { isEqualJson } from '../encoding/json.ts';
import type { Change, ObjectKey, Reader, Watch } from '../engine/types.ts';
import { keyOf } from './trigger.ts';
import { agentRuntimes } from './watches.ts';

export type Quarantine =
  | { readonly kind: 'closed'; readonly reason: string }
  | { readonly kind: 'open' }
  /** This process has never seen the list. Nothing may be opened because of that. */
  | { readonly kind: 'unreadable'; readonly why: string };

type ByNamespace = ReadonlyMap<string, readonly QuarantineEntry[]>;

const parsed = new WeakMap<ConfigMap, ByNamespace>();

/** A list that does not exist closes nobody. */
export function quarantineOf(reader: Reader, list: Watch<ConfigMap>, runtime: AgentRuntime): Quarantine {
  const found = listIn(reader, list);
  if ('unreadable' in found) return { kind: 'unreadable', why: found.unreadable };
  const reason = reasonIn(found.value, subjectOf(runtime));
  return reason === undefined ? { kind: 'open' } : { kind: 'closed', reason };
}

/**
 * Why a workload is closed, with or without an AgentRuntime. While the list cannot be read, as with the roles of an earlier release,
 * only an agent whose status says so is closed.
 */
export function closedBecause(
  reader: Reader,
  list: Watch<ConfigMap>,
  { runtime, ...subject }: Omit<QuarantineSubject, 'runtime'> & { readonly runtime?: AgentRuntime | undefined },
): string | undefined {
  const found = listIn(reader, list);
  if ('value' in found) return reasonIn(found.value, runtime === undefined ? subject : subjectOf(runtime));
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
  const entries = byNamespace(list).get(subject.namespace);
  return entries && entriesClosing(entries, subject)[0]?.reason;
}

function byNamespace(list: ConfigMap | undefined): ByNamespace {
  if (list === undefined) return new Map();
  const known = parsed.get(list) ?? Map.groupBy(quarantineEntries(list), ({ namespace }) => namespace);
  parsed.set(list, known);
  return known;
}
