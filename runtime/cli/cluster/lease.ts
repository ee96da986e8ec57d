/**
 * Reads the operators' Leases and Deployments to find out whether each operator is running and whether the API server
 * can reach its webhooks.
 */

import { kinds } from '../../api/kinds.ts';
import type { Deployment, Lease } from '../../api/kubernetes.ts';
import { configMaps, install, operatorPodLabels } from '../../api/names.ts';
import type { AbsentOperator, UnreachableOperator } from '../../diagnosis/agent-states.ts';
import type { LiveReader } from '../../engine/types.ts';
import { watchedBy } from '../../operator/install/installs.ts';
import { selectorText } from '../../workload/selector.ts';
import { ifForbidden } from './connection.ts';

/** The leader renews its Lease every few seconds. The rest of this time allows for clock skew. */
const staleMs = 120_000;

export function isHeld({ spec = {} }: Lease, now: Date): boolean {
  const { holderIdentity = '', renewTime = '' } = spec;
  return holderIdentity !== '' && now.getTime() - Date.parse(renewTime) < staleMs;
}

/**
 * Lists the operators that are not running and those that the API server cannot reach. Both lists are empty if the user
 * may not read Leases.
 */
export async function readOperators(reader: LiveReader, now: Date) {
  const labels = selectorText({ matchLabels: operatorPodLabels });
  const [leases, operators] = await Promise.all([
    reader.list(kinds.lease, { fields: `metadata.name=${install.lease}` }).catch(ifForbidden(undefined)),
    reader.list(kinds.deployment, { labels }).catch(ifForbidden([])),
  ]);
  if (leases === undefined) return { absentOperators: [], unreachableOperators: [] };
  const held = leases.filter((lease) => isHeld(lease, now));
  const reports = await Promise.all(held.map(({ metadata }) => reportedWebhookFailure(reader, metadata.namespace)));
  return {
    absentOperators: absentOperators(leases, operators, now),
    unreachableOperators: reports.filter((report) => report !== undefined),
  };
}

/** Returns the failure that the operator in this namespace has recorded if the API server cannot reach its webhooks. */
export async function reportedWebhookFailure(
  reader: LiveReader,
  namespace: string | undefined,
): Promise<UnreachableOperator | undefined> {
  const { name, ...keys } = configMaps.webhookFailure;
  const report = await reader.get(kinds.configMap, { namespace, name }).catch(ifForbidden(undefined));
  const { [keys.message]: message, [keys.watched]: watched = '' } = report?.data ?? {};
  return message === undefined ? undefined : { message, namespaces: watched.split(',').filter((each) => each !== '') };
}

/**
 * Finds the installs that have no leader or have never started. While any install works, a Lease without a Deployment
 * is treated as a leftover and ignored.
 */
function absentOperators(
  leases: readonly Lease[],
  operators: readonly Deployment[],
  now: Date,
): readonly AbsentOperator[] {
  if (leases.length > 0 && !leases.some((lease) => isHeld(lease, now))) return [{ namespaces: [] }];
  const isAbsent = ({ metadata, status }: Deployment) => {
    const lease = leases.find((each) => each.metadata.namespace === metadata.namespace);
    // A ready operator without a Lease runs without leader election.
    return lease === undefined ? (status?.readyReplicas ?? 0) === 0 : !isHeld(lease, now);
  };
  return operators.filter(isAbsent).map((operator) => ({ namespaces: watchedBy(operator) }));
}
