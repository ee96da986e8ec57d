/**
 * Deletes a generated AgentCard whose workload is gone and that has no owner, as after `kubectl delete
 * --cascade=orphan`. The garbage collector would never delete such a card.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { ObjectKey, ObserveContext, Plan, Reader, Trigger } from '../../engine/types.ts';
import { cardsOf, isGenerated } from '../../workload/cards/agent-cards.ts';
import { lookUpTarget } from '../../workload/find.ts';
import type { WorkloadRow } from '../../workload/kinds.ts';
import { namespaceOf, trigger } from '../../workload/trigger.ts';
import { namespaces } from '../../workload/watches.ts';
import { workloadOf } from '../../workload/workload.ts';
import { notWithdrawn, withdrawn } from './decide.ts';
import { readSpecManager } from './observe.ts';

export interface Orphan {
  readonly card: AgentCard;
  readonly isOrphan: boolean;
  /** Another field manager that has written the card's spec. It is looked up only for an orphan. */
  readonly specWrittenBy: string | undefined;
}

export async function observeOrphan(card: AgentCard, { reader, live }: ObserveContext): Promise<Orphan> {
  if (!isOrphan(card, reader)) return { card, isOrphan: false, specWrittenBy: undefined };
  return { card, isOrphan: true, specWrittenBy: await readSpecManager(card, live) };
}

/** A card with an owner is left to the garbage collector. */
function isOrphan(card: AgentCard, reader: Reader): boolean {
  const { namespace = '', deletionTimestamp, ownerReferences = [] } = card.metadata;
  if (deletionTimestamp !== undefined || ownerReferences.length > 0 || !isGenerated(card)) return false;
  if (reader.get(namespaces, { name: namespace })?.metadata.deletionTimestamp !== undefined) return false;
  return 'missing' in lookUpTarget(reader, namespace, card.spec.targetRef);
}

export function decideOrphan({ card, isOrphan: isLeft, specWrittenBy: by }: Orphan): Plan<never> {
  if (!isLeft) return {};
  const { namespace, name } = card.metadata;
  const { kind, name: workload } = card.spec.targetRef;
  const gone = `${kind} ${workload} is gone, and nobody owns its generated AgentCard ${name}`;
  if (by === undefined) return withdrawn(card, `${gone}, so it was deleted.`);
  const note = `${gone}. It was not deleted, because ${by} has written its spec. Unless it is wanted: kubectl -n ${namespace} delete agentcard ${name}`;
  return notWithdrawn(note);
}

/** When a workload is deleted, enqueues the cards that target it. */
export function goneTrigger(row: WorkloadRow): Trigger {
  return trigger(row.watch, (change, reader): readonly ObjectKey[] => {
    const { old, now } = change;
    if (now !== undefined || old === undefined) return [];
    return cardsOf(reader, namespaceOf(change), workloadOf(row, old).ref).map(keyOf);
  });
}
