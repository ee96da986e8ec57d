/** A real Keycloak with a realm of agents and tools, and the sidecar's rules as its program puts them together. */

import type { TestContext } from 'node:test';
import { decodeJwt } from 'jose';
import { defaultBypassPaths } from '../../runtime/config/schema/bypass-paths.ts';
import { createIdpClient, type IdpClient } from '../../runtime/oauth/fetch.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { createLog } from '../../runtime/process/log.ts';
import { createMetrics } from '../../runtime/process/metrics.ts';
import type { Decision, RequestHead } from '../../runtime/sidecar/decision.ts';
import { createBypass } from '../../runtime/sidecar/inbound/bypass.ts';
import { createInbound, type InboundOptions } from '../../runtime/sidecar/inbound/decide.ts';
import { createJwksCache, type JwksCacheOptions } from '../../runtime/sidecar/inbound/jwks-cache.ts';
import { createVerifiedTokens } from '../../runtime/sidecar/inbound/verified-tokens.ts';
import { createAddressCheck } from '../../runtime/sidecar/outbound/addresses.ts';
import { createTokenCache } from '../../runtime/sidecar/outbound/cache.ts';
import { createOutbound } from '../../runtime/sidecar/outbound/decide.ts';
import { createTokenFetcher, type TokenFetcherOptions } from '../../runtime/sidecar/outbound/fetch.ts';
import { readRoutes } from '../../runtime/sidecar/outbound/routes.ts';
import type { ClientCredentials } from '../lab/keycloak/admin.ts';
import type { Keycloak } from '../lab/keycloak/keycloak.ts';
import { waitTimeoutMs } from '../support/engine-bed.ts';
import { fakeClock } from '../support/fake-clock.ts';

export interface Realm {
  readonly name: string;
  readonly issuer: string;
  readonly tokenUrl: string;
  readonly jwksUrl: string;
  /** Its tokens are for `agent-a`. */
  readonly caller: ClientCredentials;
  /** May exchange, and ask for the scope `tool-aud`, which puts `tool-x` into the audience. */
  readonly agent: ClientCredentials;
  /** Its tokens are for nobody. */
  readonly stranger: ClientCredentials;
}

let realms = 0;

/** A realm of a test's own. */
export async function makeRealm({ admin }: Keycloak): Promise<Realm> {
  const name = `lab-${(realms += 1)}`;
  const issuer = await admin.createRealm(name);
  await admin.createAudienceScope(name, 'agent-aud', 'agent-a');
  await admin.createAudienceScope(name, 'tool-aud', 'tool-x');
  await admin.createClient(name, { id: 'tool-x' });
  await admin.createClient(name, { id: 'tool-y' });
  const agent = await admin.createClient(name, { id: 'agent-a', mayExchange: true, optionalScopes: ['tool-aud'] });
  const caller = await admin.createClient(name, { id: 'caller', defaultScopes: ['agent-aud'] });
  const stranger = await admin.createClient(name, { id: 'stranger' });
  const endpoint = `${issuer}/protocol/openid-connect`;
  return { name, issuer, tokenUrl: `${endpoint}/token`, jwksUrl: `${endpoint}/certs`, caller, agent, stranger };
}

const noSignal = new AbortController().signal;

/** The real client with the test's timeout in place of the sidecar's, so that a slow machine is no outage. */
export function patientClient(t: TestContext, options: Parameters<typeof createIdpClient>[0] = {}) {
  const real = createIdpClient(options);
  t.after(() => real.close());
  /** `requestedMs`: the sidecar's own timeout of each request so far. */
  const timeouts = { appliedMs: waitTimeoutMs, requestedMs: [] as number[] };
  const ask: IdpClient['ask'] = (request) => {
    timeouts.requestedMs.push(request.timeoutMs);
    return real.ask({ ...request, timeoutMs: timeouts.appliedMs });
  };
  return { ...real, ask, timeouts };
}

function parts(t: TestContext) {
  const metrics = createMetrics({ process: false });
  return { client: patientClient(t), metrics, log: createLog({ level: 'silent', name: 'test' }) };
}

export const outcomeOf = (decision: Decision): string =>
  decision.kind === 'pass' ? decision.reason : `${decision.status} ${decision.error} ${decision.reason}`;

type Headers = Readonly<Record<string, string>>;

/** A request without a body. */
export function head(direction: RequestHead['direction'], authority: string, headers: Headers): RequestHead {
  return {
    direction,
    method: 'GET',
    path: '/',
    authority,
    destination: { address: '10.0.0.7', port: 8000 },
    isTls: false,
    hasBody: false,
    values: (name) => [headers[name] ?? []].flat(),
  };
}

export const bearer = (token: string): Headers => ({ authorization: `Bearer ${token}` });

/** The inbound rules of `agent-a`; `ask` says in a line what becomes of a request with this token. */
export function inbound(
  t: TestContext,
  { issuer, jwksUrl }: Realm,
  wish: Partial<JwksCacheOptions & InboundOptions> = {},
) {
  // Keys age, and are fetched again, only when the test advances this.
  const time = fakeClock();
  const base = { ...parts(t), clock: { ...time, now: () => new Date() } };
  const jwksCache = createJwksCache({ ...base, url: jwksUrl, ...wish });
  jwksCache.start();
  t.after(() => jwksCache.stop());
  const decide = createInbound({
    ...base,
    issuer,
    audiences: [],
    clientId: () => ({ kind: 'known', id: 'agent-a' }),
    bypass: createBypass(defaultBypassPaths, []),
    jwksCache,
    verified: createVerifiedTokens(),
    isMtlsRequired: false,
    ...wish,
  });
  const ask = async (token: string) => outcomeOf(await decide(head('inbound', 'agent-a', bearer(token)), noSignal));
  return { decide, ask, jwksCache, time, timeouts: base.client.timeouts };
}

/** The outbound rules of `agent-a`, with one route, whose host is anywhere. */
export function outbound(
  t: TestContext,
  realm: Realm,
  wish: { readonly route: object } & Partial<TokenFetcherOptions>,
) {
  // Tokens age, and an open circuit closes, only when the test advances this.
  const time = fakeClock();
  const base = { ...parts(t), clock: { ...systemClock, monotonicMs: () => time.monotonicMs() } };
  const read = readRoutes(JSON.stringify([{ host: 'tool', ...wish.route }]));
  if ('problem' in read) throw new Error(read.problem);
  const fetchToken = createTokenFetcher({
    ...base,
    tokenUrl: realm.tokenUrl,
    auth: () => ({ method: 'client_secret_basic', ...realm.agent }),
    ...wish,
  });
  const decide = createOutbound({
    issuer: realm.issuer,
    routes: read.value,
    fallback: undefined,
    tokenFor: createTokenCache({ ...base, fetchToken, clientId: () => realm.agent.id }),
    checkAddress: createAddressCheck({ clock: systemClock, resolve: async () => ['10.0.0.7'] }),
    mtls: { mode: 'disabled', unavailable: () => undefined },
    clock: systemClock,
  });
  const decision = async (headers: Headers) => decide(head('outbound', 'tool', headers), noSignal);
  const ask = async (token: string) => outcomeOf(await decision(bearer(token)));
  return { decision, ask, time, timeouts: base.client.timeouts, metrics: base.metrics };
}

/** Claims of the token that a decision sends on. */
export function sentClaims(decision: Decision): Readonly<Record<string, unknown>> {
  const sent = decision.kind === 'pass' ? decision.set?.['authorization'] : undefined;
  if (sent === undefined) throw new Error(`no token is sent: ${outcomeOf(decision)}`);
  return decodeJwt(sent.replace('Bearer ', ''));
}
