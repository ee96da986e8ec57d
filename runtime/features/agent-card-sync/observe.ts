/**
 * Reads a workload's AgentCards from the cache. Before a generated card is deleted, it also asks the API server whether
 * another client has written that card's spec.
 */

import { kinds } from '../../api/kinds.ts';
import { fieldManagers, generatedCardName } from '../../api/names.ts';
import { member } from '../../encoding/json.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { KubeObject, LiveReader, ManagedFields, ObserveContext, Reader } from '../../engine/types.ts';
import { agentCards, cardsOf } from '../../workload/cards/agent-cards.ts';
import { lastManager } from '../../workload/field-managers.ts';
import type { WorkloadRow } from '../../workload/kinds.ts';
import { namespaces } from '../../workload/watches.ts';
import { workloadOf } from '../../workload/workload.ts';
import { syncStepOf } from './decide.ts';
import type { Facts, Observed } from './observed.ts';

export async function observe(
  object: KubeObject,
  row: WorkloadRow,
  { reader, live }: ObserveContext,
): Promise<Observed> {
  const facts = factsOf(object, row, reader);
  const step = syncStepOf(facts);
  return { ...facts, specWrittenBy: step.kind === 'withdraw' ? await readSpecManager(step.card, live) : undefined };
}

/**
 * Returns the other field manager of a generated card's spec, if any. It asks the API server, because the cache drops
 * `managedFields`.
 */
export async function readSpecManager(card: KubeObject, live: LiveReader): Promise<string | undefined> {
  const current = await live.get(kinds.agentCard, keyOf(card));
  return otherSpecManager(current?.metadata.managedFields ?? [], fieldManagers.agentCardSync);
}

function factsOf(object: KubeObject, row: WorkloadRow, reader: Reader): Facts {
  const workload = workloadOf(row, object);
  const { namespace, name, ref } = workload;
  return {
    workload,
    isTerminating: reader.get(namespaces, { name: namespace })?.metadata.deletionTimestamp !== undefined,
    cards: cardsOf(reader, namespace, ref),
    named: reader.get(agentCards, { namespace, name: generatedCardName(ref.kind, name) }),
  };
}

/**
 * Returns the latest manager of the spec other than `ours`. Managers of metadata are ignored, because policy engines
 * and GitOps tools write metadata on every object.
 */
export function otherSpecManager(entries: readonly ManagedFields[], ours: string): string | undefined {
  return lastManager(entries.filter(({ manager, fieldsV1 }) => manager !== ours && setsSpec(fieldsV1)));
}

/** This annotation is the only trace that `kubectl apply` leaves if the applied spec equals the existing one. */
const lastApplied = 'f:kubectl.kubernetes.io/last-applied-configuration';

function setsSpec(fields: unknown): boolean {
  const annotations = member(fields, 'f:metadata', 'f:annotations');
  return member(fields, 'f:spec') !== undefined || member(annotations, lastApplied) !== undefined;
}
