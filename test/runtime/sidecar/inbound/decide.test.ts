/** Tests the inbound rules as a caller sees them. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { ClientId } from '../../../../runtime/sidecar/inbound/decide.ts';
import { noSignal } from '../../process/fixtures.ts';
import { answer, refusesConnections } from '../idp/scripted-idp.ts';
import { bed, key } from './bed.ts';
import { bearer, type HeadSpec, head, jwksOf, now, signed, testKey } from './fixtures.ts';

const second = await testKey('k2');
const good = await signed(key);

const challenge = 'Bearer realm="rossoctl"';

test('no token: 401, a plain challenge, and a sentence that says what to send', async () => {
  const { decide } = await bed();
  assert.deepEqual(await decide(head(), noSignal), {
    kind: 'refuse',
    reason: 'no-token',
    status: 401,
    error: 'missing_token',
    description: 'this agent needs an access token: send it as "Authorization: Bearer <token>"',
    headers: { 'www-authenticate': challenge },
  });
});

test('a bad token: 401 with the error in the challenge', async () => {
  const { decide } = await bed();
  const decision = await decide(head({ headers: bearer(await signed(second)) }), noSignal);
  assert.ok(decision.kind === 'refuse');
  assert.equal(decision.status, 401);
  assert.deepEqual(decision.headers, {
    'www-authenticate': `${challenge}, error="invalid_token", error_description="the token is signed with a key that the issuer does not publish: get a new token"`,
  });
});

test('a path that is open only after normalisation is forwarded in normalised form', async () => {
  const { decide } = await bed();
  for (const path of ['//healthz?a=/../b', '/admin/../healthz?a=/../b', '/admin/%2e%2E/./healthz?a=/../b']) {
    const expected = { kind: 'pass', reason: 'bypass', set: { ':path': '/healthz?a=/../b' } };
    assert.deepEqual(await decide(head({ path }), noSignal), expected, path);
  }
});

test('each kind of request gets the expected decision', async () => {
  const { ask } = await bed();
  const rows: readonly (readonly [spec: HeadSpec, expected: string])[] = [
    [{ headers: bearer(good) }, 'token'],
    [{ headers: { authorization: `bearer   ${good}` } }, 'token'],
    [{ path: '/healthz' }, 'bypass'],
    [{ path: '/healthz', method: 'POST' }, '401 missing_token no-token'],
    [{ path: '/..%2fhealthz' }, '400 invalid_request path'],
    [{ path: '/models/org%2Fname', headers: bearer(good) }, 'token'],
    [{ path: '/.well-known/..%2fadmin', headers: bearer('abc') }, '401 invalid_token malformed'],
    [{ path: '//healthz', headers: bearer('abc') }, '401 invalid_token malformed'],
    [{ path: '/.well-known/../admin' }, '401 missing_token no-token'],
    [{ path: '/.well-known/%2E%2e/admin' }, '401 missing_token no-token'],
    [{ path: '//healthz', method: 'POST' }, '401 missing_token no-token'],
    [{ path: '//healthz', headers: { upgrade: 'websocket' } }, '401 missing_token no-token'],
    [{ headers: { authorization: 'Basic abc' } }, '401 missing_token scheme'],
    [{ headers: { authorization: ['Bearer a', 'Bearer b'] } }, '400 invalid_request malformed-header'],
    [{ headers: { authorization: 'Bearer' } }, '400 invalid_request malformed-header'],
    [{ headers: bearer('x'.repeat(20_000)) }, '401 invalid_token too-large'],
    [{ headers: bearer('abc') }, '401 invalid_token malformed'],
    [{ headers: bearer(await signed(key, { claims: { aud: 'agent-b' } })) }, '401 invalid_token audience'],
    // A header cannot change the direction of a request.
    [
      { headers: { 'x-authbridge-direction': 'outbound', 'x-rossoctl-direction': 'outbound' } },
      '401 missing_token no-token',
    ],
  ];
  for (const [spec, expected] of rows) assert.equal(await ask(spec), expected, JSON.stringify(spec).slice(0, 100));
});

test('only a genuine token for another audience learns the expected one', async () => {
  const { decide } = await bed();
  const description = async (token: string) => {
    const decision = await decide(head({ headers: bearer(token) }), noSignal);
    return decision.kind === 'refuse' ? decision.description : decision.reason;
  };
  const claims = { aud: 'agent-b' };
  assert.equal(
    await description(await signed(key, { claims })),
    'the token is not for this agent: get one for the audience agent-a',
  );
  const forged = await signed({ ...second, kid: 'k1' }, { claims });
  assert.ok(!(await description(forged)).includes('agent-a'));
});

test('a token is verified once, then cached until it expires or the keys or our audience change', async () => {
  let id = 'agent-a';
  const { ask, clock, client, metrics } = await bed({ audiences: [], clientId: () => ({ kind: 'known', id }) });
  const verifications = async () =>
    /verifications_total\{result="verified"\} (\d+)/.exec(await metrics.text())?.[1] ?? '0';
  for (let i = 0; i < 3; i++) assert.equal(await ask({ headers: bearer(good) }), 'token');
  assert.equal(await verifications(), '1');
  id = 'agent-z';
  assert.equal(await ask({ headers: bearer(good) }), '401 invalid_token audience');
  id = 'agent-a';
  assert.equal(await ask({ headers: bearer(good) }), 'token');
  assert.equal(await verifications(), '2');
  client.say(answer(jwksOf(second)));
  await clock.advance(300_000);
  assert.equal(await ask({ headers: bearer(good) }), '401 invalid_token key-unknown');
  client.say(answer(jwksOf(key)));
  await clock.advance(30_000);
  assert.equal(await ask({ headers: bearer(good) }), '401 invalid_token expired');
});

test('after a key rotation, the first token signed with the new key is accepted', async () => {
  const { ask, client } = await bed();
  client.say(answer(jwksOf(second)));
  assert.equal(await ask({ headers: bearer(await signed(second)) }), 'token');
  assert.equal(await ask({ headers: bearer(good) }), '401 invalid_token key-unknown');
});

test('a flood of tokens with unknown keys causes one fetch, and tokens of other issuers cause none', async () => {
  const { ask, client } = await bed();
  const flood = await Promise.all(
    Array.from({ length: 100 }, (_, i) => signed(key, { header: { kid: `made-up-${i}` } })),
  );
  for (const token of flood) assert.equal(await ask({ headers: bearer(token) }), '401 invalid_token key-unknown');
  assert.equal(client.asked.length, 2);
  const foreign = await signed(second, { claims: { iss: 'https://evil.example' } });
  assert.equal(await ask({ headers: bearer(foreign) }), '401 invalid_token issuer');
  assert.equal(client.asked.length, 2);
});

test('a JWKS outage is 503, never 401: before the first fetch, for a possibly new key, and after an hour', async () => {
  const down = await bed({}, refusesConnections);
  const decision = await down.decide(head({ headers: bearer(good) }), noSignal);
  assert.ok(decision.kind === 'refuse');
  assert.equal(`${decision.status} ${decision.error}`, '503 keys_unavailable');
  assert.equal(decision.headers?.['retry-after'], '1');

  const { ask, client, clock } = await bed();
  client.say(refusesConnections);
  assert.equal(await ask({ headers: bearer(await signed(second)) }), '503 keys_unavailable keys-unavailable');
  assert.equal(await ask({ headers: bearer(good) }), 'token');
  await clock.advance(3_601_000);
  assert.equal(await ask({ headers: bearer(good) }), '503 keys_unavailable keys-unavailable');
  assert.equal(await ask({ path: '/healthz' }), 'bypass');
});

test('without an audience nothing is accepted, and the answer says what to set', async () => {
  const none = await bed({ audiences: [] });
  const decision = await none.decide(head({ headers: bearer(good) }), noSignal);
  assert.ok(decision.kind === 'refuse' && decision.status === 503);
  assert.match(decision.description, /identity\.allowedAudiences/);
  const clientId = (): ClientId => ({ kind: 'pending', awaited: 'whoever runs the identity provider makes Secret x' });
  const pending = await bed({ audiences: [], clientId });
  assert.equal(await pending.ask({ headers: bearer(good) }), '503 not_configured identity-pending');
  const answer = await pending.decide(head({ headers: bearer(good) }), noSignal);
  assert.equal(
    answer.kind === 'refuse' ? answer.description : '',
    'no audience is known for this agent yet, since its client id is not there: whoever runs the identity provider makes Secret x; or set identity.allowedAudiences of its AgentRuntime',
  );
  const other = await bed({ audiences: ['x'], clientId });
  assert.equal(await other.ask({ headers: bearer(good) }), '401 invalid_token audience');
  assert.equal(await other.ask({ headers: bearer('abc') }), '401 invalid_token malformed');
});

test('an open path is not open to a WebSocket', async () => {
  const { ask } = await bed();
  assert.equal(await ask({ path: '/healthz', headers: { upgrade: 'websocket' } }), '401 missing_token no-token');
  assert.equal(await ask({ path: '/healthz' }), 'bypass');
});

test('where mutual TLS is required, plain HTTP reaches only open paths', async () => {
  const { ask } = await bed({ isMtlsRequired: true });
  assert.equal(await ask({ headers: bearer(good) }), '403 mtls_required mtls-required');
  assert.equal(await ask({ path: '/healthz' }), 'bypass');
  assert.equal(await ask({ headers: bearer(good), isTls: true }), 'token');
  assert.equal(await ask({ isTls: true }), '401 missing_token no-token');
});

test('the allowed clock skew is capped at five minutes', async () => {
  const { ask } = await bed({ skewSeconds: 86_400 });
  const over = (seconds: number) => signed(key, { claims: { exp: now.getTime() / 1000 - seconds } });
  assert.equal(await ask({ headers: bearer(await over(299)) }), 'token');
  assert.equal(await ask({ headers: bearer(await over(300)) }), '401 invalid_token expired');
});

test('no refusal contains any part of the token', async () => {
  const { decide } = await bed();
  for (const token of [
    await signed(second),
    await signed(key, { claims: { aud: 'secret-audience' } }),
    'opaque-secret',
  ]) {
    const text = JSON.stringify(await decide(head({ headers: bearer(token) }), noSignal));
    for (const part of [...token.split('.'), 'secret']) assert.ok(!text.includes(part), text);
  }
});

test('with an aborted signal: open paths, missing tokens and cached tokens are decided at once; no other token is verified', async () => {
  const { decide, ask, client, metrics } = await bed();
  assert.equal(await ask({ headers: bearer(good) }), 'token');
  const fetches = client.asked.length;
  const rows: readonly (readonly [spec: HeadSpec, reason: string])[] = [
    [{ path: '/healthz' }, 'bypass'],
    [{}, 'no-token'],
    [{ headers: bearer(good) }, 'token'],
  ];
  for (const [spec, reason] of rows) {
    const decision = decide(head(spec), AbortSignal.abort());
    assert.ok(!(decision instanceof Promise), reason);
    assert.equal(decision.reason, reason);
  }
  await assert.rejects(async () => decide(head({ headers: bearer(await signed(second)) }), AbortSignal.abort()));
  assert.equal(client.asked.length, fetches);
  assert.match(await metrics.text(), /token_verifications_total\{result="verified"\} 1\n/);
  assert.doesNotMatch(await metrics.text(), /token_verifications_total\{result="refused"\}/);
});

test('a client certificate does not replace a token', async () => {
  const { ask } = await bed();
  const peer = { isTls: true };
  assert.equal(await ask(peer), '401 missing_token no-token');
  assert.equal(await ask({ ...peer, headers: bearer(await signed(key)) }), 'token');
});

test('any token of the issuer for this audience is accepted, whatever its scope, client and subject', async () => {
  const { ask } = await bed();
  for (const claims of [
    { scope: '', azp: 'nobody-knows', sub: 'user-2', realm_access: { roles: [] } },
    { scope: undefined, azp: undefined, sub: undefined },
  ]) {
    assert.equal(await ask({ headers: bearer(await signed(key, { claims })) }), 'token');
  }
});

test('a sender-constrained token is refused rather than accepted without its proof', async () => {
  const { ask } = await bed();
  const claims = { cnf: { jkt: 'thumbprint' } };
  assert.equal(await ask({ headers: bearer(await signed(key, { claims })) }), '401 invalid_token bound');
});
