/** Explains the error responses of Keycloak: whether they concern one client or the whole realm, and what to do about them. */

import type { Registrar } from '../../../config/registrars.ts';
import { isRoleMissing, type ProviderError } from '../../../oauth/admin-session.ts';
import type { Explanation } from '../failure.ts';

type Meaning = Omit<Explanation, 'scope'>;

const seeLog = 'Its log says why.';
const checkAddresses =
  'Check url in oauthClients.registrars: it must lead to the realm. If a proxy blocks /admin at that address, set adminUrl to an address that serves the admin API.';

export function explainKeycloakError(error: ProviderError, registrar: Registrar): Explanation {
  const ofRealm = realmError(error, registrar);
  return ofRealm === undefined ? { scope: 'client', ...clientError(error, registrar) } : { scope: 'realm', ...ofRealm };
}

/** Returns undefined if the error concerns only one client. */
function realmError(error: ProviderError, registrar: Registrar): Meaning | undefined {
  const { operation, status = 0 } = error;
  const isLogin = ['login', 'discovery'].includes(operation);
  if (status === 404 && /realm (does not exist|not found)/i.test(error.message))
    return { reason: 'RealmMissing', next: `Create realm ${registrar.realm} with rossoctl prepare-realm.` };
  if ((isLogin ? [400, 401, 403] : [401]).includes(status))
    return { reason: 'LoginRefused', next: loginRemedy(registrar) };
  if (isRoleMissing(error)) {
    const next = 'Give the registrar’s service account the role manage-clients of realm-management.';
    return { reason: 'RightMissing', next };
  }
  if (!isLogin && operation !== 'list') return undefined;
  return { reason: 'ProviderUnavailable', next: status < 500 ? checkAddresses : seeLog };
}

function clientError({ status = 0 }: ProviderError, { realm }: Registrar): Meaning {
  // The client was deleted after the operator had read it.
  if (status === 404) return { reason: 'ClientPending', next: 'The operator tries again.' };
  if (status >= 500) return { reason: 'ProviderUnavailable', next: seeLog };
  if (status === 403)
    return { reason: 'ProviderUnavailable', next: 'A proxy or a firewall in front of Keycloak refuses this request.' };
  return { reason: 'ClientRefused', next: `Check the client policies of realm ${realm}.` };
}

function loginRemedy({ credentialsSecret }: Registrar): string {
  return credentialsSecret === ''
    ? 'The operator logs in with its ServiceAccount token: rossoctl prepare-realm checks what that needs. If Keycloak’s clock is behind the cluster’s, set allowedClockSkew of the realm’s identity provider to 30.'
    : `Correct client-id.txt and client-secret.txt of Secret ${credentialsSecret} in the operator’s namespace.`;
}
