/**
 * Maps a changed AgentCard to the workloads that must be reconciled: its target, and any workload whose generated card
 * would have the same name.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { generatedCardName } from '../../api/names.ts';
import type { Change, ObjectKey, Reader, Trigger } from '../../engine/types.ts';
import { agentCards, isGenerated, targetOf } from '../../workload/cards/agent-cards.ts';
import { rowOf, type WorkloadRow } from '../../workload/kinds.ts';
import { isSame, trigger, versionsOf } from '../../workload/trigger.ts';

export function cardTrigger(row: WorkloadRow): Trigger {
  return trigger(agentCards, (change, reader) => ofCard(row, change, reader));
}

function ofCard(row: WorkloadRow, change: Change<AgentCard>, reader: Reader): readonly ObjectKey[] {
  if (isSame(change, cardFields)) return [];
  const cards = versionsOf(change);
  const namespace = cards[0]?.metadata.namespace;
  const names = cards.flatMap((card) => [...targetName(card, row), ...workloadNamed(card, row, reader)]);
  return [...new Set(names)].map((name) => ({ namespace, name }));
}

/** Returns every field of a card that this controller reads. */
function cardFields(card: AgentCard): unknown {
  const { uid, deletionTimestamp, ownerReferences } = card.metadata;
  return [uid, deletionTimestamp, ownerReferences, isGenerated(card), targetOf(card)];
}

function targetName(card: AgentCard, row: WorkloadRow): readonly string[] {
  const ref = targetOf(card);
  return ref !== undefined && rowOf(ref) === row ? [ref.name] : [];
}

/**
 * Returns the workload whose generated card would have this card's name. A truncated name ends in a hash and cannot be
 * reversed, so it is compared with the generated name of every workload in the namespace.
 */
function workloadNamed({ metadata }: AgentCard, row: WorkloadRow, reader: Reader): readonly string[] {
  const { name = '', namespace } = metadata;
  const suffix = `-${row.kind.toLowerCase()}-card`;
  if (name.endsWith(suffix)) return [name.slice(0, -suffix.length)];
  if (name.length < maxNameLength) return [];
  return reader
    .list(row.watch, { namespace })
    .flatMap(({ metadata: { name: workload = '' } }) =>
      generatedCardName(row.kind, workload) === name ? [workload] : [],
    );
}

/** The maximum length of an object's name. Truncated names have exactly this length. */
const maxNameLength = 253;
