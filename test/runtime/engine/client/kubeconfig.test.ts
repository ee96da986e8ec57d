import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { inClusterConnection, kubeconfigConnection } from '../../../../runtime/engine/client/kubeconfig.ts';
import { fakeClock } from '../../../support/fake-clock.ts';

let dir = '';
before(() => {
  dir = mkdtempSync(path.join(tmpdir(), 'kubeconfig-'));
});
after(() => rmSync(dir, { recursive: true }));

function kubeconfig(name: string, config: unknown): string {
  const file = path.join(dir, name);
  writeFileSync(file, typeof config === 'string' ? config : JSON.stringify(config));
  return file;
}
const config = {
  'current-context': 'one',
  clusters: [
    {
      name: 'c',
      cluster: {
        server: 'https://127.0.0.1:6443/',
        'certificate-authority-data': Buffer.from('CA').toString('base64'),
      },
    },
  ],
  users: [{ name: 'u', user: { token: 'secret-token' } }],
  contexts: [
    { name: 'one', context: { cluster: 'c', user: 'u', namespace: 'team1' } },
    { name: 'odd', context: { cluster: 'gone', user: 'u' } },
  ],
};

test('a kubeconfig gives server, namespace, trust and the authorization header', async () => {
  const connection = await kubeconfigConnection({ path: kubeconfig('good', config) }, fakeClock());
  assert.equal(connection.server, 'https://127.0.0.1:6443');
  assert.equal(connection.currentNamespace, 'team1');
  assert.equal(await connection.authorization(), 'Bearer secret-token');
  assert.equal(String((await connection.tls()).ca), 'CA');
});

test('a rotated token is read again after a refresh', async () => {
  const file = kubeconfig('rotating', config);
  const connection = await kubeconfigConnection({ path: file }, fakeClock());
  await connection.authorization();
  kubeconfig('rotating', { ...config, users: [{ name: 'u', user: { token: 'next' } }] });
  assert.equal(await connection.authorization(), 'Bearer secret-token');
  connection.refresh();
  assert.equal(await connection.authorization(), 'Bearer next');
});

const changed = (fields: object) => ({ path: kubeconfig('changed', { ...config, ...fields }) });
const withUser = (user: object) => changed({ users: [{ name: 'u', user }] });
const withCluster = (more: object) =>
  changed({ clusters: [{ name: 'c', cluster: { ...config.clusters[0]?.cluster, ...more } }] });

for (const [user, header] of [
  [{ token: 'folded\n' }, 'Bearer folded'],
  [{ token: 'inline', tokenFile: 'gone' }, 'Bearer inline'],
  [{ username: 'a', password: 'b' }, 'Basic YTpi'],
  [{ 'auth-provider': { name: 'oidc', config: { 'id-token': 'opaque' } } }, 'Bearer opaque'],
  [{ 'auth-provider': { name: 'azure', config: { 'access-token': 't', 'expires-on': '9999999999' } } }, 'Bearer t'],
  [{ exec: null, token: '' }, undefined],
] as const) {
  test(`the user ${JSON.stringify(user)} gives ${header}`, async () => {
    assert.equal(await (await kubeconfigConnection(withUser(user), fakeClock())).authorization(), header);
  });
}

test('YAML as people write it: anchors, a key twice, yes for true, a second document', async () => {
  const text = `
current-context: old
base: &base {server: "https://127.0.0.1/k8s/c-1/?x", insecure-skip-tls-verify: yes}
clusters: [{name: c, cluster: {<<: *base}}]
contexts: [{name: x, context: {cluster: c}}]
current-context: x
---
current-context: later`;
  const connection = await kubeconfigConnection({ path: kubeconfig('written', text) }, fakeClock());
  assert.deepEqual(
    [connection.server, (await connection.tls()).rejectUnauthorized],
    ['https://127.0.0.1/k8s/c-1', false],
  );
});

const elsewhere = {
  clusters: [...config.clusters, { name: 'd', cluster: { server: 'https://127.0.0.2' } }],
  users: [...config.users, { name: 'v', user: { token: 'of-another-cluster' } }],
};
const other = { cluster: 'd', user: 'v' };
for (const [what, later] of [
  [
    'gets another current context',
    { ...elsewhere, 'current-context': 'two', contexts: [...config.contexts, { name: 'two', context: other }] },
  ],
  ['points the context elsewhere', { ...elsewhere, contexts: [{ name: 'one', context: other }] }],
  ['is half written', { contexts: null }],
] as const) {
  test(`a connection keeps its credentials when the file ${what}`, async () => {
    const connection = await kubeconfigConnection(changed({}), fakeClock());
    changed(later);
    connection.refresh();
    assert.equal(await connection.authorization(), 'Bearer secret-token');
  });
}

for (const [why, make, message] of [
  ['is not there', () => ({ path: '/nowhere/config' }), /\/nowhere\/config cannot be used: .*ENOENT.*--kubeconfig/],
  ['is no YAML', () => ({ path: kubeconfig('broken', '{: [') }), /broken cannot be used/],
  [
    'is no YAML at a secret',
    () => ({ path: kubeconfig('torn', 'users:\n- token: "secret-token\n') }),
    /line \d is not valid/,
  ],
  ['is a manifest', () => ({ path: kubeconfig('pod', 'kind: Pod') }), /pod cannot be used: it is not a kubeconfig/],
  ['is a list of missing files', () => ({ env: { KUBECONFIG: `${dir}/a:${dir}/b` } }), /a:\S+b cannot be used: ENOENT/],
  [
    'is broken, beside a good one',
    () => ({ env: { KUBECONFIG: `${kubeconfig('good', config)}:${kubeconfig('broken', '{: [')}` } }),
    /kubeconfig [^:]+broken cannot be used/,
  ],
  [
    'has no current context',
    () => changed({ 'current-context': '' }),
    /\(none is current\): it has one, odd; pass --context/,
  ],
  ['lacks the user', () => changed({ users: null }), /context one: its user is missing: add u to users/],
  ['has a name twice', () => changed({ users: [...config.users, ...config.users] }), /two users are named u/],
  ['has a mapping for a list', () => changed({ users: {} }), /changed: users must be a list/],
  ['has no server', () => withCluster({ server: null }), /cluster c: server must be a URL/],
  [
    'has an unknown proxy',
    () => withCluster({ 'proxy-url': 'ftp://u:secret-token@p' }),
    /cluster c: proxy-url must be/,
  ],
  ['has PEM for base64', () => withCluster({ 'certificate-authority-data': '-----BEGIN' }), /-data is not base64/],
  ['has a word for a switch', () => withCluster({ 'insecure-skip-tls-verify': 'never' }), /must be true or false/],
  ['has groups but nobody to impersonate', () => withUser({ 'as-groups': ['g'] }), /user u: as-uid, .*: set as$/],
  ['has one group for a list', () => withUser({ as: 'a', 'as-groups': 'g' }), /user u: as-groups must be a list/],
  ['names a missing file', () => withUser({ tokenFile: 'gone' }), /user u: tokenFile cannot be read: ENOENT/],
  ['has a certificate without a key', () => withUser({ 'client-certificate-data': 'eA==' }), /needs client-key/],
  [
    'has an expired gcp token and no command for a new one',
    () =>
      withUser({
        'auth-provider': { name: 'gcp', config: { 'access-token': 'secret-token', expiry: '1999-01-01T00:00:00Z' } },
      }),
    /gcp has no valid token: switch to a login plugin/,
  ],
  ['is empty', () => ({ path: kubeconfig('empty', '') }), /empty (cannot be used|has no context)/],
  [
    'lacks the context',
    () => ({ path: kubeconfig('good2', config), context: 'two' }),
    /no context two: it has one, odd; choose one of these, or add the file that has it to KUBECONFIG/,
  ],
  [
    'has a context without a cluster',
    () => ({ path: kubeconfig('good3', config), context: 'odd' }),
    /context odd: its cluster is missing/,
  ],
] as const) {
  test(`a kubeconfig that ${why} is refused with path and remedy, and no secret`, async () => {
    const used = kubeconfigConnection(make(), fakeClock()).then((connection) => connection.tls());
    await assert.rejects(used, (error: Error & { code?: string }) => {
      assert.equal(error.code, 'KUBECONFIG_INVALID');
      assert.match(error.message, message);
      assert.doesNotMatch(error.message, /secret-token/);
      return true;
    });
  });
}

test('in a cluster the token is read again when its file changes, and every minute', async () => {
  const clock = fakeClock();
  const write = (token: string, at: number): void => {
    kubeconfig('token', token);
    utimesSync(path.join(dir, 'token'), at, at);
  };
  kubeconfig('namespace', 'team1\n');
  kubeconfig('ca.crt', 'CA');
  write('one', 1);
  const connection = inClusterConnection({ host: 'fd00::1', port: '443', directory: dir }, clock);
  assert.equal(connection.server, 'https://[fd00::1]:443');
  assert.equal(connection.currentNamespace, 'team1');
  assert.equal(await connection.authorization(), 'Bearer one');
  write('two', 1);
  assert.equal(await connection.authorization(), 'Bearer one');
  write('three', 2);
  assert.equal(await connection.authorization(), 'Bearer three');
  write('four', 2);
  await clock.advance(61_000);
  assert.equal(await connection.authorization(), 'Bearer four');
  write('five', 2);
  connection.refresh();
  assert.equal(await connection.authorization(), 'Bearer five');
  assert.throws(() => inClusterConnection({ host: 'h', port: '1', directory: '/nowhere' }, clock), {
    code: 'KUBECONFIG_INVALID',
  });
});
