/**
 * Builds the inbound and outbound rules for one version of the settings, together with their key cache and token cache.
 * `traffic.ts` calls it at startup and for each change of the settings.
 */

import { type HandedKeys, keySourceOf } from '../api/sidecar-stream.ts';
import { compiledDefaults } from '../config/schema/platform.ts';
import { createIdpClient } from '../oauth/fetch.ts';
import type { Clock } from '../process/clock.ts';
import type { Metrics } from '../process/metrics.ts';
import type { Log } from '../process/types.ts';
import type { Decide, Direction } from './decision.ts';
import type { ClockSkew } from './facts/clock-skew.ts';
import { createBypass } from './inbound/bypass.ts';
import { type ClientId, createInbound } from './inbound/decide.ts';
import { createIssuerMismatch, type IssuerMismatch } from './inbound/issuer-mismatch.ts';
import { createJwksCache, type JwksCache } from './inbound/jwks-cache.ts';
import { createVerifiedTokens } from './inbound/verified-tokens.ts';
import type { CheckAddress } from './outbound/addresses.ts';
import { createTokenCache, type TokenFor } from './outbound/cache.ts';
import { type Assertion, createOwnAuth, credentialsHint, noCredentials } from './outbound/credentials.ts';
import { createOutbound, type OutboundOptions } from './outbound/decide.ts';
import { createExplicit } from './outbound/explicit.ts';
import { createTokenFetcher } from './outbound/fetch.ts';
import { type LiveCredentials, serviceAccountToken } from './outbound/files.ts';
import type { FindAddresses } from './outbound/find.ts';
import { awaitGrants } from './outbound/new-audiences.ts';
import { watchClient } from './outbound/refused-client.ts';
import { watchTargets } from './outbound/refused-targets.ts';
import { createRenew } from './outbound/renewal.ts';
import { providerRoutes } from './outbound/routes.ts';
import { createTasks, type Tasks, withTasks } from './outbound/tasks.ts';
import type { ProxySettings } from './settings.ts';
import { type Identity, readyLine } from './spiffe/identity.ts';
import { withCollector } from './trace/collector.ts';

/** The parts that all versions of the rules share, because they last as long as the process. */
export interface RuleParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Undefined if the pod has no SPIFFE identity. */
  readonly identity: Identity | undefined;
  /** Undefined if no client credentials are mounted. */
  readonly credentials: LiveCredentials | undefined;
  readonly resolve: FindAddresses;
  readonly checkAddress: CheckAddress;
  readonly skew: ClockSkew;
  /** Called when any version of the rules gets new keys, including a version that is not in effect. */
  readonly onKeys: (keys: HandedKeys) => void;
}

export interface Rules extends Readonly<Record<Direction, Decide>> {
  readonly settings: ProxySettings;
  readonly keys: IssuerKeys;
  readonly tokens: Tokens;
  readonly mismatch: IssuerMismatch;
  /** The issuers of all earlier versions of the rules in this process. The agent may still hold their tokens. */
  readonly formerIssuers: readonly string[];
}

/**
 * The issuer's keys and the token requests use separate HTTP clients, so that many exchanges cannot delay a fetch of
 * keys.
 */
interface IssuerKeys {
  /** The cache of the keys. The caller of `createRules` must start it. */
  readonly jwksCache: JwksCache;
  /** Identifies where the keys come from, as `keySourceOf` returns it. */
  readonly source: string;
  /**
   * Returns true if no identity provider seems to be installed: the URL is the default one, and its host name has never
   * resolved.
   */
  readonly isAbsent: () => boolean;
  close(): Promise<void>;
}

interface Tokens {
  readonly tokenFor: TokenFor;
  readonly tasks: Tasks;
  /** Returns why the identity provider rejects the pod's own credentials, if it does. */
  readonly refusal: () => string | undefined;
  /** Returns why the identity provider recently refused a token for a route, if it did. */
  readonly targetRefusal: () => string | undefined;
  /**
   * Announces audiences that were just added to the routes, which the identity provider may not have granted to this
   * client yet.
   */
  readonly expect: (audiences: readonly string[]) => void;
  close(): Promise<void>;
}

/**
 * Reuses the keys and cached tokens of `before` if the settings that they depend on are unchanged. The cache of
 * verified tokens always starts empty.
 */
export function createRules(settings: ProxySettings, parts: RuleParts, before?: Rules): Rules {
  const keptIfSame = (...names: readonly (keyof ProxySettings)[]): Rules | undefined =>
    names.every((name) => before?.settings[name] === settings[name]) ? before : undefined;
  const keys = keptIfSame('jwksUrl', 'idpAuthorities')?.keys ?? openKeys(settings, parts);
  const tokens =
    keptIfSame('tokenUrl', 'idpAuthorities', 'clientAuth', 'issuer')?.tokens ?? openTokens(settings, parts);
  if (before !== undefined) tokens.expect(addedAudiences(before.settings, settings));
  const mismatch = keptIfSame('issuer', 'jwksUrl')?.mismatch ?? createIssuerMismatch();
  const verified = createVerifiedTokens();
  const checkToken = createInbound({
    // An option that has the name of a setting needs no line here.
    ...settings,
    clientId: () => clientIdOf(settings, parts),
    bypass: createBypass(settings.bypassPaths, settings.probes, settings.cardPath),
    namespace: settings.pod.namespace,
    jwksCache: keys.jwksCache,
    verified,
    verify: mismatch.verify,
    clock: parts.clock,
    metrics: parts.metrics,
    isMtlsRequired: settings.mtls === 'strict',
  });
  const inbound = settings.taskMinutes === 0 ? checkToken : withTasks(checkToken, tokens.tasks, settings.issuer);
  const formerIssuers = before === undefined ? [] : [...new Set([...before.formerIssuers, before.settings.issuer])];
  const outbound = outboundRules(settings, parts, {
    tokenFor: tokens.tokenFor,
    taskTokenFor: tokens.tasks.tokenFor,
    bearerOf: verified.bearerOf,
    formerIssuers,
  });
  return { settings, keys, tokens, mismatch, formerIssuers, inbound, outbound };
}

function addedAudiences(before: ProxySettings, now: ProxySettings): readonly string[] {
  const known = audiencesOf(before);
  return audiencesOf(now).filter((audience) => !known.includes(audience));
}

function audiencesOf({ routes, fallback }: ProxySettings): readonly string[] {
  const targets = [...routes.map((route) => (route.action === 'exchange' ? route.target : undefined)), fallback];
  return targets.flatMap((target) => target?.audience || []);
}

function openKeys({ jwksUrl: url, idpAuthorities: authorities }: ProxySettings, parts: RuleParts): IssuerKeys {
  const { clock, log, metrics } = parts;
  let isFound: boolean | undefined;
  const resolve: FindAddresses = async (host) => {
    try {
      const addresses = await parts.resolve(host);
      isFound = true;
      return addresses;
    } finally {
      isFound ??= false;
    }
  };
  const client = parts.skew.watched(createIdpClient({ resolve, authorities }), url);
  const source = keySourceOf(url, authorities);
  const onKeys = (keySet: string, ageMs: number): void => parts.onKeys({ source, keySet, ageMs });
  const jwksCache = createJwksCache({ url, client, clock, log, metrics, onKeys });
  return {
    jwksCache,
    source,
    isAbsent: () => isFound === false && url.startsWith(`${compiledDefaults.identity.url}/`),
    close: () => {
      jwksCache.stop();
      return client.close();
    },
  };
}

function openTokens(settings: ProxySettings, parts: RuleParts): Tokens {
  const { resolve, credentials, identity, clock, log, metrics } = parts;
  const client = parts.skew.watched(
    createIdpClient({ resolve, authorities: settings.idpAuthorities }),
    settings.tokenUrl,
  );
  const auth = createOwnAuth({
    method: settings.clientAuth,
    credentials: () => credentials?.current ?? noCredentials,
    assertion:
      settings.clientAuth === 'jwt-bearer' ? serviceAccountToken(settings.idpTokenFile) : assertionOf(identity),
    issuer: settings.issuer,
  });
  const fetcher = createTokenFetcher({ client, clock, log, metrics, auth, tokenUrl: settings.tokenUrl });
  const watched = watchClient(fetcher, () => credentials?.current, clock);
  const { fetchToken: fetchWithRetries, expect } = awaitGrants(watched.fetchToken, clock);
  const { fetchToken, problem: targetRefusal } = watchTargets(fetchWithRetries, clock);
  const clientId = (): string => {
    const own = clientIdOf(settings, parts);
    return own.kind === 'known' ? own.id : '';
  };
  const tokenFor = createTokenCache({ fetchToken, clientId, clock, metrics });
  const tasks = createTasks({ renew: createRenew(watched.fetchToken, clock, log), clock, metrics });
  tasks.setLimit(settings.taskMinutes);
  const close = (): Promise<void> => {
    tasks.stop();
    watched.stop();
    return client.close();
  };
  return { tokenFor, tasks, refusal: watched.problem, targetRefusal, expect, close };
}

function outboundRules(
  settings: ProxySettings,
  { checkAddress, identity, clock }: RuleParts,
  given: Pick<OutboundOptions, 'tokenFor' | 'taskTokenFor' | 'bearerOf' | 'formerIssuers'>,
): Decide {
  const { issuer, explicit, ports } = settings;
  const { addresses: own } = settings.pod;
  const routes = [...settings.routes, ...providerRoutes([issuer, settings.tokenUrl, settings.jwksUrl])];
  const mtls = { mode: settings.mtls, unavailable: () => unavailable(settings, identity) };
  const outbound = createOutbound({ ...settings, ...given, routes, checkAddress, own, mtls, clock });
  const isExplicit = explicit !== undefined;
  const decide = isExplicit ? createExplicit({ outbound, routes, checkAddress, own, port: ports.outbound }) : outbound;
  return withCollector(decide, { endpoint: settings.trace.platformEndpoint, isExplicit, checkAddress });
}

/**
 * Returns the pod's own client id: `CLIENT_ID` if it is set, or else the id in the credentials file, or else (with
 * `jwt-spiffe`) the SPIFFE ID.
 */
export function clientIdOf(
  { clientAuth, clientId, pod, credentialsSecret }: ProxySettings,
  { credentials, identity }: RuleParts,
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
    : { kind: 'pending', awaited: credentialsHint(pod.namespace, credentialsSecret) };
}

function unavailable({ mtls }: ProxySettings, identity: Identity | undefined): string | undefined {
  if (mtls === 'disabled') return 'mutual TLS (MTLS_MODE) or SPIFFE is turned off in this pod';
  return identity === undefined ? 'it has no SPIFFE identity' : readyLine(identity.state);
}

function assertionOf(identity: Identity | undefined): Assertion {
  return (audience) =>
    identity === undefined
      ? Promise.resolve({ unavailable: 'this pod has no SPIFFE identity: SPIFFE_ENDPOINT_SOCKET is not set' })
      : identity.jwt(audience);
}
