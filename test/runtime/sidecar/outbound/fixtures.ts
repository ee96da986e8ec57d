/**
 * Builds callers' tokens and outbound requests for tests. The outbound rules do not check signatures, so the tokens
 * need none.
 */

import type { TokenSpec } from '../../../../runtime/oauth/token-request.ts';
import type { TokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import type { Decision, RequestHead } from '../../../../runtime/sidecar/decision.ts';
import { createAddressCheck } from '../../../../runtime/sidecar/outbound/addresses.ts';
import { type Route, readRoutes } from '../../../../runtime/sidecar/outbound/routes.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { type HeadSpec, head, issuer, now, nowSeconds } from '../inbound/fixtures.ts';

export { issuer, now, nowSeconds };

const part = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** Builds a token with these claims and no valid signature. */
export function tokenWith(claims: Readonly<Record<string, unknown>> = {}): string {
  return [
    part({ alg: 'RS256' }),
    part({ iss: issuer, sub: 'user-1', exp: nowSeconds + 300, ...claims }),
    'c2lnbmF0dXJl',
  ].join('.');
}

export const callersToken = tokenWith();

/** Builds an outbound GET to `tool-x:8080`, with overrides. */
export function call(spec: HeadSpec = {}): RequestHead {
  return head({
    direction: 'outbound',
    authority: 'tool-x:8080',
    destination: { address: '10.1.0.5', port: 8080 },
    ...spec,
  });
}

/** Keeps the part of a decision that Envoy acts on. The facts are tested through the audit line. */
export function withoutFacts(decision: Decision): Decision {
  const copy = { ...decision };
  delete copy.facts;
  return copy;
}

export const specFor = (audience: string, token: string | undefined = callersToken): TokenSpec => ({
  subject: token === undefined ? undefined : { token, expiresAtMs: (nowSeconds + 300) * 1000 },
  audience,
  scopes: ['tool-aud'],
  tokenUrl: '',
});

export const granted = (token: string, lifeSeconds: number | undefined = 300): TokenOutcome => ({
  kind: 'token',
  token,
  lifeSeconds,
});

export function routesOf(...rows: readonly object[]): readonly Route[] {
  const read = readRoutes(JSON.stringify(rows));
  if ('problem' in read) throw new Error(read.problem);
  return read.value;
}

/** Resolves only these hosts, and records each lookup in `lookups`. */
export function placesIn(hosts: Readonly<Record<string, readonly string[]>>, lookups: string[] = []) {
  const resolve = async (host: string) => {
    lookups.push(host);
    return hosts[host] ?? Promise.reject(new Error('ENOTFOUND'));
  };
  return createAddressCheck({ clock: fakeClock(now), resolve });
}
