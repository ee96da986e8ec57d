/** A Keycloak with the preview feature for the rotation of secrets, and with a clock that is ten seconds behind. It needs no node. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { decodeJwt } from 'jose';
import { credentialFiles } from '../../../runtime/api/names.ts';
import { textAt } from '../../../runtime/cli/prepare-realm/keycloak.ts';
import { serverOptions } from '../../identity-cluster/server-options.ts';
import { ensureFaketime } from '../../lab/node/debian-program.ts';
import { reportToStderr } from '../../lab/progress.ts';
import { cli } from '../../runtime/cli/run-cli.ts';
import { eventually } from '../../support/engine-bed.ts';
import { applyAll } from '../../support/operator-platform.ts';

serverOptions.keycloak = {
  features: ['client-secret-rotation'],
  environment: [
    `LD_PRELOAD=${await ensureFaketime(reportToStderr)}`,
    'FAKETIME=-10',
    'FAKETIME_DISABLE_SHM=1',
    // Java's timers hang or spin without these two.
    'FAKETIME_DONT_FAKE_MONOTONIC=1',
    'FAKETIME_FORCE_MONOTONIC_FIX=0',
  ],
};
const { realm, scenario, secretWith } = await import('../../identity-cluster/bed.ts');
const { tokenFrom } = await import('../../identity-cluster/realm.ts');
const { client, keycloak, plane } = await import('../../identity-cluster/server.ts');

const day = 86_400;

/** Both are in seconds. `grace`: how long the previous secret stays valid. */
async function setPolicy(life: number, grace: number): Promise<void> {
  const configuration = {
    'expiration-period': life,
    'rotated-expiration-period': grace,
    'remaining-rotation-period': 1,
  };
  const profiles = [{ name: 'rotation', executors: [{ executor: 'secret-rotation', configuration }] }];
  await realm.request('PUT', '/client-policies/profiles', { profiles });
  const conditions = [{ condition: 'any-client', configuration: {} }];
  const policies = [{ name: 'rotation', enabled: true, conditions, profiles: ['rotation'] }];
  await realm.request('PUT', '/client-policies/policies', { policies });
}

async function enrolled(t: TestContext, namespace: string) {
  const it = await scenario(t, namespace, { registrar: { credentialsSecret: 'registrar' } });
  await it.enrol('weather');
  await it.untilRegistered('weather');
  return { it, id: `${namespace}/weather`, first: await it.secretAuth('weather') };
}

test('a realm from prepare-realm takes the tokens of a cluster whose clock is ahead', async () => {
  const { iat = 0 } = decodeJwt(await keycloak.admin.token(realm.name, realm.application));
  assert.ok(iat <= Date.now() / 1000 - 10, 'the clock of Keycloak is behind');
  const { secret } = await keycloak.admin.createClient('master', { id: 'preparer' });
  const read = (path: string) => keycloak.admin.request('GET', `/realms/master${path}`);
  const [account] = (await read('/users?username=service-account-preparer&exact=true')) as readonly unknown[];
  const roles = [await read('/roles/admin')];
  await keycloak.admin.request('POST', `/realms/master/users/${textAt(account, 'id')}/role-mappings/realm`, roles);
  const flags = [`--url=${keycloak.url}`, '--realm=behind', `--kubeconfig=${plane.kubeconfigPath}`];
  const login = ['--admin-client=preparer', '--admin-password-file=-'];
  const { code, err } = await cli(['prepare-realm', '--apply', ...flags, ...login], secret);
  assert.equal(code, 0, err);
  assert.match(err, /^ok .* logs in and lists clients/m);
});

test('a secret is replaced once before the policy lets it expire, and pods that still have the old one go on working', async (t) => {
  await setPolicy(29 * day, 2 * day);
  const { it, id, first } = await enrolled(t, 'renewed');
  const stored = async () => (await realm.client(id)).secret;
  const before = await stored();
  it.clock.skip(22 * day * 1000);
  await it.resync();
  assert.equal(await stored(), before);

  it.clock.skip(2 * day * 1000);
  await eventually(async () => assert.notEqual((await it.files('weather'))?.[credentialFiles.secret], before));
  const renewed = await stored();
  // The operator's clock is now weeks ahead of Keycloak's, so the new secret also looks old to it.
  await it.resync();
  assert.equal(await stored(), renewed);
  for (const auth of [first, await it.secretAuth('weather')]) await tokenFrom(it.issuer, auth);
  await eventually(async () => (await it.events('weather', 'SecretRotated')).length === 1);
});

test('a secret that expired while the operator was away is replaced and stays void, unless somebody else made the Secret', async (t) => {
  await setPolicy(29 * day, 2 * day);
  const { it, id } = await enrolled(t, 'expired');
  const handMade = ({ secret }: { readonly secret: string }) => {
    const { namespace, name } = it.secretKey('foreign');
    const files = { [credentialFiles.id]: 'expired/foreign', [credentialFiles.secret]: secret };
    return applyAll(client, [secretWith(namespace, name, files)]);
  };
  await handMade(await keycloak.admin.createClient(realm.name, { id: 'expired/foreign' }));
  await it.enrol('foreign');
  await it.untilRegistered('foreign');
  await it.stop();
  await setPolicy(2, 1);
  await keycloak.admin.renewSecret(realm.name, id);
  await handMade(await keycloak.admin.renewSecret(realm.name, 'expired/foreign'));
  const expired = { method: 'client_secret_basic', id, secret: (await realm.client(id)).secret ?? '' } as const;
  await setPolicy(29 * day, 2 * day);
  await eventually(() => assert.rejects(tokenFrom(it.issuer, expired), /unauthorized_client/));
  await eventually(async () => assert.rejects(tokenFrom(it.issuer, await it.secretAuth('foreign'))));

  await it.start();
  await eventually(async () => (await it.events('weather', 'SecretExpired')).length === 1);
  await tokenFrom(it.issuer, await it.secretAuth('weather'));
  await assert.rejects(tokenFrom(it.issuer, expired), /unauthorized_client/);
  assert.match(await it.until('foreign', 'ClientRegistered', 'False SecretExpired'), /rotate-client-secret/);
  await it.edit('foreign', { metadata: { annotations: { 'rossoctl.io/rotate-client-secret': '1' } } });
  await it.untilRegistered('foreign');
  await tokenFrom(it.issuer, await it.secretAuth('foreign'));
});
