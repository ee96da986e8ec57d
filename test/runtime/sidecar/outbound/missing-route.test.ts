/** Tests the error that an agent gets when it calls a Service that has no route. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { compiledDefaults } from '../../../../runtime/config/schema/platform.ts';
import { createOutbound } from '../../../../runtime/sidecar/outbound/decide.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal } from '../../process/fixtures.ts';
import { issuer, now } from '../inbound/fixtures.ts';
import { call, callersToken, placesIn, routesOf } from './fixtures.ts';

test('if the default audience gets no token, the refusal is about the missing route', async () => {
  const said = async (audience: string, about: 'audience' | 'credentials', authority = 'other:8080') => {
    const outcome = { kind: 'misconfigured', code: '', description: 'as the provider says', about } as const;
    const fallback = { audience, scopes: [], tokenUrl: '' };
    const decision = await createOutbound({
      issuer,
      routes: routesOf({ host: 'tool-x', audience: 'tool-x' }),
      fallback,
      tokenFor: () => outcome,
      checkAddress: placesIn({}, []),
      mtls: { mode: 'disabled', unavailable: () => undefined },
      clock: fakeClock(now),
    })(call({ headers: { authorization: `Bearer ${callersToken}` }, authority }), noSignal);
    return decision.kind === 'refuse' ? `${decision.status} ${decision.reason}: ${decision.description}` : '';
  };
  const unwritten = compiledDefaults.tokenExchange.audience;
  assert.equal(
    await said(unwritten, 'audience'),
    '403 no-route: this agent has no route for other: add one to tokenExchange.routes',
  );
  assert.match(await said('chosen', 'audience'), /^503 misconfigured: this agent has no route for other, .*"chosen"/);
  assert.equal(await said(unwritten, 'credentials'), '503 misconfigured: as the provider says');
  assert.equal(await said(unwritten, 'audience', 'tool-x'), '503 misconfigured: as the provider says');
});
