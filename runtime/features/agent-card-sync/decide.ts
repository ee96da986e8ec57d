/**
 * Decides whether to create, adopt or delete the generated AgentCard of a workload. The spec of an existing card is
 * never changed.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { kinds } from '../../api/kinds.ts';
import { labels } from '../../api/names.ts';
import type { KubeEvent, ObjectRef, Plan } from '../../engine/types.ts';
import { isGenerated } from '../../workload/cards/agent-cards.ts';
import type { Workload } from '../../workload/workload.ts';
import { generatedCard, ownersWith } from './generated-card.ts';
import type { Facts, Observed } from './observed.ts';

export function decide(observed: Observed): Plan<never> {
  const { workload } = observed;
  const step = syncStepOf(observed);
  switch (step.kind) {
    case 'create':
      return { create: [generatedCard(workload)] };
    case 'own':
      return { patch: [{ target: refOf(step.card), body: { metadata: ownersOf(step.card, workload) } }] };
    case 'withdraw':
      return withdrawal(step, observed);
    case 'taken':
      return { events: [taken(step.card, workload)] };
    default:
      return {};
  }
}

/** The patch replaces the whole list of owners. The resourceVersion makes it fail if an owner was added meanwhile. */
function ownersOf(card: AgentCard, workload: Workload): Readonly<Record<string, unknown>> {
  return { ownerReferences: ownersWith(card, workload), resourceVersion: card.metadata.resourceVersion };
}

type Withdrawal = Extract<SyncStep, { kind: 'withdraw' }>;

const reasons = {
  HandMade: 'has an AgentCard of its own',
  NotAnAgent: 'is no longer an agent with a protocol label',
} as const;

/** What happens for as long as a generated card that should be deleted is kept. */
const effects = {
  HandMade: 'The other card takes precedence while both exist',
  NotAnAgent: 'Where network policies are enforced it keeps the workload closed',
} as const;

function withdrawal({ card, why }: Withdrawal, { workload: { ref }, specWrittenBy }: Observed): Plan<never> {
  const { name } = card.metadata;
  const which = `generated AgentCard ${name} of ${ref.kind} ${ref.name}`;
  if (specWrittenBy === undefined) return withdrawn(card, `The ${which} was deleted: the workload ${reasons[why]}.`);
  return notWithdrawn(
    `The workload ${reasons[why]}, and the ${which} was not deleted, because ${specWrittenBy} has written its spec. ${effects[why]}. Delete AgentCard ${name} unless it is wanted.`,
  );
}

export function withdrawn(card: AgentCard, note: string): Plan<never> {
  return { remove: [refOf(card)], events: [{ type: 'Normal', reason: 'CardWithdrawn', action: 'Withdraw', note }] };
}

export function notWithdrawn(note: string): Plan<never> {
  return { events: [{ type: 'Warning', reason: 'CardNotWithdrawn', action: 'Withdraw', note }] };
}

/** Reports that the generated name is taken. The event is not repeated until that card or the workload changes. */
function taken({ metadata, spec }: AgentCard, { ref }: Workload): KubeEvent {
  const { name } = metadata;
  const { targetRef: theirs } = spec;
  return {
    type: 'Warning',
    reason: 'CardNameTaken',
    action: 'CreateCard',
    note: `${ref.kind} ${ref.name} gets no AgentCard, so neither a verdict nor a network policy: the name ${name} is taken by one that targets ${theirs.kind} ${theirs.name} (${theirs.apiVersion}). Rename that card, or create one under another name with targetRef ${ref.kind} ${ref.name}.`,
  };
}

function refOf({ metadata }: AgentCard): ObjectRef {
  const { namespace, name = '', uid } = metadata;
  return { kind: kinds.agentCard, namespace, name, uid };
}

export type SyncStep =
  /** The workload has a card, needs none, or is waiting for a deletion that will trigger the next reconcile. */
  | { readonly kind: 'none' }
  | { readonly kind: 'create' }
  /** The generated card's owner reference is missing or wrong. */
  | { readonly kind: 'own'; readonly card: AgentCard }
  /** The generated card is no longer needed. It is deleted unless another client wrote its spec. */
  | { readonly kind: 'withdraw'; readonly card: AgentCard; readonly why: 'HandMade' | 'NotAnAgent' }
  /** The generated name belongs to the card of another workload. */
  | { readonly kind: 'taken'; readonly card: AgentCard };

const none: SyncStep = { kind: 'none' };

/**
 * Chooses the next step for a workload. A card that a user created always wins over a generated card.
 *
 * | Workload      | Its cards                             | Step                                    |
 * |---------------|---------------------------------------|-----------------------------------------|
 * | an agent      | none, and the generated name is free  | create                                  |
 * | an agent      | none, and the generated name is taken | taken                                   |
 * | an agent      | only cards that users created         | none                                    |
 * | an agent      | a generated card and a user's card    | withdraw the generated card             |
 * | an agent      | only a generated card                 | own, if its owner reference is outdated |
 * | not an agent  | a generated card                      | withdraw                                |
 * | being deleted | any                                   | none                                    |
 */
export function syncStepOf(facts: Facts): SyncStep {
  const { workload, cards, isTerminating } = facts;
  // The garbage collector deletes or orphans the card, as the user asked. Adding an owner now would undo that.
  if (isTerminating || workload.object.metadata.deletionTimestamp !== undefined) return none;
  const present = cards.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const generated = present.find(isGenerated);
  if (generated === undefined) return isAgent(workload) && cards.length === 0 ? named(facts) : none;
  if (!isAgent(workload)) return { kind: 'withdraw', card: generated, why: 'NotAnAgent' };
  if (present.some((card) => !isGenerated(card))) return { kind: 'withdraw', card: generated, why: 'HandMade' };
  return ownersWith(generated, workload) === undefined ? none : { kind: 'own', card: generated };
}

/** No card targets the workload, but another may have the generated name. */
function named({ named: card }: Facts): SyncStep {
  if (card === undefined) return { kind: 'create' };
  return card.metadata.deletionTimestamp === undefined ? { kind: 'taken', card } : none;
}

/** Returns whether the workload itself, not its template, has the agent type label and a protocol label. */
function isAgent({ labels: own }: Workload): boolean {
  return own[labels.type] === 'agent' && Object.keys(own).some((key) => key.startsWith(labels.protocolPrefix));
}
