/** The provider `oidc`: at Keycloak's dynamic client registration, and at a server that reads the RFCs otherwise. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations } from '../../runtime/api/names.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilDeleted } from '../support/enrolments.ts';
import { realm, routesTo } from './bed.ts';
import { allowClients, dynamic, isRegistration, named, own } from './dynamic-bed.ts';
import { tokenFrom } from './realm.ts';
import { client } from './server.ts';
import { startSmallProvider } from './small-provider.ts';

test('an initial access token for one client registers one, which exchanges tokens; the second waits for a new token', async (t) => {
  const it = await dynamic(t, 'dynamic', 1);
  await it.defaults(routesTo('elsewhere'));
  await it.enrol('weather');
  assert.match(await it.untilRegistered('weather'), /^Client \S+ is registered at http:\S+; [^.]+\.$/);
  await it.until('weather', 'AudiencesGranted', 'Unknown NotManaged');
  await it.until('weather', 'Ready', 'True Configured');
  assert.doesNotMatch(JSON.stringify((await it.runtime('weather')).status), /ConfigWarning/);
  const id = await it.idOf('weather');
  const stored = await realm.client(id);
  assert.deepEqual(await it.files('weather'), { 'client-id.txt': id, 'client-secret.txt': stored.secret });
  assert.match(
    Buffer.from((await it.record('weather'))?.data?.['registration.json'] ?? '', 'base64').toString(),
    /"token":"ey/,
  );
  const auth = await it.secretAuth('weather');
  await tokenFrom(it.issuer, auth, { subject: await tokenFrom(it.issuer, auth) });

  await it.enrol('second');
  await it.untilSays('second', 'False LoginRefused', /answers 401 .*put a new one into Secret initial/);
  await it.until('second', 'Ready', 'False ClientAwaited');
  await it.untilRegistered('weather');
  await allowClients(it, 1);
  await it.retrying(async () => (await it.idOf('second')) !== '');
  assert.doesNotMatch(await it.untilRegistered('second'), /unused/);

  await it.start();
  await untilDeleted(client, await it.runtime('second'));
  await eventually(async () => {
    await it.resync();
    assert.equal(await it.record('second'), undefined);
  });
  assert.deepEqual([await named('dynamic/second'), await it.files('second')], [[], undefined]);
  assert.deepEqual(
    (await named('dynamic/weather')).map(({ clientId }) => clientId),
    [id],
  );
});

test('a dynamic client is corrected, follows a new secret, outlives its token, and is replaced only when a person asks', async (t) => {
  const it = await dynamic(t, 'followed', 1);
  await it.enrol('weather');
  await it.untilRegistered('weather');
  const id = await it.idOf('weather');
  // The second update needs the token that the first brought, also after a restart.
  for (const secret of ['one', 'two']) {
    await realm.change(id, { redirectUris: ['https://other.example/'], secret });
    await it.resync();
    assert.deepEqual(
      [(await realm.client(id))['redirectUris'], (await it.files('weather'))?.['client-secret.txt']],
      [[], secret],
    );
    await eventually(async () =>
      assert.match((await it.events('weather', 'ClientCorrected')).join(), /put back: redirect_uris/),
    );
    await it.start();
    await eventually(() =>
      it
        .running()
        .manager.health()
        .controllers.every(({ state }) => state === 'running'),
    );
  }

  const path = `/clients/${(await realm.client(id)).id}`;
  await realm.request('POST', `${path}/registration-access-token`);
  await it.resync();
  await it.untilSays('weather', 'True Registered', /refuses its registration access token/);
  assert.equal(await it.idOf('weather'), id);

  await realm.change(id, { enabled: false });
  await it.resync();
  await it.untilSays('weather', 'False ClientDisabled', /disabled or deleted.*delete Secret rossoctl-system\//);
  assert.equal(await it.idOf('weather'), id);
  await realm.change(id, { enabled: true });
  await it.resync();
  await it.untilRegistered('weather');

  await realm.request('DELETE', path);
  await it.resync();
  await it.until('weather', 'ClientRegistered', 'False ClientDisabled');
  await client.remove({ kind: kinds.secret, namespace: own, name: (await it.record('weather'))?.metadata.name ?? '' });
  await it.resync();
  await it.until('weather', 'ClientRegistered', 'False LoginRefused');
  await allowClients(it, 1);
  await it.resync();
  await it.untilRegistered('weather');
  assert.notEqual(await it.idOf('weather'), id);
  await tokenFrom(it.issuer, await it.secretAuth('weather'));
});

test('lost answers make three clients at most, across restarts, and an outage makes none', async (t) => {
  const it = await dynamic(t, 'lost', 10);
  it.front.fail(() => 'cut');
  await it.enrol('weather');
  await it.retrying(async () => it.front.requests().length > 5);
  assert.equal(await it.record('weather'), undefined);

  it.front.fail((request) => (isRegistration(request) ? 'lost' : undefined));
  await it.retrying(async () => (await named('lost/weather')).length > 0);
  await it.start();
  await it.retrying(async () => JSON.stringify((await it.runtime('weather')).status).includes('ClientUnconfirmed'));
  await it.untilSays('weather', 'False ClientUnconfirmed', /named lost\/weather, at most 3,/);
  it.front.fail();
  await it.resync();
  assert.ok((await named('lost/weather')).length <= 3);
  assert.equal(await it.idOf('weather'), '');

  const target = { kind: kinds.secret, namespace: own, name: (await it.record('weather'))?.metadata.name ?? '' };
  await client.mergePatch(target, { metadata: { annotations: { [annotations.unconfirmedClients]: null } } });
  await it.resync();
  assert.doesNotMatch(await it.untilRegistered('weather'), /unused/);
});

test('a token that changes with each read is kept, also while it cannot be stored; a secret is renewed before it expires', async (t) => {
  const provider = await startSmallProvider(t);
  const inSeconds = (seconds: number) => Math.round(Date.now() / 1000) + seconds;
  provider.behaviour.issued = { client_secret_expires_at: inSeconds(2_700) };
  provider.behaviour.updated = { client_secret: 'renewed', client_secret_expires_at: inSeconds(3_300) };
  const it = await dynamic(t, 'expiring', 1, provider.issuer);
  await it.enrol('weather');
  await it.untilSays('weather', 'True Registered', /Its secret expires at/);

  const record = (await it.record('weather')) ?? assert.fail('no record');
  const target = { kind: kinds.secret, namespace: own, name: record.metadata.name ?? '' };
  await client.mergePatch(target, { immutable: true });
  await it.resync();
  await it.until('weather', 'ClientRegistered', 'False SecretForbidden');
  await client.remove(target);
  for (const _ of [2, 3]) await it.resync();
  assert.deepEqual(
    provider.seen.filter((each) => /^PUT|token$/.test(each)),
    [],
  );

  await it.resync();
  assert.equal((await it.files('weather'))?.['client-secret.txt'], 'renewed');
  for (const _ of [5, 6]) await it.resync();
  await it.untilSays('weather', 'False SecretExpired', /delete Secret rossoctl-system\/rossoctl-registration-/);
  assert.equal(provider.registrations(), 1);
});

test('without RFC 7592 a client is registered once and never deleted, and holds up no other removal', async (t) => {
  const provider = await startSmallProvider(t);
  provider.behaviour.issued = { registration_client_uri: undefined, grant_types: ['client_credentials'] };
  const it = await dynamic(t, 'plain', 1, provider.issuer);
  await it.enrol('weather');
  await it.untilSays(
    'weather',
    'True Registered',
    /cannot check or delete it.*RFC 7592.*grant type urn:\S+token-exchange/,
  );
  const id = await it.idOf('weather');
  await client.remove({ kind: kinds.secret, ...it.secretKey('weather') });
  await it.resync();
  assert.equal((await it.files('weather'))?.['client-id.txt'], id);

  provider.behaviour.issued = {};
  await it.enrol('managed');
  await it.untilRegistered('managed');
  for (const name of ['weather', 'managed']) await untilDeleted(client, await it.runtime(name));
  for (const _ of [1, 2]) await it.resync();
  assert.deepEqual([[...provider.clients.keys()], await it.record('managed')], [[id], undefined]);
  assert.notEqual(await it.record('weather'), undefined);
});

test('a provider that refuses all that it has issued does not get a client with each resync', async (t) => {
  const provider = await startSmallProvider(t);
  provider.behaviour.isForgetful = true;
  const it = await dynamic(t, 'forgetful', 1, provider.issuer);
  await it.enrol('weather');
  await it.untilRegistered('weather');
  for (const _ of [1, 2]) await it.resync();
  await it.until('weather', 'ClientRegistered', 'False ClientDisabled');
  assert.equal(provider.registrations(), 1);
});

test('tokens go to no other origin than the registrar names, and follow no redirect', async (t) => {
  const [provider, other] = [await startSmallProvider(t), await startSmallProvider(t)];
  provider.behaviour.discovery = { registration_endpoint: `${other.origin}/register` };
  const it = await dynamic(t, 'origins', 1, provider.issuer);
  await it.enrol('weather');
  await it.untilSays('weather', 'False ProviderUnavailable', /has another origin/);

  Object.assign(provider.behaviour, { discovery: {}, redirect: `${other.origin}/register` });
  await eventually(() => provider.registrations() > 0);
  await it.untilSays('weather', 'False ClientRefused', /answers 307/);
  Object.assign(provider.behaviour, {
    redirect: '',
    issued: { registration_client_uri: `${other.origin}/register/x` },
  });
  await it.resync();
  await it.resync();
  await it.untilSays('weather', 'True Registered', /registration_client_uri has another origin/);
  assert.deepEqual(other.seen, []);

  await it.configure([other.origin]);
  await eventually(() => other.seen.includes('GET /register/x'));
});
