/** Tests which outbound calls use mutual TLS, by host and mode, and that they never fall back to plain HTTP. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { OutboundMtls } from '../../../../runtime/sidecar/outbound/decide.ts';
import { createOutbound } from '../../../../runtime/sidecar/outbound/decide.ts';
import { providerRoutes } from '../../../../runtime/sidecar/outbound/routes.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal } from '../../process/fixtures.ts';
import type { HeadSpec } from '../inbound/fixtures.ts';
import { call, callersToken, issuer, now, routesOf, withoutFacts } from './fixtures.ts';

const routes = routesOf(
  { host: 'tool-x', audience: 'tool-x' },
  { host: 'tool-tls', audience: 'tool-tls', noToken: 'allow', mtls: 'required' },
  { host: 'old-tool', action: 'passthrough', mtls: 'none' },
  { host: 'api.example', action: 'passthrough', mtls: 'required' },
  { host: '**.evil', action: 'deny' },
);

async function decision(mtls: OutboundMtls, spec: HeadSpec) {
  const decide = createOutbound({
    issuer,
    routes: [...routes, ...providerRoutes(['http://keycloak.idp.svc:8080/'])],
    fallback: undefined,
    tokenFor: async ({ audience }) => ({ kind: 'token', token: `for-${audience}`, lifeSeconds: 60 }),
    checkAddress: async () => ({ kind: 'elsewhere', address: '10.1.0.4' }),
    mtls,
    clock: fakeClock(now),
  });
  return withoutFacts(await decide(call(spec), noSignal));
}

async function way(mode: OutboundMtls['mode'], host: string, why?: string): Promise<string> {
  const decided = await decision({ mode, unavailable: () => why }, { authority: `${host}:8080` });
  if (decided.kind === 'refuse') return `${decided.status} ${decided.reason}: ${decided.description}`;
  return decided.isMtls === true ? 'mtls' : 'plain';
}

const noIdentity =
  '503 mtls-unavailable: this host requires mutual TLS, which this pod cannot use: no SPIFFE identity yet';

/** How a call without a token leaves in `permissive` and in `strict` mode. */
const ways: readonly (readonly [host: string, permissive: string, strict: string])[] = [
  ['other.team1.svc', 'plain', 'mtls'],
  ['other.team1.svc.cluster.local', 'plain', 'mtls'],
  ['other', 'plain', 'mtls'],
  ['other.team1', 'plain', 'plain'],
  ['example.com', 'plain', 'plain'],
  ['10.1.0.9', 'plain', 'plain'],
  ['tool-tls', 'mtls', 'mtls'],
  ['api.example', 'mtls', 'mtls'],
  ['old-tool', 'plain', 'plain'],
  ['tool-x', '401 no-token', '401 no-token'],
  ['a.evil', '403 denied', '403 denied'],
  ['keycloak.idp.svc', 'plain', 'plain'],
];
for (const [host, permissive, strict] of ways) {
  test(`${host}: ${permissive} in permissive mode, ${strict} in strict mode, and no plain fallback without an identity`, async () => {
    for (const [mode, expected] of [
      ['permissive', permissive],
      ['strict', strict],
    ] as const) {
      assert.ok((await way(mode, host)).startsWith(expected));
      const without = await way(mode, host, 'no SPIFFE identity yet');
      assert.ok(without.startsWith(expected === 'mtls' ? noIdentity : expected), without);
    }
  });
}

test('an exchanged token is also sent by mutual TLS, to the host that it was issued for', async () => {
  const mtls = { mode: 'strict', unavailable: () => undefined } as const;
  assert.deepEqual(await decision(mtls, { headers: { authorization: `Bearer ${callersToken}` } }), {
    kind: 'pass',
    reason: 'exchange',
    set: { authorization: 'Bearer for-tool-x' },
    destination: { address: '10.1.0.4', port: 8080 },
    isMtls: true,
  });
});
