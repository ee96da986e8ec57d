/**
 * Extends the AgentCard controller so that, before a card is deleted, pods that outlive their workload get a
 * restrictive NetworkPolicy.
 */

import { setTimeout } from 'node:timers/promises';
import type { AgentCard } from '../../../api/agent-card.ts';
import type { Controller, ObserveContext } from '../../../engine/types.ts';
import { namespaces } from '../../../workload/watches.ts';
import { networkPolicies } from '../watch.ts';
import { type DeletionOptions, type DeletionPlan, gatherDeletion } from './gather.ts';

/**
 * Wraps the AgentCard controller in order to share its finalizer. A second finalizer would cost two more writes for
 * each card, and would have to be removed when enforcement is switched off.
 */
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

/** The longest time that a deletion is delayed. It allows for a busy garbage collector or another card's reconcile. */
const maxHoldMs = 30_000;

/**
 * Waits until the plan can be executed. After a few attempts it throws, so that the queue retries later and the worker
 * is freed.
 */
async function awaitPlan(card: AgentCard, context: ObserveContext, options: DeletionOptions): Promise<DeletionPlan> {
  const deadline = Date.parse(card.metadata.deletionTimestamp ?? '') + maxHoldMs;
  for (let attempt = 1; ; attempt += 1) {
    const plan = await gatherDeletion(card, context, options);
    if (plan.pending === undefined || Date.now() >= deadline) return plan;
    if (attempt === 4) throw new Error(plan.pending);
    await setTimeout(250, undefined, { signal: context.signal });
  }
}
