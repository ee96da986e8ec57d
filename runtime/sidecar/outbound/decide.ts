/**
 * The outbound rules, which decide about each plain HTTP request that the agent makes. Depending on its route, a
 * request passes unchanged, gets a token for its destination, or is refused.
 */

import { type Authority, authorityOf, isAddress, normalizeAddress } from '../../encoding/authority.ts';
import type { TokenSpec, TokenTarget } from '../../oauth/token-request.ts';
import type { TokenOutcome } from '../../oauth/token-response.ts';
import type { Clock } from '../../process/clock.ts';
import type { Bearer, CallRefusal, Decide, Decision, Facts, Pass, RequestHead } from '../decision.ts';
import type { MtlsMode } from '../envoy/intent.ts';
import type { AddressCheck, CheckAddress } from './addresses.ts';
import { andThen } from './and-then.ts';
import type { TokenFor } from './cache.ts';
import { isService } from './names.ts';
import { missingRoute, type OutboundRefusal, outboundRefusal } from './refusals.ts';
import { type Route, routeOf } from './routes.ts';
import { createSubjectOf, hasSeveralCredentials } from './subject.ts';
import type { TaskEnd, Tasks } from './tasks.ts';

export interface OutboundOptions {
  /** A JWT of this issuer in an outbound request is treated as a caller's token. */
  readonly issuer: string;
  /**
   * Issuers that the pod trusted earlier. Their tokens are treated the same way, because the agent may still hold some.
   */
  readonly formerIssuers?: readonly string[];
  readonly routes: readonly Route[];
  /**
   * The audience and scopes to exchange a caller's token for if no route matches. If it is undefined, such requests are
   * refused. It applies only to Services in the cluster, because the recipient can use the token wherever its audience
   * is accepted.
   */
  readonly fallback: TokenTarget | undefined;
  readonly tokenFor: TokenFor;
  /** Looks up the user and client of a token that the inbound rules have verified. By default no token is known. */
  readonly bearerOf?: (tokenDigest: string) => Bearer | undefined;
  /** Looks up the renewed token that replaces a caller's token in a long task. By default there is none. */
  readonly taskTokenFor?: Tasks['tokenFor'];
  readonly checkAddress: CheckAddress;
  /** The pod's own addresses. No token is ever sent to them. */
  readonly own?: readonly string[];
  readonly mtls: OutboundMtls;
  readonly clock: Clock;
}

export interface OutboundMtls {
  readonly mode: MtlsMode;
  /** Why the pod has no usable identity; undefined if it has one. */
  readonly unavailable: () => string | undefined;
}

interface Call {
  readonly head: RequestHead;
  readonly authority: Authority;
  /** The caller's token, if the request holds one. */
  readonly subject: TokenSpec['subject'];
  /** The user and client according to that token's claims, which have not been verified. */
  readonly claimed: Bearer | undefined;
  /** The rules fill these in as they decide. */
  readonly facts: { -readonly [Name in keyof Facts]: Facts[Name] };
  readonly signal: AbortSignal;
}

/**
 * A caller's token leaves unchanged only on a `passthrough` route. The agent's own credentials (API keys, passwords) pass if no
 * route matches.
 */
export function createOutbound(options: OutboundOptions): Decide {
  const subjectOf = createSubjectOf([options.issuer, ...(options.formerIssuers ?? [])]);
  return (head, signal) => {
    const values = head.values('authorization');
    const { token: subject, digest: tokenDigest, claimed } = subjectOf(values[0]) ?? {};
    const bearer = tokenDigest === undefined ? undefined : options.bearerOf?.(tokenDigest);
    const facts = { bearer, tokenDigest, route: undefined, exchange: undefined };
    // The agent's own credentials may have any format, so a header is checked for several credentials only if it
    // contains a caller's token.
    const isSeveral = values.length > 1 || (subject !== undefined && hasSeveralCredentials(values[0] ?? ''));
    if (isSeveral) return { ...outboundRefusal('several-authorizations'), facts };
    const authority = authorityOf(head.authority);
    if (authority === undefined) return { ...outboundRefusal('authority'), facts };
    const decision = decide(options, { head, authority, subject, claimed, facts, signal });
    return andThen(decision, (it) => ({ ...it, facts }));
  };
}

function decide(options: OutboundOptions, call: Call): Decision | Promise<Decision> {
  const { head, authority, subject } = call;
  const route = routeOf(options.routes, authority.host, { port: authority.port ?? defaultPort, path: head.path });
  if (route === undefined && subject !== undefined && isShortName(call)) return asService(options, call);
  call.facts.route = route?.host;
  const decision = route === undefined ? unrouted(options, call) : routed(options, call, route);
  if (!isMtlsRequired(options.mtls.mode, route, authority.host)) return decision;
  return andThen(decision, (it) => byMtls(options, it));
}

/**
 * Matches a host with two labels, which could be NAME.NAMESPACE or an internet domain. With a trailing dot it can only
 * be the domain.
 */
function isShortName({ head, authority }: Call): boolean {
  return /^[^.:]+\.[^.:]+$/.test(authority.host) && !/\.(?::\d*)?$/.test(head.authority);
}

/**
 * Treats NAME.NAMESPACE as NAME.NAMESPACE.svc, if that Service exists and the agent did not connect to a different
 * address.
 */
function asService(options: OutboundOptions, call: Call): Decision | Promise<Decision> {
  const { head, authority, signal } = call;
  const host = `${authority.host}.svc`;
  return andThen(options.checkAddress(host, head.destination?.address, signal), ({ kind }) => {
    const isThatService = head.destination === undefined ? kind !== 'unknown' : kind === 'there';
    if (!isThatService) return outboundRefusal('no-route');
    return decide(options, { ...call, authority: { ...authority, host } });
  });
}

/** The route's own `mtls` setting wins. Without one, `strict` mode requires mutual TLS for Services in the cluster. */
function isMtlsRequired(mode: MtlsMode, route: Pick<Route, 'mtls'> | undefined, host: string): boolean {
  if (route?.mtls !== undefined) return route.mtls === 'required';
  return mode === 'strict' && isService(host);
}

/** Requires mutual TLS for a passing request, or refuses it if that is unavailable. */
function byMtls({ mtls }: OutboundOptions, decision: Decision): Decision {
  if (decision.kind === 'refuse') return decision;
  const why = mtls.unavailable();
  if (why === undefined) return { ...decision, isMtls: true };
  return outboundRefusal('mtls-unavailable', {
    description: `this host requires mutual TLS, which this pod cannot use: ${why}`,
  });
}

function unrouted(options: OutboundOptions, call: Call): Decision | Promise<Decision> {
  const { subject, authority } = call;
  if (subject === undefined) return { kind: 'pass', reason: 'no-route' };
  const { fallback } = options;
  if (fallback === undefined || !isService(authority.host)) return outboundRefusal('no-route');
  return exchanged(options, call, fallback, 'default');
}

function routed(options: OutboundOptions, call: Call, route: Route): Decision | Promise<Decision> {
  const { subject } = call;
  if (route.action === 'passthrough') {
    const pass = { kind: 'pass', reason: 'passthrough' } as const;
    return subject === undefined ? pass : pinnedToHost(options, call, pass);
  }
  if (route.action !== 'exchange') return outboundRefusal('denied');
  if (subject !== undefined) return exchanged(options, call, route.target, 'exchange');
  if (route.noToken === 'client-credentials') return exchanged(options, call, route.target, 'client-credentials');
  return route.noToken === 'allow' ? { kind: 'pass', reason: 'no-token-allowed' } : outboundRefusal('no-token');
}

function exchanged(
  options: OutboundOptions,
  call: Call,
  target: TokenTarget,
  reason: string,
): Decision | Promise<Decision> {
  const { signal } = call;
  const subject = subjectToExchange(options, call);
  if (subject !== undefined && 'kind' in subject) return subject;
  if (signal.aborted) return Promise.reject(signal.reason);
  const token = options.tokenFor({ ...target, subject }, signal);
  return andThen(token instanceof Promise ? timed(options, call, token) : token, (outcome) => {
    const isUnrouted = reason === 'default' && outcome?.kind === 'misconfigured' && outcome.about === 'audience';
    const decision = isUnrouted ? missingRoute(call.authority.host, target.audience) : withToken(outcome, reason);
    if (decision.kind !== 'pass') return decision;
    // The exchange succeeded, so the identity provider has verified the caller's token and its claims can be trusted.
    call.facts.bearer = call.claimed;
    return pinnedToHost(options, call, decision);
  });
}

/** The clocks of the pod and the identity provider may differ by this much. */
const expiryMarginMs = 30_000;

const taskEndRefusals = {
  limit: 'task-limit',
  session: 'task-logged-out',
  'not-renewed': 'task-not-renewed',
} as const satisfies Record<TaskEnd, OutboundRefusal>;

/**
 * Returns the caller's token or, if that is about to expire, the token that the sidecar has renewed for the task.
 * Returns a refusal if neither is valid.
 */
function subjectToExchange(
  { taskTokenFor, clock }: OutboundOptions,
  { subject, facts }: Call,
): TokenSpec['subject'] | CallRefusal {
  if (subject === undefined) return undefined;
  const leftMs = subject.expiresAtMs - clock.now().getTime();
  if (leftMs > expiryMarginMs) return subject;
  const renewed = taskTokenFor?.(facts.tokenDigest ?? '');
  if (renewed !== undefined && 'token' in renewed) return renewed;
  if (leftMs > 0) return subject;
  return outboundRefusal(renewed === undefined ? 'expired' : taskEndRefusals[renewed.ended]);
}

async function timed({ clock }: OutboundOptions, { facts }: Call, token: Promise<TokenOutcome | undefined>) {
  const begunMs = clock.monotonicMs();
  const outcome = await token;
  facts.exchange = { begunMs, tookMs: clock.monotonicMs() - begunMs, outcome: outcome?.kind ?? 'unavailable' };
  return outcome;
}

/** Sends the request to the host that it names. Otherwise a forged Host header could carry a token to another address. */
function pinnedToHost(options: OutboundOptions, call: Call, pass: Pass): Decision | Promise<Decision> {
  const check = options.checkAddress(call.authority.host, call.head.destination?.address, call.signal);
  return andThen(check, (it) => sentTo(options, call, pass, it));
}

function sentTo(options: OutboundOptions, { head, authority }: Call, pass: Pass, check: AddressCheck): Decision {
  if (check.kind === 'unknown') return outboundRefusal('unresolved');
  const address = check.kind === 'elsewhere' ? check.address : head.destination?.address;
  if (address !== undefined && !isAddress(address)) return outboundRefusal('unresolved');
  if (address !== undefined && isOwn(address, options.own)) return outboundRefusal('itself');
  if (check.kind === 'there') return pass;
  return { ...pass, destination: { address: check.address, port: authority.port ?? defaultPort } };
}

/**
 * Returns true for loopback, the unspecified address and the pod's own addresses. Sending a token there would hand the
 * agent a token that is meant for another service.
 */
export function isOwn(address: string, own: readonly string[] = []): boolean {
  const same = normalizeAddress(address);
  return /^(?:127\.|0\.)/.test(same) || same === '::1' || same === '::' || own.map(normalizeAddress).includes(same);
}

/** Only plain HTTP reaches these rules. */
export const defaultPort = 80;

function withToken(outcome: TokenOutcome | undefined, reason: string): Decision {
  switch (outcome?.kind) {
    case 'token':
      return { kind: 'pass', reason, set: { authorization: `Bearer ${outcome.token}` } };
    case 'refused':
      return outboundRefusal(outcome.status === 401 ? 'refused' : 'forbidden', { code: outcome.code });
    case 'misconfigured':
      return outboundRefusal('misconfigured', outcome);
    default:
      return outboundRefusal('unavailable', outcome);
  }
}
