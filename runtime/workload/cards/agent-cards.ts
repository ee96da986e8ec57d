/**
 * Finds the AgentCards of a workload, and chooses the one that counts if there are several. All features that read
 * cards share this watch.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { kinds } from '../../api/kinds.ts';
import { generatedCardName, labels, managedBy } from '../../api/names.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { ObjectKey, Reader, Watch } from '../../engine/types.ts';
import { winnerOf } from '../precedence.ts';
import { targetIndex } from '../watches.ts';

/** The index `target` finds the cards of a workload by `targetIndex(ref)`. Query it together with the namespace. */
export const agentCards: Watch<AgentCard> = Object.freeze({
  id: 'agentcards',
  kind: kinds.agentCard,
  indexes: {
    target: (card: AgentCard) => {
      const ref = targetOf(card);
      return ref === undefined ? [] : [targetIndex(ref)];
    },
  },
});

/** Returns the keys of the cards in one namespace, or in all namespaces. */
export function everyCard(reader: Reader, namespace?: string): readonly ObjectKey[] {
  return reader.list(agentCards, { namespace }).map(keyOf);
}

/** The cards that target a workload, including those being deleted. */
export function cardsOf(reader: Reader, namespace: string | undefined, ref: TargetRef): readonly AgentCard[] {
  return reader.list(agentCards, { namespace, index: { name: 'target', value: targetIndex(ref) } });
}

/**
 * Whether the operator generated the card, which then has the operator's managed-by label and the generated name. Any
 * other card counts as hand-made.
 */
export function isGenerated(card: AgentCard): boolean {
  const ref = targetOf(card);
  const { name, labels: own } = card.metadata;
  return ref !== undefined && own?.[labels.managedBy] === managedBy && name === generatedCardName(ref.kind, ref.name);
}

/**
 * Chooses among the cards of one target. A hand-made card wins over a generated one, then the oldest wins, and then the
 * lowest uid. Cards that are being deleted are ignored.
 */
export function firstCard(cards: readonly AgentCard[]): AgentCard | undefined {
  const live = cards.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  return winnerOf(live, isGenerated);
}

/** An AgentCard or AgentRuntime that was stored before the schema required a target may have none. */
export function targetOf({ spec }: { readonly spec?: { readonly targetRef?: TargetRef } }): TargetRef | undefined {
  return spec?.targetRef;
}
