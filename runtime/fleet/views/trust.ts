/** Summarizes the verdict on an agent's card as a state and one sentence for the fleet page. */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf, conditionReason } from '../../api/conditions.ts';
import type { Trust } from '../../api/fleet.ts';
import { known } from '../../api/readable.ts';
import { agentCardMeanings } from '../../diagnosis/meanings/agent-card.ts';
import { signatureMeanings } from '../../diagnosis/meanings/signatures.ts';
import { cardsOf, firstCard } from '../../workload/cards/agent-cards.ts';
import type { Sources } from './sources.ts';

const remedies = new Map([
  ...Object.entries(agentCardMeanings.Verified.reasons),
  ...Object.entries(agentCardMeanings.Synced.reasons),
  ...Object.entries(signatureMeanings).map(([reason, text]) => [conditionReason(reason), text] as const),
]);

export function cardOf({ reader }: Sources, { metadata, spec }: AgentRuntime): AgentCard | undefined {
  return firstCard(known(() => cardsOf(reader, metadata.namespace, spec.targetRef)) ?? []);
}

export function trustOf(card: AgentCard | undefined, { verifiesCards }: Pick<Sources, 'verifiesCards'>): Trust {
  if (card === undefined) {
    return {
      state: 'no-card',
      sentence: 'It has no AgentCard. An agent gets one when its workload has a protocol label.',
    };
  }
  if (!verifiesCards) return { state: 'unchecked', sentence: 'Not checked: this install verifies no signatures.' };
  const { status = {} } = card;
  const verified = conditionOf(status, 'Verified');
  if (verified === undefined)
    return { state: 'not-verified', sentence: 'Not verified: its card has not been checked yet.' };
  if (verified.status === 'True') {
    const sentence = `Verified: its card is signed by ${status.signatureSpiffeId ?? 'a trusted identity'}.`;
    return { state: 'verified', sentence, until: status.certificateExpires };
  }
  const isUnfetched = verified.reason === 'NotFetched' || verified.reason === 'ContactLost';
  const { reason, message } = (isUnfetched ? conditionOf(status, 'Synced') : undefined) ?? verified;
  return { state: 'not-verified', sentence: `Not verified: ${message}`, remedy: remedies.get(reason) };
}
