/** Observed → Plan for a workload's generated card. The spec of an existing card is never written. */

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

/** The patch replaces the whole list, so the resourceVersion protects an owner that is added meanwhile. */
function ownersOf(card: AgentCard, workload: Workload): Readonly<Record<string, unknown>> {
  return { ownerReferences: ownersWith(card, workload), resourceVersion: card.metadata.resourceVersion };
}

type Withdrawal = Extract<SyncStep, { kind: 'withdraw' }>;

const reasons = {
  HandMade: 'has an AgentCard of its own',
  NotAnAgent: 'is no agent with a protocol label any more',
} as const;

/** What a card that is not withdrawn does meanwhile. */
const effects = {
  HandMade: 'The other one counts as long as both are there',
  NotAnAgent: 'Where network policies are enforced it keeps the workload closed',
} as const;

function withdrawal({ card, why }: Withdrawal, { workload: { ref }, appliedOverBy }: Observed): Plan<never> {
  const { name } = card.metadata;
  const which = `generated AgentCard ${name} of ${ref.kind} ${ref.name}`;
  if (appliedOverBy === undefined) return withdrawn(card, `The ${which} was deleted: the workload ${reasons[why]}.`);
  return notWithdrawn(
    `The workload ${reasons[why]}, and the ${which} was not deleted, because ${appliedOverBy} has written its spec. ${effects[why]}. Delete AgentCard ${name} unless it is wanted.`,
  );
}

export function withdrawn(card: AgentCard, note: string): Plan<never> {
  return { remove: [refOf(card)], events: [{ type: 'Normal', reason: 'CardWithdrawn', action: 'Withdraw', note }] };
}

export function notWithdrawn(note: string): Plan<never> {
  return { events: [{ type: 'Warning', reason: 'CardNotWithdrawn', action: 'Withdraw', note }] };
}

/** The event does not repeat: only a change of that card or of the workload triggers another reconcile. */
function taken({ metadata, spec }: AgentCard, { ref }: Workload): KubeEvent {
  const { name } = metadata;
  const { targetRef: theirs } = spec;
  return {
    type: 'Warning',
    reason: 'CardNameTaken',
    action: 'CreateCard',
    note: `${ref.kind} ${ref.name} gets no AgentCard, so neither a verdict nor a network policy: the name ${name} is taken by one that targets ${theirs.kind} ${theirs.name} (${theirs.apiVersion}). Rename that one, or make one of another name with targetRef ${ref.kind} ${ref.name}.`,
  };
}

function refOf({ metadata }: AgentCard): ObjectRef {
  const { namespace, name = '', uid } = metadata;
  return { kind: kinds.agentCard, namespace, name, uid };
}

export type SyncStep =
  /** The workload has its card, needs none, or waits for a deletion, which triggers the next reconcile. */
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
 * | the workload      | cards of it                 | step                                   |
 * |-------------------|-----------------------------|----------------------------------------|
 * | an agent          | none, name free             | create                                 |
 * | an agent          | none, name of another's     | taken                                  |
 * | an agent          | hand-made ones              | none: adopted, whatever their names    |
 * | an agent          | generated and hand-made     | withdraw the generated one             |
 * | an agent          | generated alone             | own, where its owner is not stated     |
 * | not one (any more)| generated                   | withdraw it                            |
 * | being deleted     | any                         | none                                   |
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

/** The workload itself, not its template, has the agent type label and a protocol label. */
function isAgent({ labels: own }: Workload): boolean {
  return own[labels.type] === 'agent' && Object.keys(own).some((key) => key.startsWith(labels.protocolPrefix));
}
