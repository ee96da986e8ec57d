/** Running agents move to the operator's clients, and to another proof, under constant calls. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeJwt } from 'jose';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, credentialFiles, credentialsSecretName, labels, managedBy } from '../../runtime/api/names.ts';
import { textAt } from '../../runtime/cli/prepare-realm/keycloak.ts';
import type { ClientCredentials } from '../lab/keycloak/admin.ts';
import { constantCalls } from '../support/constant-calls.ts';
import { eventually } from '../support/engine-bed.ts';
import { fakeClock } from '../support/fake-clock.ts';
import { applyAll } from '../support/operator-platform.ts';
import { credentialsOf, realm, routesTo, type Scenario, scenario, secretWith } from './bed.ts';
import { isChange } from './front.ts';
import { startPod } from './pod.ts';
import { audiencesOf, bySecret, tokenFrom } from './realm.ts';
import { client, keycloak } from './server.ts';

const { admin } = keycloak;
type Calls = ReturnType<typeof constantCalls>;

const secretFor = (namespace: string, name: string, made: ClientCredentials) =>
  secretWith(namespace, credentialsSecretName(namespace, name), credentialsOf(made));

/** A user's application whose tokens have these audiences, each by a scope of the given name. */
async function application(it: Scenario, scopes: Readonly<Record<string, string>>) {
  for (const [name, audience] of Object.entries(scopes)) await admin.createAudienceScope(realm.name, name, audience);
  const made = await admin.createClient(realm.name, { id: `${it.namespace}-app`, defaultScopes: Object.keys(scopes) });
  return { id: made.id, token: () => tokenFrom(it.issuer, bySecret(made)) };
}

/** Starts the operator, and pauses it after each change at Keycloak until a call has been made. */
async function adoptStepByStep(it: Scenario, calls: Calls, names: readonly string[]): Promise<void> {
  it.front.fail((seen) => (isChange(seen) ? 'lost' : undefined));
  await it.start();
  await eventually(async () => {
    // A refusal is reported after the loop, which would try again.
    await calls.assertNoneRefused().catch(() => undefined);
    it.clock.skip(45_000);
    for (const name of names)
      assert.equal(conditionOf((await it.runtime(name)).status, 'ClientRegistered')?.reason, 'Registered');
  });
  it.front.fail();
  await calls.assertNoneRefused();
}

test('a hand-made client that gets its audience by a role is adopted without a refused exchange, and keeps the roles of its scope mappings', async (t) => {
  const it = await scenario(t, 'roles', { registrar: { audiences: ['ledger'] }, isIdle: true });
  const app = await application(it, { 'for-roles': 'roles/weather' });
  await admin.createClient(realm.name, { id: 'ledger' });
  const [ledger, user] = [await realm.client('ledger'), await realm.client(app.id)];
  await realm.request('POST', `/clients/${ledger.id}/roles`, { name: 'read' });
  const roles = [await realm.request('GET', `/clients/${ledger.id}/roles/read`)];
  const account = textAt(await realm.request('GET', `/clients/${user.id}/service-account-user`), 'id');
  await realm.request('POST', `/users/${account}/role-mappings/clients/${ledger.id}`, roles);
  const made = await admin.createClient(realm.name, { id: 'roles/weather', mayExchange: true });
  await applyAll(client, [secretFor('roles', 'weather', made)]);
  await it.defaults(routesTo('ledger'));
  await it.enrol('weather');
  const pod = await startPod(t, it, 'weather', { route: { audience: 'ledger' } });
  const call = async () => decodeJwt(await pod.call(await app.token()))['resource_access'];
  assert.deepEqual(await call(), { ledger: { roles: ['read'] } });

  await adoptStepByStep(it, constantCalls(t, call), ['weather']);
  assert.deepEqual(await it.files('weather'), credentialsOf(made));
  assert.equal(await call(), undefined);
  const { id } = await realm.client(made.id);
  await realm.request('POST', `/clients/${id}/scope-mappings/clients/${ledger.id}`, roles);
  // The scope mapping gives the audience too.
  await it.configure({});
  await it.until('weather', 'AudiencesGranted', 'False NotGranted');
  assert.deepEqual(await call(), { ledger: { roles: ['read'] } });
});

test('a route that gets another audience while its pod runs refuses no call before the grant', async (t) => {
  const it = await scenario(t, 'rerouted');
  const app = await application(it, { 'for-rerouted': 'rerouted/weather' });
  await it.defaults(routesTo('rerouted/old'));
  for (const name of ['old', 'new', 'weather']) await it.enrol(name);
  await it.until('weather', 'AudiencesGranted', 'True Granted');
  const token = await app.token();
  const clock = fakeClock(new Date());
  const pod = await startPod(t, it, 'weather', { route: { audience: 'rerouted/old' }, clock });
  assert.deepEqual(audiencesOf(await pod.call(token)), ['rerouted/old']);

  pod.reroute({ audience: 'rerouted/new' });
  const call = pod.call(token);
  await eventually(() => pod.failedFetches() === 1);
  await it.defaults(routesTo('rerouted/new'));
  await eventually(async () =>
    assert.match(await it.until('weather', 'AudiencesGranted', 'True Granted'), /rerouted\/new/),
  );
  await clock.advance(250);
  assert.deepEqual(audiencesOf(await call), ['rerouted/new']);
});

test('a hand-made client with another ID is replaced without a refused call, once tokens have both audiences', async (t) => {
  const it = await scenario(t, 'renamed', { isIdle: true });
  const app = await application(it, { 'for-forecast': 'forecast' });
  const old = await admin.createClient(realm.name, { id: 'forecast', mayExchange: true });
  await applyAll(client, [secretFor('renamed', 'weather', old)]);
  await it.enrol('weather');
  const pod = await startPod(t, it, 'weather', { route: { scopes: ['profile'] } });
  const call = async () => decodeJwt(await pod.call(await app.token()))['azp'];
  const calls = constantCalls(t, call);
  await it.start();
  await it.until('weather', 'ClientRegistered', 'False SecretTaken');

  const made = await admin.createClient(realm.name, { id: 'renamed/weather', mayExchange: true });
  await admin.createAudienceScope(realm.name, 'for-renamed', made.id);
  await admin.createClient(realm.name, { id: app.id, defaultScopes: ['for-renamed'] });
  await calls.assertNoneRefused();
  await applyAll(client, [secretFor('renamed', 'weather', made)]);
  await it.resync();
  await it.untilRegistered('weather');
  await calls.assertNoneRefused();
  await pod.mount(await pod.secretFiles());
  await calls.assertNoneRefused();
  await realm.request('DELETE', `/clients/${(await realm.client(old.id)).id}`);
  await calls.assertNoneRefused();
  assert.equal(await call(), made.id);
});

test('the Go operator’s agent and tool are adopted without a refused call, and its Secret is handed over on request', async (t) => {
  const it = await scenario(t, 'from-go', { registrar: { userClients: ['from-go-app'] }, isIdle: true });
  const idOf = (name: string) => `spiffe://cluster.local/ns/from-go/sa/${name}`;
  const scopeOf = (name: string) => `agent-from-go-${name}-aud`;
  const names = ['weather', 'clock'];
  const app = await application(it, Object.fromEntries(names.map((name) => [scopeOf(name), idOf(name)])));
  const route = { audience: idOf('clock'), scopes: [scopeOf('clock')] };
  await it.defaults({ tokenExchange: { routes: [{ host: 'clock', ...route }] } });
  for (const name of names) {
    await it.enrol(name, { pod: { serviceAccountName: name } });
    const flows = { standardFlowEnabled: true, directAccessGrantsEnabled: true, fullScopeAllowed: false };
    const fields = { name: `from-go/${name}`, ...flows };
    const defaultScopes = names.map(scopeOf);
    const made = await admin.createClient(realm.name, { id: idOf(name), fields, mayExchange: true, defaultScopes });
    const { uid = '' } = (await client.get(kinds.deployment, { namespace: 'from-go', name })).metadata;
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name, uid, controller: true }];
    const secret = secretFor('from-go', name, made);
    const metadata = { ...secret.metadata, labels: { [labels.managedBy]: managedBy }, ownerReferences };
    await client.apply({ kind: kinds.secret, body: { ...secret, metadata } }, { fieldManager: 'manager' });
  }
  const weather = await startPod(t, it, 'weather', { route });
  const clock = await startPod(t, it, 'clock', { route: { scopes: ['profile'] } });
  const calls = constantCalls(t, async () => clock.call(await weather.call(await app.token())));
  const before = await client.get(kinds.secret, it.secretKey('weather'));

  await adoptStepByStep(it, calls, names);
  assert.deepEqual(await client.get(kinds.secret, it.secretKey('weather')), before);
  await it.edit('weather', { metadata: { annotations: { [annotations.rotateClientSecret]: '1' } } });
  await eventually(async () => assert.ok((await it.files('weather'))?.[credentialFiles.nextSecret]));
  await weather.mount(await weather.secretFiles());
  await calls.assertNoneRefused();
  const { metadata } = await client.get(kinds.secret, it.secretKey('weather'));
  assert.deepEqual(
    metadata.ownerReferences?.map(({ uid }) => uid),
    before.metadata.ownerReferences?.map(({ uid }) => uid),
  );
});

test('a chain of agents changes from client secrets to ServiceAccount tokens without a refused call, callers first', async (t) => {
  const it = await scenario(t, 'proof', { registrar: { userClients: ['application'] } });
  const [oldId, newId] = ['proof/back', 'system:serviceaccount:proof:back'];
  const names = ['front', 'back'];
  await it.defaults(routesTo(oldId));
  for (const name of names) await it.enrol(name, { pod: { serviceAccountName: name } });
  await it.until('front', 'AudiencesGranted', 'True Granted');
  await it.untilRegistered('back');
  const unnarrowed = { scopes: ['profile'] };
  let front = await startPod(t, it, 'front', { route: { audience: oldId } });
  let back = await startPod(t, it, 'back', { route: unnarrowed });
  const calls = constantCalls(t, async () => {
    const token = await front.call(await it.userToken());
    return back.call(token);
  });
  await calls.assertNoneRefused();

  // The new clients come beside the old ones, which keep their grants.
  await it.defaults({ ...routesTo(oldId, newId), identity: { clientAuth: 'service-account' } });
  await eventually(async () => assert.match(await it.until('front', 'AudiencesGranted', 'True Granted'), /system:/));
  await it.resync();
  await calls.assertNoneRefused();
  const oldFront = front;

  // A route without an audience gives a token with all that are granted.
  front = await startPod(t, it, 'front', { route: unnarrowed, usesAccount: true });
  await calls.assertNoneRefused();
  back = await startPod(t, it, 'back', { route: unnarrowed, usesAccount: true });
  await calls.assertNoneRefused();
  await assert.rejects(back.call(await oldFront.call(await it.userToken())), /back inbound.*invalid_token/);

  await it.defaults({ ...routesTo(newId), identity: { clientAuth: 'service-account' } });
  front = await startPod(t, it, 'front', { route: { audience: newId }, usesAccount: true });
  await eventually(async () => {
    await it.resync();
    assert.equal(await realm.find(oldId), undefined);
  });
  await calls.assertNoneRefused();
  assert.deepEqual(audiencesOf(await front.call(await it.userToken())), [newId]);
});
