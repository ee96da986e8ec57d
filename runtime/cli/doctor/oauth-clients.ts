/** Checks, from the conditions of the AgentRuntimes, whether the operator has registered the agents' OAuth clients. */

import { failed, ok, unknown, warning } from '../../api/checks.ts';
import { clientConditionTypes } from '../../api/conditions.ts';
import { ifForbidden } from '../cluster/connection.ts';
import { readKeycloakState } from '../keycloak/state.ts';
import type { Cluster, Finding } from './check.ts';
import { conditionsOf, worstCondition } from './conditions.ts';

export async function oauthClients(cluster: Cluster): Promise<Finding> {
  const ofKeycloak = await keycloakFinding(cluster);
  if (ofKeycloak !== undefined) return ofKeycloak;
  const runtimes = await cluster.runtimes();
  const all = conditionsOf(runtimes, clientConditionTypes);
  const refused = conditionsOf(runtimes, ['TokensReady']).filter(({ reason }) => reason === 'OAuthClientRefused');
  const worst = worstCondition([...all, ...refused]);
  if (worst !== undefined) return worst;
  const registered = all.filter(({ reason }) => reason === 'Registered').length;
  if (registered > 0)
    return ok(`The operator has registered the clients of ${registered} of ${runtimes.length} AgentRuntimes.`);
  const unserved = all.find(({ reason }) => reason === 'RealmNotServed');
  if (unserved !== undefined) return unknown(`AgentRuntime ${unserved.of}: RealmNotServed: ${unserved.message}`);
  return unknown(
    'The operator has registered no OAuth client. It needs an AgentRuntime and a registrar. See: rossoctl prepare-realm --help',
  );
}

/** Checks the bundled Keycloak. A problem there is reported first, because it is the cause of any failing condition. */
async function keycloakFinding({ reader, operatorNamespace }: Cluster): Promise<Finding | undefined> {
  const keycloak = await readKeycloakState(reader, operatorNamespace).catch(ifForbidden(undefined));
  if (keycloak === undefined || keycloak.message === '') return undefined;
  const { state, message } = keycloak;
  return state === 'ready' ? warning(message) : { ...failed(message), isPending: state === 'starting' };
}
