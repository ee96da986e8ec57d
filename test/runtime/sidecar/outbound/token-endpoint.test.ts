/** Tests the requests to the token endpoint, and how each kind of response is interpreted. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import type { IdpAnswer, NoAnswer } from '../../../../runtime/oauth/fetch.ts';
import { type ClientAuth, tokenRequest } from '../../../../runtime/oauth/token-request.ts';
import { type TokenOutcome, tokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import { answer, json, refusesConnections } from '../idp/scripted-idp.ts';
import { callersToken, nowSeconds, specFor, tokenWith } from './fixtures.ts';

const spec = specFor('tool-x');
const ownSpec = { ...spec, subject: undefined };
const fields = (request: { readonly body: string }) => Object.fromEntries(new URLSearchParams(request.body));
const basic: ClientAuth = { method: 'client_secret_basic', id: 'agent-a', secret: 's' };

test('a token exchange request follows RFC 8693', () => {
  const request = tokenRequest(spec, basic);
  assert.equal(request.headers['content-type'], 'application/x-www-form-urlencoded');
  assert.deepEqual(fields(request), {
    grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
    subject_token: callersToken,
    subject_token_type: 'urn:ietf:params:oauth:token-type:access_token',
    requested_token_type: 'urn:ietf:params:oauth:token-type:access_token',
    audience: 'tool-x',
    scope: 'tool-aud',
  });
});

test('a client credentials request has no other parameters', () => {
  const request = tokenRequest({ ...ownSpec, audience: '', scopes: [] }, basic);
  assert.deepEqual(fields(request), { grant_type: 'client_credentials' });
});

test('Basic authentication escapes a colon in the credentials', () => {
  const id = 'spiffe://example.org/ns/team1/sa/agent a';
  const { headers, body } = tokenRequest(ownSpec, { method: 'client_secret_basic', id, secret: 'a:b%' });
  const [, encoded = ''] = headers['authorization']?.split(' ') ?? [];
  assert.equal(
    Buffer.from(encoded, 'base64').toString(),
    'spiffe%3A%2F%2Fexample.org%2Fns%2Fteam1%2Fsa%2Fagent+a:a%3Ab%25',
  );
  assert.ok(!body.includes('client_id') && !body.includes('client_secret'));
});

test('a JWT-SVID is sent instead of a secret, without a client id', () => {
  const request = tokenRequest(ownSpec, { method: 'jwt-spiffe', assertion: 'a.b.c' });
  assert.equal(fields(request)['client_assertion_type'], 'urn:ietf:params:oauth:client-assertion-type:jwt-spiffe');
  assert.equal(fields(request)['client_assertion'], 'a.b.c');
  assert.equal(fields(request)['client_id'], undefined);
});

const good = {
  access_token: 'new-token',
  token_type: 'Bearer',
  issued_token_type: 'urn:ietf:params:oauth:token-type:access_token',
  expires_in: 300,
};
const outcomeOf = (reply: IdpAnswer | NoAnswer, of = spec): TokenOutcome => tokenOutcome(of, reply, nowSeconds);
const short = (outcome: TokenOutcome): string =>
  'status' in outcome
    ? `${outcome.status} ${outcome.code}`
    : 'code' in outcome
      ? `${outcome.kind} ${outcome.code}`
      : outcome.kind;

test('a successful response gives the token and its lifetime', () => {
  assert.deepEqual(outcomeOf(json(good)), { kind: 'token', token: 'new-token', lifeSeconds: 300 });
  assert.deepEqual(outcomeOf(json({ ...good, token_type: 'bearer' })).kind, 'token');
  const life = (body: object) => (outcomeOf(json(body)) as { readonly lifeSeconds?: number }).lifeSeconds;
  assert.equal(life({ ...good, expires_in: undefined }), undefined);
  assert.equal(life({ ...good, access_token: tokenWith({ exp: nowSeconds + 60 }) }), 60);
  assert.equal(life({ ...good, access_token: tokenWith({ exp: nowSeconds + 900 }) }), 300);
  assert.equal(life({ ...good, expires_in: -5 }), 0);
  assert.equal(life({ ...good, expires_in: '3599' }), 3599);
  assert.equal(outcomeOf(json({ ...good, issued_token_type: undefined }), ownSpec).kind, 'token');
});

const nonsense: readonly (readonly [what: string, reply: IdpAnswer | NoAnswer])[] = [
  ['no answer', refusesConnections],
  ['a page', answer('<html>', 200)],
  ['a list', json([])],
  ['an empty token', json({ ...good, access_token: '' })],
  ['a token with a line break', json({ ...good, access_token: 'a\r\nx-evil: 1' })],
  ['a token of another type', json({ ...good, token_type: 'N_A' })],
  ['no type', json({ ...good, token_type: undefined })],
  ['a refresh token', json({ ...good, issued_token_type: 'urn:ietf:params:oauth:token-type:refresh_token' })],
  ['no issued type', json({ ...good, issued_token_type: undefined })],
  ['an error of its own', answer('oops', 500)],
  ['a gateway in between', answer('<html>', 502)],
  ['too many requests', answer('', 429)],
  ['an overload with the status of a bad request', json({ error: 'temporarily_unavailable' }, 400)],
];

for (const [what, reply] of nonsense) {
  test(`${what} is an outage`, () => assert.equal(outcomeOf(reply).kind, 'unavailable'));
}

const error = (status: number, code: unknown, description = '') =>
  json({ error: code, error_description: description }, status);

const rows: readonly (readonly [what: string, reply: IdpAnswer, expected: string, own?: string])[] = [
  ['a caller that is not known', error(400, 'invalid_request', 'Invalid token'), '401 invalid_request'],
  ['a caller whose grant is over', error(400, 'invalid_grant'), '401 invalid_grant'],
  [
    'a caller whose token is not for the agent',
    error(403, 'access_denied', 'Client is not within the token audience'),
    '403 access_denied',
  ],
  [
    'a user who has not consented',
    error(400, 'invalid_scope', 'Missing consents for Token Exchange in client a'),
    '403 invalid_scope',
  ],
  ['a code nobody knows', error(400, 'consent_required'), '403 consent_required'],
  [
    'an audience out of reach',
    error(400, 'invalid_request', 'Requested audience not available: tool-x'),
    'misconfigured invalid_request',
  ],
  [
    'an audience that does not exist',
    error(400, 'invalid_client', 'Audience not found'),
    'misconfigured invalid_client',
  ],
  ['a target that is refused', error(400, 'invalid_target'), 'misconfigured invalid_target'],
  ['a scope that is refused', error(400, 'invalid_scope'), 'misconfigured invalid_scope'],
  [
    'an exchange that is off',
    error(400, 'invalid_request', 'Standard token exchange is not enabled for the requested client'),
    'misconfigured invalid_request',
  ],
  ['a secret that is wrong', error(401, 'unauthorized_client'), 'misconfigured unauthorized_client'],
  ['a 401 with any other code', error(401, 'access_denied', 'Unauthorized'), 'misconfigured access_denied'],
  ['a resource that is not known', error(400, 'invalid_resource'), 'misconfigured invalid_resource'],
  ['a client that is not known', error(401, 'invalid_client'), 'misconfigured invalid_client'],
  ['a grant that is not known', error(400, 'unsupported_grant_type'), 'misconfigured unsupported_grant_type'],
  ['another address', answer('not here', 404), 'misconfigured '],
  ['a redirect', answer('', 302), 'misconfigured '],
  ['a code that is none', error(400, 'x'.repeat(65)), 'misconfigured '],
  ['a code with markup', error(400, '<b>'), 'misconfigured '],
  ['a code that is not a string', error(400, { a: 1 }), 'misconfigured '],
];

for (const [what, reply, expected] of rows) {
  test(`${what}: ${expected}`, () => {
    assert.equal(short(outcomeOf(reply)), expected);
    assert.match(short(outcomeOf(reply, ownSpec)), /^misconfigured /);
  });
}

test('a field says whether the audience or the credentials were refused', () => {
  const about = (reply: IdpAnswer) => (outcomeOf(reply) as { readonly about?: string }).about;
  const ofClient = (text: string) => about(error(400, 'invalid_client', text));
  assert.deepEqual(
    [about(error(400, 'invalid_target')), ofClient('Audience not found'), ofClient('Client disabled')],
    ['audience', 'audience', 'audience'],
  );
  assert.deepEqual(
    [about(answer('', 401)), ofClient(''), ofClient('Invalid token audience'), ofClient('issued too far in the past')],
    ['credentials', 'credentials', 'credentials', 'credentials'],
  );
  assert.deepEqual([about(error(400, 'invalid_scope')), about(answer('', 404))], [undefined, undefined]);
});

test('the description names the setting that is wrong', () => {
  const description = (reply: IdpAnswer, of = spec) =>
    (outcomeOf(reply, of) as { readonly description: string }).description;
  assert.match(description(error(400, 'invalid_target')), /"tool-x".*audience and scopes of the route/);
  assert.match(description(error(400, 'invalid_scope')), /"tool-aud".*tokenExchange\.scopes/);
  assert.match(description(error(401, 'invalid_client')), /client-secret\.txt/);
  assert.match(description(answer('', 404)), /TOKEN_URL/);
  assert.match(description(error(400, 'unsupported_grant_type')), /Keycloak 26\.2/);
  const ofClient = (text: string) => description(error(400, 'invalid_client', text));
  assert.match(ofClient('Client disabled'), /^the client of the audience "tool-x" is disabled/);
  assert.match(ofClient('Token was issued too far in the past to be used now'), /own credentials.*lifetime to 5m/);
  assert.match(ofClient('Invalid token audience'), /own credentials.*fixed hostname/);
  assert.match(ofClient('Public client is not allowed to exchange token'), /must be confidential/);
  assert.match(description(answer('', 401)), /own credentials/);
  for (const reply of [
    error(401, 'unauthorized_client', 'Client not enabled to retrieve service account'),
    error(400, 'unauthorized_client', 'The client is not authorized to use the provided grant type.'),
    error(400, 'unsupported_grant_type'),
  ])
    assert.match(description(reply, ownSpec), /client credentials grant.*service account/);
  for (const reply of [error(400, 'invalid_request'), error(403, 'access_denied')])
    assert.match(description(reply, ownSpec), /no token of its own: check audience and scopes/);
});

const audiences: readonly (readonly [asked: string, aud: unknown, expected: string])[] = [
  ['tool-x', ['account', 'tool-x'], 'token'],
  ['tool-x', 'account', 'misconfigured'],
  ['tool-x', ['account'], 'misconfigured'],
  ['account', 'account', 'token'],
  ['', 'account', 'token'],
  ['tool-x', undefined, 'token'],
  ['tool-x', ['account', 'team1/tool-x'], 'token'],
  ['api://tool-x', '6e74172b-be56-4843-9ff4-e66a39bb12e3', 'token'],
];

for (const [audience, aud, expected] of audiences) {
  test(`a token for ${JSON.stringify(aud) ?? 'nobody'}, asked for "${audience}": ${expected}`, () => {
    const reply = json({ ...good, access_token: tokenWith({ aud }) });
    for (const each of [spec, ownSpec]) assert.equal(outcomeOf(reply, { ...each, audience }).kind, expected);
  });
}

test("no outcome contains the issuer's error text", () => {
  const outcomes = ['invalid_grant', 'invalid_scope', 'invalid_client', 'access_denied', '?'].flatMap((code) =>
    [400, 401, 403, 500].map((status) => outcomeOf(error(status, code, 'the secret is hunter2'))),
  );
  assert.ok(!JSON.stringify(outcomes).includes('hunter2'));
});

test('no response makes the parser throw', () => {
  const body = fc.oneof(fc.json(), fc.string()).map((text) => Buffer.from(text));
  fc.assert(
    fc.property(body, fc.constantFrom(200, 204, 302, 400, 401, 403, 404, 429, 500), (bytes, status) => {
      assert.ok(typeof outcomeOf(answer(bytes, status)).kind === 'string');
    }),
  );
});
