/** What waits for a client and what does not, while Keycloak is down, overloaded or refuses the operator. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { install, labels } from '../../runtime/api/names.ts';
import { eventually, metric } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { credentialsOf, realm, routesTo, type Scenario, scenario, secretWith } from './bed.ts';
import { isChange, startFront } from './front.ts';
import { audiencesOf, tokenFrom } from './realm.ts';
import { client, keycloak } from './server.ts';

/** Skips time until the operator has tried again and the AgentRuntime says so. */
const untilRetried = (it: Scenario, name: string, reason: string) =>
  eventually(async () => {
    it.clock.skip(300_000);
    const { conditions = [] } = (await it.runtime(name)).status ?? {};
    assert.equal(conditions.find(({ type }) => type === 'ClientRegistered')?.reason, reason);
  });

test('while Keycloak is down, only first enrolments that need a client and changes of client wait', async (t) => {
  const it = await scenario(t, 'down');
  await it.enrol('old');
  await it.until('old', 'Ready', 'True Configured');
  const first = await it.hashOf('old');
  it.front.fail(() => 'cut');
  await it.start();

  await it.enrol('new');
  assert.match(await it.until('new', 'ClientRegistered', 'False ProviderUnavailable'), /cut the connection off/);
  await eventually(async () =>
    assert.match(await it.until('new', 'Ready', 'False ClientAwaited'), /cut the connection off.* without sidecars/),
  );
  assert.equal((await it.runtime('new')).status?.phase, 'Pending');
  assert.equal(await metric(it.running(), 'rossoctl_idp_paused{realm="agents"}'), 1);

  await it.enrol('audience', { spec: { identity: { allowedAudiences: ['mine'] } } });
  await it.enrol('opted-out', { labels: { [labels.clientRegistrationInject]: 'false' } });
  await it.enrol('tool', { spec: { type: 'tool' } });
  await it.defaults({ clientRegistration: { mode: 'sidecar' } }, 'down-b');
  await it.enrol('self', { namespace: 'down-b' });
  for (const name of ['audience', 'opted-out', 'tool', 'down-b/self']) await it.until(name, 'Ready', 'True Configured');

  const config = { images: { pullPolicy: 'Always' } } as const;
  await it.configure({ config });
  await eventually(async () => assert.notEqual(await it.hashOf('old'), first));
  await it.untilRegistered('old');

  const [second, own] = [await it.hashOf('old'), await it.hashOf('down-b/self')];
  await it.defaults({ identity: { clientAuth: 'service-account' } });
  await it.defaults({}, 'down-b');
  for (const name of ['old', 'down-b/self'])
    assert.match(await it.until(name, 'Ready', 'False ClientAwaited'), /keeps its pods/);
  assert.deepEqual(await Promise.all(['old', 'down-b/self', 'new'].map(it.hashOf)), [second, own, undefined]);

  await it.configure({ config: { ...config, oauthClients: { await: false } } });
  await it.until('new', 'Ready', 'True Configured');
  await it.configure({ config });
  it.front.fail();
  await untilRetried(it, 'down-b/self', 'Registered');
  await it.until('old', 'ClientRegistered', 'True SharedIdentity');
  await eventually(async () => assert.notEqual(await it.hashOf('down-b/self'), own));
});

test('no template has the hash before its client can log in, whichever request is lost', async (t) => {
  const it = await scenario(t, 'order', { registrar: { userClients: ['application'] }, isIdle: true });
  await it.defaults(routesTo('order/weather'));
  await it.enrol('weather');
  // Each change is carried out without an answer, and then the operator is replaced.
  const isEnrolled = async () => (await it.hashOf('weather')) !== undefined;
  let rounds = 0;
  for (let isLost = true; isLost; rounds += 1) {
    isLost = false;
    it.front.fail((request) => {
      if (isLost) return request.isOperator ? 'cut' : undefined;
      isLost = isChange(request);
      return isLost ? 'lost' : undefined;
    });
    await it.start();
    await eventually(
      async () =>
        isLost || (await it.runtime('weather')).status?.conditions?.some(({ reason }) => reason === 'Granted') === true,
    );
    await it.stop();
    if (await isEnrolled()) await tokenFrom(it.issuer, await it.secretAuth('weather'));
    // The client, its scope and the link come first.
    if (rounds < 3) assert.equal(await isEnrolled(), false);
  }
  assert.equal(rounds, 4);
  assert.deepEqual(audiencesOf(await tokenFrom(it.issuer, await it.secretAuth('weather'))), ['order/weather']);
  assert.ok(audiencesOf(await it.userToken()).includes('order/weather'));
});

test('a realm that does not answer holds up no other, and a move between realms keeps the secret', async (t) => {
  const dead = await startFront(keycloak.url);
  t.after(dead.close);
  dead.fail(() => 'hang');
  await keycloak.admin.createRealm('second');
  const registrar = await keycloak.admin.createClient('second', { id: 'registrar' });
  const it = await scenario(t, 'realms', { isIdle: true });
  const second = { url: it.front.url, realm: 'second' };
  const [frozen, missing] = [
    { url: dead.url, realm: realm.name },
    { url: it.front.url, realm: 'missing' },
  ];
  await it.configure({
    config: { oauthClients: { registrars: [frozen, it.address, missing, { ...second, credentialsSecret: 'other' }] } },
  });
  await it.start();
  const at = (keycloak: object) => ({ identity: { clientRegistration: { keycloak } } });
  await it.enrol('frozen', { spec: at(frozen) });
  await it.enrol('missing', { spec: at(missing) });
  await it.enrol('weather');
  await it.untilRegistered('weather');
  assert.match(
    await it.until('missing', 'ClientRegistered', 'False RealmMissing'),
    /Realm does not exist.*prepare-realm/,
  );
  await eventually(async () => (await it.runtime('missing')).status?.phase === 'Error');
  assert.deepEqual([await it.hashOf('frozen'), dead.requests().length <= 3], [undefined, true]);

  const before = await it.files('weather');
  await it.until('weather', 'Ready', 'True Configured');
  const hash = await it.hashOf('weather');
  await it.defaults({ identity: { realm: 'mien' } });
  assert.match(await it.until('weather', 'Ready', 'False ClientAwaited'), /no registrar serves .*\/mien\./);
  assert.equal(await it.hashOf('weather'), hash, 'a misspelt realm restarts nothing');
  await it.defaults({});
  await it.untilRegistered('weather');
  assert.deepEqual([await it.hashOf('weather'), await it.files('weather')], [hash, before]);

  await it.edit('weather', { spec: at(second) });
  assert.match(
    await it.until('weather', 'ClientRegistered', 'False LoginRefused'),
    /Create Secret rossoctl-system\/other/,
  );
  const provide = async (secret: string, reason: string) => {
    await applyAll(client, [secretWith(install.namespace, 'other', credentialsOf({ ...registrar, secret }))]);
    await eventually(async () => {
      it.clock.skip(5_000);
      assert.match(JSON.stringify((await it.runtime('weather')).status), new RegExp(reason));
    });
  };
  await provide('wrong', 'Invalid client credentials.*Secret other');
  await provide(`${registrar.secret}\n`, 'RightMissing');
  await keycloak.admin.allowClientManagement('second', registrar.id);
  await untilRetried(it, 'weather', 'Registered');
  assert.deepEqual(await it.files('weather'), before);
  for (const issuer of [it.issuer, `${it.front.url}/realms/second`])
    await tokenFrom(issuer, await it.secretAuth('weather'));

  await client.remove({ kind: kinds.secret, namespace: install.namespace, name: 'other' });
  await untilRetried(it, 'weather', 'LoginRefused');
  assert.match(await it.until('weather', 'ClientRegistered', 'Unknown LoginRefused'), /was registered/);
});

test('identity.adminCredentialsSecret is a registrar once the operator’s namespace has that Secret', async (t) => {
  const config = { identity: { adminCredentialsSecret: 'other' }, oauthClients: { registrars: [] } };
  const it = await scenario(t, 'implied', { config });
  await it.enrol('weather');
  await it.until('weather', 'ClientRegistered', 'Unknown RealmNotServed');
  await it.until('weather', 'Ready', 'True Configured');
  await applyAll(client, [secretWith(install.namespace, 'other', credentialsOf(realm.registrar))]);
  t.after(() => client.remove({ kind: kinds.secret, namespace: install.namespace, name: 'other' }));
  await untilRetried(it, 'weather', 'Registered');
  await it.configure({ config: { oauthClients: { registrars: [] } } });
  await it.until('weather', 'ClientRegistered', 'absent');
  await tokenFrom(it.issuer, await it.secretAuth('weather'));
});

test('a client policy’s refusal is quoted and holds back that client alone; Retry-After holds back all', async (t) => {
  const it = await scenario(t, 'policy');
  const executors = [
    { executor: 'secure-client-authenticator', configuration: { 'allowed-client-authenticators': ['federated-jwt'] } },
  ];
  const conditions = [
    { condition: 'client-updater-context', configuration: { 'update-client-source': ['ByAuthenticatedUser'] } },
  ];
  await realm.request('PUT', '/client-policies/profiles', { profiles: [{ name: 'strict', executors }] });
  await realm.request('PUT', '/client-policies/policies', {
    policies: [{ name: 'strict', enabled: true, conditions, profiles: ['strict'] }],
  });
  const lift = () => realm.request('PUT', '/client-policies/policies', { policies: [] });
  t.after(lift);
  await it.defaults({ identity: { clientAuth: 'service-account' } }, 'policy-b');
  await it.enrol('weather');
  assert.match(
    await it.until('weather', 'ClientRegistered', 'False ClientRefused'),
    /answers 400 .*Invalid client metadata/,
  );
  await it.enrol('federated', { namespace: 'policy-b' });
  await it.untilRegistered('policy-b/federated');
  await lift();

  it.front.fail(() => ({ status: 429, retryAfter: 500 }));
  await it.enrol('late');
  await it.until('late', 'ClientRegistered', 'False ClientPending');
  it.front.fail();
  const before = it.front.requests().length;
  it.clock.skip(300_000);
  await it.enrol('later');
  await it.until('later', 'ClientRegistered', 'False ClientPending');
  assert.equal(it.front.requests().length, before);
  it.clock.skip(200_000);
  for (const name of ['weather', 'late', 'later']) await it.untilRegistered(name);
});
