/** Tests which refused token requests the health report shows, and for how long. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { TokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import { watchTargets } from '../../../../runtime/sidecar/outbound/refused-targets.ts';
import { fakeClock } from '../../../support/fake-clock.ts';

const refusal = (description: string) => ({ kind: 'misconfigured', code: 'invalid_request', description }) as const;
const token = (claims: object): TokenOutcome => ({
  kind: 'token',
  token: `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.c2ln`,
  lifeSeconds: 60,
});

function bed() {
  const clock = fakeClock();
  let next: TokenOutcome;
  const { fetchToken, problem } = watchTargets(() => Promise.resolve(next), clock);
  const after = async (audience: string, outcome: TokenOutcome) => {
    next = outcome;
    assert.equal(await fetchToken({ audience, scopes: [], tokenUrl: '', subject: undefined }), outcome);
    return problem();
  };
  return { clock, problem, after };
}

test('the oldest refusal is reported until its route gets a token, or it is not repeated for half a minute', async () => {
  const { clock, problem, after } = bed();
  assert.equal(await after('a', refusal('no a')), 'no a');
  assert.equal(await after('b', refusal('no b')), 'no a');
  assert.equal(await after('c', token({})), 'no a');
  assert.equal(await after('a', token({})), 'no b');
  await clock.advance(30_000);
  assert.equal(problem(), undefined);
});

test('a token of Keycloak without the audience counts; a refused caller or secret, and another provider’s audience, do not', async () => {
  const { after } = bed();
  assert.equal(await after('a', { kind: 'refused', status: 403, code: 'access_denied' }), undefined);
  assert.equal(await after('a', { ...refusal('wrong secret'), about: 'credentials' }), undefined);
  assert.equal(await after('api://a', token({ aud: 'its-guid' })), undefined);
  assert.match((await after('a', token({ typ: 'Bearer', aud: ['b'] }))) ?? '', /without the audience "a"/);
});
