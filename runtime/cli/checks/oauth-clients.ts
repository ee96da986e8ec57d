/** Whether the operator has registered the agents' OAuth clients, by the conditions of their AgentRuntimes. */

import { ok, unknown } from '../../api/checks.ts';
import { clientConditionTypes } from '../../api/conditions.ts';
import type { Cluster, Finding } from './check.ts';
import { conditionsOf, worstCondition } from './conditions.ts';

export async function oauthClients(cluster: Cluster): Promise<Finding> {
  const runtimes = await cluster.runtimes();
  const all = conditionsOf(runtimes, clientConditionTypes);
  const worst = worstCondition(all);
  if (worst !== undefined) return worst;
  const registered = all.filter(({ reason }) => reason === 'Registered').length;
  if (registered > 0)
    return ok(`The operator has registered the clients of ${registered} of ${runtimes.length} AgentRuntimes.`);
  const unserved = all.find(({ reason }) => reason === 'RealmNotServed');
  if (unserved !== undefined) return unknown(`AgentRuntime ${unserved.of}: RealmNotServed: ${unserved.message}`);
  return unknown(
    'The operator has registered none. It needs an AgentRuntime, and a registrar: rossoctl prepare-realm --help',
  );
}
