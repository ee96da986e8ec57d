/** What the operator registers, and which audiences it grants. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { labels } from '../../runtime/api/names.ts';
import { isWrite, textOf } from '../support/audit-log.ts';
import { eventually } from '../support/engine-bed.ts';
import { audit, realm, routesTo, scenario } from './bed.ts';
import { isChange } from './front.ts';
import { audiencesOf, tokenFrom } from './realm.ts';
import { client, keycloak } from './server.ts';

const userClients = [realm.application.id];

test('with a client secret, an AgentRuntime alone lets an agent exchange a caller’s token for its tool', async (t) => {
  const it = await scenario(t, 'secret', { registrar: { userClients, credentialsSecret: 'registrar' } });
  await it.defaults(routesTo('secret/forecast'));
  await it.enrol('weather');
  await it.enrol('forecast', { spec: { type: 'tool' } });
  await it.until('weather', 'AudiencesGranted', 'True Granted');
  const subject = await it.userToken();
  assert.ok(audiencesOf(subject).includes('secret/weather') && !audiencesOf(subject).includes('secret/forecast'));
  const token = await tokenFrom(it.issuer, await it.secretAuth('weather'), { subject, audience: 'secret/forecast' });
  assert.deepEqual(audiencesOf(token), ['secret/forecast']);

  await it.until('weather', 'Ready', 'True Configured');
  const { identity } = (await it.runtime('weather')).status ?? {};
  assert.deepEqual(
    [identity?.idpRegistered, identity?.clientId, identity?.spiffeEnabled],
    [true, 'secret/weather', false],
  );
  const { metadata } = await client.get(kinds.secret, it.secretKey('weather'));
  assert.deepEqual(
    metadata.ownerReferences?.map(({ kind, name }) => `${kind} ${name}`),
    ['Deployment weather'],
  );
  await eventually(async () => assert.equal((await it.events('weather', 'Registered')).length, 1));

  const tool = await realm.client('secret/forecast');
  assert.deepEqual(
    [tool['serviceAccountsEnabled'], tool['standardFlowEnabled'], await it.files('forecast')],
    [false, false, undefined],
  );

  const [requests, writes] = [it.front.requests().length, audit.position];
  await it.resync();
  assert.deepEqual(it.front.requests().slice(requests).filter(isChange), []);
  const isStored = ({ requestURI }: { readonly requestURI: string }) => !/dryRun|\/events/.test(requestURI);
  assert.deepEqual(
    audit
      .since(writes)
      .filter(isWrite)
      .filter(isStored)
      .filter((each) => each.objectRef?.resource === 'secrets')
      .map(textOf),
    [],
  );
});

test('with ServiceAccount tokens nobody has a secret, and workloads with one account share a client', async (t) => {
  const config = { identity: { clientAuth: 'service-account' } } as const;
  const it = await scenario(t, 'account', { config, registrar: { userClients, userScopes: 'optional' } });
  const [weather, shared] = ['weather', 'default'].map((name) => `system:serviceaccount:account:${name}`) as [
    string,
    string,
  ];
  await it.defaults(routesTo(shared));
  await it.enrol('weather', { pod: { serviceAccountName: 'weather' } });
  await it.enrol('one');
  await it.untilRegistered('one');
  await it.enrol('two');
  assert.match(
    await it.until('one', 'ClientRegistered', 'True SharedIdentity'),
    /among them two\. .*serviceAccountName/,
  );
  assert.match(await it.until('two', 'ClientRegistered', 'True SharedIdentity'), /among them one\./);
  await it.until('weather', 'AudiencesGranted', 'True Granted');
  await it.until('weather', 'Ready', 'True Configured');

  assert.ok(!audiencesOf(await it.userToken()).includes(weather));
  const subject = await it.userToken(['agent-account-weather-aud']);
  const token = await tokenFrom(it.issuer, await it.accountAuth('weather'), { subject, audience: shared });
  assert.deepEqual(audiencesOf(token), [shared]);
  assert.deepEqual((await client.list(kinds.secret, { namespace: 'account' })).items, []);

  // A token for the shared client is good at both, so both must consent.
  await it.edit('two', { spec: { identity: { callers: [] } } });
  await it.until('weather', 'AudiencesGranted', 'False NotGranted');
  await client.remove({ kind: kinds.agentRuntime, namespace: 'account', name: 'two' });
  await it.untilRegistered('one');
  await it.until('weather', 'AudiencesGranted', 'True Granted');

  await it.configure({ config, registrar: { userClients: [...userClients, 'nobody'] } });
  await eventually(async () => assert.ok(audiencesOf(await it.userToken()).includes(weather)));
  await eventually(async () =>
    assert.match(await it.untilRegistered('weather'), /no client nobody, which userClients/),
  );
});

test('a route to another namespace gets tokens only with the called side’s consent', async (t) => {
  await keycloak.admin.createClient(realm.name, { id: 'ledger' });
  const it = await scenario(t, 'grants', { registrar: { audiences: ['ledger', 'missing'] } });
  const [vault, nobody] = ['grants-b/vault', 'grants-b/nobody'];
  await it.enrol('vault', { namespace: 'grants-b' });
  await it.untilRegistered(vault);
  await it.defaults(routesTo(vault, nobody, 'ledger', 'missing', 'registrar'));
  await it.enrol('weather');
  const message = await it.until('weather', 'AudiencesGranted', 'False NotGranted');
  assert.match(message, /tokens for grants-b\/nobody, grants-b\/vault, missing, registrar\. .* allow grants\/weather/);
  const auth = await it.secretAuth('weather');
  const subject = await tokenFrom(it.issuer, auth);
  const exchange = () => tokenFrom(it.issuer, auth, { subject, audience: vault });
  assert.deepEqual(audiencesOf(subject), ['ledger']);
  await assert.rejects(exchange, /audience not available/);

  await it.defaults(routesTo(vault));
  await it.edit(vault, { spec: { identity: { callers: ['grants/wea*'] } } });
  await it.until('weather', 'AudiencesGranted', 'True Granted');
  assert.deepEqual(audiencesOf(await exchange()), [vault]);

  // A restart must not take the audience back even for a moment.
  const before = it.front.requests().length;
  await it.start();
  await it.resync();
  assert.deepEqual(it.front.requests().slice(before).filter(isChange), []);

  await it.edit(vault, { spec: { identity: { callers: ['grants/other'] } } });
  await it.until('weather', 'AudiencesGranted', 'False NotGranted');
  await assert.rejects(exchange, /audience not available/);

  // Opting out does not keep what is taken back afterwards.
  await it.edit(vault, { spec: { identity: { callers: ['*/*'] } } });
  await it.until('weather', 'AudiencesGranted', 'True Granted');
  const optOut = { spec: { template: { metadata: { labels: { [labels.clientRegistrationInject]: 'false' } } } } };
  await client.mergePatch({ kind: kinds.deployment, namespace: 'grants', name: 'weather' }, optOut);
  await it.until('weather', 'ClientRegistered', 'absent');
  assert.equal((await it.runtime('weather')).status?.identity?.clientId, undefined);
  await it.resync();
  await tokenFrom(it.issuer, auth, { subject: await tokenFrom(it.issuer, auth), audience: vault });
  await it.edit(vault, { spec: { identity: { callers: [] } } });
  await eventually(async () => {
    await it.resync();
    assert.deepEqual(audiencesOf(await tokenFrom(it.issuer, auth)), []);
  });
});

test('a tenant cannot send the operator to another server, nor take another trust domain or a longer name', async (t) => {
  const it = await scenario(t, 'tenant', { registrar: { credentialsSecret: 'registrar', namespaces: ['tenant'] } });
  const elsewhere = { url: `${it.front.url}/elsewhere`, realm: realm.name, adminCredentialsSecret: 'registrar' };
  await it.enrol('lure', { spec: { identity: { clientRegistration: { keycloak: elsewhere } } } });
  await it.enrol('outside', { namespace: 'tenant-b' });
  for (const name of ['lure', 'tenant-b/outside']) {
    await it.until(name, 'ClientRegistered', 'Unknown RealmNotServed');
    await it.until(name, 'Ready', 'True Configured');
  }
  const long = 'a'.repeat(239 - 'system:serviceaccount:tenant:'.length);
  await it.defaults({ identity: { clientAuth: 'service-account', issuer: 'https://public.example/realms/agents' } });
  await it.enrol('longest', { pod: { serviceAccountName: long } });
  await it.enrol('too-long', { pod: { serviceAccountName: `${long}a` } });
  assert.match(
    await it.until('longest', 'ClientRegistered', 'True IssuerDiffers'),
    /calls itself http:.* expect https:\/\/public/,
  );
  await it.until('too-long', 'ClientRegistered', 'False ClientIdTooLong');

  await it.defaults({ identity: { clientAuth: 'spiffe' } });
  await it.enrol('foreign', { spec: { identity: { spiffe: { trustDomain: 'other.example' } } } });
  assert.match(await it.until('foreign', 'ClientRegistered', 'False ClientRefused'), /trust domain, cluster\.local/);
  await it.untilSettled();
  assert.equal(await realm.find('spiffe://other.example/ns/tenant/sa/default'), undefined);
  assert.deepEqual(
    it.front.requests().filter(({ path }) => path.startsWith('/elsewhere')),
    [],
  );
});
