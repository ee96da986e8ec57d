/** Tests token verification with valid tokens and with each kind of invalid token. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import { SignJWT } from 'jose';
import { readKeySet } from '../../../../runtime/sidecar/inbound/jwks.ts';
import { type KeyFor, type TokenViolation, verifyToken } from '../../../../runtime/sidecar/inbound/token.ts';
import {
  goodClaims,
  issuer,
  jwksOf,
  now,
  nowSeconds,
  signed,
  type TestAlgorithm,
  type TestKey,
  type TokenSpec,
  testKey,
} from './fixtures.ts';

const key = await testKey('k1');
const other = await testKey('k1');
const expectations = { issuer, audiences: ['agent-a', 'urn:b'], skewSeconds: 30 };

function keysOf(...keys: readonly TestKey[]): KeyFor {
  const read = readKeySet(jwksOf(...keys));
  if ('problem' in read) throw new Error(read.problem);
  return read.keys.keyFor;
}

async function violationOf(token: string, keyFor = keysOf(key)): Promise<TokenViolation | 'valid'> {
  const verdict = await verifyToken(token, keyFor, expectations, now);
  return verdict.kind === 'valid' ? 'valid' : verdict.violation;
}

/** Without the claims that Keycloak adds. */
const bare = (claims: object): TokenSpec => ({
  claims: { typ: undefined, azp: undefined, scope: undefined, ...claims },
});
const authentik = 'goauthentik.io/providers/oauth2/default';

const rows: readonly (readonly [what: string, spec: TokenSpec, expected: TokenViolation | 'valid'])[] = [
  ['as the issuer makes them', {}, 'valid'],
  ['one audience as text', { claims: { aud: 'urn:b' } }, 'valid'],
  ['typ at+jwt (RFC 9068)', { header: { typ: 'at+JWT' } }, 'valid'],
  ['typ application/at+jwt', { header: { typ: 'application/at+jwt' } }, 'valid'],
  ['no typ', { header: { typ: undefined } }, 'valid'],
  ['expired within the skew', { claims: { exp: nowSeconds - 29 } }, 'valid'],
  ['issued ahead within the skew', { claims: { iat: nowSeconds + 30, nbf: nowSeconds + 30 } }, 'valid'],
  ['without iat', { claims: { iat: undefined } }, 'valid'],
  ['another issuer', { claims: { iss: `${issuer}/` } }, 'issuer'],
  ['no issuer', { claims: { iss: undefined } }, 'claims'],
  ['another audience', { claims: { aud: ['agent-b'] } }, 'audience'],
  ['an audience that begins like ours', { claims: { aud: 'agent-a2' } }, 'audience'],
  ['no audience', { claims: { aud: undefined } }, 'audience'],
  ['an audience that is not a string', { claims: { aud: ['agent-a', 7] } }, 'audience'],
  ['expired', { claims: { exp: nowSeconds - 30 } }, 'expired'],
  ['without end', { claims: { exp: undefined } }, 'claims'],
  ['an end in words', { claims: { exp: 'tomorrow' } }, 'claims'],
  ['not valid yet', { claims: { nbf: nowSeconds + 31 } }, 'not-yet-valid'],
  ['issued in the future', { claims: { iat: nowSeconds + 31 } }, 'not-yet-valid'],
  ['nbf in words', { claims: { nbf: 'now' } }, 'claims'],
  ['an ID token, as Keycloak marks it', { claims: { typ: 'ID' } }, 'token-use'],
  ['a refresh token', { claims: { typ: 'Refresh' } }, 'token-use'],
  ['an ID token by its hash', { claims: { at_hash: 'x' } }, 'token-use'],
  ['an ID token of Cognito', bare({ token_use: 'id' }), 'token-use'],
  ['an access token of Cognito', bare({ token_use: 'access', client_id: 'c' }), 'valid'],
  ['an ID token of Okta', bare({ ver: 1, jti: 'ID.x' }), 'token-use'],
  ['an access token of Okta', bare({ ver: 1, jti: 'AT.x', cid: 'c', scp: ['a'] }), 'valid'],
  ['an ID token of Entra ID', bare({ ver: '2.0', tid: 't', roles: ['a'] }), 'token-use'],
  ['an access token of Entra ID', bare({ ver: '2.0', tid: 't', azp: 'c' }), 'valid'],
  ['an access token of Entra ID, version 1', bare({ ver: '1.0', tid: 't', appid: 'c' }), 'valid'],
  ['an ID token of Authentik', bare({ acr: authentik }), 'token-use'],
  ['an access token of Authentik', bare({ acr: authentik, nonce: 'n', azp: 'c', uid: 'u' }), 'valid'],
  ['an ID token of Auth0, with a nonce', bare({ nonce: 'n' }), 'token-use'],
  ['an access token of Auth0', bare({ azp: 'c', scope: 'openid' }), 'valid'],
  ['an access token of Keycloak, with a nonce', { claims: { nonce: 'n' } }, 'valid'],
  ['without any sign of its use', bare({}), 'valid'],
  ['bound to a key (RFC 7800)', { claims: { cnf: { jkt: 'x' } } }, 'bound'],
  ['a logout token', { header: { typ: 'logout+jwt' } }, 'type'],
  ['a DPoP proof', { header: { typ: 'dpop+jwt' } }, 'type'],
  ['an unknown key', { header: { kid: 'k2' } }, 'key-unknown'],
];

for (const [what, spec, expected] of rows) {
  test(`token ${what}: ${expected}`, async () => assert.equal(await violationOf(await signed(key, spec)), expected));
}

for (const alg of ['RS256', 'PS384', 'ES256', 'ES512', 'EdDSA'] satisfies readonly TestAlgorithm[]) {
  test(`${alg} is accepted`, async () => {
    const mine = await testKey('a', alg);
    assert.equal(await violationOf(await signed(mine), keysOf(key, mine)), 'valid');
  });
}

test('a token signed by another key with the same key id is refused', async () => {
  assert.equal(await violationOf(await signed(other)), 'signature');
});

const rsa = await testKey('r', 'RS256');
const listedAs = (of: TestKey, members: object): TestKey => ({ ...of, jwk: { ...of.jwk, ...members } });
const padded = Buffer.from(rsa.jwk.n ?? '', 'base64url').toString('base64');
const noKid = { header: { kid: undefined } };

for (const [what, token, keys, expected] of [
  ['a modulus in padded base64', signed(rsa), [listedAs(rsa, { n: padded })], 'valid'],
  ['a key whose key_ops also has sign', signed(key), [listedAs(key, { key_ops: ['sign', 'verify'] })], 'valid'],
  ['a key that may not verify', signed(key), [listedAs(key, { key_ops: ['encrypt'] }), rsa], 'key-unknown'],
  ['one kid twice', signed(key), [other, key], 'valid'],
  ['no kid and two keys', signed(key, noKid), [listedAs(other, { kid: 'k2' }), key], 'valid'],
  ['no kid and two other keys', signed(key, noKid), [other, other], 'key-unknown'],
  ['no kid and an outdated key', signed(key, noKid), [other], 'key-unknown'],
  ['no kid and too many keys to try', signed(key, noKid), [other, other, other, other, key], 'key-unknown'],
] as const) {
  test(`${what}: ${expected}`, async () => assert.equal(await violationOf(await token, keysOf(...keys)), expected));
}

test('a token whose claims were changed after signing is refused', async () => {
  const [header = '', , signature = ''] = (await signed(key)).split('.');
  const claims = Buffer.from(JSON.stringify({ ...goodClaims, sub: 'admin' })).toString('base64url');
  assert.equal(await violationOf(`${header}.${claims}.${signature}`), 'signature');
});

test('alg none and shared secrets are refused, even with the public key as the secret', async () => {
  const unsigned = (alg: string) =>
    [{ alg, typ: 'JWT' }, goodClaims].map((it) => Buffer.from(JSON.stringify(it)).toString('base64url')).join('.');
  for (const alg of ['none', 'None', 'nOnE']) assert.equal(await violationOf(`${unsigned(alg)}.`), 'algorithm');
  const secret = Buffer.from(JSON.stringify(key.jwk).padEnd(64));
  const confused = await new SignJWT(goodClaims).setProtectedHeader({ alg: 'HS256', kid: 'k1' }).sign(secret);
  assert.equal(await violationOf(confused), 'algorithm');
});

test('a key embedded in the token is ignored', async () => {
  const token = await new SignJWT(goodClaims)
    .setProtectedHeader({ alg: 'ES256', kid: 'k1', jwk: { kty: 'EC', crv: 'P-256', x: other.jwk.x, y: other.jwk.y } })
    .sign(other.privateKey);
  assert.equal(await violationOf(token), 'signature');
});

test('a token with an unknown critical extension is refused', async () => {
  const token = await new SignJWT(goodClaims)
    .setProtectedHeader({ alg: 'ES256', kid: 'k1', crit: ['x'], x: 1 })
    .sign(key.privateKey, { crit: { x: true } });
  assert.equal(await violationOf(token), 'malformed');
});

test('expiry is reported before an unknown key, and an unknown key before claim errors', async () => {
  assert.equal(
    await violationOf(await signed(key, { header: { kid: 'k2' }, claims: { aud: 'agent-b' } })),
    'key-unknown',
  );
  assert.equal(
    await violationOf(await signed(key, { header: { kid: 'k2' }, claims: { exp: nowSeconds - 999 } })),
    'expired',
  );
});

test('the result is valid until the token expires, skew included', async () => {
  const verdict = await verifyToken(await signed(key), keysOf(key), expectations, now);
  assert.equal(verdict.kind === 'valid' && verdict.untilMs, (goodClaims.exp + 30) * 1000);
});

test('arbitrary text is never valid and never throws', async () => {
  const good = await signed(key);
  const position = fc.nat({ max: good.length - 1 });
  const letter = fc.constantFrom('A', 'b', '0', '9', '-', '_', '.', '=');
  await fc.assert(
    fc.asyncProperty(fc.oneof(fc.string(), fc.tuple(position, letter)), async (change) => {
      const text =
        typeof change === 'string' ? change : good.slice(0, change[0]) + change[1] + good.slice(change[0] + 1);
      if (text !== good) assert.notEqual(await violationOf(text), 'valid');
    }),
    { numRuns: 300 },
  );
});

const problems: readonly (readonly [what: string, body: string, expected: RegExp])[] = [
  ['a page', '<html>', /is not valid JSON/],
  ['another document', '{"issuer":"x"}', /no list "keys"/],
  ['an empty set', '{"keys":[]}', /no key that can check/],
  ['keys for encryption', JSON.stringify({ keys: [{ ...key.jwk, use: 'enc' }] }), /\(it lists 1\)/],
  ['shared secrets', '{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}', /no key/],
  ['short RSA keys', '{"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB"}]}', /no key/],
  ['what is no key', '{"keys":[1,"x",null]}', /no key/],
];

for (const [what, body, expected] of problems) {
  test(`keys: ${what} instead`, () => {
    const read = readKeySet(Buffer.from(body));
    assert.match('problem' in read ? read.problem : 'taken', expected);
  });
}

test('an unsupported key does not invalidate the others', async () => {
  const odd = { kty: 'EC', crv: 'P-999', kid: 'odd', x: 'AA', y: 'AA' };
  const read = readKeySet(Buffer.from(JSON.stringify({ keys: [odd, key.jwk, { kty: 'AKP' }] })));
  assert.ok('keys' in read);
  assert.equal(await violationOf(await signed(key), read.keys.keyFor), 'valid');
  assert.equal(await violationOf(await signed(key, { header: { kid: 'odd' } }), read.keys.keyFor), 'key-unknown');
});
