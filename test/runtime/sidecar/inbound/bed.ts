/** Sets up the inbound rules for tests, with an issuer that has one key. */

import { defaultBypassPaths } from '../../../../runtime/config/schema/bypass-paths.ts';
import { createBypass } from '../../../../runtime/sidecar/inbound/bypass.ts';
import { createInbound, type InboundOptions } from '../../../../runtime/sidecar/inbound/decide.ts';
import { createJwksCache } from '../../../../runtime/sidecar/inbound/jwks-cache.ts';
import { createVerifiedTokens } from '../../../../runtime/sidecar/inbound/verified-tokens.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal, telemetry } from '../../process/fixtures.ts';
import { answer, type Reply, scriptedIdp } from '../idp/scripted-idp.ts';
import { type HeadSpec, head, issuer, jwksOf, now, testKey } from './fixtures.ts';

export const key = await testKey('k1');

export async function bed(options: Partial<InboundOptions> = {}, reply: Reply = answer(jwksOf(key))) {
  const client = scriptedIdp(reply);
  const clock = fakeClock(now);
  const { log, metrics } = telemetry();
  const jwksCache = createJwksCache({ url: 'https://idp.example/certs', client, clock, metrics, log });
  jwksCache.start();
  await clock.advance(0);
  const decide = createInbound({
    issuer,
    audiences: ['agent-a'],
    clientId: () => ({ kind: 'none' }),
    bypass: createBypass(defaultBypassPaths, []),
    jwksCache,
    verified: createVerifiedTokens(),
    clock,
    metrics,
    isMtlsRequired: false,
    ...options,
  });
  const ask = async (spec: HeadSpec) => {
    const decision = await decide(head(spec), noSignal);
    return decision.kind === 'pass' ? decision.reason : `${decision.status} ${decision.error} ${decision.reason}`;
  };
  return { decide, ask, client, clock, metrics, jwksCache };
}
