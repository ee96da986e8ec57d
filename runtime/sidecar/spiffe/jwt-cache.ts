/**
 * Caches JWT-SVIDs by their audiences, and renews them before they expire. Concurrent requests for the same audiences
 * share one call to the SPIRE agent.
 */

import { createLru } from '../../encoding/lru.ts';
import type { Clock } from '../../process/clock.ts';
import type { JwtSvid } from './jwt-svid.ts';

/** A token and the time at which to renew it, or the reason why there is none. */
export type JwtAnswer = (JwtSvid & { readonly renewAt: number }) | { readonly unavailable: string };

export interface JwtCacheOptions {
  /** Fetches a token, or resolves with the reason why it could not. It must have its own timeout and never reject. */
  readonly ask: (audiences: readonly string[]) => Promise<JwtSvid | string>;
  /** The current SPIFFE ID, which is part of the cache key. */
  readonly owner: () => string | undefined;
  readonly clock: Clock;
}

/**
 * This is more sets of audiences than a pod's configuration can name. Beyond it, the least recently used entry is
 * evicted.
 */
const maxEntries = 64;
const max = { audiences: 16, characters: 2048 };
/** Failures are cached this long to protect the SPIRE agent. */
const failureMs = 1_000;
/** A token counts as old at this age, because Keycloak by default refuses it at five minutes, whatever its expiry. */
const oldMs = 240_000;
/** How often to ask for a replacement of an old token. The SPIRE agent returns the same token for half its lifetime. */
const againMs = 15_000;

interface Entry {
  held: Extract<JwtAnswer, JwtSvid> | undefined;
  /** The last failure. No new fetch starts before `until`, on the monotonic clock. */
  failure: { readonly unavailable: string; readonly until: number } | undefined;
  flight: Promise<void> | undefined;
}

/** Returns a function that gets a token for a list of audiences. That function never rejects. */
export function createJwtCache(options: JwtCacheOptions): (audiences: readonly string[]) => Promise<JwtAnswer> {
  const { clock, owner } = options;
  const entries = createLru<Entry>(maxEntries);
  return async (audiences) => {
    const problem = audiencesProblem(audiences);
    if (problem !== undefined) return { unavailable: problem };
    const key = JSON.stringify([owner(), ...[...audiences].sort()]);
    const entry = entries.get(key) ?? { held: undefined, failure: undefined, flight: undefined };
    entries.set(key, entry, 1);
    const held = heldAt(entry, clock);
    const isDue = held === undefined || clock.now().getTime() >= held.renewAt;
    if (isDue && (entry.failure === undefined || clock.monotonicMs() >= entry.failure.until)) {
      entry.flight ??= refresh(options, audiences, entry);
    }
    // If the cached token is old, waits for the new one, unless the last fetch failed.
    if (held === undefined || (clock.now().getTime() >= oldAt(held) && entry.failure === undefined)) await entry.flight;
    return heldAt(entry, clock) ?? { unavailable: entry.failure?.unavailable ?? 'the JWT-SVID has expired' };
  };
}

function audiencesProblem(audiences: readonly string[]): string | undefined {
  const isOne = (audience: string) => audience !== '' && audience.length <= max.characters;
  if (audiences.length > 0 && audiences.length <= max.audiences && audiences.every(isOne)) return undefined;
  return `a JWT-SVID is for 1 to ${max.audiences} audiences of at most ${max.characters} characters`;
}

async function refresh({ ask, clock }: JwtCacheOptions, audiences: readonly string[], entry: Entry): Promise<void> {
  const got = await ask(audiences);
  const now = clock.now().getTime();
  if (typeof got === 'string') entry.failure = { unavailable: got, until: clock.monotonicMs() + failureMs };
  else {
    entry.failure = undefined;
    // Uses half of the remaining lifetime, because the SPIRE agent may have returned a token from its own cache.
    const halfway = now + (got.expires - now) / 2;
    entry.held = { ...got, renewAt: Math.min(halfway, Math.max(oldAt(got), now + againMs)) };
  }
  entry.flight = undefined;
}

function oldAt({ issued = Infinity }: JwtSvid): number {
  return issued + oldMs;
}

function heldAt({ held }: Entry, clock: Clock): Entry['held'] {
  return held !== undefined && clock.now().getTime() < held.expires ? held : undefined;
}
