/** Clients and Secrets that were there before the operator: those of people, of the Go operator and of other installs. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, credentialsSecretName, install } from '../../runtime/api/names.ts';
import { eventually } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { credentialsOf, realm, scenario, secretWith } from './bed.ts';
import { audiencesOf, bySecret, federatedAs, tokenFrom } from './realm.ts';
import { client, keycloak } from './server.ts';

const { admin } = keycloak;
const handMade = (namespace: string, name: string, files: Readonly<Record<string, string>>) =>
  applyAll(client, [secretWith(namespace, credentialsSecretName(namespace, name), files)]);

test('a hand-made client is adopted with its secret, and a hand-made Secret is never overwritten', async (t) => {
  const it = await scenario(t, 'by-hand');
  const [same, other] = [
    await admin.createClient(realm.name, { id: 'by-hand/same' }),
    await admin.createClient(realm.name, { id: 'mine' }),
  ];
  const saved = { 'client-id.txt': `${same.id}\r\n`, 'client-secret.txt': `${same.secret}\n`, note: 'mine' };
  await handMade('by-hand', 'same', saved);
  await handMade('by-hand', 'other', credentialsOf(other));
  await it.enrol('same');
  await it.enrol('other');

  await it.untilRegistered('same');
  assert.equal((await realm.client(same.id)).attributes?.['rossoctl.owner'], 'by-hand');
  await tokenFrom(it.issuer, bySecret(same));
  assert.match(await it.until('other', 'ClientRegistered', 'False SecretTaken'), /field manager "installer"/);
  assert.equal(await realm.find('by-hand/other'), undefined);
  await it.until('other', 'Ready', 'True Configured');

  it.clock.skip(91 * 86_400_000);
  await eventually(async () =>
    assert.match(await it.untilRegistered('same'), /not rotated, because field manager "installer"/),
  );
  assert.deepEqual([await it.files('same'), await it.files('other')], [saved, credentialsOf(other)]);

  await it.edit('same', { metadata: { annotations: { [annotations.rotateClientSecret]: '1' } } });
  await eventually(async () => assert.ok((await it.files('same'))?.['client-secret-next.txt']));
  await client.remove({ kind: kinds.secret, ...it.secretKey('other') });
  await client.mergePatch(
    { kind: kinds.deployment, namespace: 'by-hand', name: 'other' },
    { spec: { minReadySeconds: 1 } },
  );
  await it.untilRegistered('other');
  await tokenFrom(it.issuer, await it.secretAuth('other'));
});

test('a federated client with the workload’s identity is adopted under its own ID, also one made a moment ago', async (t) => {
  const it = await scenario(t, 'federated', { config: { identity: { clientAuth: 'service-account' } } });
  await it.untilSettled();
  const subject = 'system:serviceaccount:federated:weather';
  await admin.createClient(realm.name, { id: 'weather', ...federatedAs(subject) });
  await it.enrol('weather', { pod: { serviceAccountName: 'weather' } });
  assert.match(await it.untilRegistered('weather'), /^Client weather is registered/);
  await it.until('weather', 'Ready', 'True Configured');
  await tokenFrom(it.issuer, await it.accountAuth('weather'));

  await realm.change('weather', { attributes: { 'jwt.credential.sub': 'somebody else' } });
  await it.start();
  await eventually(async () => {
    await tokenFrom(it.issuer, await it.accountAuth('weather'));
  });
  assert.equal(await realm.find(subject), undefined);
});

test('the Go operator’s client, Secret and scope are adopted as they are', async (t) => {
  const it = await scenario(t, 'go', { registrar: { userClients: ['application'] }, isIdle: true });
  const id = 'spiffe://cluster.local/ns/go/sa/weather';
  await admin.createAudienceScope(realm.name, 'agent-go-weather-aud', id);
  const fields = { name: 'go/weather', standardFlowEnabled: true, directAccessGrantsEnabled: true };
  const made = await admin.createClient(realm.name, { id, fields, mayExchange: true });
  await handMade('go', 'weather', credentialsOf(made));
  await it.enrol('weather', { pod: { serviceAccountName: 'weather' } });
  await it.enrol('b-a');
  await it.enrol('a', { namespace: 'go-b' });
  await it.start();
  for (const name of ['weather', 'b-a', 'go-b/a']) await it.untilRegistered(name);
  assert.equal((await it.runtime('weather')).status?.identity?.clientId, id);
  assert.deepEqual([await it.files('weather'), await realm.find('go/weather')], [credentialsOf(made), undefined]);
  assert.equal((await realm.client(id))['directAccessGrantsEnabled'], false);
  const audiences = audiencesOf(await it.userToken());
  assert.ok(
    [id, 'go/b-a', 'go-b/a'].every((each) => audiences.includes(each)),
    audiences.join(),
  );
  const scopes = (await realm.request('GET', '/client-scopes')) as readonly { readonly name: string }[];
  const names = scopes.map(({ name }) => name).filter((name) => name.startsWith('agent-go-'));
  assert.match(names.sort().join(), /^agent-go-b-a-aud,agent-go-b-a-aud-[0-9a-f]{8},agent-go-weather-aud$/);
});

test('a workload cannot adopt the registrar, a user client, or the client of its account’s namesake in another cluster', async (t) => {
  const made = await admin.createClient(realm.name, { id: 'reserved/registrar' });
  await admin.allowClientManagement(realm.name, made.id);
  await admin.createClient(realm.name, { id: 'reserved/portal' });
  const subject = (name: string) => `system:serviceaccount:reserved-b:${name}`;
  await admin.createClient(realm.name, { id: subject('same'), ...federatedAs(subject('same'), 'other-cluster') });
  await admin.createClient(realm.name, { id: 'theirs', ...federatedAs(subject('free'), 'other-cluster') });
  await applyAll(client, [secretWith(install.namespace, 'other', credentialsOf(made))]);
  t.after(() => client.remove({ kind: kinds.secret, namespace: install.namespace, name: 'other' }));
  const it = await scenario(t, 'reserved', {
    registrar: { credentialsSecret: 'other', userClients: ['reserved/portal'] },
  });
  await it.defaults({ identity: { clientAuth: 'service-account' } }, 'reserved-b');
  for (const name of ['registrar', 'portal']) {
    await it.enrol(name);
    assert.match(await it.until(name, 'ClientRegistered', 'False ClientTaken'), /is the platform’s/);
    assert.equal(await it.files(name), undefined);
  }
  for (const name of ['same', 'free'])
    await it.enrol(name, { namespace: 'reserved-b', pod: { serviceAccountName: name } });
  assert.match(await it.until('reserved-b/same', 'ClientRegistered', 'False ClientTaken'), /another identity provider/);
  assert.match(await it.untilRegistered('reserved-b/free'), /^Client system:serviceaccount:reserved-b:free /);
  assert.equal((await realm.client('theirs')).attributes?.['rossoctl.owner'], undefined);
});

test('a client of another install is never changed, read into a Secret or removed', async (t) => {
  const it = await scenario(t, 'installs');
  await it.enrol('weather');
  await it.untilRegistered('weather');
  const theirs = await realm.client('installs/weather');
  await it.stop();
  await client.remove({ kind: kinds.secret, ...it.secretKey('weather') });
  await it.start({ clientOwner: '' });
  assert.match(await it.until('weather', 'ClientRegistered', 'False ClientTaken'), /another install/);
  assert.equal(await it.files('weather'), undefined);
  await client.remove({ kind: kinds.agentRuntime, namespace: 'installs', name: 'weather' });
  await it.enrol('own');
  await it.untilRegistered('own');
  const cluster = (await client.get(kinds.namespace, { name: 'kube-system' })).metadata.uid;
  assert.equal((await realm.client('installs/own')).attributes?.['rossoctl.owner'], `${cluster}/`);
  await it.resync();
  await it.resync();
  assert.deepEqual((await realm.client('installs/weather')).attributes, theirs.attributes);
});

test('the registrar’s role reads the secret of any client, and nothing of the realm’s users', async () => {
  const headers = { authorization: `Bearer ${await admin.token(realm.name, realm.registrar)}` };
  const read = (path: string) => fetch(`${keycloak.url}/admin/realms/${realm.name}${path}`, { headers });
  assert.ok((await (await read('/clients?clientId=application')).text()).includes(realm.application.secret));
  assert.equal((await read('/users')).status, 403);
});
