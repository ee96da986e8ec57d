/**
 * The inbound rules, which decide about each request to the application. A request passes if its path is open or its
 * access token is valid. Otherwise it is refused.
 */

import { authorizationOf } from '../../oauth/bearer.ts';
import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Decide, Decision, Facts, Pass, RequestHead } from '../decision.ts';
import { andThen } from '../outbound/and-then.ts';
import type { BypassRequest, PathAccess } from './bypass.ts';
import type { KeySet } from './jwks.ts';
import type { JwksCache, Keys } from './jwks-cache.ts';
import { normalPath } from './normal-path.ts';
import { isOpenPost } from './open-posts.ts';
import { isPreflight } from './preflight.ts';
import { type InboundRefusal, inboundRefusal, type RefusalDetail } from './refusals.ts';
import { metadataAnswer, metadataUrl } from './resource-metadata.ts';
import { verifyToken } from './token.ts';
import type { VerifiedTokens } from './verified-tokens.ts';

/**
 * The pod's own OAuth client id. It is `pending` until the client has been created, and `none` if the pod is not meant
 * to have one.
 */
export type ClientId =
  | { readonly kind: 'known'; readonly id: string }
  /** `awaited` says who creates the client, or where to find the reason. */
  | { readonly kind: 'pending'; readonly awaited: string }
  | { readonly kind: 'none' };

export interface InboundOptions {
  readonly issuer: string;
  /** The accepted audiences, in addition to the pod's own client id. */
  readonly audiences: readonly string[];
  readonly clientId: () => ClientId;
  readonly bypass: (request: BypassRequest) => PathAccess;
  readonly jwksCache: Pick<JwksCache, 'keys' | 'refetched'>;
  readonly verified: VerifiedTokens;
  /** Default `verifyToken`. */
  readonly verify?: typeof verifyToken;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** How far the issuer's clock may be from ours, 0 to 300. Default 30. */
  readonly skewSeconds?: number;
  /** Whether plain HTTP is refused for everything but open paths (`mtls.mode: strict`). */
  readonly isMtlsRequired: boolean;
  /** CORS preflights need no token (`identity.corsPreflights: allow`). Default false. */
  readonly allowsPreflights?: boolean;
  /** Whether the sidecar tells clients where to log in (`identity.resourceMetadata: sidecar`). Default false. */
  readonly servesMetadata?: boolean;
  /** The scopes that it tells them to request. Default: none. */
  readonly loginScopes?: readonly string[];
  /** The pod's namespace. */
  readonly namespace?: string;
  /** Exact paths at which a POST needs no token (`identity.openPostPaths`). Default: none. */
  readonly openPostPaths?: readonly string[];
}

const realm = 'rossoctl';

export const maxSkewSeconds = 300;

type Outcome = Pass | InboundRefusal | Refused;

interface Refused extends Omit<RefusalDetail, 'realm'> {
  readonly reason: InboundRefusal;
  readonly facts?: Facts;
}

const isPass = (outcome: Outcome): outcome is Pass => typeof outcome !== 'string' && 'kind' in outcome;

/**
 * A request with a valid token passes unchanged, because the application needs the caller's token for its own calls.
 * These rules add no headers, so the processor can strip every header that has our prefix.
 */
export function createInbound(options: InboundOptions): Decide {
  const { bypass, isMtlsRequired, allowsPreflights = false, servesMetadata = false, openPostPaths = [] } = options;
  const check = tokenCheck(options);

  function outcomeOf(head: RequestHead, signal: AbortSignal): Outcome | Promise<Outcome> {
    const path = bypass({ method: head.method, path: head.path, port: head.destination?.port });
    // An ambiguous path matters only without a token, because a valid token gives access to every path.
    const isAnonymous = head.values('authorization').length === 0;
    if (path.kind === 'refused' && isAnonymous) return { reason: 'path', description: path.why };
    const answer = servesMetadata ? metadataAnswer(head, options) : undefined;
    const open = answer ?? bypassed(head, path, bypass);
    if (open !== undefined) return open;
    if (isMtlsRequired && !head.isTls) return 'mtls-required';
    if (isOpenPost(head, openPostPaths)) return { kind: 'pass', reason: 'open-post' };
    if (isPreflight(head)) return allowsPreflights ? { kind: 'pass', reason: 'preflight' } : 'preflight';
    return authorized(head.values('authorization'), (token) => check(token, signal));
  }

  function decisionFor(head: RequestHead, outcome: Outcome): Decision {
    if (isPass(outcome)) return outcome;
    const { reason, facts, ...detail }: Refused = typeof outcome === 'string' ? { reason: outcome } : outcome;
    const refusal = inboundRefusal(reason, {
      ...detail,
      realm,
      ...(servesMetadata && { metadataUrl: metadataUrl(head, options), scopes: options.loginScopes }),
    });
    return facts === undefined ? refusal : { ...refusal, facts };
  }

  return (head, signal) => andThen(outcomeOf(head, signal), (outcome) => decisionFor(head, outcome));
}

/**
 * Lets the request pass if its path is open, either as it was sent or after normalisation. Otherwise returns undefined.
 * `access` is the result for the path as it was sent.
 */
function bypassed(head: RequestHead, access: PathAccess, bypass: InboundOptions['bypass']): Pass | undefined {
  // A WebSocket starts as a GET but carries data both ways, so it never bypasses.
  if (head.values('upgrade').length > 0) return undefined;
  if (access.kind === 'bypass') return { kind: 'pass', reason: 'bypass' };
  if (head.values('authorization').length > 0) return undefined;
  const path = normalPath(head.path);
  const isOpen =
    path !== head.path && bypass({ method: head.method, path, port: head.destination?.port }).kind === 'bypass';
  // Forwards the normalised path, because the application might read the original as a different, protected path.
  return isOpen ? { kind: 'pass', reason: 'bypass', set: { ':path': path } } : undefined;
}

type Check = (token: string) => Outcome | Promise<Outcome>;

function authorized(values: readonly string[], check: Check): Outcome | Promise<Outcome> {
  const authorization = authorizationOf(values);
  switch (authorization.kind) {
    case 'bearer':
      return check(authorization.token);
    case 'none':
      return 'no-token';
    case 'other':
      return 'scheme';
    case 'malformed':
      return 'malformed-header';
    default:
      return 'too-large';
  }
}

/** Returns the function that checks a token. For a cached token it returns synchronously. */
function tokenCheck(options: InboundOptions): (token: string, signal: AbortSignal) => Outcome | Promise<Outcome> {
  const { jwksCache, verified, clock } = options;
  const verifications = options.metrics.counter<'result'>({
    name: 'rossoctl_sidecar_token_verifications_total',
    help: 'Tokens of inbound calls, by result: remembered (found in the cache), verified, or refused.',
    labels: ['result'],
  });

  function withKeys(keys: Keys, token: string, signal: AbortSignal): Outcome | Promise<Outcome> {
    if (keys.kind === 'none') return { reason: 'keys-unavailable', retryAfterSeconds: keys.retryAfterSeconds };
    const facts = verified.get(token, generation(options, keys), clock.now().getTime());
    if (facts === undefined) return verify(keys, token, signal);
    verifications.inc({ result: 'remembered' });
    return { kind: 'pass', reason: 'token', facts };
  }

  async function verify(keys: KeySet, token: string, signal: AbortSignal): Promise<Outcome> {
    signal.throwIfAborted();
    const outcome = await judge(options, keys, token);
    const settled = outcome === 'key-unknown' ? await withNewerKeys(keys, token, signal) : outcome;
    verifications.inc({ result: isPass(settled) ? 'verified' : 'refused' });
    return settled;
  }

  async function withNewerKeys(old: KeySet, token: string, signal: AbortSignal): Promise<Outcome> {
    const { keys, isDoubtful } = await jwksCache.refetched(signal);
    if (keys.kind === 'none') return { reason: 'keys-unavailable', retryAfterSeconds: keys.retryAfterSeconds };
    const outcome = keys.fingerprint === old.fingerprint ? 'key-unknown' : await judge(options, keys, token);
    return outcome === 'key-unknown' && isDoubtful ? 'keys-unavailable' : outcome;
  }

  return (token, signal) => {
    const audiences = audiencesOf(options);
    if (audiences.length === 0) return withoutAudience(options.clientId());
    const keys = jwksCache.keys(signal);
    return keys instanceof Promise ? keys.then((it) => withKeys(it, token, signal)) : withKeys(keys, token, signal);
  };
}

function withoutAudience(own: ClientId): Outcome {
  if (own.kind !== 'pending') return 'no-audience';
  const remedy = 'or set identity.allowedAudiences of its AgentRuntime';
  const description = `no audience is known for this agent yet, since its client id is not there: ${own.awaited}; ${remedy}`;
  return { reason: 'identity-pending', description };
}

async function judge(options: InboundOptions, keys: KeySet, token: string): Promise<Outcome> {
  const { issuer, clock, verified, verify = verifyToken, skewSeconds = 30 } = options;
  const expectations = {
    issuer,
    audiences: audiencesOf(options),
    skewSeconds: Math.min(Math.max(skewSeconds, 0), maxSkewSeconds),
  };
  const result = await verify(token, keys.keyFor, expectations, clock.now());
  if (result.kind === 'valid') {
    return { kind: 'pass', reason: 'token', facts: verified.add(token, generation(options, keys), result) };
  }
  const { violation: reason, bearer } = result;
  if (bearer === undefined) return reason;
  // A wrong audience is refused even while the client id is pending, because other audiences are configured and the id
  // may never arrive.
  return { ...(reason === 'audience' ? wrongAudience(expectations.audiences) : { reason }), facts: { bearer } };
}

const maxNamed = 3;

/** This names the expected audiences, which is safe because the token's signature has been verified. */
function wrongAudience(audiences: readonly string[]): Refused {
  const named = audiences.slice(0, maxNamed).join(', ');
  return { reason: 'audience', description: `the token is not for this agent: get one for the audience ${named}` };
}

function audiencesOf({ audiences, clientId }: InboundOptions): readonly string[] {
  const own = clientId();
  return own.kind === 'known' ? [...audiences, own.id] : audiences;
}

/**
 * Identifies the keys and the client id that a verification depends on. When the result changes, the cache of verified
 * tokens is cleared.
 */
function generation({ clientId }: InboundOptions, { fingerprint }: KeySet): string {
  const own = clientId();
  return own.kind === 'known' ? `${fingerprint} ${own.id}` : fingerprint;
}
