/** The sidecar's rules against a real Keycloak: validation of its tokens, exchange, a JWT-SVID as credentials, and an outage. */

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import test from 'node:test';
import { decodeJwt } from 'jose';
import { createLog } from '../../runtime/process/log.ts';
import { createOwnAuth, noCredentials } from '../../runtime/sidecar/outbound/credentials.ts';
import { startSpire } from '../lab/spire/spire.ts';
import { keptIdentity } from '../spire-cluster/workload-identity-bed.ts';
import { eventually, waitTimeoutMs } from '../support/engine-bed.ts';
import { fakeClock } from '../support/fake-clock.ts';
import { bearer, inbound, makeRealm, outbound, sentClaims } from './bed.ts';
import { keycloak, realm } from './server.ts';

const { admin } = keycloak;

const toToolX = { audience: 'tool-x', scopes: ['tool-aud'] };

test('a token for the agent is good, one for nobody, for another realm or with another letter is not', async (t) => {
  const other = await makeRealm(keycloak);
  const { ask } = inbound(t, realm);
  const token = await admin.token(realm.name, realm.caller);
  assert.equal(await ask(token), 'token');
  assert.equal(await ask(await admin.token(realm.name, realm.stranger)), '401 invalid_token audience');
  assert.equal(await ask(await admin.token(other.name, other.caller)), '401 invalid_token issuer');
  const at = token.length - 20;
  const changed = `${token.slice(0, at)}${token[at] === 'A' ? 'B' : 'A'}${token.slice(at + 1)}`;
  assert.equal(await ask(changed), '401 invalid_token signature');
});

test('an ID token of a client that the agent itself is, is no access token', async (t) => {
  const { ask } = inbound(t, realm);
  const form = {
    grant_type: 'client_credentials',
    scope: 'openid',
    client_id: realm.agent.id,
    client_secret: realm.agent.secret,
  };
  const answer = await fetch(realm.tokenUrl, { method: 'POST', body: new URLSearchParams(form) });
  const { id_token: idToken } = (await answer.json()) as { readonly id_token?: string };
  assert.ok(idToken !== undefined, 'Keycloak gives an ID token');
  assert.equal(await ask(idToken), '401 invalid_token token-use');
});

test('a token is good to its end and no longer than the skew beyond', async (t) => {
  const token = await admin.token(realm.name, realm.caller);
  const clock = fakeClock(new Date(Number(decodeJwt(token).exp) * 1000 - 1_000));
  const strict = inbound(t, realm, { clock, skewSeconds: 0 });
  const usual = inbound(t, realm, { clock });
  assert.equal(await strict.ask(token), 'token');
  clock.jump(2_000);
  assert.equal(await strict.ask(token), '401 invalid_token expired');
  assert.equal(await usual.ask(token), 'token');
  clock.jump(30_000);
  assert.equal(await usual.ask(token), '401 invalid_token expired');
});

test('after a rotation of the keys the first new token is good, and the old ones are not', async (t) => {
  const changed = await makeRealm(keycloak);
  const { ask } = inbound(t, changed);
  const before = await admin.token(changed.name, changed.caller);
  assert.equal(await ask(before), 'token');
  await admin.rotateKeys(changed.name);
  assert.equal(await ask(await admin.token(changed.name, changed.caller)), 'token');
  assert.equal(await ask(before), '401 invalid_token key-unknown');
});

test('the issuer is compared and never asked: keys may come from another address', async (t) => {
  const inside = realm.jwksUrl.replace('127.0.0.1', 'localhost');
  const { ask } = inbound(t, { ...realm, jwksUrl: inside });
  assert.equal(await ask(await admin.token(realm.name, realm.caller)), 'token');
  const wrong = inbound(t, { ...realm, jwksUrl: `${realm.issuer}/nothing-here` });
  assert.equal(await wrong.ask(await admin.token(realm.name, realm.caller)), '503 keys_unavailable keys-unavailable');
  assert.match(wrong.jwksCache.outage() ?? '', /nothing-here answers with status 404/);
});

test("a caller's token becomes one for the tool alone, which still says who the caller is", async (t) => {
  const { decision, metrics } = outbound(t, realm, { route: toToolX });
  const callers = await admin.token(realm.name, realm.caller);
  const before = decodeJwt(callers);
  const claims = sentClaims(await decision(bearer(callers)));
  assert.equal(claims['aud'], 'tool-x');
  assert.equal(claims['sub'], before.sub);
  assert.equal(claims['azp'], 'agent-a');
  await decision(bearer(callers));
  assert.match(await metrics.text(), /rossoctl_sidecar_token_cache_total\{result="hit"\} 1/);
  assert.match(await metrics.text(), /rossoctl_sidecar_token_fetches_total\{result="token"\} 1/);
});

test("the agent's own token", async (t) => {
  const route = { scopes: ['tool-aud'], noToken: 'client-credentials' };
  const { decision } = outbound(t, realm, { route });
  const claims = sentClaims(await decision({}));
  assert.equal(claims['azp'], 'agent-a');
  assert.ok([claims['aud']].flat().includes('tool-x'));
});

test('a client that is called by its SPIFFE ID proves itself by the header Basic', async (t) => {
  const id = 'spiffe://cluster.local/ns/team1/sa/agent';
  const own = await admin.createClient(realm.name, { id, optionalScopes: ['tool-aud'] });
  const route = { scopes: ['tool-aud'], noToken: 'client-credentials' };
  const { decision } = outbound(t, realm, { route, auth: () => ({ method: 'client_secret_basic', ...own }) });
  assert.equal(sentClaims(await decision({}))['azp'], id);
});

test('what Keycloak refuses, and why, each in its own way', async (t) => {
  const token = await admin.token(realm.name, realm.caller);
  const others = await admin.token(realm.name, realm.stranger);
  const [header = '', payload = ''] = token.split('.');
  const rows: readonly (readonly [what: string, route: object, token: string, expected: RegExp])[] = [
    ['scopes alone', { scopes: ['tool-aud'] }, token, /^exchange$/],
    ['a signature that is wrong', toToolX, `${header}.${payload}.AAAA`, /^401 invalid_token refused$/],
    ['a token that is not for the agent', toToolX, others, /^403 access_denied forbidden$/],
    ['an audience out of reach', { audience: 'tool-y' }, token, /^503 not_configured misconfigured$/],
    ['an audience that does not exist', { audience: 'nobody' }, token, /^503 not_configured misconfigured$/],
    ['a scope that does not exist', { scopes: ['nonsense'] }, token, /^503 not_configured misconfigured$/],
    ['another token URL', { ...toToolX, tokenUrl: `${realm.issuer}/nothing-here` }, token, /^503 not_configured/],
  ];
  for (const [what, route, subject, expected] of rows) {
    assert.match(await outbound(t, realm, { route }).ask(subject), expected, what);
  }
});

test('what is misconfigured is named, and the secret is not', async (t) => {
  const token = await admin.token(realm.name, realm.caller);
  const description = async (wish: Parameters<typeof outbound>[2]) => {
    const decision = await outbound(t, realm, wish).decision(bearer(token));
    assert.ok(decision.kind === 'refuse' && decision.status === 503, JSON.stringify(decision));
    return decision.description;
  };
  assert.match(await description({ route: { audience: 'tool-y' } }), /"tool-y".*scopes.*\(invalid_request\)/);
  assert.match(await description({ route: { audience: 'nobody' } }), /"nobody".*\(invalid_client\)/);
  assert.match(await description({ route: { scopes: ['nonsense'] } }), /"nonsense".*\(invalid_scope\)/);
  const wrong = { method: 'client_secret_basic', id: 'agent-a', secret: 'not-the-secret' } as const;
  const refusal = await description({ route: toToolX, auth: () => wrong });
  assert.match(refusal, /client-secret\.txt/);
  assert.ok(!refusal.includes('not-the-secret'));
  const unable = { method: 'client_secret_basic', ...realm.caller } as const;
  assert.match(await description({ route: toToolX, auth: () => unable }), /turn on token exchange/);
});

test('a disabled tool, a missing consent and an audience that is ignored are each blamed on the right party', async (t) => {
  const token = await admin.token(realm.name, realm.caller);
  const refusal = async (wish: Parameters<typeof outbound>[2], headers = bearer(token)) => {
    const decision = await outbound(t, realm, wish).decision(headers);
    return decision.kind === 'refuse' ? `${decision.status} ${decision.description}` : decision.reason;
  };
  await admin.createClient(realm.name, { id: 'tool-off', fields: { enabled: false } });
  assert.match(await refusal({ route: { audience: 'tool-off' } }), /^503 .*"tool-off" is disabled/);

  const fields = { consentRequired: true };
  const asking = await admin.createClient(realm.name, { id: 'asking', mayExchange: true, fields });
  await admin.createAudienceScope(realm.name, 'asking-aud', 'asking');
  const caller = await admin.createClient(realm.name, { id: 'caller-3', defaultScopes: ['asking-aud'] });
  const auth = () => ({ method: 'client_secret_basic', ...asking }) as const;
  const unconsented = bearer(await admin.token(realm.name, caller));
  assert.match(await refusal({ route: { scopes: ['profile'] }, auth }, unconsented), /^403 .*\(invalid_scope\)$/);

  const own = { audience: 'tool-x', noToken: 'client-credentials' };
  assert.match(await refusal({ route: own }, {}), /^503 .*not for the audience "tool-x": put the client scope/);
  assert.equal(await refusal({ route: { ...own, scopes: ['tool-aud'] } }, {}), 'client-credentials');
});

test("Keycloak's own words are in the log, and in no answer", async (t) => {
  const token = await admin.token(realm.name, realm.caller);
  const others = await admin.token(realm.name, realm.stranger);
  const rows: readonly (readonly [route: object, token: string, answered: RegExp])[] = [
    [toToolX, others, /^403 access_denied: Client is not within the token audience$/],
    [{ audience: 'tool-y' }, token, /^400 invalid_request: Requested audience not available: tool-y$/],
    [{ scopes: ['nonsense'] }, token, /^400 invalid_scope: Invalid scopes: nonsense$/],
  ];
  for (const [route, subject, answered] of rows) {
    const lines: string[] = [];
    const log = createLog({ name: 'test', level: 'warn', write: (line) => void lines.push(line) });
    const decision = await outbound(t, realm, { route, log }).decision(bearer(subject));
    const line = JSON.parse(lines.join('')) as { readonly answered?: string };
    assert.match(line.answered ?? '', answered);
    assert.ok(!JSON.stringify(decision).includes(line.answered?.split(': ')[1] ?? ''));
  }
});

test('a renewed secret counts from the next fetch on', async (t) => {
  const changed = await makeRealm(keycloak);
  let own = changed.agent;
  const wish = { route: toToolX, auth: () => ({ method: 'client_secret_basic', ...own }) as const };
  const { ask } = outbound(t, changed, wish);
  own = await admin.renewSecret(changed.name, 'agent-a');
  assert.equal(await ask(await admin.token(changed.name, changed.caller)), 'exchange');
});

test('the agent exchanges and asks for itself with its SVID, and an SVID that is not for Keycloak is refused', async (t) => {
  const spiffeId = 'spiffe://cluster.local/ns/team1/sa/weather';
  const spire = await startSpire({ name: 'keycloak-spiffe' });
  t.after(() => spire.stop());
  await spire.createEntry(spiffeId);
  const { identity, stop } = keptIdentity(spire);
  t.after(stop);

  const bundle = await spire.bundleSpiffeJson();
  const server = createServer((_, reply) => reply.setHeader('content-type', 'application/json').end(bundle));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;

  const { trustDomain } = spire;
  const config = { trustDomain: `spiffe://${trustDomain}`, bundleEndpoint: `http://127.0.0.1:${port}/` };
  const provider = { alias: 'spire', providerId: 'spiffe', enabled: true, config };
  await admin.request('POST', `/realms/${realm.name}/identity-provider/instances`, provider);
  await admin.createAudienceScope(realm.name, 'spiffe-aud', spiffeId);
  await admin.createClient(realm.name, {
    id: spiffeId,
    mayExchange: true,
    optionalScopes: ['tool-aud'],
    fields: { clientAuthenticatorType: 'federated-jwt' },
    attributes: { 'jwt.credential.issuer': 'spire', 'jwt.credential.sub': spiffeId },
  });
  const caller = await admin.createClient(realm.name, { id: 'caller-2', defaultScopes: ['spiffe-aud'] });

  const assertion = (audience: string) => identity.jwt(audience);
  // The SPIRE agent takes some seconds to learn of a new entry.
  for (const audience of [realm.issuer, 'https://another.example']) {
    await eventually(async () => 'token' in (await assertion(audience)));
  }
  const own = { method: 'jwt-spiffe', credentials: () => noCredentials, assertion } as const;
  const route = { scopes: ['tool-aud'], noToken: 'client-credentials' };
  const auth = createOwnAuth({ ...own, issuer: realm.issuer });

  const alone = sentClaims(await outbound(t, realm, { route, auth }).decision({}));
  assert.equal(alone['azp'], spiffeId);
  const callers = await admin.token(realm.name, caller);
  const exchanged = sentClaims(await outbound(t, realm, { route, auth }).decision(bearer(callers)));
  assert.equal(exchanged['azp'], spiffeId);
  assert.ok([exchanged['aud']].flat().includes('tool-x'));

  const elsewhere = createOwnAuth({ ...own, issuer: 'https://another.example' });
  const refused = await outbound(t, realm, { route, auth: elsewhere }).decision({});
  assert.ok(refused.kind === 'refuse' && refused.status === 503);
  assert.match(refused.description, /own credentials.*identity\.issuer/);
});

// Last, because it stops Keycloak.
test('a Keycloak that hangs, then is gone: held keys serve to their bound, held tokens still go, all else is 503', async (t) => {
  const [incoming, outgoing] = [inbound(t, realm), outbound(t, realm, { route: toToolX })];
  const [first, second] = [await admin.token(realm.name, realm.caller), await admin.token(realm.name, realm.caller)];
  assert.equal(await incoming.ask(first), 'token');
  assert.equal(await outgoing.ask(first), 'exchange');

  keycloak.freeze();
  for (const { timeouts } of [incoming, outgoing]) timeouts.appliedMs = 500;
  await eventually(async () => {
    await incoming.time.advance(10_000);
    assert.match(incoming.jwksCache.degraded() ?? '', /does not answer within 0\.5 s/);
  });
  assert.equal(await incoming.ask(first), 'token');
  assert.equal(await incoming.ask(second), 'token', 'also one that was not seen before');
  const crowd = await Promise.all(Array.from({ length: 50 }, () => outgoing.ask(second)));
  assert.deepEqual(new Set(crowd), new Set(['503 idp_unavailable unavailable']));
  assert.equal(await outgoing.ask(second), '503 idp_unavailable unavailable');
  assert.deepEqual(outgoing.timeouts.requestedMs, [5_000, 5_000], 'one request for the crowd, and none after it');
  assert.equal(await outgoing.ask(first), 'exchange');

  keycloak.thaw();
  for (const { timeouts } of [incoming, outgoing]) timeouts.appliedMs = waitTimeoutMs;
  await outgoing.time.advance(15_000);
  assert.equal(await outgoing.ask(second), 'exchange', 'it recovers by itself');

  await keycloak.stop();
  await eventually(async () => {
    await incoming.time.advance(3_600_000);
    assert.match(incoming.jwksCache.outage() ?? '', /refuses connections/);
  });
  assert.equal(await incoming.ask(first), '503 keys_unavailable keys-unavailable');
  const gone = await outbound(t, realm, { route: toToolX }).decision(bearer(second));
  assert.ok(gone.kind === 'refuse' && gone.status === 503);
  assert.match(gone.description, /refuses connections/);
  assert.equal(gone.headers?.['retry-after'], '5');
  assert.equal(await outgoing.ask(first), 'exchange');
});
