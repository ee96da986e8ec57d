/** Tests how the outbound rules find the caller's token in the `Authorization` header. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { TokenSpec } from '../../../../runtime/oauth/token-request.ts';
import { createOutbound } from '../../../../runtime/sidecar/outbound/decide.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal } from '../../process/fixtures.ts';
import { call, callersToken, granted, issuer, now, nowSeconds, placesIn, tokenWith } from './fixtures.ts';

function bed() {
  const subjects: TokenSpec['subject'][] = [];
  const decide = createOutbound({
    issuer,
    routes: [],
    fallback: { audience: 'downstream', scopes: [], tokenUrl: '' },
    tokenFor: ({ subject }) => {
      subjects.push(subject);
      return granted('exchanged');
    },
    checkAddress: placesIn({ 'tool-x': ['10.1.0.5'] }),
    mtls: { mode: 'disabled', unavailable: () => undefined },
    clock: fakeClock(now),
  });
  return { subjects, ask: (authorization: string) => decide(call({ headers: { authorization } }), noSignal) };
}

for (const [what, authorization, reason] of [
  ['two headers as Envoy joins them', `Bearer ${callersToken},Bearer ${callersToken}`, 'several-authorizations'],
  ["a caller's token joined to a password", `Basic YTpi,Bearer ${callersToken}`, 'several-authorizations'],
  ["a caller's token joined to a bare key", `Bearer ${callersToken},sk-1`, 'several-authorizations'],
  ["a caller's token among parameters", `Custom realm="a, b c", token="${callersToken}", x = 1`, 'default'],
  ["two credentials of the agent's own", 'Basic YTpi, Bearer a.b.c', 'no-route'],
] as const) {
  test(`${what}: ${reason}`, async () => {
    assert.equal((await bed().ask(authorization)).reason, reason);
  });
}

test('a header seen before gives the same token, and no promise once token and address are known', async () => {
  const { ask, subjects } = bed();
  const other = tokenWith({ sub: 'user-2', exp: nowSeconds + 7 });
  const values = [`Bearer ${callersToken}`, `Custom key=a.b.c, token="${other}"`];
  for (const value of values) await ask(value);
  for (const value of values) assert.ok(!(ask(value) instanceof Promise));
  const expected = [
    { token: callersToken, expiresAtMs: (nowSeconds + 300) * 1000 },
    { token: other, expiresAtMs: (nowSeconds + 7) * 1000 },
  ];
  assert.deepEqual(subjects, [...expected, ...expected]);
});
