/** `rossoctl config diff` fetches a page from a pod by port forwarding, with every kind of kubeconfig, and explains failures. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import test, { after } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { fetchPodPage, type PodPage } from '../../../runtime/cli/config/pod-page.ts';
import { kubeconfigConnection } from '../../../runtime/engine/client/kubeconfig.ts';
import { systemClock } from '../../../runtime/process/clock.ts';
import { portOf } from '../../../runtime/process/listen.ts';
import { writeCertificates } from '../../lab/certificates.ts';
import { scratch } from '../../runtime/cli/scratch.ts';
import { eventually } from '../../support/engine-bed.ts';
import { startForwardProxy } from '../../support/forward-proxy.ts';
import { type Behaviour, httpOk, startPortForwardServer } from '../../support/port-forward-server.ts';

const { directory, file } = scratch();
// The only kubectl that these tests can find is the script that one of them writes.
process.env['PATH'] = directory;
await writeCertificates(directory, { apiServerHosts: ['127.0.0.1', 'api.cluster.test'] });
const inDirectory = (name: string): string => path.join(directory, name);
const [ca, cert, key] = ['ca.crt', 'kube-apiserver.crt', 'kube-apiserver.key'].map((name) =>
  readFileSync(inDirectory(name)),
);
let behaviour: Behaviour = 'silent';
const server = await startPortForwardServer(
  { ca, cert, key, requestCert: true, rejectUnauthorized: false },
  () => behaviour,
);
after(server.close);

interface Setup {
  readonly cluster?: object;
  readonly user?: object;
  readonly page?: Partial<PodPage>;
  readonly timeoutMs?: number;
}

async function fetched(wanted: Behaviour, { cluster, user = { token: 'secret' }, page, timeoutMs }: Setup = {}) {
  behaviour = wanted;
  const trusted = { server: `https://127.0.0.1:${server.port}`, 'certificate-authority': inDirectory('ca.crt') };
  const config = {
    clusters: [{ name: 'c', cluster: { ...trusted, ...cluster } }],
    users: [{ name: 'u', user }],
    contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'x',
  };
  const source = { path: file('kubeconfig', JSON.stringify(config)), env: {} };
  const settings = {
    namespace: 'team1',
    pod: 'a',
    port: 9901,
    path: '/settings',
    kubectlFlags: ['--context=x'],
    ...page,
  };
  return fetchPodPage(await kubeconfigConnection(source, systemClock), settings, timeoutMs);
}

const hello = { response: httpOk('hello') };
const lastHeader = (name: string) => server.requests.at(-1)?.headersDistinct[name];

test('a page of many messages arrives whole, and the connection is closed afterwards', async () => {
  const body = 'ü'.repeat(300_001);
  assert.equal(await fetched({ response: httpOk(body) }), body);
  assert.equal(server.requests.at(-1)?.url, '/api/v1/namespaces/team1/pods/a/portforward?ports=9901');
  assert.ok(server.received.at(-1)?.startsWith('\0GET /settings HTTP/1.1\r\n'));
  assert.deepEqual(lastHeader('authorization'), ['Bearer secret']);
  await eventually(() => assert.equal(server.openSockets(), 0));
});

test('an error on the node after the whole page has arrived is ignored', async () => {
  const body = 'x'.repeat(40_000);
  assert.equal(await fetched({ response: httpOk(body), errorAfterwards: 'connection reset by peer' }), body);
});

test('an exec plugin, impersonation, a client certificate and a path prefix are used', async () => {
  const apiVersion = 'client.authentication.k8s.io/v1';
  const credential = JSON.stringify({ apiVersion, kind: 'ExecCredential', status: { token: 'from-plugin' } });
  const exec = { apiVersion, command: process.execPath, args: ['-p', `'${credential}'`], interactiveMode: 'Never' };
  await fetched(hello, { user: { exec, as: 'alice', 'as-uid': '7', 'as-groups': ['dev', 'ops'] } });
  assert.deepEqual(['authorization', 'impersonate-user', 'impersonate-uid', 'impersonate-group'].map(lastHeader), [
    ['Bearer from-plugin'],
    ['alice'],
    ['7'],
    ['dev', 'ops'],
  ]);
  const user = { 'client-certificate': inDirectory('admin.crt'), 'client-key': inDirectory('admin.key') };
  await fetched(hello, { user, cluster: { server: `https://127.0.0.1:${server.port}/k8s/c1` } });
  const request = server.requests.at(-1);
  assert.deepEqual(
    [(request?.socket as TLSSocket | undefined)?.authorized, lastHeader('authorization')],
    [true, undefined],
  );
  assert.match(request?.url ?? '', /^\/k8s\/c1\/api\/v1\//);
});

for (const scheme of ['http', 'https', 'socks5'] as const) {
  test(`the connection goes through a proxy with the scheme ${scheme}`, async (t) => {
    const proxy = await startForwardProxy({ scheme, login: 'me:word', tls: { cert, key } });
    t.after(proxy.close);
    const host = `api.cluster.test:${server.port}`;
    const cluster = { server: `https://${host}`, 'proxy-url': proxy.url('me:word') };
    assert.deepEqual([await fetched(hello, { cluster }), proxy.asked], ['hello', [host]]);
  });
}

test('a server that the kubeconfig does not trust gets no request', async () => {
  const before = server.requests.length;
  const cluster = { 'certificate-authority': inDirectory('front-proxy-ca.crt') };
  await assert.rejects(fetched(hello, { cluster }), /cannot reach port 9901 of pod team1\/a: .*certificate/);
  assert.equal(server.requests.length, before);
});

test('the runtime class of a sandboxed pod is named as the likely cause', async () => {
  const refused = { error: 'connection refused' };
  await assert.rejects(
    fetched(refused, { page: { runtimeClass: 'gvisor' } }),
    /connection refused\. The likely cause is its runtime class gvisor/,
  );
  await assert.rejects(fetched(refused), /team1\/a: connection refused$/);
});

test('kubectl is used if the WebSocket is forbidden, and only then', async (t) => {
  const pod = createServer((request, response) => response.end(`through kubectl: ${request.url}`));
  await once(pod.listen(0, '127.0.0.1'), 'listening');
  t.after(() => pod.close());
  const script = (text: string): void => chmodSync(file('kubectl', `#!/bin/sh\n${text}\n`), 0o755);
  t.after(() => rmSync(inDirectory('kubectl')));
  const forbidden = { status: 403, body: '{}' };
  script(
    `echo $$ "$@" > ${directory}/call; echo "Forwarding from 127.0.0.1:${portOf(pod)} -> 9901"; exec /bin/sleep 60`,
  );
  assert.equal(await fetched(forbidden), 'through kubectl: /settings');
  const [pid, ...args] = readFileSync(inDirectory('call'), 'utf8').trim().split(' ');
  assert.equal(args.join(' '), '--context=x port-forward --namespace=team1 --address=127.0.0.1 pod/a :9901');
  await eventually(() => assert.throws(() => process.kill(Number(pid), 0), /ESRCH/));
  await assert.rejects(fetched({ status: 404, body: '{}' }), /portforward: 404$/);
  script('echo "error: cannot create pods/portforward" >&2; exit 1');
  await assert.rejects(fetched(forbidden), /team1\/a: error: cannot create pods\/portforward$/);
});

const failures: readonly (readonly [string, Behaviour, RegExp])[] = [
  [
    'a missing permission without kubectl',
    { status: 403, body: '{"reason":"Forbidden","message":"pods \\"a\\" is forbidden"}' },
    /403 Forbidden pods "a" is forbidden\. You need the permissions get and create on pods\/portforward$/,
  ],
  ['an upgrade that is not a WebSocket', { status: 101, body: '' }, /team1\/a: \w.* 101/],
  ['an error page', { response: httpOk('').replace('200 OK', '404 Not Found') }, /\/settings returned 404$/],
  ['a page that is cut off', { response: httpOk('hello').slice(0, -1) }, /aborted/],
  ['a pod that closes without a response', { response: '' }, /socket hang up/],
  ['a page that is too long', { response: httpOk('x'.repeat(3_000_000)) }, /is too long$/],
];
for (const [name, wanted, message] of failures) {
  test(`${name} is reported`, async () => {
    await assert.rejects(fetched(wanted), message);
    await eventually(() => assert.equal(server.openSockets(), 0));
  });
}

test('a server that does not respond causes a timeout', async () => {
  await assert.rejects(fetched('silent', { timeoutMs: 300 }), /no response within 0.3 s$/);
  await assert.rejects(fetched('silent', { timeoutMs: 1 }), /no response within 0.001 s$/);
  await eventually(() => assert.equal(server.openSockets(), 0));
});
