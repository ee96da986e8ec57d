/** Wires up the inbound and outbound rules with their keys, credentials and caches. */

import { createIdpClient } from '../oauth/fetch.ts';
import type { Clock } from '../process/clock.ts';
import type { Health } from '../process/health.ts';
import type { Metrics } from '../process/metrics.ts';
import type { Log } from '../process/types.ts';
import type { Decide, Direction } from './decision.ts';
import { createBypass } from './inbound/bypass.ts';
import { type ClientId, createInbound } from './inbound/decide.ts';
import { createIssuerMismatch } from './inbound/issuer-mismatch.ts';
import { createKeeper } from './inbound/keeper.ts';
import { createVerified } from './inbound/verified-tokens.ts';
import { createAddresses } from './outbound/addresses.ts';
import { createTokenCache } from './outbound/cache.ts';
import { type Assertion, type Credentials, createOwnAuth, makerOf, noCredentials } from './outbound/credentials.ts';
import { createOutbound } from './outbound/decide.ts';
import { createExplicit, ownFamilyFirst } from './outbound/explicit.ts';
import { createTokenFetcher } from './outbound/fetch.ts';
import { type LiveCredentials, openCredentials, serviceAccountToken } from './outbound/files.ts';
import { openFinder } from './outbound/find.ts';
import { watchClient } from './outbound/refused-client.ts';
import { providerRoutes } from './outbound/routes.ts';
import type { ProxySettings } from './settings.ts';
import { type Identity, readyLine } from './spiffe/identity.ts';

export interface TrafficParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly health: Health;
  /** Undefined: the pod has no SPIFFE identity. */
  readonly identity: Identity | undefined;
}

export interface Traffic {
  readonly rules: Readonly<Record<Direction, Decide>>;
  close(): Promise<void>;
}

/** Waits for neither the issuer's keys nor the credentials; health reports missing ones as degraded. */
export async function openTraffic(settings: ProxySettings, parts: TrafficParts): Promise<Traffic> {
  const { clock, log, metrics, health, identity } = parts;
  const resolve = await openFinder();
  const clientOptions = { resolve, authorities: settings.idpAuthorities };
  // Two, so that exchanges cannot crowd out the keys.
  const [keyClient, client] = [createIdpClient(clientOptions), createIdpClient(clientOptions)];
  const keeper = createKeeper({ url: settings.jwksUrl, client: keyClient, clock, log, metrics });
  const { credentialsDir: directory } = settings;
  const maker = makerOf(settings.pod.namespace, settings.credentialsSecret);
  const credentials = directory === undefined ? undefined : await openCredentials({ directory, maker, log });
  const clientId = () => clientIdOf(settings, credentials, identity);
  const auth = createOwnAuth({
    method: settings.clientAuth,
    credentials: () => credentials?.current ?? noCredentials,
    assertion:
      settings.clientAuth === 'jwt-bearer' ? serviceAccountToken(settings.idpTokenFile) : assertionOf(identity),
    issuer: settings.issuer,
  });
  const fetcher = createTokenFetcher({ client, clock, log, metrics, auth, tokenUrl: settings.tokenUrl });
  const { fetchToken, problem: refusal } = watchClient(fetcher, () => credentials?.current);
  const name = (): string => {
    const own = clientId();
    return own.kind === 'known' ? own.id : '';
  };
  const mismatch = createIssuerMismatch();
  const removals = [
    health.degraded('issuer', mismatch.problem),
    health.degraded('issuer-keys', () => keeper.outage() ?? keeper.degraded()),
    health.degraded('oauth-client', () => missing(settings, credentials?.current)),
    health.degraded('client-authentication', refusal),
  ];
  const { explicit, ports } = settings;
  const { addresses: own } = settings.pod;
  const routes = [...settings.routes, ...providerRoutes([settings.issuer, settings.tokenUrl, settings.jwksUrl])];
  const placeOf = createAddresses({ resolve: explicit === undefined ? resolve : ownFamilyFirst(resolve, own), clock });
  const outbound = createOutbound({
    issuer: settings.issuer,
    routes,
    fallback: settings.fallback,
    tokenFor: createTokenCache({ fetchToken, clientId: name, clock, metrics }),
    placeOf,
    own,
    mtls: { mode: settings.mtls, unavailable: () => unavailable(settings, identity) },
    clock,
  });
  keeper.start();
  return {
    rules: {
      inbound: createInbound({
        issuer: settings.issuer,
        audiences: settings.audiences,
        clientId,
        bypass: createBypass(settings.bypassPaths, settings.probes, settings.cardPath),
        allowsPreflights: settings.allowsPreflights,
        keeper,
        verified: createVerified(),
        verify: mismatch.verify,
        clock,
        metrics,
        skewSeconds: settings.skewSeconds,
        isMtlsRequired: settings.mtls === 'strict',
      }),
      outbound:
        explicit === undefined ? outbound : createExplicit({ outbound, routes, placeOf, own, port: ports.outbound }),
    },
    close: async () => {
      for (const remove of removals) remove();
      keeper.stop();
      credentials?.stop();
      await Promise.all([keyClient.close(), client.close()]);
    },
  };
}

/** `CLIENT_ID`, else the id from the credentials file or, with `jwt-spiffe`, the SPIFFE ID. */
function clientIdOf(
  { clientAuth, clientId, pod, credentialsSecret }: ProxySettings,
  credentials: LiveCredentials | undefined,
  identity: Identity | undefined,
): ClientId {
  if (clientId !== undefined) return { kind: 'known', id: clientId };
  if (credentials?.current.kind === 'held') return { kind: 'known', id: credentials.current.id };
  if (clientAuth === 'jwt-spiffe') {
    const state = identity?.state;
    if (state?.kind === 'held') return { kind: 'known', id: state.svid.spiffeId };
    return {
      kind: 'pending',
      awaited: 'it is the SPIFFE identity of the pod, whose readyz?verbose says why there is none',
    };
  }
  return credentials === undefined
    ? { kind: 'none' }
    : { kind: 'pending', awaited: makerOf(pod.namespace, credentialsSecret) };
}

function unavailable({ mtls }: ProxySettings, identity: Identity | undefined): string | undefined {
  if (mtls === 'disabled') return 'mutual TLS is off here (MTLS_MODE), or SPIFFE is';
  return identity === undefined ? 'it has no SPIFFE identity' : readyLine(identity.state);
}

function assertionOf(identity: Identity | undefined): Assertion {
  return (audience) =>
    identity === undefined
      ? Promise.resolve({ unavailable: 'this pod has no SPIFFE identity: SPIFFE_ENDPOINT_SOCKET is not set' })
      : identity.jwt(audience);
}

/** A client that proves itself with its SPIFFE identity needs no files. */
function missing({ clientAuth, clientId }: ProxySettings, credentials: Credentials | undefined): string | undefined {
  if (credentials?.kind !== 'missing' || clientId !== undefined) return undefined;
  return clientAuth === 'jwt-spiffe' && credentials.isAbsent === true ? undefined : credentials.why;
}
