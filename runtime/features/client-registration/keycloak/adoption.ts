/**
 * The operator adopts an existing Keycloak client that matches a workload. These checks reject the clients that it must
 * not adopt.
 */

import type { Registrar } from '../../../config/registrars.ts';
import { RegistrationFailure } from '../failure.ts';
import type { DesiredClient } from '../provider.ts';
import { aliasOf, attributeOf, federated, type KeycloakClient } from './representation.ts';

/** Throws if the client belongs to another install, or belongs to this install but to another identity. */
export function refuseTaken(live: KeycloakClient, { identity }: DesiredClient, owner: string): void {
  const [liveOwner = owner, liveIdentity = identity] = [attributeOf(live, 'owner'), attributeOf(live, 'identity')];
  if (liveOwner === owner && liveIdentity === identity) return;
  const why =
    liveOwner === owner
      ? 'serves another identity or authentication method. Delete it, or give the workload another ServiceAccount'
      : 'belongs to another install of rossoctl. Give each install a realm of its own. If this install replaces the other, set oauthClients.owner to the client’s attribute rossoctl.owner';
  throw new RegistrationFailure('ClientTaken', `Client ${live.clientId} ${why}.`);
}

/**
 * Throws if a client without an owner evidently has another purpose. Adopting it would hand its roles to the workload.
 */
export function refuseAdoption(
  live: KeycloakClient,
  { method }: DesiredClient,
  registrar: Registrar,
  registrarId: string | undefined,
): void {
  const refuse = (why: string) => new RegistrationFailure('ClientTaken', `Client ${live.clientId} ${why}.`);
  if (
    [registrarId, ...registrar.userClients, ...registrar.loginClients, ...registrar.audiences].includes(live.clientId)
  ) {
    throw refuse(
      'is the platform’s: it is the registrar, or one of the registrar’s userClients, loginClients or audiences. Rename the workload',
    );
  }
  const isFederated = method !== 'client-secret' && live.clientAuthenticatorType === federated;
  if (isFederated && attributeOf(live, 'issuerAlias') !== aliasOf(method, registrar)) {
    throw refuse(
      `trusts another identity provider than ${aliasOf(method, registrar)}, perhaps of another cluster. Check kubernetesAlias and spiffeAlias of the registrar`,
    );
  }
}
