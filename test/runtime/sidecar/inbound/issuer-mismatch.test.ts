/** Tests which refused tokens make the sidecar report that the configured issuer is wrong. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createLocalJWKSet } from 'jose';
import { createIssuerMismatch } from '../../../../runtime/sidecar/inbound/issuer-mismatch.ts';
import { createIssuer } from '../../../support/issuer.ts';

const [outside, inside] = ['https://login.example/realms/agents', 'http://keycloak.svc/realms/agents'];

test('only an otherwise valid token counts, and only until a token has been accepted', async () => {
  const [provider, stranger] = await Promise.all([createIssuer(outside), createIssuer(outside)]);
  const keyFor = createLocalJWKSet({ keys: [...provider.jwks.keys] });
  const { verify, problem } = createIssuerMismatch();
  const verdict = async (token: Promise<string>, issuer = inside) =>
    verify(await token, keyFor, { issuer, audiences: ['weather'], skewSeconds: 30 }, new Date());
  const refused = { kind: 'invalid', violation: 'issuer' };

  assert.deepEqual(await verdict(stranger.tokenFor('weather')), refused);
  assert.deepEqual(await verdict(provider.tokenFor('another')), refused);
  assert.equal(problem(), undefined);

  assert.deepEqual(await verdict(provider.tokenFor('weather')), refused);
  assert.equal(
    problem(),
    `no token has passed yet: callers' tokens name the issuer ${outside}, and ${inside} is expected`,
  );

  assert.equal((await verdict(provider.tokenFor('weather'), outside)).kind, 'valid');
  assert.equal(problem(), undefined);
});
