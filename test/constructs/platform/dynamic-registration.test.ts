/** What a registrar of provider `oidc` is granted, what it must state, and whom it serves. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { registrationUse } from '../../../constructs/platform/oauth-clients.ts';
import { clientFor } from '../../../runtime/config/injection/oauth-client.ts';
import { issuerSetting } from '../../../runtime/config/injection/sidecar-variables.ts';
import { registrarFor, registrarsIn } from '../../../runtime/config/registrars.ts';
import { type RegistrarText, registrarViolations } from '../../../runtime/config/schema/oauth-clients.ts';
import { compiledDefaults, type PlatformConfig } from '../../../runtime/config/schema/platform.ts';
import { permissions } from '../../../runtime/features/client-registration/permissions.ts';

const keycloak = { url: 'https://login.example', realm: 'agents', credentialsSecret: 'registrar' };
const oidc = { provider: 'oidc', url: 'https://login.example/realms/agents/', credentialsSecret: 'initial' } as const;

test('only a registrar of provider oidc lets the operator read the Secrets of its namespace, and none lets it patch one', () => {
  const rules = (registrar: RegistrarText) =>
    permissions(registrationUse({ config: { oauthClients: { registrars: [registrar] } } })).map(
      ({ scope, verbs, resourceNames = ['*'] }) => `${JSON.stringify(scope)} ${resourceNames.join()} ${verbs.join()}`,
    );
  const agents = '"watched" * create,update,delete';
  assert.deepEqual(rules(keycloak), ['"own" registrar get', agents]);
  assert.deepEqual(rules(oidc), ['"own" * get,list,create,update,delete', '"own" initial get', agents]);
});

test('each provider has fields of its own', () => {
  const paths = (...rows: readonly RegistrarText[]) => registrarViolations(rows).map(({ path }) => path);
  assert.deepEqual(paths(keycloak, { ...oidc, origins: ['https://api.example:8443'] }), []);
  assert.deepEqual(paths({ url: keycloak.url, origins: [] }), ['[0].realm', '[0].origins']);
  assert.deepEqual(paths({ ...oidc, credentialsSecret: '', realm: 'a' }), ['[0].credentialsSecret', '[0].realm']);
  assert.deepEqual(paths({ ...oidc, origins: ['https://api.example/register'] }), ['[0].origins[0]']);
  assert.deepEqual(paths(oidc, { ...oidc, url: oidc.url.slice(0, -1) }), ['[1].url']);
});

test('a tenant that names another provider at the same address gets another client, and not from this registrar', () => {
  const using = (identity: Partial<PlatformConfig['identity']>): PlatformConfig => ({
    ...compiledDefaults,
    identity: { ...compiledDefaults.identity, ...identity },
  });
  const served = (registrar: RegistrarText, config: PlatformConfig) => {
    const oauthClients = { ...compiledDefaults.oauthClients, registrars: [registrar] };
    return registrarFor(registrarsIn({ ...compiledDefaults, oauthClients }), config, 'team1') !== undefined;
  };
  const both = [using(keycloak), using(oidc)];
  assert.deepEqual(
    both.map((config) => [served(keycloak, config), served(oidc, config)]),
    [
      [true, false],
      [false, true],
    ],
  );
  const subject = { namespace: 'team1', name: 'weather', serviceAccount: undefined };
  assert.equal(new Set(both.map((config) => clientFor(config, subject, true))).size, 2);
  assert.deepEqual(both.map(issuerSetting.value), ['https://login.example/realms/agents', oidc.url]);
});
