/** Maps AgentCards to the names of their NetworkPolicies, and back. Workloads of different kinds may share a name. */

import type { AgentCard } from '../../api/agent-card.ts';
import { networkPolicyName } from '../../api/names.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import type { Reader } from '../../engine/types.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { rowOf, type WorkloadRow, workloadRows } from '../../workload/kinds.ts';
import { workloadIndex } from '../../workload/watches.ts';

/**
 * Among cards whose targets share a name, the first kind in `workloadRows` gets the plain name and the others get their kind as a suffix.
 * The result depends only on which cards exist.
 */
export function policyName(reader: Reader, namespace: string, ref: TargetRef): string {
  const row = rowOf(ref);
  const earlier = row === undefined ? [] : workloadRows.slice(0, workloadRows.indexOf(row));
  const isTaken = earlier.some((each) => cardsOf(reader, namespace, each, ref.name).length > 0);
  return networkPolicyName(ref.name, isTaken ? ref.kind : undefined);
}

/** Every card whose target, of whatever kind, has this name. */
export function cardsOfName(reader: Reader, namespace: string, name: string): readonly AgentCard[] {
  return workloadRows.flatMap((row) => cardsOf(reader, namespace, row, name));
}

/** The longest name of an object; a policy's name of this length may have been cut, and says nothing of its workload. */
const longestName = 253;
const pattern = /^(.+)-signature-policy(-[a-z]+)?$/;

/** Every card that may want a policy of this name. */
export function cardsForPolicy(reader: Reader, namespace: string, policy: string): readonly AgentCard[] {
  if (policy.length === longestName) return reader.list(agentCards, { namespace });
  const workload = pattern.exec(policy)?.[1];
  return workload === undefined ? [] : cardsOfName(reader, namespace, workload);
}

/** The cards that target the workload of this kind and name. */
export function cardsOf(reader: Reader, namespace: string, row: WorkloadRow, name: string): readonly AgentCard[] {
  return reader.list(agentCards, { namespace, index: { name: 'target', value: workloadIndex(row, name) } });
}
