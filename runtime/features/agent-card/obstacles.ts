/** Finds out why a card cannot be fetched, and builds the reason and message of the Synced condition for that case. */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { labels } from '../../api/names.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import { isGenerated, targetOf } from '../../workload/cards/agent-cards.ts';
import type { Workload } from '../../workload/workload.ts';
import type { CardObstacle, Facts } from './observed.ts';

const final = (reason: CardObstacle['reason'], message: string): CardObstacle => ({ reason, message, isFinal: true });

/** Returns the first obstacle. The agent is polled only if there is none. */
export function obstacleOf(facts: Omit<Facts, 'protocols'>): CardObstacle | undefined {
  const { card, target, winner, endpointResult, runtime } = facts;
  const ref = targetOf(card);
  if ('unsupported' in target) return final('TargetUnsupported', `${target.unsupported}.`);
  if (winner !== undefined && ref !== undefined) return duplicate(winner.metadata.name ?? '', card, ref);
  if ('missing' in target) return ref && missing(ref, card.metadata.namespace ?? '');
  if ('unreadable' in target) {
    const message = `${ref?.kind} ${ref?.name} cannot be read, so its card is not fetched. Other cards are not affected. Give the operator's account the missing permission. ${target.unreadable}`;
    return { reason: 'WorkloadUnavailable', message, isFinal: false };
  }
  const unfit = labelObstacleOf(target.found, runtime);
  if (unfit !== undefined) return unfit;
  if (endpointResult === undefined || 'found' in endpointResult) return undefined;
  return { reason: endpointResult.reason, message: `${endpointResult.message}.`, isFinal: false };
}

/** Returns an obstacle if the workload is not labelled as an agent or has no protocol label. */
export function labelObstacleOf(workload: Workload, runtime?: AgentRuntime): CardObstacle | undefined {
  const name = `${workload.ref.kind} ${workload.name}`;
  if (workload.labels[labels.type] !== 'agent') {
    const message = `${name} is not labelled ${labels.type}: agent. ${enrolment(runtime)}, or delete this AgentCard.`;
    return final('NotAgentWorkload', message);
  }
  if (protocolsOf(workload).length > 0) return undefined;
  const message = `${name} has no label ${labels.protocolPrefix}<name>, for example ${labels.protocolPrefix}a2a. Set it on the ${workload.ref.kind}, or delete this AgentCard.`;
  return final('NoProtocol', message);
}

function enrolment(runtime: AgentRuntime | undefined): string {
  if (runtime === undefined) return 'Create an AgentRuntime of type agent for it';
  const { name = '' } = runtime.metadata;
  if (runtime.spec.type === 'agent') return `AgentRuntime ${name} names it: see why its condition Ready is not True`;
  return `AgentRuntime ${name} names it as a tool: set its spec.type to agent`;
}

/** Returns the protocols in a workload's labels, with a2a first and the rest sorted. */
export function protocolsOf(workload: Pick<Workload, 'labels'>): readonly string[] {
  return Object.keys(workload.labels)
    .filter((label) => label.startsWith(labels.protocolPrefix) && label.length > labels.protocolPrefix.length)
    .map((label) => label.slice(labels.protocolPrefix.length))
    .sort((a, b) => Number(b === 'a2a') - Number(a === 'a2a') || (a < b ? -1 : 1));
}

/** A generated duplicate is normally deleted soon, but it is kept if another client wrote its spec. */
function duplicate(winner: string, card: AgentCard, { kind, name }: TargetRef): CardObstacle {
  const remedy = isGenerated(card)
    ? 'This card was generated. The operator keeps it if another client wrote its spec. In that case, delete it.'
    : 'Delete one of the two, or change spec.targetRef.';
  return final('DuplicateTarget', `AgentCard ${winner} has ${kind} ${name} as its target and comes first. ${remedy}`);
}

function missing({ kind, name }: TargetRef, namespace: string): CardObstacle {
  return final(
    'WorkloadNotFound',
    `${kind} ${name} does not exist in namespace ${namespace}. Create it, or correct spec.targetRef; its card is fetched then.`,
  );
}
