/** What the operator puts back on a client, and what it leaves to people. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, labels } from '../../runtime/api/names.ts';
import { eventually } from '../support/engine-bed.ts';
import { realm, routesTo, scenario } from './bed.ts';
import { tokenFrom } from './realm.ts';
import { client, keycloak } from './server.ts';

/** Starts an operator for `namespace`, and waits until it has registered the client of the agent `weather`. */
async function registeredAgent(t: TestContext, namespace: string) {
  const it = await scenario(t, namespace);
  await it.enrol('weather');
  await it.untilRegistered('weather');
  return { it, id: `${namespace}/weather` };
}

test('what people change of the stated fields is put back, and what they add stays', async (t) => {
  const it = await scenario(t, 'drift');
  const id = 'drift/weather';
  await it.defaults(routesTo(id));
  await it.enrol('weather');
  await it.until('weather', 'AudiencesGranted', 'True Granted');
  const at = `/clients/${(await realm.client(id)).id}`;
  const mapper = {
    name: 'mine',
    protocol: 'openid-connect',
    protocolMapper: 'oidc-audience-mapper',
    config: { 'included.custom.audience': 'mine' },
  };
  await realm.request('POST', `${at}/protocol-mappers/models`, mapper);
  await realm.request('POST', `${at}/scope-mappings/realm`, [await realm.request('GET', '/roles/offline_access')]);
  const theirs = { authorizationServicesEnabled: true, redirectUris: ['https://app.example/*'] };
  await realm.change(id, { ...theirs, attributes: { 'access.token.lifespan': '60' } });
  const comparable = async () => {
    const { protocolMappers = [], defaultClientScopes: _, optionalClientScopes: __, ...rest } = await realm.client(id);
    const mappers = protocolMappers
      .map(({ name, config }) => ({ name, config }))
      .sort((a, b) => a.name.localeCompare(b.name));
    return { ...rest, mappers, roles: await realm.request('GET', `${at}/scope-mappings/realm`) };
  };
  const right = await comparable();

  const flags = [
    'fullScopeAllowed',
    'consentRequired',
    'standardFlowEnabled',
    'implicitFlowEnabled',
    'directAccessGrantsEnabled',
  ];
  const ours = (await realm.client(id)).protocolMappers?.find(({ name }) => name !== 'mine');
  const wider = { ...ours, config: { ...ours?.config, 'included.client.audience': 'registrar' } };
  await realm.request('PUT', `${at}/protocol-mappers/models/${ours?.id}`, wider);
  await realm.change(id, {
    ...theirs,
    ...Object.fromEntries(flags.map((flag) => [flag, true])),
    clientId: 'drift/renamed',
    name: 'other',
    description: 'other',
    clientAuthenticatorType: 'client-secret-jwt',
    attributes: { 'standard.token.exchange.enabled': 'false', 'rossoctl.deletion': 'retain' },
  });
  await it.resync();
  assert.deepEqual(await comparable(), right);
  await eventually(async () =>
    assert.match(
      (await it.events('weather', 'ClientCorrected')).join(),
      /put back: fullScopeAllowed, .*token\.exchange\.enabled.*protocolMappers/,
    ),
  );
});

test('a deleted client and its deleted Secret are created again, with the secret that the pods have', async (t) => {
  const { it, id } = await registeredAgent(t, 'recreated');
  const before = await it.files('weather');
  await realm.request('DELETE', `/clients/${(await realm.client(id)).id}`);
  await client.remove({ kind: kinds.secret, ...it.secretKey('weather') });
  await it.resync();
  assert.deepEqual(await it.files('weather'), before);
  await tokenFrom(it.issuer, await it.secretAuth('weather'));
});

test('the Secret follows a secret that is regenerated in Keycloak, and a changed client ID in it is put back', async (t) => {
  const { it, id } = await registeredAgent(t, 'regenerated');
  const { secret } = await keycloak.admin.renewSecret(realm.name, id);
  await client.mergePatch(
    { kind: kinds.secret, ...it.secretKey('weather') },
    { stringData: { 'client-id.txt': 'registrar' } },
  );
  await realm.change(id, { publicClient: false, serviceAccountsEnabled: false });
  await it.resync();
  assert.deepEqual(await it.files('weather'), { 'client-id.txt': id, 'client-secret.txt': secret });
  await tokenFrom(it.issuer, await it.secretAuth('weather'));
});

test('after three corrections the operator waits for an hour, or until a person asks for a check', async (t) => {
  const { it, id } = await registeredAgent(t, 'contested');
  for (const isCorrected of [true, true, true, false]) {
    await realm.change(id, { fullScopeAllowed: true });
    await it.resync();
    assert.equal((await realm.client(id))['fullScopeAllowed'], !isCorrected);
  }
  assert.match(
    await it.until('weather', 'ClientRegistered', 'False ClientConflict'),
    /keeps changing fullScopeAllowed/,
  );
  assert.equal((await it.runtime('weather')).status?.identity?.idpRegistered, true);
  it.clock.skip(3_600_000);
  await it.untilRegistered('weather');
  assert.equal((await realm.client(id))['fullScopeAllowed'], false);

  // A person who asks for a check need not wait for the hour to pass.
  for (const value of ['1', '2', '3', '4']) {
    await realm.change(id, { fullScopeAllowed: true });
    await it.edit('weather', { metadata: { annotations: { [annotations.checkClient]: value } } });
    await eventually(async () => (await realm.client(id))['fullScopeAllowed'] === false);
  }
});

test('an agent that loses its sidecar keeps its service account, and a tool that gains one can log in', async (t) => {
  const it = await scenario(t, 'passive');
  const setLabel = (value: string | null) =>
    client.mergePatch(
      { kind: kinds.deployment, namespace: 'passive', name: 'weather' },
      { spec: { template: { metadata: { labels: { [labels.inject]: value } } } } },
    );
  await it.enrol('weather', { labels: { [labels.inject]: 'disabled' } });
  await it.untilRegistered('weather');
  assert.equal(await it.files('weather'), undefined);
  await setLabel(null);
  await eventually(async () => {
    await tokenFrom(it.issuer, await it.secretAuth('weather'));
  });
  await setLabel('disabled');
  await it.until('weather', 'PodsInjected', 'False InjectionOff');
  await it.resync();
  await tokenFrom(it.issuer, await it.secretAuth('weather'));
});
