/** Keycloak's admin API: where it is found, and what its answers mean. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Json } from '../../../runtime/encoding/strict-json.ts';
import { clientsUrl, internalId, type KeycloakResult, secretIn } from '../../../runtime/oauth/keycloak-admin.ts';
import { exchangeProblem, registerClient } from '../../../runtime/oauth/register-client.ts';
import {
  answer,
  json,
  type Reply,
  refusesConnections,
  type ScriptedIdp,
  scriptedIdp,
} from '../sidecar/idp/scripted-idp.ts';

const problemOf = (got: KeycloakResult<unknown>): string => ('problem' in got ? got.problem : '');

const urls: readonly (readonly [tokenUrl: string, clients: string | undefined])[] = [
  ['http://idp:8080/realms/a/protocol/openid-connect/token', 'http://idp:8080/admin/realms/a/clients'],
  ['https://idp/auth/realms/a%20b/protocol/openid-connect/token', 'https://idp/auth/admin/realms/a%20b/clients'],
  ['https://idp/oauth2/token', undefined],
  ['https://idp/realms/a/protocol/openid-connect/token?x', undefined],
  ['', undefined],
];
for (const [tokenUrl, clients] of urls) {
  test(`the clients behind ${tokenUrl === '' ? 'nothing' : tokenUrl}`, () => {
    const got = clientsUrl(tokenUrl);
    if (clients === undefined) assert.match(problemOf(got), /set identity\.url and identity\.realm$/);
    else assert.deepEqual(got, { value: clients });
  });
}

const granted = json({ access_token: 't', token_type: 'Bearer' });
const listed = json([{ clientId: 'a', id: 'one' }]);

/** Registers the client `a` with a Keycloak that gives these responses, and then repeats the last one. */
function register(...replies: readonly Reply[]): Promise<KeycloakResult<string>> {
  const idp: ScriptedIdp = scriptedIdp(() => replies[idp.asked.length - 1] ?? replies.at(-1) ?? refusesConnections);
  const tokenUrl = 'https://idp.example/realms/a/protocol/openid-connect/token';
  return registerClient({ idp, clientId: 'a', tokenUrl, admin: { id: 'i', secret: 'hush' } });
}

for (const [what, replies] of [
  ['exists', [listed]],
  ['is created', [json([]), answer('', 201), listed]],
  ['is created by another pod first', [json([]), answer('', 409), listed]],
] as const) {
  test(`a pod gets the secret of a client that ${what}`, async () => {
    assert.deepEqual(await register(granted, ...replies, json({ value: 'abc' })), { value: 'abc' });
  });
}

for (const [what, given, problem] of [
  ['no answer', refusesConnections, /^Keycloak refuses connections$/],
  ['an outage', answer('<html>', 503), /^the identity provider answers with status 503$/],
  ['a refusal', json({ error: 'hush' }, 401), /does not take the admin credentials: .*; it answered 401 \[redacted\]$/],
] as const) {
  test(`a login that gets ${what} is explained`, async () => assert.match(problemOf(await register(given)), problem));
}

const answers: readonly (readonly [what: string, problem: string, answer: Reply])[] = [
  ['no client', 'but does not list it', answer('[]', 200)],
  ['no body', 'but does not list it', answer('', 200)],
  ['no answer', 'Keycloak refuses connections', refusesConnections],
  ['no right', 'may not manage clients: give the service account', answer('{"error":"x"}', 403)],
  ['a rejected token', 'does not take the token of the admin credentials', answer('', 401)],
  ['no realm', 'no such realm', answer('', 404)],
  ['an outage', 'answers with status 502', answer('<html>', 502)],
  ['no JSON', 'answers with no JSON', answer('<html>', 200)],
  ['JSON within JSON', 'answers with no JSON', answer('['.repeat(40) + ']'.repeat(40), 200)],
];
for (const [what, problem, given] of answers) {
  test(`an answer: ${what}`, async () => {
    const got = await register(granted, given);
    assert.ok(problemOf(got).includes(problem), problemOf(got));
  });
}

test('a client is found by its exact name, and its id must be safe in a path', () => {
  const list = [{ clientId: 'team1/weather-2', id: 'two' }, { clientId: 'team1/weather', id: 'one' }, 7];
  assert.equal(internalId(list, 'team1/weather'), 'one');
  assert.equal(internalId(list, 'team1/w'), undefined);
  assert.equal(internalId([{ clientId: 'a', id: '../realm' }], 'a'), undefined);
  assert.equal(internalId({ clientId: 'a', id: 'one' }, 'a'), undefined);
});

test('a secret is one line', () => {
  assert.deepEqual(secretIn({ value: 'abc' }), { value: 'abc' });
  const others: readonly Json[] = [
    null,
    {},
    { value: '' },
    { value: 7 },
    { value: 'a\nb' },
    { value: 'x'.repeat(5000) },
  ];
  for (const value of others) {
    assert.match(problemOf(secretIn(value)), /gives no secret for the client/);
  }
});

const release = (version: string) => json({ systemInfo: { version } });
const standardExchange = (enabled: boolean) => json({ features: [{ name: 'TOKEN_EXCHANGE_STANDARD_V2', enabled }] });
const servers: readonly (readonly [what: string, info: Reply, problem: RegExp])[] = [
  ['of release 24', release('24.0.5.redhat-00001'), /^Keycloak 24\.0 .*upgrade it to 26\.2/],
  ['of release 26.1', release('26.1.5'), /^Keycloak 26\.1 /],
  ['of release 26.2', release('26.2.0'), /^$/],
  ['of release 26.10', release('26.10.0'), /^$/],
  ['of release 27', release('27.0.0'), /^$/],
  ['that hides its version', standardExchange(true), /^$/],
  ['with the feature off', standardExchange(false), /turn on its feature token-exchange-standard/],
  ['that tells nothing', answer('', 403), /^$/],
];
for (const [what, info, problem] of servers) {
  test(`whether a Keycloak ${what} can exchange tokens`, async () => {
    const idp = scriptedIdp(({ method }) =>
      method === 'GET' ? info : json({ access_token: 't', token_type: 'Bearer' }),
    );
    const tokenUrl = 'https://idp.example/auth/realms/a/protocol/openid-connect/token';
    assert.match(
      (await exchangeProblem({ idp, clientId: 'a', tokenUrl, admin: { id: 'i', secret: 's' } })) ?? '',
      problem,
    );
    assert.equal(idp.asked.at(-1)?.url, 'https://idp.example/auth/admin/serverinfo');
  });
}
