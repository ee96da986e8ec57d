/** Whether the operator has registered the agents' OAuth clients, by the conditions of their AgentRuntimes. */

import { severityOf } from '../../agent-runtime/conditions/healthy.ts';
import { type Condition, clientConditionTypes } from '../../api/conditions.ts';
import { type Cluster, type Outcome, ok, unknown } from './check.ts';

const worstFirst = ['failed', 'warning', 'unknown'] as const;
const bySeverity = { error: 'failed', warning: 'warning', waiting: 'unknown', note: 'ok' } as const;

/** Names the worst cause. */
export async function oauthClients(cluster: Cluster): Promise<Outcome> {
  const runtimes = await cluster.runtimes();
  const all = runtimes.flatMap(({ metadata: { namespace, name }, status }) =>
    (status?.conditions ?? [])
      .filter(({ type }) => clientConditionTypes.some((each) => each === type))
      .map((condition) => ({ ...condition, of: `${namespace}/${name}`, result: resultOf(condition) })),
  );
  const [worst] = worstFirst.flatMap((result) => all.filter((each) => each.result === result));
  if (worst !== undefined) {
    const { of, result, reason, message } = worst;
    const more = all.filter((each) => each.reason === reason).length - 1;
    return { result, message: `AgentRuntime ${of}${more > 0 ? ` and ${more} more` : ''}: ${reason}: ${message}` };
  }
  const registered = all.filter(({ reason }) => reason === 'Registered').length;
  if (registered > 0)
    return ok(`The operator has registered the clients of ${registered} of ${runtimes.length} AgentRuntimes.`);
  const unserved = all.find(({ reason }) => reason === 'RealmNotServed');
  if (unserved !== undefined) return unknown(`AgentRuntime ${unserved.of}: RealmNotServed: ${unserved.message}`);
  return unknown(
    'The operator has registered none. It needs an AgentRuntime, and a registrar: rossoctl prepare-realm --help',
  );
}

function resultOf(condition: Condition): Outcome['result'] {
  // An agent only waits for the provider, but somebody has to bring it back.
  if (condition.reason === 'ProviderUnavailable' && condition.status === 'False') return 'failed';
  return bySeverity[severityOf(condition) ?? 'note'];
}
