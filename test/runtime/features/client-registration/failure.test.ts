/** Which reason, scope and next step each error of a provider gets. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { failureOf } from '../../../../runtime/features/client-registration/failure.ts';
import { explainKeycloakError } from '../../../../runtime/features/client-registration/keycloak/errors.ts';
import { explainOidcError } from '../../../../runtime/features/client-registration/oidc/errors.ts';
import { ProviderError } from '../../../../runtime/oauth/admin-session.ts';
import { registrar, registrarOf } from './fixtures.ts';

const issuer = registrarOf({ provider: 'oidc', url: 'https://idp.example', credentialsSecret: 'token' });
const connections = {
  keycloak: { registrar, provider: { explain: (error: ProviderError) => explainKeycloakError(error, registrar) } },
  oidc: { registrar: issuer, provider: { explain: (error: ProviderError) => explainOidcError(error, issuer) } },
};

for (const [provider, operation, status, error, expected, next] of [
  ['keycloak', 'read', 429, '', 'ClientPending realm', /slows down/],
  ['keycloak', 'read', 503, '', 'ProviderUnavailable realm', /tries again/],
  ['keycloak', 'login', 404, 'Realm does not exist', 'RealmMissing realm', /Create realm agents/],
  ['keycloak', 'login', 400, '', 'LoginRefused realm', /ServiceAccount token/],
  ['keycloak', 'read', 401, '', 'LoginRefused realm', /ServiceAccount token/],
  ['keycloak', 'read', 403, 'unknown_error', 'RightMissing realm', /manage-clients/],
  ['keycloak', 'list', 404, '', 'ProviderUnavailable realm', /adminUrl/],
  ['keycloak', 'list', 500, '', 'ProviderUnavailable realm', /log/],
  ['keycloak', 'update', 404, '', 'ClientPending client', /tries again/],
  ['keycloak', 'update', 500, '', 'ProviderUnavailable client', /log/],
  ['keycloak', 'update', 403, '', 'ProviderUnavailable client', /proxy/],
  ['keycloak', 'create', 400, '', 'ClientRefused client', /client policies/],
  ['oidc', 'create', 502, '', 'ProviderUnavailable realm', /tries again/],
  ['oidc', 'discovery', 404, '', 'ProviderUnavailable realm', /must be the issuer/],
  ['oidc', 'create', 401, '', 'LoginRefused client', /initial access token/],
  ['oidc', 'update', 404, '', 'ClientRefused client', /dynamic client registration/],
  ['oidc', 'create', 500, '', 'ProviderUnavailable client', /log/],
] as const) {
  test(`${provider} answers ${operation} with ${status}: ${expected}`, () => {
    const body = Buffer.from(JSON.stringify({ error }));
    const answer = { kind: 'answer', status, body, retryAfterSeconds: undefined } as const;
    const failure = failureOf(
      new ProviderError(operation, answer, `answers ${status} ${error}`),
      connections[provider],
    );
    assert.equal(`${failure.reason} ${failure.scope}`, expected);
    assert.match(failure.message, next);
  });
}
