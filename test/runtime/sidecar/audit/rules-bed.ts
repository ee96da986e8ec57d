/** The real rules of both directions, as `rules.ts` joins them, with an identity provider that the test scripts. */

import type { TokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import { createVerifiedTokens } from '../../../../runtime/sidecar/inbound/verified-tokens.ts';
import { createOutbound } from '../../../../runtime/sidecar/outbound/decide.ts';
import { bed } from '../inbound/bed.ts';
import { issuer } from '../inbound/fixtures.ts';
import { granted, placesIn, routesOf } from '../outbound/fixtures.ts';

export const exchangedToken = 'exchanged-SECRET';

const refusal: TokenOutcome = { kind: 'refused', status: 401, code: 'invalid_token' };

export async function rulesBed() {
  const verified = createVerifiedTokens();
  const { decide: inbound, clock } = await bed({ verified, servesMetadata: true });
  const outbound = createOutbound({
    issuer,
    routes: routesOf(
      { host: '*.tools.svc', audience: 'tool', noToken: 'client-credentials' },
      { host: 'picky', audience: 'picky' },
      { host: 'legacy', action: 'passthrough' },
      { host: '**.evil', action: 'deny' },
    ),
    fallback: undefined,
    tokenFor: ({ audience }) => Promise.resolve(audience === 'picky' ? refusal : granted(exchangedToken)),
    bearerOf: verified.bearerOf,
    checkAddress: placesIn({ 'maps.tools.svc': ['10.1.0.5'], legacy: ['10.1.0.5'] }),
    mtls: { mode: 'disabled', unavailable: () => undefined },
    clock,
  });
  return { inbound, outbound };
}
