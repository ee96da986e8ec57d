/** Settings change in a whole sidecar with a real Envoy, while calls go on. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { versionOf } from '../../runtime/api/sidecar-stream.ts';
import { documentOfEnvironment } from '../../runtime/config/injection/settings-document.ts';
import { until } from '../runtime/process/fixtures.ts';
import { intermediate, keyPem, leaf, root } from '../runtime/sidecar/spiffe/answers.ts';
import { open } from './client.ts';
import { issuerOf, provider, serveTlsProvider, startLivePod, tokenOf } from './live-bed.ts';

const identityGiven = Promise.withResolvers<void>();
const pod = await startLivePod({ identity: identityGiven.promise });
after(() => pod.stop());
const { ip, gateway } = pod.namespace;
const first = documentOfEnvironment(pod.env);
const put = (change: Readonly<Record<string, string>> = {}) => pod.put('settings', { ...first, ...change });

const svid = { key: keyPem(leaf), cert: leaf.pem + intermediate.pem, ca: root.pem };
const kept = new http.Agent({ keepAlive: true });
after(() => kept.destroy());

/** The status, or `cut`. */
function ask(options: https.RequestOptions, client: typeof http | typeof https = http): Promise<string> {
  return new Promise((resolve) => {
    const sent = client.request({ host: ip, port: 8080, agent: false, ...options }, (response) => {
      response.resume().on('end', () => resolve(String(response.statusCode)));
    });
    sent.on('error', () => resolve('cut')).end();
  });
}

const bearing = (token: string) => ({ headers: { authorization: `Bearer ${token}` } });
const [good, ofOther, late] = await Promise.all([
  tokenOf('a'),
  tokenOf('b'),
  tokenOf('a', { exp: Math.floor(Date.now() / 1000) - 31 }),
]);
const byTls = () => ask({ ...svid, ...bearing(good), checkServerIdentity: () => undefined }, https);

const echo =
  (how: string): http.RequestListener =>
  (got, response) =>
    response.end(`${how} ${got.headers.authorization}`);
const toolPort = await pod.outside(http.createServer(echo('plain')));
const tlsToolPort = await pod.outside(https.createServer({ ...svid, requestCert: true }, echo('mtls')));
const tcpPort = await pod.outside(net.createServer((socket) => socket.once('data', () => socket.end('pong'))));
const tlsIdp = await serveTlsProvider(pod);

/** What the tool saw of the agent's call, or the error of the refusal. */
async function callTool(port = toolPort, headers = {}): Promise<string> {
  const answer = await pod.agent.call({
    url: `http://${gateway}:${port}/`,
    headers: { ...bearing(good).headers, ...headers },
  });
  if (answer.status === undefined) return 'cut';
  return answer.status === 200 ? (answer.body ?? '') : (JSON.parse(answer.body ?? '') as { error: string }).error;
}
const routed = (route: object) => ({ ROUTES: JSON.stringify([{ host: gateway, ...route }]) });
const plainTcp = async () => (await pod.agent.connect({ host: gateway, port: tcpPort, send: '\0ping' })).body ?? 'cut';

type Call = () => Promise<string>;
const inbound = (options: https.RequestOptions): Call[] => [() => ask(options), () => ask({ ...options, agent: kept })];

/** Repeats the calls from before the change until after it. Each ends as `from` or `to`, and as `to` once the change is acknowledged. */
async function change(document: Record<string, string>, calls: readonly Call[], [from, to]: readonly [string, string]) {
  for (const call of calls) assert.equal(await call(), from);
  let isAcknowledged = false;
  async function repeat(call: Call, allowed: readonly string[]): Promise<void> {
    for (let more = 3; more > 0; ) {
      const expected = isAcknowledged ? allowed.slice(-1) : allowed;
      if (isAcknowledged) more -= 1;
      const outcome = await call();
      assert.ok(expected.includes(outcome), `${outcome} is none of ${expected.join(', ')}`);
      await sleep(5);
    }
  }
  const putting = put(document).finally(() => (isAcknowledged = true));
  const unaffected = inbound({ path: '/probe' }).map((call) => repeat(call, ['200']));
  const [answer] = await Promise.all([putting, ...unaffected, ...calls.map((call) => repeat(call, [from, to]))]);
  assert.equal(answer.version, versionOf({ ...first, ...document }));
}

const waitingFault = async (offer: ReturnType<typeof pod.offer>, pattern: RegExp) => {
  const { outcome } = await offer.first((it) => it.outcome !== 'waiting' || pattern.test(it.fault.sentence));
  return outcome.outcome === 'waiting' ? outcome.fault : assert.fail(outcome.outcome);
};

test('a fresh pod has the version of its environment, and shows it on /settings', async () => {
  assert.deepEqual(await pod.settingsPage(), { version: versionOf(first), settings: first, quarantine: null });
});

test('mutual TLS waits for an identity while the pod stays ready, and comes into force with it', async () => {
  const offer = pod.offer('settings', { ...first, MTLS_MODE: 'strict' });
  assert.equal((await waitingFault(offer, /^no SPIFFE identity yet/)).setting, 'MTLS_MODE');
  assert.deepEqual([await ask(bearing(good)), (await pod.health('/readyz')).status], ['200', 200]);
  identityGiven.resolve();
  await offer.first(({ outcome }) => outcome === 'in-force');
  assert.deepEqual([await ask(bearing(good)), await byTls()], ['403', '200']);
});

const preflight = {
  method: 'OPTIONS',
  headers: { origin: 'https://app.example', 'access-control-request-method': 'POST' },
};
const exchange = routed({ audience: 'tool' });
const exchanged = 'plain Bearer a~tool~~secret';
type Variables = Record<string, string>;
const rows: readonly (readonly [
  what: string,
  base: Variables,
  changed: Variables,
  Call[],
  readonly [string, string],
])[] = [
  ['open paths', {}, { BYPASS_PATHS: '[]' }, inbound({ path: '/open' }), ['200', '401']],
  ['audiences, for a token that was verified', {}, { ALLOWED_AUDIENCES: '' }, inbound(bearing(good)), ['200', '401']],
  ['clock skew', {}, { CLOCK_SKEW_SECONDS: '300' }, inbound(bearing(late)), ['401', '200']],
  ['preflights', {}, { INBOUND_PREFLIGHTS: 'allow' }, inbound(preflight), ['401', '200']],
  [
    'issuer and keys',
    {},
    { ISSUER: issuerOf('b'), JWKS_URL: `${pod.idpUrl}/b/certs` },
    inbound(bearing(ofOther)),
    ['401', '200'],
  ],
  [
    'the CA of the keys',
    {},
    { JWKS_URL: `${tlsIdp}/a/certs`, IDP_CA: root.pem },
    inbound(bearing(good)),
    ['200', '200'],
  ],
  ['routes', exchange, routed({ action: 'deny' }), [callTool], [exchanged, 'route_denied']],
  [
    'token URL',
    exchange,
    { TOKEN_URL: `${pod.idpUrl}/b/token` },
    [callTool],
    [exchanged, 'plain Bearer b~tool~~secret'],
  ],
  ['client authentication', exchange, { CLIENT_AUTH: 'spiffe' }, [callTool], [exchanged, 'plain Bearer a~tool~~svid']],
  // The one Service that needs no DNS is the pod itself, which is refused after the exchange.
  [
    'default audience',
    {},
    { TARGET_AUDIENCE: 'tool' },
    [() => callTool(toolPort, { host: 'localhost' })],
    ['no_route', 'route_denied'],
  ],
  [
    'default scopes',
    {},
    { TARGET_SCOPES: 'tool' },
    [() => callTool(toolPort, { host: 'localhost' })],
    ['no_route', 'route_denied'],
  ],
  ['plain TCP', {}, { PLAIN_TCP: '[]' }, [plainTcp], ['pong', 'cut']],
  ['ports of plain TCP', { PLAIN_TCP: '[]' }, { PLAIN_TCP: `[${tcpPort}]` }, [plainTcp], ['cut', 'pong']],
  ['strict mutual TLS', { MTLS_MODE: 'permissive' }, { MTLS_MODE: 'strict' }, inbound(bearing(good)), ['200', '403']],
  ['inbound mutual TLS', {}, { MTLS_MODE: 'permissive' }, [byTls], ['cut', '200']],
  [
    'outbound mutual TLS',
    routed({ audience: 'tool', mtls: 'required' }),
    { MTLS_MODE: 'permissive' },
    [() => callTool(tlsToolPort)],
    ['mtls_unavailable', 'mtls Bearer a~tool~~secret'],
  ],
];
for (const [what, base, changed, calls, [from, to]] of rows) {
  test(`a change and its revert under steady calls: ${what}`, async () => {
    await put(base);
    await change({ ...base, ...changed }, calls, [from, to]);
    await change(base, calls, [to, from]);
  });
}

test('keys and exchanged tokens are kept through a change that does not concern them', async () => {
  await put(exchange);
  await callTool();
  const count = pod.asked.length;
  await put({ ...exchange, BYPASS_PATHS: '[]' });
  assert.deepEqual([await callTool(), await ask(bearing(good)), pod.asked.length], [exchanged, '200', count]);
  await put({ ...exchange, ISSUER: issuerOf('b'), JWKS_URL: `${pod.idpUrl}/b/certs` });
  assert.equal(await callTool(), exchanged, "a caller's token of the issuer before is still exchanged");
});

test('an exchange that is under way ends with the client that it began with', async () => {
  const asked = Promise.withResolvers<Parameters<http.RequestListener>>();
  const slowPort = await pod.outside(http.createServer((...call) => asked.resolve(call)));
  await put({ ...exchange, TOKEN_URL: `http://${gateway}:${slowPort}/slow/token` });
  const calling = callTool();
  const call = await asked.promise;
  await put(exchange);
  provider(...call);
  assert.equal(await calling, 'plain Bearer slow~tool~~secret');
});

test('streams in both directions outlast changes of rules, plain TCP and mutual TLS, which comes back after its drain', async () => {
  await put({ MTLS_MODE: 'permissive' });
  const incoming = await open(`http://${ip}:8080/?held=live`, bearing(good));
  const server = http.createServer();
  const outgoing = pod.agent.call({ url: `http://${gateway}:${await pod.outside(server)}/` });
  const [, response] = (await once(server, 'request')) as Parameters<http.RequestListener>;
  response.write('before ');
  const tcp = net.createServer();
  const forbidden = pod.agent.connect({ host: gateway, port: await pod.outside(tcp), send: '\0ping' });
  await once(tcp, 'connection');
  await put({ PLAIN_TCP: `[${tcpPort}]`, ALLOWED_AUDIENCES: '' });
  assert.equal((await forbidden).error, 'closed', 'plain TCP that is no longer allowed ends with the drain');
  // By then Envoy has closed whatever the change drained, and no longer asks for its certificate.
  const stats = () => pod.agent.call({ url: 'http://127.0.0.1:9901/stats?filter=total_.*_draining' });
  while (/: [1-9]/.test((await stats()).body ?? '')) await sleep(250);
  await put({ MTLS_MODE: 'permissive' });
  assert.equal(await byTls(), '200');
  response.end('after');
  await pod.agent.push('live', 'after', true);
  assert.deepEqual([await text(incoming), (await outgoing).body], ['after', 'before after']);
});

test('keys that do not come: calls go on by the old settings, and the tries go on until they do', async () => {
  await put();
  let isUp = false;
  const port = await pod.outside(
    http.createServer((got, response) => (isUp ? provider(got, response) : response.writeHead(503).end())),
  );
  const offer = pod.offer('settings', {
    ...first,
    ISSUER: issuerOf('b'),
    JWKS_URL: `http://${gateway}:${port}/b/certs`,
  });
  assert.equal((await waitingFault(offer, /answers with status 503$/)).setting, 'JWKS_URL');
  assert.deepEqual([await ask(bearing(good)), (await pod.settingsPage())['version']], ['200', versionOf(first)]);
  assert.doesNotMatch((await pod.health('/readyz?verbose')).body ?? '', /"issuer-keys","ok":false/);
  isUp = true;
  const upAtMs = performance.now();
  await offer.first(({ outcome }) => outcome === 'in-force');
  assert.deepEqual([await ask(bearing(good)), await ask(bearing(ofOther))], ['401', '200']);
  const age = Number(/^rossoctl_sidecar_jwks_age_seconds (\S+)$/m.exec((await pod.health('/metrics')).body ?? '')?.[1]);
  assert.ok(age >= 0 && age * 1000 <= performance.now() - upAtMs, `${age} s is not the age of the new keys`);
});

test('a CA that does not fit waits, and going back to the version in force ends that', async () => {
  const trusting = { JWKS_URL: `${tlsIdp}/a/certs`, IDP_CA: root.pem };
  const { version } = await put(trusting);
  const offer = pod.offer('settings', { ...first, ...trusting, IDP_CA: '', BYPASS_PATHS: '[]' });
  assert.equal((await waitingFault(offer, /no trusted authority/)).setting, 'IDP_CA');
  assert.equal((await put(trusting)).version, version);
  assert.deepEqual([await ask({ path: '/open' }), await ask(bearing(good))], ['200', '200']);
});

test('a restart of the container keeps the last settings, whatever the environment says by then', async () => {
  await put({ BYPASS_PATHS: '["/new"]', PLAIN_TCP: '[]' });
  const partial = { CLOCK_SKEW_SECONDS: '10' };
  await pod.put('settings', partial);
  const before = await pod.settingsPage();
  await pod.restart({ ISSUER: issuerOf('b'), INBOUND_PREFLIGHTS: 'allow', BYPASS_PATHS: '' });
  assert.deepEqual(await pod.settingsPage(), { ...before, version: versionOf(partial) });
  const outcomes = [await ask({ path: '/new' }), await ask(bearing(good)), await ask(preflight), await plainTcp()];
  assert.deepEqual(outcomes, ['200', '200', '401', 'cut']);
});

test('readiness needs an identity exactly while mutual TLS is strict', async () => {
  await put({ MTLS_MODE: 'strict' });
  pod.withdrawIdentity();
  await until(async () => /^spiffe-identity: .* was withdrawn/.test((await pod.health('/readyz')).body ?? ''));
  await put({ MTLS_MODE: 'permissive' });
  await pod.untilReady();
  assert.equal(await ask(bearing(good)), '200');
});
