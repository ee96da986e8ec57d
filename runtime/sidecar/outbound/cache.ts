/** Caches fetched tokens by all their inputs, no longer than either token lives, with one fetch per key at a time. */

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
  /** Characters of all tokens together. Default 8,388,608. */
  readonly mostCharacters?: number;
  /** Different tokens that are fetched at once; more are refused. Default 256. */
  readonly maxFetches?: number;
}

/** Undefined if the signal aborts first. The fetch continues for other waiters. */
export type TokenFor = (spec: TokenSpec, signal: AbortSignal) => TokenOutcome | Promise<TokenOutcome | undefined>;

interface Entry {
  readonly outcome: TokenOutcome;
  /** Monotonic. From then on the token is refreshed in the background. */
  readonly refreshAtMs: number;
  readonly untilMs: number;
}

/** A cached token must have this long left, or a fifth of its life if that is less, so that it is still valid on arrival. */
const reserveMs = 30_000;
const reservePart = 0.2;
const refreshPart = 0.8;
/** Issuers count in whole seconds. */
const roundingMs = 1_000;
/** Refusals are cached briefly to protect the issuer from repeated calls. */
const refusalMs = 5_000;
const entryOverhead = 200;

const weightOf = (outcome: TokenOutcome): number =>
  entryOverhead + (outcome.kind === 'token' ? outcome.token.length : 0);

/** Keys are digests, so no subject token is stored. */
export function createTokenCache(options: TokenCacheOptions): TokenFor {
  const { clock, fetchToken, maxFetches = 256 } = options;
  const entries = createLru<Entry>(options.mostCharacters ?? 8_388_608);
  const fetches = new Map<string, Promise<TokenOutcome>>();
  const lookups = options.metrics.counter<'result'>({
    name: 'rossoctl_sidecar_token_cache_total',
    help: 'Tokens the agent needed for its calls: had already, fetched, or fetched for another call at the same moment.',
    labels: ['result'],
  });

  function fetchShared(key: string, spec: TokenSpec): Promise<TokenOutcome> | undefined {
    const running = fetches.get(key);
    if (running !== undefined) return running;
    if (fetches.size >= maxFetches) return undefined;
    const fetching = fetchAndKeep(key, spec);
    fetches.set(key, fetching);
    return fetching;
  }

  async function fetchAndKeep(key: string, spec: TokenSpec): Promise<TokenOutcome> {
    try {
      const outcome = await fetchToken(spec);
      keep(key, spec, outcome);
      return outcome;
    } finally {
      fetches.delete(key);
    }
  }

  function keep(key: string, spec: TokenSpec, outcome: TokenOutcome): void {
    const nowMs = clock.monotonicMs();
    const before = entries.get(key);
    const isRenewal = before?.outcome.kind === 'token' && nowMs < before.untilMs;
    const [refreshMs, lifeMs] = timesOf(spec, outcome, clock.now().getTime());
    if (isRenewal && (outcome.kind === 'unavailable' || outcome.kind === 'misconfigured')) {
      // A failed refresh keeps the valid token.
      entries.set(key, { ...before, refreshAtMs: nowMs + refusalMs }, weightOf(before.outcome));
    } else if (lifeMs > 0) {
      const entry = { outcome, refreshAtMs: nowMs + refreshMs, untilMs: nowMs + lifeMs };
      entries.set(key, entry, weightOf(outcome));
    }
  }

  return (spec, signal) => {
    const key = keyOf(spec, options.clientId());
    const entry = entries.get(key);
    const nowMs = clock.monotonicMs();
    if (entry !== undefined && nowMs < entry.untilMs) {
      lookups.inc({ result: 'hit' });
      if (nowMs >= entry.refreshAtMs) void fetchShared(key, spec);
      return entry.outcome;
    }
    lookups.inc({ result: fetches.has(key) ? 'joined' : 'miss' });
    const fetching = fetchShared(key, spec);
    return fetching === undefined ? crowded : untilAborted(fetching, signal);
  };
}

const crowded: TokenOutcome = {
  kind: 'unavailable',
  description: 'too many tokens are being fetched at once',
  retryAfterSeconds: 1,
};

/** Covers every input of the request. JSON keeps the fields unambiguous; the token follows it, since escaping it is slow. */
function keyOf({ subject, audience, scopes, tokenUrl }: TokenSpec, clientId: string): string {
  const grant = subject === undefined ? 'client-credentials' : 'access-token';
  return sha256Hex(JSON.stringify([grant, audience, [...scopes].sort(), tokenUrl, clientId]) + (subject?.token ?? ''));
}

/** When an outcome is refreshed and how long it may be cached, in milliseconds from now. With 0, only current waiters get it. */
function timesOf(
  { subject }: TokenSpec,
  outcome: TokenOutcome,
  nowMs: number,
): readonly [refresh: number, life: number] {
  if (outcome.kind !== 'token') return [Infinity, failureMs(outcome)];
  const ownMs = (outcome.lifeSeconds ?? 0) * 1000;
  const subjectMs = subject === undefined ? Infinity : subject.expiresAtMs - nowMs;
  // No refresh if it lasts as long as the caller's token, since a new one could not last longer.
  if (ownMs + roundingMs >= subjectMs) return [Infinity, Math.min(ownMs, subjectMs)];
  const lifeMs = ownMs - Math.min(reserveMs, ownMs * reservePart);
  return [lifeMs * refreshPart, lifeMs];
}

/** An outage is left to the circuit breaker, which an isolated failure does not open. */
function failureMs(outcome: Exclude<TokenOutcome, { readonly kind: 'token' }>): number {
  if (outcome.kind !== 'unavailable') return refusalMs;
  return outcome.isIsolated === true ? Math.max(1, outcome.retryAfterSeconds ?? 0) * 1000 : 0;
}
