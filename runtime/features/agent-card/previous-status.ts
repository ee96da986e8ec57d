/**
 * Remembers the status that an earlier reconcile or operator process gave an AgentCard. The controller falls back on it
 * until the agent responds.
 */

import type { AgentCard, AgentCardStatus } from '../../api/agent-card.ts';
import type { Condition } from '../../api/conditions.ts';
import { isSameTarget } from '../../api/target-ref.ts';
import { withoutUndefined } from '../../encoding/json.ts';
import { targetOf } from '../../workload/cards/agent-cards.ts';
import { targetIndex } from '../../workload/watches.ts';
import { assess } from './verification/assess.ts';

export interface PreviousStatus {
  /** Returns the previous status, or an empty status if there is none for the card's current target. */
  of(card: AgentCard, now: Date): AgentCardStatus;
  set(card: AgentCard, status: AgentCardStatus): void;
}

/**
 * Reads the stored status when a card or its target is first seen, and ignores what other clients write afterwards.
 * Anything written while no operator was running cannot be told from our own status, so its consistent parts are used
 * until the agent responds.
 */
export function createPreviousStatus(): PreviousStatus {
  let known: { readonly target: string; readonly status: AgentCardStatus } | undefined;
  return {
    of: (card, now) => {
      const target = targetKey(card);
      if (known?.target !== target) known = { target, status: consistent(storedStatus(card), now) };
      return known.status;
    },
    set: (card, status) => {
      known = { target: targetKey(card), status };
    },
  };
}

function targetKey(card: AgentCard): string {
  const ref = targetOf(card);
  return ref === undefined ? '' : targetIndex(ref);
}

/** Returns the stored status if it describes the current target, and an empty status otherwise. */
function storedStatus(card: AgentCard): AgentCardStatus {
  const { status } = card;
  const ref = targetOf(card);
  const isSame = status?.targetRef !== undefined && ref !== undefined && isSameTarget(status.targetRef, ref);
  return isSame ? status : {};
}

/** Drops a card that does not match its hash, and a `lastSyncTime` in the future. */
function consistent(status: AgentCardStatus, now: Date): AgentCardStatus {
  const { card, cardHash, agent, lastSyncTime, ...rest } = status;
  const isPast = lastSyncTime !== undefined && Date.parse(lastSyncTime) <= now.getTime();
  const previousStatus = { ...rest, ...(isPast ? { lastSyncTime } : {}) };
  if (card === undefined) return { ...previousStatus, ...(cardHash === undefined ? {} : { cardHash, agent }) };
  const assessment = assess(Buffer.from(JSON.stringify(card)), undefined, now);
  if (assessment.kind !== 'read' || assessment.document.cardHash !== cardHash) return previousStatus;
  const summary = withoutUndefined({ ...assessment.document.agent, path: agent?.path });
  return { ...previousStatus, card, cardHash, agent: summary };
}

export function previousCondition(previousStatus: AgentCardStatus, type: string): Condition | undefined {
  return previousStatus.conditions?.find((condition) => condition.type === type);
}
