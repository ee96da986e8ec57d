/** Wires up the inbound and outbound rules of one version of the settings, with their keys and caches. */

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
import { createKeeper, type Keeper } from './inbound/keeper.ts';
import { createVerified } from './inbound/verified-tokens.ts';
import type { PlaceOf } from './outbound/addresses.ts';
import { createTokenCache, type TokenFor } from './outbound/cache.ts';
import { type Assertion, createOwnAuth, makerOf, noCredentials } from './outbound/credentials.ts';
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

/** What lasts as long as the pod. */
export interface RuleParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Undefined: the pod has no SPIFFE identity. */
  readonly identity: Identity | undefined;
  /** Undefined: none are mounted. */
  readonly credentials: LiveCredentials | undefined;
  readonly resolve: FindAddresses;
  readonly placeOf: PlaceOf;
  readonly skew: ClockSkew;
  /** Hears of the keys of all rules, in force or not. */
  readonly onKeys: (keys: HandedKeys) => void;
}

export interface Rules extends Readonly<Record<Direction, Decide>> {
  readonly settings: ProxySettings;
  readonly keys: IssuerKeys;
  readonly tokens: Tokens;
  readonly mismatch: IssuerMismatch;
  /** Every issuer that was in force before in this process. */
  readonly formerIssuers: readonly string[];
}

/** Keys and tokens have a client each, so that exchanges cannot crowd out the keys. */
interface IssuerKeys {
  /** Not started yet. */
  readonly keeper: Keeper;
  /** By `keySourceOf`. */
  readonly source: string;
  /** No identity provider is installed: the address is the default one, and its name has never been found. */
  readonly isAbsent: () => boolean;
  close(): Promise<void>;
}

interface Tokens {
  readonly tokenFor: TokenFor;
  readonly tasks: Tasks;
  /** Why the identity provider refuses the pod's own credentials. */
  readonly refusal: () => string | undefined;
  /** Why it has just refused a token for a route. */
  readonly targetRefusal: () => string | undefined;
  /** These audiences may not be granted yet. */
  readonly expect: (audiences: readonly string[]) => void;
  close(): Promise<void>;
}

/** Takes over from `before` whatever depends on unchanged settings alone. The memory of verified tokens is always new. */
export function createRules(settings: ProxySettings, parts: RuleParts, before?: Rules): Rules {
  const keptIfSame = (...names: readonly (keyof ProxySettings)[]): Rules | undefined =>
    names.every((name) => before?.settings[name] === settings[name]) ? before : undefined;
  const keys = keptIfSame('jwksUrl', 'idpAuthorities')?.keys ?? openKeys(settings, parts);
  const tokens =
    keptIfSame('tokenUrl', 'idpAuthorities', 'clientAuth', 'issuer')?.tokens ?? openTokens(settings, parts);
  if (before !== undefined) tokens.expect(addedAudiences(before.settings, settings));
  const mismatch = keptIfSame('issuer', 'jwksUrl')?.mismatch ?? createIssuerMismatch();
  const verified = createVerified();
  const checkToken = createInbound({
    // An option that has the name of a setting needs no line here.
    ...settings,
    clientId: () => clientIdOf(settings, parts),
    bypass: createBypass(settings.bypassPaths, settings.probes, settings.cardPath),
    namespace: settings.pod.namespace,
    keeper: keys.keeper,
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
  const keeper = createKeeper({ url, client, clock, log, metrics, onKeys });
  return {
    keeper,
    source,
    isAbsent: () => isFound === false && url.startsWith(`${compiledDefaults.identity.url}/`),
    close: () => {
      keeper.stop();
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
  const { fetchToken: patient, expect } = awaitGrants(watched.fetchToken, clock);
  const { fetchToken, problem: targetRefusal } = watchTargets(patient, clock);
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
  { placeOf, identity, clock }: RuleParts,
  given: Pick<OutboundOptions, 'tokenFor' | 'taskTokenFor' | 'bearerOf' | 'formerIssuers'>,
): Decide {
  const { issuer, explicit, ports } = settings;
  const { addresses: own } = settings.pod;
  const routes = [...settings.routes, ...providerRoutes([issuer, settings.tokenUrl, settings.jwksUrl])];
  const mtls = { mode: settings.mtls, unavailable: () => unavailable(settings, identity) };
  const outbound = createOutbound({ ...settings, ...given, routes, placeOf, own, mtls, clock });
  const isExplicit = explicit !== undefined;
  const decide = isExplicit ? createExplicit({ outbound, routes, placeOf, own, port: ports.outbound }) : outbound;
  return withCollector(decide, { endpoint: settings.trace.platformEndpoint, isExplicit, placeOf });
}

/** `CLIENT_ID`, else the id from the credentials file or, with `jwt-spiffe`, the SPIFFE ID. */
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
