/** A company's Keycloak: its admin API has an address of its own, and a policy judges each change of a client. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations } from '../../runtime/api/names.ts';
import { eventually } from '../support/engine-bed.ts';
import { realm, scenario } from './bed.ts';
import { startFront } from './front.ts';
import { tokenFrom } from './realm.ts';
import { keycloak } from './server.ts';

const forbidden = { status: 403, retryAfter: 0 };

test('behind a proxy that refuses /admin, the status names adminUrl, with which clients are registered', async (t) => {
  const admin = await startFront(keycloak.url);
  t.after(admin.close);
  const it = await scenario(t, 'proxied', { isIdle: true });
  it.front.fail(({ path }) => (path.startsWith('/admin') ? forbidden : undefined));
  await it.start();
  await it.enrol('weather');
  assert.match(await it.until('weather', 'ClientRegistered', 'False ProviderUnavailable'), /answers 403.*adminUrl/);

  for (const [name, credentialsSecret] of Object.entries({ federated: '', secret: 'registrar' })) {
    await it.configure({ registrar: { adminUrl: `${admin.url}/`, credentialsSecret } });
    await it.enrol(name);
    await it.untilRegistered(name);
    await tokenFrom(it.issuer, await it.secretAuth(name));
  }

  // An address that serves nothing but /admin takes the tokens of the public one, if the realm has a fixed name.
  await realm.request('PUT', '', { attributes: { frontendUrl: it.front.url } });
  t.after(() => realm.request('PUT', '', { attributes: { frontendUrl: '' } }));
  admin.fail(({ path }) => (path.startsWith('/admin') ? undefined : forbidden));
  await it.configure({ registrar: { adminUrl: admin.url } });
  await it.start();
  await it.enrol('last');
  await it.untilRegistered('last');
});

test('a rotation passes the policy secure-client-authenticator, and does not get its default authenticator', async (t) => {
  const it = await scenario(t, 'authenticator');
  const configuration = {
    'allowed-client-authenticators': ['client-secret', 'client-jwt'],
    'default-client-authenticator': 'client-jwt',
  };
  const conditions = [
    { condition: 'client-updater-context', configuration: { 'update-client-source': ['ByAuthenticatedUser'] } },
  ];
  const executors = [{ executor: 'secure-client-authenticator', configuration }];
  await realm.request('PUT', '/client-policies/profiles', { profiles: [{ name: 'strict', executors }] });
  await realm.request('PUT', '/client-policies/policies', {
    policies: [{ name: 'strict', enabled: true, conditions, profiles: ['strict'] }],
  });
  t.after(() => realm.request('PUT', '/client-policies/policies', { policies: [] }));
  await it.enrol('weather');
  await it.untilRegistered('weather');
  await it.edit('weather', { metadata: { annotations: { [annotations.rotateClientSecret]: '1' } } });
  await eventually(async () => assert.match(await it.untilRegistered('weather'), /is being rotated/));
  it.clock.skip(180_000);
  await eventually(async () => assert.notDeepEqual(await it.events('weather', 'SecretRotated'), []));
  assert.equal((await realm.client('authenticator/weather')).clientAuthenticatorType, 'client-secret');
  await tokenFrom(it.issuer, await it.secretAuth('weather'));
});
