/** The client with which `rossoctl call` logs in by the token of a ServiceAccount. */

import { bundledKeycloak } from '../../api/bundled-keycloak.ts';
import { clientStep, findClient, subjectOf } from './client-steps.ts';
import { type Keycloak, textAt } from './keycloak.ts';
import type { RealmOptions } from './options.ts';
import { missing, type Step } from './step.ts';

/** Creates the client, or deletes it when it is no longer wanted. `alias` is that of the cluster's identity provider. */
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
