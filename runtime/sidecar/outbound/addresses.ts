/**
 * Checks whether the address that the agent connected to belongs to the host that its request names. The outbound rules
 * need this so that a token for one host cannot be sent to another. DNS results are cached briefly.
 */

import { isAddress, normalizeAddress } from '../../encoding/authority.ts';
import { createLru } from '../../encoding/lru.ts';
import type { Clock } from '../../process/clock.ts';
import { untilAborted } from '../../process/until-aborted.ts';

/**
 * The result is `there` if the address belongs to the host, `elsewhere` if the host resolves to `address` instead, and
 * `unknown` if the lookup failed.
 */
export type AddressCheck =
  | { readonly kind: 'there' }
  | { readonly kind: 'elsewhere'; readonly address: string }
  | { readonly kind: 'unknown' };

/** Returns synchronously if the host's addresses are cached. Rejects if the signal is already aborted. */
export type CheckAddress = (
  host: string,
  destination: string | undefined,
  signal: AbortSignal,
) => AddressCheck | Promise<AddressCheck>;

export interface AddressCheckOptions {
  readonly resolve: (host: string) => Promise<readonly string[]>;
  readonly clock: Clock;
  /** How long the result of a lookup is cached. Default 5,000. */
  readonly ttlMs?: number;
}

interface CachedLookup {
  /** Empty if the lookup failed. */
  readonly addresses: readonly string[];
  readonly atMs: number;
}

/**
 * If the destination is not among the cached addresses, the host is looked up again once the cache entry is this old.
 */
const minRecheckMs = 1_000;
const maxHosts = 1_000;
/** Lookups outlive their requests, so without a limit cancelled requests could pile them up. */
const maxLookups = 256;

/**
 * The agent may learn of a new address before the sidecar does, for example for a headless Service. So the host is
 * resolved again before a request is sent to a different address.
 */
export function createAddressCheck({ resolve, clock, ttlMs = 5_000 }: AddressCheckOptions): CheckAddress {
  const known = createLru<CachedLookup>(maxHosts);
  const lookups = new Map<string, Promise<CachedLookup>>();

  function lookUp(host: string): Promise<CachedLookup> {
    const running = lookups.get(host);
    if (running !== undefined) return running;
    if (lookups.size >= maxLookups) return Promise.resolve({ addresses: [], atMs: clock.monotonicMs() });
    const lookup = resolve(host)
      .catch((): readonly string[] => [])
      .then((found) => {
        const fresh = { addresses: found.map(normalizeAddress), atMs: clock.monotonicMs() };
        known.set(host, fresh, 1);
        lookups.delete(host);
        return fresh;
      });
    lookups.set(host, lookup);
    return lookup;
  }

  return (host, destination, signal) => {
    if (signal.aborted) return Promise.reject(signal.reason);
    const wanted = destination === undefined ? undefined : normalizeAddress(destination);
    if (isAddress(host)) return host === wanted ? { kind: 'there' } : { kind: 'elsewhere', address: host };
    const held = known.get(host);
    const ageMs = held === undefined ? Infinity : clock.monotonicMs() - held.atMs;
    const isIn = wanted !== undefined && held?.addresses.includes(wanted) === true;
    if (held !== undefined && ageMs < (isIn ? ttlMs : minRecheckMs)) return checkAgainst(held.addresses, wanted);
    return untilAborted(lookUp(host), signal).then((found) => checkAgainst(found?.addresses ?? [], wanted));
  };
}

function checkAgainst(addresses: readonly string[], wanted: string | undefined): AddressCheck {
  if (wanted !== undefined && addresses.includes(wanted)) return { kind: 'there' };
  const [address] = addresses;
  return address === undefined ? { kind: 'unknown' } : { kind: 'elsewhere', address };
}
