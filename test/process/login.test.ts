/** Logins and proxies of a kubeconfig, with real plugins and sockets. `engine-cluster/` compares with kubectl. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { stringify } from 'yaml';
import { type Connection, kubeconfigConnection } from '../../runtime/engine/client/kubeconfig.ts';
import { portOf } from '../../runtime/process/listen.ts';
import { serverBelowIntermediate } from '../runtime/signature/pki.ts';
import { type BedOptions, createBed } from '../support/engine-bed.ts';
import { fakeClock } from '../support/fake-clock.ts';
import { startForwardProxy } from '../support/forward-proxy.ts';

const root = mkdtempSync(path.join(tmpdir(), 'login-'));
after(() => rmSync(root, { recursive: true }));

/** A kubeconfig in a folder of its own, with the script `login` beside it. */
function saved(user: object, { script = '', server = 'https://127.0.0.1', ...cluster }: Record<string, string> = {}) {
  const dir = mkdtempSync(path.join(root, 'user-'));
  const config = {
    'current-context': 'x',
    contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster: { server, ...cluster } }],
    users: [{ name: 'u', user }],
  };
  writeFileSync(path.join(dir, 'config'), `# mine\n${stringify(config)}`);
  writeFileSync(path.join(dir, 'login'), `#!/bin/sh\ncd "${dir}"\n${script}\n`, { mode: 0o700 });
  return { dir, path: path.join(dir, 'config'), env: { PATH: process.env['PATH'] } };
}

async function listening(t: TestContext, server: net.Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return `127.0.0.1:${portOf(server)}`;
}

function get(t: TestContext, connection: Connection, options: BedOptions = {}): Promise<unknown> {
  const bed = createBed(connection, options);
  t.after(() => bed.close());
  return bed.transport.request({ method: 'GET', path: '/version', retries: 0 });
}

const exec = { apiVersion: 'client.authentication.k8s.io/v1', command: './login' };

test('concurrent requests share one login, which lasts until its end or until it is rejected', async () => {
  const clock = fakeClock();
  const end = new Date(clock.now().getTime() + 3_600_000).toISOString();
  const script = `printf x >> runs; echo '{"status":{"token":"'$(cat runs)'","expirationTimestamp":"${end}"}}'`;
  const connection = await kubeconfigConnection(saved({ exec }, { script }), clock);
  const two = () => Promise.all([connection.authorization(), connection.authorization(), connection.tls()]);
  assert.deepEqual((await two()).slice(0, 2), ['Bearer x', 'Bearer x']);
  await clock.advance(3_599_000);
  assert.equal(await connection.authorization(), 'Bearer x');
  for (const _ of ['the first 401', 'a late 401 for the same token']) {
    connection.refresh('Bearer x');
    assert.equal(await connection.authorization(), 'Bearer xx');
  }
  await clock.advance(1_000);
  assert.equal(await connection.authorization(), 'Bearer xxx');
});

test("the time of a login, also after a 401, does not count against a request's deadline", async (t) => {
  const clock = fakeClock();
  const api = http.createServer(({ headers }, answer) =>
    answer.writeHead(headers.authorization === '2' ? 200 : 401).end('{}'),
  );
  const plain = await kubeconfigConnection(saved({}, { server: await listening(t, api) }), clock);
  let logins = 0;
  const authorization = () => clock.advance(600_000).then(() => String(++logins));
  assert.deepEqual(await get(t, { ...plain, authorization }, { clock }), {});
});

for (const [what, more, script, message] of [
  [
    'is missing',
    { command: 'absent-login', installHint: 'brew install it\u001b' },
    '',
    /absent-login was not found: brew install it$/,
  ],
  ['is no program', { command: './config' }, '', /config cannot be started: .*EACCES/],
  ['fails', {}, 'exit 3', /\.\/login ended with exit code 3: see its output/],
  ['prints a bare token', {}, 'echo secret', /\.\/login printed no ExecCredential [^"]*$/],
  ['gives half a certificate', {}, `echo '{"status":{"token":"t","clientKeyData":"k"}}'`, /printed no ExecCredential/],
  ['has an unknown mode', { interactiveMode: 'never' }, '', /interactiveMode must be Never, IfAvailable or Always/],
] as const) {
  test(`a login plugin that ${what} is named with its file`, async () => {
    const connection = await kubeconfigConnection(saved({ exec: { ...exec, ...more } }, { script }), fakeClock());
    await assert.rejects(connection.authorization(), { code: 'KUBECONFIG_INVALID', message });
    await assert.rejects(connection.authorization(), /kubeconfig \S+config, user u, exec: /);
  });
}

test('a login plugin may print YAML, or JSON with tabs and CRLF', async () => {
  for (const output of [
    'status:\\n  token: t\\n',
    '{\\r\\n\\t"status": {\\r\\n\\t\\t"token": "t"\\r\\n\\t}\\r\\n}\\r\\n',
  ]) {
    const connection = await kubeconfigConnection(saved({ exec }, { script: `printf '${output}'` }), fakeClock());
    assert.equal(await connection.authorization(), 'Bearer t');
  }
});

/** A user of `gcp` or `azure` whose stored token has expired, and whose command is the script. */
function withTokenCommand(name: string, script: string, config: object = {}) {
  const { dir } = saved({}, { script });
  const expired = { 'access-token': 'old', expiry: '1999-01-01T00:00:00Z', 'cmd-path': path.join(dir, 'login') };
  return saved({ 'auth-provider': { name, config: { ...expired, ...config } } });
}

for (const name of ['gcp', 'azure']) {
  test(`an expired token of ${name} is replaced by its command's, which lasts until its end`, async () => {
    const clock = fakeClock();
    const end = new Date(clock.now().getTime() + 3_600_000).toISOString();
    const script = `printf x >> runs; echo '{"credential":{"access_token":"'"$2-$(cat runs)"'","token_expiry":"${end}"}}'`;
    const keys = { 'token-key': '{.credential.access_token}', 'expiry-key': '{.credential.token_expiry}' };
    const source = withTokenCommand(name, script, { ...keys, 'cmd-args': "$(config) --with='a space'" });
    const connection = await kubeconfigConnection(source, clock);
    for (const [ms, header] of [
      [0, 'Bearer --with=a space-x'],
      [3_599_000, 'Bearer --with=a space-x'],
      [1_000, 'Bearer --with=a space-xx'],
    ] as const) {
      await clock.advance(ms);
      assert.equal(await connection.authorization(), header);
    }
  });
}

test('a token command that fails, or prints no token, is named without its output', async () => {
  for (const [script, message] of [
    ['echo secret; exit 1', /config: the command \S+login failed: see its output above, and log in again$/],
    ['echo secret', /config: the command \S+login printed no JSON with a token: check cmd-args and token-key$/],
  ] as const) {
    const connection = await kubeconfigConnection(withTokenCommand('gcp', script), fakeClock());
    await assert.rejects(connection.authorization(), { code: 'KUBECONFIG_INVALID', message });
  }
});

const main = path.resolve(import.meta.dirname, '../../runtime/cli/run.ts');
/** Ends the command before it sends anything. */
const asking = 'echo "enter the code" >&2; read code; echo "$code $KUBERNETES_EXEC_INFO" > heard; exit 1';

for (const [interactiveMode, hasTerminal, heard] of [
  ['IfAvailable', true, /^1234 .*"interactive":true/],
  ['Never', true, /^ .*"interactive":false/],
  ['IfAvailable', false, /^ .*"interactive":false/],
  ['Always', false, undefined],
] as const) {
  test(`a plugin with interactiveMode ${interactiveMode}, ${hasTerminal ? 'on' : 'without'} a terminal`, () => {
    const { dir, path: file } = saved({ exec: { ...exec, interactiveMode } }, { script: asking });
    const command = [process.execPath, main, 'status', '--kubeconfig', file];
    const onTerminal = ['python3', '-c', 'import pty, sys; pty.spawn(sys.argv[1:])', ...command];
    const [program = '', ...args] = hasTerminal ? onTerminal : command;
    const { stdout, stderr } = spawnSync(program, args, { input: '1234\n', encoding: 'utf8' });
    assert.match(hasTerminal ? stdout : stderr, heard === undefined ? /needs a terminal/ : /^enter the code/m);
    if (heard === undefined) assert.equal(existsSync(path.join(dir, 'heard')), false);
    else assert.match(readFileSync(path.join(dir, 'heard'), 'utf8'), heard);
  });
}

test('an OIDC token that has ended is refreshed once, and the new tokens are saved for kubectl', async (t) => {
  const clock = fakeClock();
  const jwt = (seconds: number) =>
    `e30.${Buffer.from(JSON.stringify({ exp: clock.now().getTime() / 1000 + seconds })).toString('base64url')}.c2ln`;
  const forms: string[] = [];
  const fresh = jwt(300);
  const issuer = http.createServer((request, response) => {
    if (request.method === 'GET') response.end(JSON.stringify({ token_endpoint: `${url}/token` }));
    else
      void text(request).then((form) =>
        response
          .writeHead(forms.push(form) === 1 ? 200 : 400)
          .end(JSON.stringify({ id_token: fresh, refresh_token: 'r2' })),
      );
  });
  const url: string = `http://${await listening(t, issuer)}`;
  const config = { 'idp-issuer-url': url, 'client-id': 'k', 'id-token': jwt(5), 'refresh-token': 'r1' };
  const source = saved({ 'auth-provider': { name: 'oidc', config } });
  const before = readFileSync(source.path, 'utf8');
  const connection = await kubeconfigConnection(source, clock);
  assert.equal(await connection.authorization(), `Bearer ${fresh}`);
  await clock.advance(61_000);
  assert.equal(await connection.authorization(), `Bearer ${fresh}`);
  assert.deepEqual(forms, ['grant_type=refresh_token&refresh_token=r1&client_id=k']);
  assert.equal(readFileSync(source.path, 'utf8'), before.replace(config['id-token'], fresh).replace(': r1', ': r2'));
  await clock.advance(300_000);
  await assert.rejects(connection.authorization(), /the id-token cannot be refreshed: .* answered 400; log in again/);
  assert.match(forms[1] ?? '', /refresh_token=r2/);
});

for (const [where, expected] of [
  ['header', `Basic ${btoa('k:s%3A')} grant_type=refresh_token&refresh_token=r`],
  ['form', 'undefined grant_type=refresh_token&refresh_token=r&client_id=k&client_secret=s%3A'],
]) {
  test(`an OIDC issuer that takes the client's secret only in the ${where} refreshes the token`, async (t) => {
    const issuer = http.createServer((request, response) => {
      void text(request).then((form) => {
        const isTaken = request.method === 'GET' || `${request.headers.authorization} ${form}` === expected;
        return response.writeHead(isTaken ? 200 : 401).end(JSON.stringify({ token_endpoint: url, id_token: 'new' }));
      });
    });
    const url: string = `http://${await listening(t, issuer)}`;
    const config = { 'idp-issuer-url': url, 'client-id': 'k', 'client-secret': 's:', 'refresh-token': 'r' };
    const connection = await kubeconfigConnection(saved({ 'auth-provider': { name: 'oidc', config } }), fakeClock());
    assert.equal(await connection.authorization(), 'Bearer new');
  });
}

test("a cluster's authority may be an intermediate CA, and no other is trusted for it", async (t) => {
  const { authority, ...tls } = serverBelowIntermediate();
  const server = `https://${await listening(
    t,
    https.createServer(tls, (_, response) => response.end('{}')),
  )}`;
  const trusting = async (pem: string) =>
    get(t, await kubeconfigConnection(saved({}, { server, 'certificate-authority-data': btoa(pem) }), fakeClock()));
  assert.deepEqual(await trusting(authority), {});
  await assert.rejects(trusting(serverBelowIntermediate().authority), {
    code: 'API_UNREACHABLE',
    message: /certificate/,
  });
});

test('plain HTTP, as kubectl proxy serves it, gets impersonation but no credentials', async (t) => {
  const echo = http.createServer(({ headers }, response) =>
    response.end(JSON.stringify([headers.authorization, headers['impersonate-user']])),
  );
  const server = `http://${await listening(t, echo)}`;
  const connection = await kubeconfigConnection(saved({ token: 'secret', as: 'me' }, { server }), fakeClock());
  assert.deepEqual(await get(t, connection), [null, 'me']);
});

test('plain HTTP goes to an HTTP proxy with its whole URL, and to a SOCKS proxy through a tunnel', async (t) => {
  const host = await listening(
    t,
    http.createServer((_, response) => response.end('{}')),
  );
  for (const [scheme, asked] of [
    ['http', `http://${host}/prefix/version`],
    ['socks5', host],
  ] as const) {
    const proxy = await startForwardProxy({ scheme, login: 'a:b' });
    t.after(proxy.close);
    const source = saved({}, { server: `http://${host}/prefix/`, 'proxy-url': proxy.url('a:b') });
    assert.deepEqual(await get(t, await kubeconfigConnection(source, fakeClock())), {});
    assert.deepEqual(proxy.asked, [asked]);
  }
});

for (const [what, scheme, answer, message] of [
  ['forbids the host', 'http', 'HTTP/1.1 403 Forbidden\r\n\r\n', /it answered 403$/],
  ['hangs up', 'http', 'HTTP/1.1 2', /it closed the connection$/],
  ['hangs up', 'socks5', '\u0005', /it closed the connection$/],
  ['is of another kind', 'socks5', 'HTTP/1.1 400 Bad\r\n\r\n', /its answer is not SOCKS 5$/],
  ['is silent', 'http', undefined, /(no answer within 200 ms|Connect Timeout Error.*)$/],
] as const) {
  test(`a proxy (${scheme}) that ${what} is named`, async (t) => {
    const proxy = net.createServer((socket) =>
      socket.on('error', () => {}).once('data', () => answer && socket.end(answer)),
    );
    const host = await listening(t, proxy);
    const source = saved({}, { server: `https://${host}`, 'proxy-url': `${scheme}://${host}` });
    const request = get(t, await kubeconfigConnection(source, fakeClock()), answer ? {} : { connectMs: 200 });
    await assert.rejects(request, { code: 'API_UNREACHABLE', message });
    await assert.rejects(request, new RegExp(`the proxy ${scheme}://${host} does not connect to ${host}: `));
  });
}
