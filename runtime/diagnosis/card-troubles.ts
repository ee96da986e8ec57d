/**
 * Reports an AgentCard whose URL does not lead to the agent, and suggests the label that an agent needs to get a card.
 */

import type { AgentCard } from '../api/agent-card.ts';
import type { AgentRuntime } from '../api/agent-runtime.ts';
import { conditionOf } from '../api/conditions.ts';
import { labels } from '../api/names.ts';
import type { KubeObject } from '../engine/types.ts';
import { firstCard } from '../workload/cards/agent-cards.ts';
import { rowOf } from '../workload/kinds.ts';
import { isGated } from '../workload/scheduling-gate.ts';
import type { Trouble } from './agent-state.ts';

/** The operator generates AgentCards only for these kinds of workload. */
const kindsWithCards: readonly string[] = ['Deployment', 'StatefulSet'];

/** `cards` are the AgentCards that target the agent's workload. */
export function cardTroubles(cards: readonly AgentCard[]): readonly Trouble[] {
  const reachable = conditionOf(firstCard(cards)?.status, 'Reachable');
  if (reachable?.status !== 'False') return [];
  const { type, reason, message, lastTransitionTime: since } = reachable;
  return [{ severity: 'error', type, reason, message, since }];
}

/**
 * Suggests the protocol label to an agent that has no card. Workloads with our scheduling gate get no hint: the
 * constructs made them, and the constructs leave the label out only when the user asks for that.
 */
export function labelHint({ spec }: AgentRuntime, workload: KubeObject): string | undefined {
  const { metadata } = workload;
  const { kind, name } = spec.targetRef;
  const isLabelled = Object.keys(metadata.labels ?? {}).some((key) => key.startsWith(labels.protocolPrefix));
  if (spec.type !== 'agent' || isLabelled || !kindsWithCards.includes(kind)) return undefined;
  if (isGated(rowOf(workload)?.template(workload)?.spec)) return undefined;
  const label = `${labels.protocolPrefix}a2a`;
  const command = `kubectl label -n ${metadata.namespace} ${kind.toLowerCase()}/${name} ${label}=`;
  return `An agent that speaks A2A gets an AgentCard once its workload has a label. For example: ${command}`;
}
