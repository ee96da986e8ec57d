/**
 * Plans the client that `rossoctl call` uses with the bundled Keycloak. The client logs in with a ServiceAccount token.
 */

import { bundledKeycloak } from '../../api/bundled-keycloak.ts';
import { clientStep, findClient, subjectOf } from './client-steps.ts';
import { type Keycloak, textAt } from './keycloak.ts';
import type { RealmOptions } from './options.ts';
import { missing, type Step } from './step.ts';

/**
 * Returns the step that creates the client, or deletes it when it is no longer wanted. `alias` names the realm's
 * identity provider for the cluster.
 */
export async function callerAccountSteps(
  keycloak: Keycloak,
  { callerAccount: account }: RealmOptions,
  { alias, hasRealm }: { readonly alias: string | undefined; readonly hasRealm: boolean },
): Promise<readonly Step[]> {
  if (account === undefined || alias === undefined) return [];
  const [clientId, subject] = [bundledKeycloak.caller, subjectOf(account)];
  const found = hasRealm ? await findClient(keycloak, clientId) : undefined;
  const wanted = { clientId, description: 'rossoctl call gets its tokens with it', federated: { alias, subject } };
  if (account.isWanted) return [clientStep(keycloak, wanted, found)];
  if (textAt(found, 'attributes', 'jwt.credential.sub') !== subject) return [];
  const remove = () => keycloak.realm('DELETE', `/clients/${textAt(found, 'id')}`);
  return [missing(`removal of client ${clientId}`, remove)];
}
