/** What an administrator or the called side tightens stays so, whatever else is wrong. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, credentialFiles } from '../../runtime/api/names.ts';
import { textAt } from '../../runtime/cli/prepare-realm/keycloak.ts';
import { createIdpClient } from '../../runtime/oauth/fetch.ts';
import { registerClient } from '../../runtime/oauth/register-client.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilDeleted } from '../support/enrolments.ts';
import { applyAll } from '../support/operator-platform.ts';
import { realm, routesTo, scenario, secretWith } from './bed.ts';
import { bySecret, federatedAs, tokenFrom } from './realm.ts';
import { client, keycloak } from './server.ts';

const rotate = { metadata: { annotations: { [annotations.rotateClientSecret]: '1' } } };
const checkNow = (value: string) => ({ metadata: { annotations: { [annotations.checkClient]: value } } });
const mappersOf = async (id: string) => (await realm.client(id)).protocolMappers?.length ?? 0;

test('a disabled client stays disabled through every path that writes it, and the status says so', async (t) => {
  const it = await scenario(t, 'disabled');
  const id = 'disabled/weather';
  await it.enrol('weather');
  await it.untilRegistered('weather');
  const leaked = await it.secretAuth('weather');
  await realm.change(id, { enabled: false, description: 'Leaked, ask the administrator' });
  // Keycloak lists scopes in any order.
  const stored = async () => ({ ...(await realm.client(id)), defaultClientScopes: [], optionalClientScopes: [] });
  const left = await stored();
  await it.resync();
  assert.match(await it.until('weather', 'ClientRegistered', 'False ClientDisabled'), /enable it/);
  await it.until('weather', 'Healthy', 'False ClientDisabled');
  assert.equal((await it.runtime('weather')).status?.identity?.clientId, id);

  await it.edit('weather', { ...rotate, spec: { identity: { taskMinutes: 30 } } });
  await client.remove({ kind: kinds.secret, ...it.secretKey('weather') });
  await it.resync();
  const idp = createIdpClient({});
  t.after(() => idp.close());
  const tokenUrl = `${it.issuer}/protocol/openid-connect/token`;
  await registerClient({ idp, clientId: id, tokenUrl, admin: realm.registrar });
  // If it were removed as unused, the next enrolment would get an enabled one.
  await untilDeleted(client, await it.runtime('weather'));
  for (const _ of [1, 2, 3]) await it.resync();
  await it.enrol('weather');
  await it.until('weather', 'ClientRegistered', 'False ClientDisabled');
  assert.deepEqual(await stored(), left);

  await realm.change(id, { enabled: true });
  it.clock.skip(30_000);
  await it.untilRegistered('weather');
  await tokenFrom(it.issuer, leaked);

  await realm.change(id, { enabled: false });
  await it.edit('weather', checkNow('1'));
  await it.until('weather', 'ClientRegistered', 'False ClientDisabled');
  await realm.request('DELETE', `/clients/${left.id}`);
  it.clock.skip(30_000);
  await it.untilRegistered('weather');
  await tokenFrom(it.issuer, await it.secretAuth('weather'));
  await assert.rejects(tokenFrom(it.issuer, leaked), /unauthorized_client/);
});

test('a disabled client of the workload’s ServiceAccount is neither adopted nor passed over', async (t) => {
  const it = await scenario(t, 'passed', { config: { identity: { clientAuth: 'service-account' } } });
  const subject = 'system:serviceaccount:passed:default';
  await keycloak.admin.createClient(realm.name, { id: 'hand-made', ...federatedAs(subject) });
  await realm.change('hand-made', { enabled: false });
  await it.enrol('weather');
  assert.match(await it.until('weather', 'ClientRegistered', 'False ClientDisabled'), /^Client hand-made /);
  assert.deepEqual([await realm.find(subject), (await realm.client('hand-made')).enabled], [undefined, false]);
});

test('a secret that is regenerated during a rotation voids both that the Secret held; a disabled account stays so', async (t) => {
  const it = await scenario(t, 'leaked');
  const id = 'leaked/weather';
  await it.enrol('weather');
  await it.untilRegistered('weather');
  await it.edit('weather', rotate);
  await eventually(async () => assert.ok((await it.files('weather'))?.[credentialFiles.nextSecret]));
  const leaked = (await it.files('weather')) ?? {};
  await keycloak.admin.renewSecret(realm.name, id);
  await eventually(async () => {
    await it.resync();
    assert.notDeepEqual(await it.events('weather', 'SecretRotated'), []);
  });
  for (const key of [credentialFiles.secret, credentialFiles.nextSecret])
    await assert.rejects(tokenFrom(it.issuer, bySecret({ id, secret: leaked[key] ?? '' })), /unauthorized_client/);

  const account = await realm.request('GET', `/clients/${(await realm.client(id)).id}/service-account-user`);
  await realm.request('PUT', `/users/${textAt(account, 'id')}`, { enabled: false });
  await realm.change(id, { fullScopeAllowed: true });
  await it.edit('weather', checkNow('1'));
  await eventually(async () => assert.match(await it.untilRegistered('weather'), /service account .* is disabled/));
  await it.resync();
  assert.match(await it.untilRegistered('weather'), /service account .* is disabled/);
  assert.equal((await realm.client(id))['fullScopeAllowed'], false);
  await assert.rejects(tokenFrom(it.issuer, await it.secretAuth('weather')), /disabled/);
});

test('consent is withdrawn from callers that fail, are disabled or have left, while another client pauses the realm', async (t) => {
  const it = await scenario(t, 'withdrawn');
  const callers = ['plain', 'taken', 'off', 'left'];
  await it.defaults(routesTo('withdrawn-b/tool'));
  await it.enrol('tool', { namespace: 'withdrawn-b', spec: { identity: { callers: ['withdrawn/*'] } } });
  for (const name of callers) await it.enrol(name);
  for (const name of callers) await it.until(name, 'AudiencesGranted', 'True Granted');
  await untilDeleted(client, await it.runtime('left'));
  await realm.change('withdrawn/off', { enabled: false });
  const taken = it.secretKey('taken');
  await client.remove({ kind: kinds.secret, ...taken });
  await applyAll(client, [secretWith(taken.namespace, taken.name, { [credentialFiles.id]: 'other' })]);

  it.front.fail(({ path }) => (path.includes('faulty') ? { status: 502, retryAfter: 0 } : undefined));
  await it.enrol('faulty', { namespace: 'withdrawn-b' });
  // Until the realm's pause has reached its longest.
  await eventually(() => {
    const attempts = it.front.requests().filter(({ path }) => path.includes('faulty')).length;
    if (attempts < 8) it.clock.skip(5_000);
    return attempts >= 8;
  });
  const before = it.front.requests().length;
  await it.edit('withdrawn-b/tool', { spec: { identity: { callers: ['./*'] } } });
  for (const name of callers) await eventually(async () => (await mappersOf(`withdrawn/${name}`)) === 0);
  for (const name of ['taken', 'off']) await it.until(name, 'AudiencesGranted', 'False NotGranted');
  assert.match(
    it.front
      .requests()
      .slice(before)
      .find(({ path }) => path.includes('clientId'))?.path ?? '',
    /withdrawn%2F/,
  );
});
