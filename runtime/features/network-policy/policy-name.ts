/** Maps AgentCards to the names of their NetworkPolicies, and back. Workloads of different kinds may share a name. */

import type { AgentCard } from '../../api/agent-card.ts';
import { networkPolicyName } from '../../api/names.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import type { Reader } from '../../engine/types.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { rowOf, type WorkloadRow, workloadRows } from '../../workload/kinds.ts';
import { workloadIndex } from '../../workload/watches.ts';

/**
 * Returns the name of the policy for a target. If cards target workloads of the same name but different kinds, the
 * first kind in `workloadRows` gets the plain name and the others get their kind as a suffix. The result depends only
 * on which cards exist.
 */
export function policyName(reader: Reader, namespace: string, ref: TargetRef): string {
  const row = rowOf(ref);
  const earlier = row === undefined ? [] : workloadRows.slice(0, workloadRows.indexOf(row));
  const isTaken = earlier.some((each) => cardsOf(reader, namespace, each, ref.name).length > 0);
  return networkPolicyName(ref.name, isTaken ? ref.kind : undefined);
}

/** Returns every card that targets a workload of this name, of any kind. */
export function cardsOfName(reader: Reader, namespace: string, name: string): readonly AgentCard[] {
  return workloadRows.flatMap((row) => cardsOf(reader, namespace, row, name));
}

/**
 * The maximum length of an object's name. A policy name of this length may be truncated, so the workload's name cannot
 * be read from it.
 */
const maxNameLength = 253;
const pattern = /^(.+)-signature-policy(-[a-z]+)?$/;

/** Returns every card whose policy might have this name. */
export function cardsForPolicy(reader: Reader, namespace: string, policy: string): readonly AgentCard[] {
  if (policy.length === maxNameLength) return reader.list(agentCards, { namespace });
  const workload = pattern.exec(policy)?.[1];
  return workload === undefined ? [] : cardsOfName(reader, namespace, workload);
}

/** Returns the cards that target the workload of this kind and name. */
export function cardsOf(reader: Reader, namespace: string, row: WorkloadRow, name: string): readonly AgentCard[] {
  return reader.list(agentCards, { namespace, index: { name: 'target', value: workloadIndex(row, name) } });
}
