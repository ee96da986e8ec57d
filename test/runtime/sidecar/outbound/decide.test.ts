/** Tests the outbound rules as the agent sees them. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { TokenSpec } from '../../../../runtime/oauth/token-request.ts';
import type { TokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import { createOutbound, type OutboundOptions } from '../../../../runtime/sidecar/outbound/decide.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal } from '../../process/fixtures.ts';
import { type HeadSpec, issuer, now, nowSeconds } from '../inbound/fixtures.ts';
import { call, callersToken, placesIn, routesOf, tokenWith, withoutFacts } from './fixtures.ts';

const routes = routesOf(
  { host: 'tool-x', audience: 'tool-x' },
  { host: 'tool-open', audience: 'tool-open', noToken: 'allow' },
  { host: 'tool-own', audience: 'tool-own', noToken: 'client-credentials' },
  { host: 'old-tool', action: 'passthrough' },
  { host: '**.evil', action: 'deny' },
  { host: 'nowhere', audience: 'nowhere' },
);
const book: Readonly<Record<string, readonly string[]>> = {
  'tool-x': ['10.1.0.4', '10.1.0.5'],
  'tool-open': ['10.1.0.6'],
  'tool-own': ['10.1.0.7'],
  'old-tool': ['10.1.0.8'],
  other: ['10.1.0.9'],
  'other.team1.svc': ['10.1.0.9'],
};

function bed(options: Partial<OutboundOptions> = {}, outcome?: TokenOutcome) {
  const specs: TokenSpec[] = [];
  const clock = fakeClock(now);
  const looked: string[] = [];
  const decide = createOutbound({
    issuer,
    routes,
    fallback: { audience: 'downstream', scopes: [], tokenUrl: '' },
    tokenFor: (spec) => {
      specs.push(spec);
      return outcome ?? { kind: 'token', token: `for-${spec.audience}`, lifeSeconds: 60 };
    },
    checkAddress: placesIn(book, looked),
    mtls: { mode: 'disabled', unavailable: () => undefined },
    clock,
    ...options,
  });
  const ask = async (spec: HeadSpec = {}) => withoutFacts(await decide(call(spec), noSignal));
  return { ask, decide, specs, looked, clock };
}

const withToken = { headers: { authorization: `Bearer ${callersToken}` } };

test("a route's token replaces the caller's, and goes to the host's address", async () => {
  const { ask, specs } = bed();
  assert.deepEqual(await ask(withToken), {
    kind: 'pass',
    reason: 'exchange',
    set: { authorization: 'Bearer for-tool-x' },
  });
  assert.deepEqual(specs, [
    {
      audience: 'tool-x',
      scopes: [],
      tokenUrl: '',
      subject: { token: callersToken, expiresAtMs: (nowSeconds + 300) * 1000 },
    },
  ]);
});

test('a made-up Host does not carry a token elsewhere: the request goes to the host it names', async () => {
  const { ask } = bed();
  const destination = { address: '203.0.113.66', port: 80 };
  assert.deepEqual(await ask({ ...withToken, destination }), {
    kind: 'pass',
    reason: 'exchange',
    set: { authorization: 'Bearer for-tool-x' },
    destination: { address: '10.1.0.4', port: 8080 },
  });
  const plain = await ask({ ...withToken, destination, authority: 'TOOL-X.' });
  assert.deepEqual(plain.kind === 'pass' && plain.destination, { address: '10.1.0.4', port: 80 });
  const own = await ask({ destination, authority: 'tool-own' });
  assert.deepEqual(own.kind === 'pass' && own.destination, { address: '10.1.0.7', port: 80 });
  const old = await ask({ ...withToken, destination, authority: 'old-tool' });
  assert.deepEqual(old.kind === 'pass' && old.destination, { address: '10.1.0.8', port: 80 });
  const unknown = await ask({ ...withToken, destination: undefined });
  assert.deepEqual(unknown.kind === 'pass' && unknown.destination, { address: '10.1.0.4', port: 8080 });
});

const foreign = tokenWith({ iss: 'https://api.example' });

const rows: readonly (readonly [what: string, spec: HeadSpec, expected: string])[] = [
  ['no route, no token', { authority: 'example.com' }, 'no-route'],
  [
    'no route, a key of another service',
    { authority: 'example.com', headers: { authorization: 'Bearer sk-123' } },
    'no-route',
  ],
  ['no route, a password', { authority: 'example.com', headers: { authorization: 'Basic abc' } }, 'no-route'],
  [
    'no route, a token of another issuer',
    { authority: 'example.com', headers: { authorization: `Bearer ${foreign}` } },
    'no-route',
  ],
  ["no route, the caller's token to the internet", { authority: 'example.com', ...withToken }, '403 no-route'],
  ["no route, the caller's token to what may be a domain", { authority: 'tool.team1', ...withToken }, '403 no-route'],
  ["no route, the caller's token to an address", { authority: '203.0.113.66', ...withToken }, '403 no-route'],
  ["no route, the caller's token to a Service", { authority: 'other.team1.svc:8080', ...withToken }, 'default'],
  ["no route, the caller's token to a Service of the namespace", { authority: 'other', ...withToken }, 'default'],
  [
    "no route, the caller's token behind another word",
    { authority: 'other', headers: { authorization: `Token token="${callersToken}"` } },
    'default',
  ],
  ['a route, no token', {}, '401 no-token'],
  ['a route, a token of another issuer', { headers: { authorization: `Bearer ${foreign}` } }, '401 no-token'],
  ['a route that allows that', { authority: 'tool-open' }, 'no-token-allowed'],
  [
    'a route that lets the agent speak for itself',
    { authority: 'tool-own', destination: { address: '10.1.0.7', port: 80 } },
    'client-credentials',
  ],
  ['a route that passes', { authority: 'old-tool' }, 'passthrough'],
  ['a route that denies', { authority: 'a.b.evil:99', ...withToken }, '403 denied'],
  ['a host that is not known', { authority: 'nowhere', ...withToken }, '503 unresolved'],
  [
    "a caller's token that is over",
    { headers: { authorization: `Bearer ${tokenWith({ exp: nowSeconds })}` } },
    '401 expired',
  ],
  [
    "a caller's token without end",
    { headers: { authorization: `Bearer ${tokenWith({ exp: undefined })}` } },
    '401 expired',
  ],
  ['two headers', { headers: { authorization: ['Bearer a', `Bearer ${callersToken}`] } }, '400 several-authorizations'],
  ['a Host with a user', { authority: 'tool-x@example.com', ...withToken }, '400 authority'],
  ['no Host', { authority: '' }, '400 authority'],
];

for (const [what, spec, expected] of rows) {
  test(`${what}: ${expected}`, async () => {
    const decision = await bed().ask(spec);
    assert.equal(decision.kind === 'pass' ? decision.reason : `${decision.status} ${decision.reason}`, expected);
    if (decision.kind === 'pass' && !['passthrough'].includes(decision.reason)) {
      assert.ok(!JSON.stringify(decision).includes(callersToken));
    }
  });
}

test('the default token also goes only to the host’s address', async () => {
  const decision = await bed().ask({
    ...withToken,
    authority: 'other:8080',
    destination: { address: '203.0.113.66', port: 80 },
  });
  assert.deepEqual(decision.kind === 'pass' && decision.destination, { address: '10.1.0.9', port: 8080 });
});

test('an ambiguous address notation is not an address, and gets no token', async () => {
  const { ask } = bed({ routes: routesOf({ host: '10.0.*.*', audience: 'net' }, { host: '**', audience: 'all' }) });
  const destination = { address: '203.0.113.66', port: 80 };
  for (const authority of ['10.0.0.999', '10.0.0.01', '010.0.0.1', '10.0.0.256:80', '[::::]', '[1:2]']) {
    const decision = await ask({ ...withToken, authority, destination });
    // No host glob matches a name with colons.
    const reason = authority.startsWith('[') ? 'no-route' : 'unresolved';
    assert.equal(decision.kind === 'refuse' && decision.reason, reason, authority);
  }
  const good = await ask({ ...withToken, authority: '10.0.0.9', destination });
  assert.deepEqual(good.kind === 'pass' && good.destination, { address: '10.0.0.9', port: 80 });
});

test('no token is sent to the pod itself, whatever name is used', async () => {
  const checkAddress = placesIn({ localhost: ['127.0.0.1'], me: ['10.1.0.77'], zero: ['0.0.0.0'], six: ['::1'] });
  const { ask } = bed({ checkAddress, own: ['10.1.0.77'] });
  for (const authority of ['localhost:8080', 'me', 'zero', 'six']) {
    const decision = await ask({ ...withToken, authority });
    assert.equal(decision.kind === 'refuse' && decision.reason, 'itself', authority);
  }
  const direct = await ask({ ...withToken, authority: 'me', destination: { address: '10.1.0.77', port: 80 } });
  assert.equal(direct.kind === 'refuse' && direct.reason, 'itself');
});

test('NAME.NAMESPACE is decided as NAME.NAMESPACE.svc where the call goes to that Service', async () => {
  const names = ['plain', 'routed', 'closed', 'own'].map((name) => [`${name}.tools.svc`, ['10.1.0.5']] as const);
  const { decide } = bed({
    checkAddress: placesIn({ ...Object.fromEntries(names), 'own.tools': ['10.1.0.5'], 'example.com': ['10.1.0.5'] }),
    routes: routesOf(
      { host: 'routed.tools.svc', audience: 'routed' },
      { host: 'own.tools', audience: 'own' },
      { host: 'closed.tools.svc', action: 'deny' },
    ),
    mtls: { mode: 'strict', unavailable: () => undefined },
  });
  const rows: readonly (readonly [authority: string, dialled: string | undefined, expected: string])[] = [
    ['plain.tools:9000', '10.1.0.5', 'Bearer for-downstream by mutual TLS'],
    ['Routed.Tools', '10.1.0.5', 'Bearer for-routed by mutual TLS'],
    ['routed.tools', undefined, 'Bearer for-routed by mutual TLS'],
    ['own.tools', '10.1.0.5', 'Bearer for-own'],
    ['closed.tools', '10.1.0.5', 'denied'],
    ['plain.tools', '203.0.113.66', 'no-route'],
    ['plain.tools.:9000', undefined, 'no-route'],
    ['example.com', '10.1.0.5', 'no-route'],
    ['example.com', undefined, 'no-route'],
  ];
  for (const [authority, address, expected] of rows) {
    const destination = address === undefined ? undefined : { address, port: 9000 };
    const it = await decide({ ...call({ authority, ...withToken }), destination }, noSignal);
    const found =
      it.kind === 'refuse' ? it.reason : `${it.set?.['authorization']}${it.isMtls === true ? ' by mutual TLS' : ''}`;
    assert.equal(found, expected, authority);
  }
});

test("without a default audience the caller's token goes to no host without a route", async () => {
  const decision = await bed({ fallback: undefined }).ask({ authority: 'example.com', ...withToken });
  assert.equal(decision.kind === 'refuse' && `${decision.status} ${decision.error}`, '403 no_route');
});

const outcomes: readonly (readonly [outcome: TokenOutcome, status: number, error: string, description: RegExp])[] = [
  [{ kind: 'refused', status: 401, code: 'invalid_grant' }, 401, 'invalid_token', /\(invalid_grant\)$/],
  [{ kind: 'refused', status: 403, code: 'access_denied' }, 403, 'access_denied', /\(access_denied\)$/],
  [
    { kind: 'misconfigured', code: 'invalid_target', description: 'check the audience' },
    503,
    'not_configured',
    /check the audience \(invalid_target\)/,
  ],
  [{ kind: 'unavailable', description: 'it is away', retryAfterSeconds: 7 }, 503, 'idp_unavailable', /it is away/],
];

for (const [outcome, status, error, description] of outcomes) {
  test(`${outcome.kind} is reported as ${status} ${error}`, async () => {
    const decision = await bed({}, outcome).ask(withToken);
    assert.ok(decision.kind === 'refuse');
    assert.equal(`${decision.status} ${decision.error}`, `${status} ${error}`);
    assert.match(decision.description, description);
    if (status === 503) assert.equal(decision.headers?.['retry-after'], outcome.kind === 'unavailable' ? '7' : '5');
    if (status === 401) assert.match(decision.headers?.['www-authenticate'] ?? '', /^Bearer realm=/);
  });
}

test('with an aborted signal: a call without route and token passes at once; no token is fetched, no name resolved', async () => {
  const { decide, specs, looked } = bed();
  const plain = decide(call({ authority: 'other', headers: {} }), AbortSignal.abort());
  assert.ok(!(plain instanceof Promise));
  assert.equal(plain.reason, 'no-route');
  for (const authority of ['tool-x', 'other.team1.svc', 'old-tool'])
    await assert.rejects(async () => decide(call({ ...withToken, authority }), AbortSignal.abort()), authority);
  assert.deepEqual([specs, looked], [[], []]);
});

test('a token outside of Authorization is not seen', async () => {
  const { ask, specs, looked } = bed();
  for (const spec of [
    { headers: { 'x-token': callersToken } },
    { headers: { cookie: `session=${callersToken}` } },
    { path: `/?access_token=${callersToken}` },
  ] as HeadSpec[]) {
    assert.deepEqual(await ask({ ...spec, authority: 'example.com' }), { kind: 'pass', reason: 'no-route' });
  }
  assert.deepEqual([specs, looked], [[], []]);
});
