/**
 * Detects that an administrator has disabled a client or its service account in Keycloak. The operator reports this,
 * and never enables either of them again.
 */

import { member } from '../../../encoding/json.ts';
import { type AdminRequest, ProviderError } from '../../../oauth/admin-session.ts';
import { RegistrationFailure } from '../failure.ts';
import type { KeycloakClient } from './representation.ts';

export function refuseDisabled({ clientId, enabled }: KeycloakClient, realm: string): void {
  if (enabled !== false) return;
  const message = `Client ${clientId} is disabled in realm ${realm}, and the operator does not enable it. The workload gets no tokens, and no token can be exchanged for it. Ask Keycloak’s administrator why. Fix the cause, regenerate the secret if it has leaked, and then enable it there.`;
  throw new RegistrationFailure('ClientDisabled', message);
}

const accountNote =
  'Its service account user is disabled, and the operator does not enable it. The workload gets no tokens of its own, but can still exchange the tokens of its callers. To stop that too, disable the client.';

/**
 * Returns a function that resolves to a note if the client's service account is disabled. The check costs a request, so
 * it is made only for a suspect client and for one whose account was disabled last time.
 */
export function createAccountCheck(request: AdminRequest) {
  const disabled = new Set<string>();
  return async ({ id }: KeycloakClient, isSuspect: boolean): Promise<readonly string[]> => {
    if (!isSuspect && !disabled.has(id)) return [];
    const user = await request('read', 'GET', `/clients/${id}/service-account-user`).catch((error: unknown) => {
      // The client has no service account, or this release of Keycloak does not show it.
      if (error instanceof ProviderError && [400, 403, 404].includes(error.status ?? 0)) return null;
      throw error;
    });
    if (member(user, 'enabled') === false) disabled.add(id);
    else disabled.delete(id);
    return disabled.has(id) ? [accountNote] : [];
  };
}
