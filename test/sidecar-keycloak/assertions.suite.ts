/** Client assertions against a real Keycloak, with SPIRE's JWT-SVIDs, and with tokens that the test signs so that they can be of any age. */

import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import test, { type TestContext } from 'node:test';
import { decodeJwt, exportJWK, SignJWT } from 'jose';
import { systemClock } from '../../runtime/process/clock.ts';
import { createHealth } from '../../runtime/process/health.ts';
import { proxySettings } from '../../runtime/sidecar/settings.ts';
import type { Identity } from '../../runtime/sidecar/spiffe/identity.ts';
import { openTraffic } from '../../runtime/sidecar/traffic.ts';
import { startSpire } from '../lab/spire/spire.ts';
import { listening, telemetry, tempDir } from '../runtime/process/fixtures.ts';
import { eventually, waitTimeoutMs } from '../support/engine-bed.ts';
import { bearer, head, outcomeOf, sentClaims } from './bed.ts';
import { keycloak, realm } from './server.ts';

const { admin } = keycloak;
const spiffeId = 'spiffe://signed.example/weather';
const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const providers = `/realms/${realm.name}/identity-provider/instances`;

/** Makes JWT-SVIDs that last an hour and are `seconds` old. */
const aged =
  (seconds: number): Identity['jwt'] =>
  async (...aud) => {
    const iat = Math.floor(Date.now() / 1000) - seconds;
    const jwt = new SignJWT({ sub: spiffeId, aud: [...aud], iat, exp: iat + 3_600 });
    const token = await jwt.setProtectedHeader({ alg: 'ES256', kid: 'k' }).sign(keys.privateKey);
    return { token, spiffeId, expires: Infinity, renewAt: Infinity };
  };

/** Adds a SPIFFE provider and a client of the same name. Returns the setter of the provider's `fedClientAssertionMaxExp`. */
async function federate(t: TestContext, alias: string, id: string, bundle: string) {
  const server = createServer((_, reply) => reply.setHeader('content-type', 'application/json').end(bundle));
  const bundleEndpoint = `http://127.0.0.1:${await listening(t, server)}/`;
  const config = { trustDomain: `spiffe://${new URL(id).host}`, bundleEndpoint };
  await admin.request('POST', providers, { alias, providerId: 'spiffe', enabled: true, config });
  await admin.createClient(realm.name, {
    id: alias,
    fields: { clientAuthenticatorType: 'federated-jwt' },
    attributes: { 'jwt.credential.issuer': alias, 'jwt.credential.sub': id },
  });
  const made = (await admin.request('GET', `${providers}/${alias}`)) as object;
  return (fedClientAssertionMaxExp: string) =>
    admin.request('PUT', `${providers}/${alias}`, { ...made, config: { ...config, fedClientAssertionMaxExp } });
}

/** The proxy's rules for a pod with these JWT-SVIDs. */
async function proxy(t: TestContext, jwt: Identity['jwt'], clientId?: string, env = {}) {
  const directory = tempDir(t);
  if (clientId !== undefined) writeFileSync(path.join(directory, 'client-id.txt'), clientId);
  const settings = proxySettings({
    POD_NAMESPACE: 'team1',
    POD_NAME: 'weather',
    HEALTH_PORT: '1',
    INBOUND_PORT: '1',
    OUTBOUND_PORT: '1',
    ADMIN_PORT: '1',
    BYPASS_PATHS: '[]',
    PLAIN_TCP: 'allow',
    ISSUER: realm.issuer,
    ROUTES: '[{ "host": "10.0.0.7", "scopes": ["profile"], "noToken": "client-credentials" }]',
    CLIENT_AUTH: 'spiffe',
    SPIFFE_ENDPOINT_SOCKET: `unix://${directory}/unused.sock`,
    CREDENTIALS_DIR: directory,
    ...env,
  });
  const identity: Identity = {
    state: { kind: 'none', since: new Date(), reason: 'it has only JWT-SVIDs' },
    subscribe: () => () => undefined,
    jwt,
  };
  const health = createHealth();
  t.after(() => health.stop());
  const traffic = await openTraffic(settings, { ...telemetry(), clock: systemClock, health, identity });
  t.after(() => traffic.close());
  return {
    decided: async (direction: 'inbound' | 'outbound', headers = {}) =>
      traffic.rules[direction](head(direction, '10.0.0.7', headers), AbortSignal.timeout(waitTimeoutMs)),
    degraded: () => health.readyz().degraded.map(({ name, reason }) => `${name}: ${reason}`),
  };
}

test('a client with a SPIFFE identity needs no Secret, may have another name, and is told when its JWT-SVID is too old', async (t) => {
  const bundle = JSON.stringify({ keys: [{ ...(await exportJWK(keys.publicKey)), kid: 'k', use: 'jwt-svid' }] });
  const setMostAge = await federate(t, 'weather', spiffeId, bundle);
  await admin.createAudienceScope(realm.name, 'weather-aud', 'weather');
  const caller = await admin.createClient(realm.name, { id: 'weather-caller', defaultScopes: ['weather-aud'] });
  const token = await admin.token(realm.name, caller);

  // These have the sidecar's own timeouts, which a busy Keycloak may exceed.
  const [bare, named, old] = [await proxy(t, aged(0)), await proxy(t, aged(0), 'weather'), await proxy(t, aged(600))];
  await eventually(async () => {
    assert.equal(sentClaims(await bare.decided('outbound'))['azp'], 'weather');
    assert.deepEqual(bare.degraded(), []);
    assert.equal(outcomeOf(await named.decided('inbound', bearer(token))), 'token');
    assert.equal(outcomeOf(await old.decided('outbound')), '503 not_configured misconfigured');
    assert.match(old.degraded().join(), /^client-authentication: .*issued too long ago.*fedClientAssertionMaxExp/);
  });
  const registered = await proxy(t, aged(0), 'left-over', { CLIENT_ID: 'weather' });
  await eventually(async () => assert.equal(outcomeOf(await registered.decided('inbound', bearer(token))), 'token'));
  assert.match((await proxy(t, aged(0), '\n')).degraded().join(), /oauth-client: .*client-id\.txt is empty/);

  await setMostAge('3600');
  const allowed = await proxy(t, aged(600));
  await eventually(async () => assert.equal(outcomeOf(await allowed.decided('outbound')), 'client-credentials'));
});

test('SPIRE’s JWT-SVID of an hour is accepted by its age, up to fedClientAssertionMaxExp', async (t) => {
  const spire = await startSpire({ trustDomain: 'hour.example' });
  t.after(() => spire.stop());
  const id = 'spiffe://hour.example/ns/team1/sa/weather';
  const setMostAge = await federate(t, 'hour', id, await spire.bundleSpiffeJson());
  const token = await spire.mintJwtSvid(id, realm.issuer, '1h');
  const { iat = 0, exp } = decodeJwt(token);
  assert.equal(exp, iat + 3_600);
  const svid = () => Promise.resolve({ token, spiffeId: id, expires: Infinity, renewAt: Infinity });
  // A new proxy each time, since a proxy keeps the token that it got.
  const outcome = async () => outcomeOf(await (await proxy(t, svid)).decided('outbound'));
  const until = (expected: string) => eventually(async () => assert.equal(await outcome(), expected));

  await until('client-credentials');
  await setMostAge('1');
  await until('503 not_configured misconfigured');
  await setMostAge('3600');
  await until('client-credentials');
});

test('a client with a ServiceAccount token exchanges with the one that is in the file now', async (t) => {
  const published = { keys: [{ ...(await exportJWK(keys.publicKey)), kid: 'k', use: 'sig', alg: 'ES256' }] };
  const server = createServer(({ url, headers }, reply) => {
    const discovery = { issuer: `http://${headers.host}`, jwks_uri: `http://${headers.host}/keys` };
    reply.setHeader('content-type', 'application/json').end(JSON.stringify(url === '/keys' ? published : discovery));
  });
  const iss = `http://127.0.0.1:${await listening(t, server)}`;
  const provider = { alias: 'kubernetes', providerId: 'kubernetes', config: { issuer: iss } };
  await admin.request('POST', providers, provider);
  const sub = 'system:serviceaccount:team1:weather';
  await admin.createClient(realm.name, {
    id: sub,
    mayExchange: true,
    fields: { clientAuthenticatorType: 'federated-jwt' },
    attributes: { 'jwt.credential.issuer': 'kubernetes', 'jwt.credential.sub': sub },
  });
  await admin.createAudienceScope(realm.name, 'account-aud', sub);
  const caller = await admin.createClient(realm.name, { id: 'account-caller', defaultScopes: ['account-aud'] });
  const file = path.join(tempDir(t), 'token');
  const project = async (aud: string) => {
    const jwt = new SignJWT({ iss, sub, aud: [aud] }).setIssuedAt().setExpirationTime('10m');
    writeFileSync(file, await jwt.setProtectedHeader({ alg: 'ES256', kid: 'k' }).sign(keys.privateKey));
  };
  const env = { CLIENT_AUTH: 'service-account', CLIENT_ID: sub, IDP_TOKEN_FILE: file, CREDENTIALS_DIR: '' };
  const { decided, degraded } = await proxy(t, aged(0), undefined, env);
  const call = async (direction: 'inbound' | 'outbound') =>
    decided(direction, bearer(await admin.token(realm.name, caller)));

  assert.match(JSON.stringify(await call('outbound')), /token is empty or cannot be read/);
  await project('https://another.example');
  await eventually(async () => {
    await call('outbound');
    assert.match(degraded().join(), /^client-authentication: .*identity\.issuer/);
  });
  await project(realm.issuer);
  await eventually(async () => {
    assert.equal(sentClaims(await call('outbound'))['azp'], sub);
    assert.equal(outcomeOf(await call('inbound')), 'token');
    assert.deepEqual(degraded(), []);
  });
});
