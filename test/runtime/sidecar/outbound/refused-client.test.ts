/** Tests how long the health report shows that the identity provider rejected the agent's own credentials. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { TokenSpec } from '../../../../runtime/oauth/token-request.ts';
import type { TokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import { watchClient } from '../../../../runtime/sidecar/outbound/refused-client.ts';
import { fakeClock } from '../../../support/fake-clock.ts';

test('the problem lasts until a token is issued or the secret is replaced; a refused caller does not count', async () => {
  const refusal = { kind: 'misconfigured', code: 'invalid_client', description: 'why', about: 'credentials' } as const;
  let next: TokenOutcome = refusal;
  let secret = 'wrong';
  const { fetchToken, problem } = watchClient(
    () => Promise.resolve(next),
    () => secret,
  );
  const problemAfter = async (outcome: TokenOutcome) => {
    next = outcome;
    assert.equal(await fetchToken({} as TokenSpec), outcome);
    return problem();
  };
  assert.equal(await problemAfter({ kind: 'refused', status: 401, code: 'invalid_token' }), undefined);
  assert.equal(await problemAfter(refusal), refusal.description);
  assert.equal(await problemAfter({ kind: 'token', token: 't', lifeSeconds: 60 }), undefined);
  await problemAfter(refusal);
  secret = 'corrected';
  assert.equal(problem(), undefined);
});

test('background retries clear the problem once the credentials are accepted, and send no token of a caller', async () => {
  const clock = fakeClock();
  const refusal = { kind: 'misconfigured', code: 'invalid_client', description: 'why', about: 'credentials' } as const;
  let next: TokenOutcome = refusal;
  const asked: TokenSpec[] = [];
  const ask = (spec: TokenSpec) => {
    asked.push(spec);
    return Promise.resolve(next);
  };
  const { fetchToken, problem, stop } = watchClient(ask, () => 'secret', clock);
  const call = { audience: 'tool', scopes: ['a'], tokenUrl: '', subject: { token: 'of a user', expiresAtMs: 0 } };
  await Promise.all([fetchToken(call), fetchToken(call)]);
  await clock.advance(600_000);
  assert.ok(asked.length > 20 && asked.length < 40, `${asked.length} requests in ten minutes`);
  assert.ok(asked.slice(2).every(({ subject }) => subject === undefined));

  next = { kind: 'unavailable', description: 'down', retryAfterSeconds: undefined };
  await clock.advance(60_000);
  assert.equal(problem(), 'why');
  next = { kind: 'misconfigured', code: 'unauthorized_client', description: 'no service account' };
  await clock.advance(30_000);
  assert.deepEqual([problem(), clock.timers], [undefined, 0]);

  next = refusal;
  await fetchToken(call);
  assert.equal(clock.timers, 1);
  stop();
  assert.equal(clock.timers, 0);
});
