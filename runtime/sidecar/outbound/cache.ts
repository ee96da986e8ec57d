/**
 * Caches the tokens that the sidecar fetches for outbound calls. A token is reused only while most of its lifetime is
 * left, unless the identity provider is failing. Concurrent calls that need the same token share one fetch.
 */

import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import type { TokenOutcome } from '../../oauth/token-response.ts';
import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import type { FetchToken } from './fetch.ts';

export interface TokenCacheOptions {
  readonly fetchToken: FetchToken;
  /** Part of the cache key, so a changed client gets no tokens of the previous one. */
  readonly clientId: () => string;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** The maximum total length of the cached tokens. Default 8,388,608. */
  readonly maxCharacters?: number;
  /** The maximum number of concurrent fetches. Calls that would need another fetch are refused. Default 256. */
  readonly maxFetches?: number;
}

/** Resolves with undefined if the signal aborts first. The fetch continues for other calls that wait for it. */
export type TokenFor = (spec: TokenSpec, signal: AbortSignal) => TokenOutcome | Promise<TokenOutcome | undefined>;

/** All times are monotonic. */
interface Entry {
  readonly outcome: TokenOutcome;
  /** After this time, a call starts a fetch in the background. */
  readonly refreshAtMs: number;
  /** After this time, a call waits for a new token. */
  readonly freshUntilMs: number;
  /** Until this time, the token is still used if fetching a new one fails. */
  readonly usableUntilMs: number;
}

/**
 * A cached token is used only while this fraction of its lifetime is left, or `ampleMs` if that is shorter. The next
 * agent needs that time to work with the token.
 */
const minLeftPart = 0.8;
const ampleMs = 30 * 60_000;
/** An exchanged token is reused for at most this long, so that a user's logout takes effect soon. */
const maxReuseMs = 60_000;
/**
 * While the identity provider is failing, a cached token is used until only this much time is left, or a fifth of its
 * lifetime if that is shorter. The reserve keeps the token valid until it arrives.
 */
const reserveMs = 30_000;
const reservePart = 0.2;
const refreshPart = 0.8;
/** After a failed fetch, calls get the old token at once for this long, which leaves time for the next attempt. */
const staleMs = 15_000;
/** Refusals are cached briefly to protect the issuer from repeated calls. */
const refusalMs = 5_000;
const entryOverhead = 200;

const weightOf = (outcome: TokenOutcome): number =>
  entryOverhead + (outcome.kind === 'token' ? outcome.token.length : 0);

/** The cache keys are digests, so the callers' tokens are not stored. */
export function createTokenCache(options: TokenCacheOptions): TokenFor {
  const { clock, fetchToken, maxFetches = 256 } = options;
  const entries = createLru<Entry>(options.maxCharacters ?? 8_388_608);
  const fetches = new Map<string, Promise<TokenOutcome>>();
  const lookups = options.metrics.counter<'result'>({
    name: 'rossoctl_sidecar_token_cache_total',
    help: 'Lookups of tokens for outbound calls, by result: hit (cached), miss (fetched), or joined (shared the fetch of another call).',
    labels: ['result'],
  });

  function fetchShared(key: string, spec: TokenSpec): Promise<TokenOutcome> | undefined {
    const running = fetches.get(key);
    if (running !== undefined) return running;
    if (fetches.size >= maxFetches) return undefined;
    const fetching = fetchAndStore(key, spec);
    fetches.set(key, fetching);
    return fetching;
  }

  async function fetchAndStore(key: string, spec: TokenSpec): Promise<TokenOutcome> {
    try {
      return store(key, spec, await fetchToken(spec));
    } finally {
      fetches.delete(key);
    }
  }

  /**
   * Updates the cache after a fetch. Returns the outcome for the waiting calls, which is the old token if the fetch
   * failed and that token is still usable.
   */
  function store(key: string, spec: TokenSpec, outcome: TokenOutcome): TokenOutcome {
    const nowMs = clock.monotonicMs();
    const before = entries.get(key);
    const hasFailed = outcome.kind === 'unavailable' || outcome.kind === 'misconfigured';
    if (hasFailed && isUsable(before, nowMs)) {
      const freshUntilMs = Math.min(before.usableUntilMs, Math.max(before.freshUntilMs, nowMs + staleMs));
      entries.set(key, { ...before, refreshAtMs: nowMs + refusalMs, freshUntilMs }, weightOf(before.outcome));
      return before.outcome;
    }
    const { refreshMs, freshMs, usableMs } = timesOf(spec, outcome, clock.now().getTime());
    const times = { refreshAtMs: nowMs + refreshMs, freshUntilMs: nowMs + freshMs, usableUntilMs: nowMs + usableMs };
    if (freshMs > 0 || before !== undefined) entries.set(key, { outcome, ...times }, weightOf(outcome));
    return outcome;
  }

  return (spec, signal) => {
    const key = keyOf(spec, options.clientId());
    const entry = entries.get(key);
    const nowMs = clock.monotonicMs();
    if (entry !== undefined && nowMs < entry.freshUntilMs) {
      lookups.inc({ result: 'hit' });
      if (nowMs >= entry.refreshAtMs) void fetchShared(key, spec);
      return entry.outcome;
    }
    lookups.inc({ result: fetches.has(key) ? 'joined' : 'miss' });
    const fetching = fetchShared(key, spec);
    if (fetching !== undefined) return untilAborted(fetching, signal);
    return isUsable(entry, nowMs) ? entry.outcome : tooManyFetches;
  };
}

function isUsable(entry: Entry | undefined, nowMs: number): entry is Entry {
  return entry?.outcome.kind === 'token' && nowMs < entry.usableUntilMs;
}

const tooManyFetches: TokenOutcome = {
  kind: 'unavailable',
  description: 'too many tokens are being fetched at once',
  retryAfterSeconds: 1,
};

/**
 * Hashes every input of the token request. JSON keeps the fields unambiguous. The caller's token is appended outside
 * the JSON, because escaping it is slow.
 */
function keyOf({ subject, audience, scopes, tokenUrl }: TokenSpec, clientId: string): string {
  const grant = subject === undefined ? 'client-credentials' : 'access-token';
  return sha256Hex(JSON.stringify([grant, audience, [...scopes].sort(), tokenUrl, clientId]) + (subject?.token ?? ''));
}

/**
 * Computes the deadlines of a cache entry, in milliseconds from now. If `freshMs` is 0, only the calls that are already
 * waiting get this outcome.
 */
function timesOf(
  { subject }: TokenSpec,
  outcome: TokenOutcome,
  nowMs: number,
): Readonly<Record<'refreshMs' | 'freshMs' | 'usableMs', number>> {
  if (outcome.kind !== 'token') return { refreshMs: Infinity, freshMs: failureMs(outcome), usableMs: 0 };
  const lifeMs = (outcome.lifeSeconds ?? 0) * 1000;
  const subjectMs = subject === undefined ? Infinity : subject.expiresAtMs - nowMs;
  const reuseMs = Math.min(
    lifeMs - Math.min(lifeMs * minLeftPart, ampleMs),
    subject === undefined ? Infinity : maxReuseMs,
  );
  return {
    refreshMs: reuseMs * refreshPart,
    freshMs: Math.min(reuseMs, subjectMs),
    usableMs: Math.min(lifeMs - Math.min(reserveMs, lifeMs * reservePart), subjectMs),
  };
}

/**
 * Returns how long to cache a failure. An outage is not cached, because the circuit breaker handles it. A failure that
 * affects only this request (`isIsolated`) does not open the circuit, so it is cached.
 */
function failureMs(outcome: Exclude<TokenOutcome, { readonly kind: 'token' }>): number {
  if (outcome.kind !== 'unavailable') return refusalMs;
  return outcome.isIsolated === true ? Math.max(1, outcome.retryAfterSeconds ?? 0) * 1000 : 0;
}
