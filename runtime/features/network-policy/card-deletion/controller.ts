/** Runs this feature's part of an AgentCard's deletion under the finalizer that the card has anyway. */

import { setTimeout } from 'node:timers/promises';
import type { AgentCard } from '../../../api/agent-card.ts';
import type { Controller, ObserveContext } from '../../../engine/types.ts';
import { namespaces } from '../../../workload/watches.ts';
import { networkPolicies } from '../watch.ts';
import { type DeletionOptions, type DeletionPlan, gatherDeletion } from './gather.ts';

/** A second finalizer would cost each card two writes, and would have to be removed when enforcement is switched off. */
export function closingOnDelete<O, S>(
  cards: Controller<AgentCard, O, S>,
  options: DeletionOptions,
): Controller<AgentCard, readonly [O, DeletionPlan], S> {
  return {
    ...cards,
    reads: [...(cards.reads ?? []), networkPolicies, namespaces],
    optional: [...(cards.optional ?? []), networkPolicies, namespaces],
    observe: async (card, context) => [await cards.observe(card, context), await awaitPlan(card, context, options)],
    decide: ([observed], now) => cards.decide(observed, now),
    release: ([observed, { create = [], events = [] }]) => {
      const plan = cards.release?.(observed) ?? {};
      return { ...plan, create: [...(plan.create ?? []), ...create], events: [...(plan.events ?? []), ...events] };
    },
  };
}

/** How long a deletion is held at most: longer than a busy garbage collector, or another card's reconcile, takes. */
const maxHoldMs = 30_000;

/** Polls briefly, then throws, so that the queue retries and the worker is free meanwhile. */
async function awaitPlan(card: AgentCard, context: ObserveContext, options: DeletionOptions): Promise<DeletionPlan> {
  const deadline = Date.parse(card.metadata.deletionTimestamp ?? '') + maxHoldMs;
  for (let attempt = 1; ; attempt += 1) {
    const plan = await gatherDeletion(card, context, options);
    if (plan.pending === undefined || Date.now() >= deadline) return plan;
    if (attempt === 4) throw new Error(plan.pending);
    await setTimeout(250, undefined, { signal: context.signal });
  }
}
