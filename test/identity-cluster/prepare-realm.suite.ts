/** `rossoctl prepare-realm` on an empty and on an old realm. The tests of a realm build on each other. */

import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { textAt } from '../../runtime/cli/prepare-realm/keycloak.ts';
import { isProblem, parseConfig } from '../../runtime/config/parse-layer.ts';
import { member } from '../../runtime/encoding/json.ts';
import { publicIssuer } from '../lab/keycloak/lab-keycloak.ts';
import { assertUsageError, type CliResult, cli } from '../runtime/cli/run-cli.ts';
import { scratch } from '../runtime/cli/scratch.ts';
import { eventually, makeNamespace } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
// No test may begin while another suite's bed is still being set up.
import './bed.ts';
import { client, keycloak, plane, transport } from './server.ts';

const request = (method: string, at: string, body?: unknown) => keycloak.admin.request(method, at, body);
const { directory, file } = scratch();
const url = 'http://keycloak.identity.svc:8080';
const namespace = 'prepare-realm';
const registrar = `system:serviceaccount:${namespace}:rossoctl-operator-blue`;
const [empty, old] = ['prepared-empty', 'prepared-old'];

const list = async (at: string) => (await request('GET', at)) as readonly Readonly<Record<string, string>>[];
const pathOf = async (realm: string, id: string) =>
  `/clients/${(await list(`/realms/${realm}/clients?clientId=${id}`))[0]?.['id']}`;
const accountOf = async (realm: string, id: string) =>
  `/users/${textAt(await request('GET', `/realms/${realm}${await pathOf(realm, id)}/service-account-user`), 'id')}`;

async function makeAdmin(user: string): Promise<void> {
  const role = await request('GET', '/realms/master/roles/admin');
  await request('POST', `/realms/master${user}/role-mappings/realm`, [role]);
}

let secretFile: string | undefined;

/** Runs the command as a client of `master`, through what it takes for a port-forward. */
async function prepare(realm: string, ...flags: readonly string[]): Promise<CliResult> {
  if (secretFile === undefined) {
    secretFile = file('secret', (await keycloak.admin.createClient('master', { id: 'preparer' })).secret);
    await makeAdmin(await accountOf('master', 'preparer'));
  }
  return cli([...commandLine(realm), '--admin-client=preparer', `--admin-password-file=${secretFile}`, ...flags]);
}

const commandLine = (realm: string) => [
  'prepare-realm',
  `--url=${url}/`,
  `--admin-url=${keycloak.url}`,
  `--realm=${realm}`,
  `--operator-namespace=${namespace}`,
  '--instance=blue',
  `--kubeconfig=${plane.kubeconfigPath}`,
];

/** Also returns the writes to the realm, as Keycloak recorded them. */
async function recorded(realm: string, ...flags: readonly string[]) {
  await request('PUT', `/realms/${realm}/events/config`, { adminEventsEnabled: true });
  await request('DELETE', `/realms/${realm}/admin-events`);
  const result = await prepare(realm, ...flags);
  const events = await list(`/realms/${realm}/admin-events`);
  return { ...result, writes: events.map((one) => `${one['operationType']} ${one['resourceType']}`).toSorted() };
}

function configOf({ code, out, err }: CliResult): unknown {
  assert.equal(code, 0, err);
  assert.ok(!isProblem(parseConfig(out, { layer: 'file', where: 'config.yaml' })), out);
  return parse(out);
}

const clientIds = async (realm: string) =>
  (await list(`/realms/${realm}/clients`)).map((one) => one['clientId']).filter((id) => id?.includes('rossoctl'));

test('prepare-realm without --apply lists what is missing, and makes no realm', async () => {
  const { code, out, err } = await prepare(empty);
  assert.deepEqual([code, out], [0, ''], err);
  assert.equal(err.match(/^missing /gm)?.length, 5, err);
  await assert.rejects(request('GET', `/realms/${empty}`), /404/);
});

test('before the install, a user with a password prepares an empty realm and sees that Keycloak trusts the cluster', async () => {
  const password = 'p&ss wörd#1';
  const credentials = [{ type: 'password', value: password }];
  await request('POST', '/realms/master/users', { username: 'newcomer', enabled: true, credentials });
  const saved = file('password.txt', Buffer.from(`\ufeff${password}\r\n`, 'utf16le'));
  const argv = [...commandLine(empty), '--admin-user=newcomer', '--apply', '--admin-password-file'];
  assertUsageError(await cli([...argv, '-'], 'wrong \n'), /user newcomer .* cannot log in: .* ends with a blank/);
  await makeAdmin(`/users/${(await list('/realms/master/users?username=newcomer'))[0]?.['id']}`);
  await eventually(async () => {
    await transport.request({ method: 'GET', path: '/api/v1/namespaces/kube-public/serviceaccounts/default' });
  });

  const result = await cli([...argv, saved]);
  assert.deepEqual(configOf(result), {
    identity: { url, realm: empty, clientAuth: 'service-account' },
    oauthClients: { registrars: [{ url, realm: empty }] },
  });
  assert.match(result.err, /^ok +Keycloak trusts the cluster/m);
  assert.match(result.err, /^ok +Keycloak's example of a token .* has manage-clients/m);
  assert.match(result.err, /^unknown +the registrar's own login: ServiceAccount .* does not exist yet/m);
  assert.deepEqual(await clientIds(empty), [registrar]);
});

test('a second run before the install only makes and deletes its probe, and a dry run not even that', async () => {
  assert.deepEqual((await recorded(empty, '--apply')).writes, ['CREATE CLIENT', 'DELETE CLIENT']);
  const dry = await recorded(empty);
  assert.deepEqual([dry.code, dry.writes], [0, []], dry.err);
  assert.match(dry.err, /^unknown +whether Keycloak trusts the cluster/m);
});

test('after the install the registrar itself logs in, and the run changes nothing', async () => {
  await makeNamespace(client, namespace);
  const metadata = { namespace, name: 'rossoctl-operator-blue' };
  await applyAll(client, [{ apiVersion: 'v1', kind: 'ServiceAccount', metadata }]);
  const { code, err, writes } = await recorded(empty, '--apply');
  assert.deepEqual([code, writes], [0, []], err);
  assert.match(err, new RegExp(`^ok +${registrar} logs in and lists clients`, 'm'));
  assert.doesNotMatch(err, /^(unknown|created)/m);
});

test('it adds a SPIFFE provider and a client for callers, whose file gets a token', async () => {
  const caller = path.join(directory, 'caller.txt');
  const flags = ['--apply', '--spiffe=prod.example', `--bundle=https://localhost:1/keys`, `--caller-file=${caller}`];
  const result = await prepare(empty, ...flags);
  assert.deepEqual(configOf(result), {
    identity: { url, realm: empty, clientAuth: 'spiffe' },
    spiffe: { trustDomain: 'prod.example' },
    oauthClients: { registrars: [{ url, realm: empty, userClients: ['rossoctl-caller'] }] },
  });
  assert.match(result.err, /^unknown +whether Keycloak can read https:/m);
  const body = new URLSearchParams(readFileSync(caller, 'utf8'));
  const answer = await fetch(`${keycloak.url}/realms/${empty}/protocol/openid-connect/token`, { method: 'POST', body });
  assert.equal(typeof member(await answer.json(), 'access_token'), 'string');
  const again = await recorded(empty, ...flags);
  assert.deepEqual([again.out, again.writes], [result.out, []]);
});

test('an issuer is printed only if it does not depend on how Keycloak was asked', async () => {
  const elsewhere = await cli(
    [...commandLine(empty), '--admin-client=preparer', `--admin-password-file=${secretFile}`].with(
      1,
      '--url=https://keycloak.identity.svc:8443',
    ),
  );
  assert.equal(member(configOf(elsewhere), 'identity', 'issuer'), undefined);
  assert.match(elsewhere.err, /^unknown +the issuer that pods see/m);
  await request('PUT', `/realms/${empty}`, { attributes: { frontendUrl: 'https://login.example' } });
  assert.equal(member(configOf(await prepare(empty)), 'identity', 'issuer'), `https://login.example/realms/${empty}`);
});

test('whatever differs is reported at once, and nothing is changed', async () => {
  const at = `/realms/${empty}`;
  const management = await pathOf(empty, 'realm-management');
  const role = await request('GET', `${at}${management}/roles/manage-users`);
  await request('POST', `${at}${await accountOf(empty, registrar)}/role-mappings${management}`, [role]);
  const provider = `${at}/identity-provider/instances/kubernetes`;
  const config = { issuer: 'https://localhost:1/another-cluster' };
  await request('PUT', provider, { ...((await request('GET', provider)) as object), config });
  const { code, out, err, writes } = await recorded(empty, '--apply', `--caller-file=${file('mine.txt', 'mine')}`);
  assert.deepEqual([code, out, writes], [1, '', []], err);
  assert.match(err, /^differs +identity provider kubernetes: issuer is "https:\/\/localhost:1\/another-cluster"/m);
  assert.match(err, /^differs .* has more roles than manage-clients: manage-users\./m);
  assert.match(err, /^differs +file .*mine\.txt/m);
  assert.equal(readFileSync(path.join(directory, 'mine.txt'), 'utf8'), 'mine');
});

const oldFlow = `/realms/${old}/authentication/flows/before`;

test('the client flow of an old realm is explained and left alone', async () => {
  await keycloak.admin.createRealm(old);
  await request('POST', `/realms/${old}/authentication/flows/clients/copy`, { newName: 'before' });
  const federated = (await list(`${oldFlow}/executions`)).find((one) => one['providerId'] === 'federated-jwt');
  await request('DELETE', `/realms/${old}/authentication/executions/${federated?.['id']}`);
  await request('PUT', `/realms/${old}`, { clientAuthenticationFlow: 'before' });
  const { code, out, err, writes } = await recorded(old, '--apply');
  assert.deepEqual([code, out, writes], [1, '', []], err);
  assert.match(err, /^differs +client authentication flow before does not run "Signed JWT - Federated"/m);
});

test('with --secret-file an old realm is prepared as it is, and a second run changes nothing', async () => {
  const manifest = path.join(directory, 'registrar.yaml');
  const first = await prepare(old, '--apply', `--secret-file=${manifest}`);
  const name = 'rossoctl-registrar-blue';
  assert.deepEqual(configOf(first), {
    identity: { url, realm: old, clientAuth: 'client-secret' },
    oauthClients: { registrars: [{ url, realm: old, credentialsSecret: name }] },
  });
  assert.equal(statSync(manifest).mode & 0o777, 0o600);
  const object = parse(readFileSync(manifest, 'utf8'));
  await applyAll(client, [object]);
  const { 'client-id.txt': id, 'client-secret.txt': secret } = object.stringData;
  const [, claims = ''] = (await keycloak.admin.token(old, { id, secret })).split('.');
  const access = member(JSON.parse(Buffer.from(claims, 'base64url').toString()), 'resource_access');
  assert.deepEqual(access, { 'realm-management': { roles: ['manage-clients'] } });
  assert.ok(!`${first.out}${first.err}`.includes(secret));
  const second = await recorded(old, '--apply', `--secret-file=${manifest}`);
  assert.deepEqual([second.out, second.writes], [first.out, []], second.err);
});

test("another client with the operator's subject is reported", async () => {
  await request('POST', `${oldFlow}/executions/execution`, { provider: 'federated-jwt' });
  const added = (await list(`${oldFlow}/executions`)).find((one) => one['providerId'] === 'federated-jwt');
  await request('PUT', `${oldFlow}/executions`, { ...added, requirement: 'ALTERNATIVE' });
  const provider = { alias: 'cluster', providerId: 'kubernetes', config: { issuer: plane.server } };
  await request('POST', `/realms/${old}/identity-provider/instances`, provider);
  const attributes = { 'jwt.credential.issuer': 'cluster', 'jwt.credential.sub': registrar };
  await keycloak.admin.createClient(old, {
    id: 'rival',
    fields: { clientAuthenticatorType: 'federated-jwt' },
    attributes,
  });
  const { code, err, writes } = await recorded(old, '--apply');
  assert.deepEqual([code, writes], [1, []], err);
  assert.deepEqual(err.match(/^differs +\w+ \w+/gm), ['differs  client rival']);
  await request('DELETE', `/realms/${old}${await pathOf(old, 'rival')}`);
});

async function allowDiscovery(isAllowed: boolean): Promise<void> {
  await applyAll(client, [{ ...publicIssuer, subjects: isAllowed ? publicIssuer.subjects : [] }]);
  const nonResourceAttributes = { verb: 'get', path: '/openid/v1/jwks' };
  const body = { spec: { groups: ['system:unauthenticated'], nonResourceAttributes } };
  await eventually(async () => {
    const review = { method: 'POST', path: '/apis/authorization.k8s.io/v1/subjectaccessreviews', body } as const;
    assert.equal(member(await transport.request(review), 'status', 'allowed'), isAllowed);
  });
}

test("a Keycloak that cannot read the cluster's keys fails the run with the remedies, and no probe is left", async (t) => {
  t.after(() => allowDiscovery(true));
  await allowDiscovery(false);
  const { code, out, err } = await prepare(old, '--apply', '--service-account=rossoctl-later');
  assert.deepEqual([code, out], [1, ''], err);
  assert.match(err, /^failed +login with a token of [^]*--truststore-paths[^]*system:unauthenticated/m);
  assert.deepEqual(await clientIds(old), [
    'rossoctl-registrar-blue',
    `system:serviceaccount:${namespace}:rossoctl-later`,
  ]);
});
