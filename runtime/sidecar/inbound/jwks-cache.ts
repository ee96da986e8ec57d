/**
 * Caches the issuer's signing keys (its JWKS). The cache refreshes them in the background and when a token names an
 * unknown key. If the issuer is down, the cached keys stay in use for up to an hour.
 */

import { redactedError } from '../../oauth/error-description.ts';
import type { IdpClient } from '../../oauth/fetch.ts';
import { type BackOff, delayMs } from '../../process/back-off.ts';
import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Log } from '../../process/types.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { type KeySet, readKeySet } from './jwks.ts';

export interface JwksCacheOptions {
  /** The JWKS URL. Its host may differ from that of the issuer, whose name is only compared with tokens. */
  readonly url: string;
  readonly client: IdpClient;
  readonly clock: Clock;
  readonly log: Pick<Log, 'info' | 'warn'>;
  /** Default: fetches are not counted. */
  readonly metrics?: Metrics;
  /** Called with the keys in use after each fetch and each offer. */
  readonly onKeys?: (keySet: string, ageMs: number) => void;
  /** The interval after a successful fetch. Default 300,000. */
  readonly refreshMs?: number;
  /** How long keys stay in use after they were last fetched. Default 3,600,000. */
  readonly maxAgeMs?: number;
  /** The minimum interval between fetches triggered by unknown key ids. Default 30,000. */
  readonly coolDownMs?: number;
  /** The timeout of one fetch. Default 5,000. */
  readonly timeoutMs?: number;
}

export type Keys = ({ readonly kind: 'held' } & KeySet) | { readonly kind: 'none'; readonly retryAfterSeconds: number };

export interface JwksCache {
  /** Starts fetching in the background. */
  start(): void;
  /** Returns the current keys. It waits for a running fetch only if there are no usable keys. */
  keys(signal: AbortSignal): Keys | Promise<Keys>;
  /**
   * Fetches the keys again because a token names an unknown key, unless the cool-down is still running. `isDoubtful`
   * means that the last fetch failed, so the key may exist after all.
   */
  refetched(signal: AbortSignal): Promise<{ readonly keys: Keys; readonly isDoubtful: boolean }>;
  /**
   * Adds keys that the operator or an earlier run of the sidecar fetched from the same URL `ageMs` ago. They are used
   * only while this cache has no usable keys of its own, and they expire at the same age.
   */
  offer(keySet: string, ageMs: number): void;
  /** Calls `onKeys` with the keys in use, if there are any. */
  announce(): void;
  /** Returns why no token can be verified now, or undefined if there are usable keys. */
  outage(): string | undefined;
  /** Returns the URL and the reason why its last fetch failed. */
  lastFailure(): string;
  /** Returns a warning if fetches are failing but the cached keys are still usable. */
  degraded(): string | undefined;
  /** Returns the age of the keys in use, or undefined if there have never been any. */
  ageSeconds(): number | undefined;
  stop(): void;
}

export const maxKeyAgeMs = 3_600_000;

interface CachedKeys {
  readonly keys: KeySet;
  /** When they were fetched, by the monotonic clock. */
  readonly atMs: number;
}

const retries: BackOff = { baseMs: 1_000, capMs: 30_000, jitter: 0.5 };
/**
 * A pod that has never fetched keys retries more often for about two minutes, because the issuer may have been
 * installed at the same time and still be starting.
 */
const firstRetries = { backOff: { ...retries, capMs: 6_000 }, count: 30 } as const;
const refreshJitter = 0.1;

/** Fetches are shared between requests, and a cancelled request does not abort one. */
export function createJwksCache(options: JwksCacheOptions): JwksCache {
  const { url, log, clock, refreshMs = 300_000, maxAgeMs = maxKeyAgeMs, coolDownMs = 30_000 } = options;
  let fetched: CachedKeys | undefined;
  let offered: CachedKeys | undefined;
  let failure: string | undefined;
  let failures = 0;
  let inFlight: Promise<void> | undefined;
  /** An unknown key causes no fetch before this time. */
  let coolUntilMs = -Infinity;
  let nextAtMs = 0;
  let cancel = (): void => undefined;
  let isStopped = false;
  const meter = options.metrics && keysMeter(options.metrics);
  const ageMsOf = (held: CachedKeys | undefined): number => clock.monotonicMs() - (held?.atMs ?? -Infinity);

  /** Chooses between the fetched and the offered keys. The result may have expired. */
  function inUse(): CachedKeys | undefined {
    return ageMsOf(fetched) > maxAgeMs && offered !== undefined && offered.atMs > (fetched?.atMs ?? -Infinity)
      ? offered
      : fetched;
  }

  const ageSeconds = () => (inUse() === undefined ? undefined : ageMsOf(inUse()) / 1000);

  function announce(): void {
    const held = inUse();
    if (held !== undefined && !isStopped) options.onKeys?.(held.keys.text, ageMsOf(held));
  }

  function offer(keySet: string, ageMs: number): void {
    // A negative age means that a clock was set back, so the true age is not known.
    if (ageMs < 0 || ageMs >= ageMsOf(offered)) return;
    const read = readKeySet(Buffer.from(keySet));
    if ('problem' in read) return log.warn('offered issuer keys cannot be used', { url, why: read.problem });
    if (inUse() === undefined) log.info('issuer keys taken over', { url, ageSeconds: Math.round(ageMs / 1000) });
    offered = { keys: read.keys, atMs: clock.monotonicMs() - ageMs };
    announce();
  }

  function fetchShared(): Promise<void> {
    cancel();
    inFlight ??= fetchOnce();
    return inFlight;
  }

  async function fetchOnce(): Promise<void> {
    const outcome = await fetchKeys(options);
    inFlight = undefined;
    settle(outcome);
    scheduleNext('keys' in outcome ? 0 : Math.min((outcome.retryAfterSeconds ?? 0) * 1000, refreshMs));
  }

  function settle(outcome: FetchResult): void {
    meter?.fetched('keys' in outcome);
    if ('keys' in outcome) {
      const isNew = outcome.keys.fingerprint !== fetched?.keys.fingerprint;
      if (isNew || failure !== undefined) log.info('issuer keys fetched', { url, count: outcome.keys.count, isNew });
      fetched = { keys: outcome.keys, atMs: clock.monotonicMs() };
      failure = undefined;
      failures = 0;
      return announce();
    }
    if (outcome.problem !== failure)
      log.warn('issuer keys could not be fetched', { url, why: outcome.problem, answered: outcome.answered });
    failure = outcome.problem;
    failures += 1;
  }

  /** `waitMs` is the delay that the issuer asked for with `Retry-After`. */
  function scheduleNext(waitMs: number): void {
    if (isStopped) return;
    coolUntilMs = Math.max(coolUntilMs, clock.monotonicMs() + waitMs);
    const backOff = fetched === undefined && failures <= firstRetries.count ? firstRetries.backOff : retries;
    const ms =
      failure === undefined
        ? refreshMs * (1 - refreshJitter * Math.random())
        : Math.max(waitMs, delayMs(backOff, failures - 1, Math.random));
    nextAtMs = clock.monotonicMs() + ms;
    cancel = clock.after(ms, () => void fetchShared());
  }

  function known(): Keys {
    const held = inUse();
    if (held !== undefined && ageMsOf(held) <= maxAgeMs) return { kind: 'held', ...held.keys };
    return { kind: 'none', retryAfterSeconds: Math.max(1, Math.ceil((nextAtMs - clock.monotonicMs()) / 1000)) };
  }

  const lastFailure = (): string => `${url} ${failure ?? 'has not answered yet'}`;
  const outage = (): string | undefined => {
    if (known().kind === 'held') return undefined;
    const state = inUse() === undefined ? 'were never fetched' : `are older than ${maxAgeMs / 60_000} min`;
    // Operators of all versions match this wording (`features/agent-runtime/sidecar-health/messages.ts`).
    return `no token can be checked: the issuer's keys ${state}: ${lastFailure()}`;
  };

  return {
    start: () => void fetchShared(),
    keys: (signal) => {
      const keys = known();
      if (keys.kind === 'held' || inFlight === undefined) return keys;
      return untilAborted(inFlight, signal).then(known);
    },
    refetched: async (signal) => {
      const now = clock.monotonicMs();
      if (inFlight !== undefined || now >= coolUntilMs) {
        if (inFlight === undefined) coolUntilMs = now + coolDownMs;
        await untilAborted(fetchShared(), signal);
      }
      return { keys: known(), isDoubtful: failure !== undefined };
    },
    offer,
    announce,
    outage,
    lastFailure,
    ageSeconds,
    degraded: () => {
      if (failure === undefined || outage() !== undefined) return undefined;
      const minutes = Math.round((ageSeconds() ?? 0) / 60);
      // `api/sidecar-health.ts` matches "are N min old".
      return `the issuer's keys are ${minutes} min old and serve for ${maxAgeMs / 60_000} min: ${url} ${failure}`;
    },
    stop: () => {
      isStopped = true;
      cancel();
    },
  };
}

/** `answered` is the issuer's own error text, for the log. */
type FetchResult =
  | { readonly keys: KeySet }
  | { readonly problem: string; readonly answered?: string; readonly retryAfterSeconds?: number | undefined };

async function fetchKeys({ client, url, timeoutMs = 5_000 }: JwksCacheOptions): Promise<FetchResult> {
  const answer = await client.ask({ method: 'GET', url, timeoutMs });
  if (answer.kind === 'no-answer') return { problem: answer.why };
  const { status, body, retryAfterSeconds } = answer;
  if (status === 200) return readKeySet(body);
  return { problem: `answers with status ${status}`, answered: redactedError(answer, []), retryAfterSeconds };
}

function keysMeter(metrics: Metrics) {
  const total = metrics.counter<'result'>({
    name: 'rossoctl_sidecar_jwks_fetches_total',
    help: "Fetches of the issuer's keys, by result.",
    labels: ['result'],
  });
  return { fetched: (isGood: boolean) => total.inc({ result: isGood ? 'success' : 'failure' }) };
}
