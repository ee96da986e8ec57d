/** Whether an agent is closed, read from the cached list (`ConfigWatches.quarantine`), and whom a change of the list concerns. */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import type { ConfigMap } from '../api/kubernetes.ts';
import { configMaps } from '../api/names.ts';
import { entriesClosing, type QuarantineEntry, type QuarantineSubject, quarantineEntries } from '../api/quarantine.ts';
import { readable } from '../api/readable.ts';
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
  const found = readable(() => reader.get(list, { namespace: list.namespace, name: configMaps.quarantine.name }));
  if ('unreadable' in found) return { kind: 'unreadable', why: found.unreadable };
  const reason = reasonIn(found.value, subjectOf(runtime));
  return reason === undefined ? { kind: 'open' } : { kind: 'closed', reason };
}

/** The AgentRuntimes that the change closes, opens or gives another reason. */
export function runtimesConcerned({ old, now }: Change<ConfigMap>, reader: Reader): readonly ObjectKey[] {
  return [...new Set([...byNamespace(old).keys(), ...byNamespace(now).keys()])]
    .flatMap((value) => reader.list(agentRuntimes, { index: { name: 'namespace', value } }))
    .filter((runtime) => reasonIn(old, subjectOf(runtime)) !== reasonIn(now, subjectOf(runtime)))
    .map(keyOf);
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
