/** Explains the error responses of dynamic client registration: whether they concern one client or all, and what to do about them. */

import type { Registrar } from '../../../config/registrars.ts';
import type { ProviderError } from '../../../oauth/admin-session.ts';
import type { Explanation } from '../failure.ts';

export function explainOidcError(
  { operation, status = 0 }: ProviderError,
  { credentialsSecret }: Registrar,
): Explanation {
  if (operation === 'discovery') {
    const next = 'Check url in oauthClients.registrars: it must be the issuer.';
    return { scope: 'realm', reason: 'ProviderUnavailable', next };
  }
  if (status >= 500) return { scope: 'client', reason: 'ProviderUnavailable', next: 'Its log says why.' };
  if (operation === 'create' && [401, 403].includes(status)) {
    const next = `The initial access token may be expired or used up: put a new one into Secret ${credentialsSecret} in the operator’s namespace.`;
    // Each existing client is managed with a token of its own, so the others are not affected.
    return { scope: 'client', reason: 'LoginRefused', next };
  }
  return { scope: 'client', reason: 'ClientRefused', next: 'Check its rules for dynamic client registration.' };
}
