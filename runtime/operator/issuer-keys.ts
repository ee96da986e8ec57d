/**
 * Fetches and caches the signing keys of the platform's identity providers, so that the operator can pass them to new
 * pods that cannot reach the provider. Every replica does this, so the keys survive a failover.
 */

import { known } from '../api/readable.ts';
import { keySourceOf } from '../api/sidecar-stream.ts';
import { jwksUrlSetting } from '../config/injection/sidecar-variables.ts';
import type { Layers } from '../config/layers.ts';
import { mergeLayers } from '../config/merge.ts';
import { perLayers } from '../config/merge-cache.ts';
import { providerOf } from '../config/providers.ts';
import type { ConfigWatches, LayerReader } from '../config/read.ts';
import { registrarsIn } from '../config/registrars.ts';
import type { Cache } from '../engine/cache/cache.ts';
import type { Live, Log } from '../engine/types.ts';
import type { FetchedKeys } from '../features/sidecar-stream/observe.ts';
import { createIdpClient } from '../oauth/fetch.ts';
import type { Clock } from '../process/clock.ts';
import { createJwksCache } from '../sidecar/inbound/jwks-cache.ts';
import { agentRuntimes } from '../workload/watches.ts';

export interface IssuerKeysOptions {
  readonly cache: Cache;
  readonly layers: LayerReader;
  readonly watches: ConfigWatches;
  /** The mounted files, by name. */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly clock: Clock;
  readonly log: Log;
}

/** The current key sets, keyed by `keySourceOf`. */
export interface IssuerKeys extends Live<ReadonlyMap<string, FetchedKeys>> {
  stop(): void;
}

interface KeyAddress {
  readonly url: string;
  readonly authorities: string;
}

/**
 * Every pod receives the key set, so this limit is lower than the one for a sidecar's own fetch. Keycloak's key set has
 * about 3,000 bytes.
 */
const maxBytes = 65_536;
/**
 * Sidecars fetch the keys as soon as a token names a new one. The operator sees no tokens, so it has to poll often to
 * keep up.
 */
const refreshMs = 30_000;
/** Connected pods are sent an unchanged key set only this often. A pod that connects always gets the latest. */
const resendMs = 300_000;
/** Changes come in bursts, so they are debounced. */
const debounceMs = 200;

/**
 * Returns the URLs to fetch keys from. The namespace's layer is ignored, so that no team can choose where the operator
 * sends requests.
 */
export const keyAddressesOf: (layers: Layers) => ReadonlyMap<string, KeyAddress> = perLayers((layers) => {
  const { config } = mergeLayers({
    ...layers,
    config: layers.config.filter(({ source }) => source.layer !== 'namespace'),
  });
  const realms = registrarsIn(config)
    .filter((registrar) => providerOf(registrar).hasRealms && !registrar.isImplied)
    .map(({ url, realm }) => ({ ...config, identity: { ...config.identity, url, realm, jwksUrl: '' } }));
  const authorities = config.identity.ca.trim();
  const urls = [config, ...realms].map(jwksUrlSetting.value);
  return new Map(urls.map((url) => [keySourceOf(url, authorities), { url, authorities }]));
});

/** Keeps the keys up to date until it is stopped. Nothing is fetched while there is no AgentRuntime. */
export function keepIssuerKeys({ cache, layers, watches, files, clock, log }: IssuerKeysOptions): IssuerKeys {
  const current = new Map<string, FetchedKeys>();
  const stops = new Map<string, () => void>();
  const listeners = new Set<(value: typeof current) => void>();
  let cancel: (() => void) | undefined;

  function start(source: string, { url, authorities }: KeyAddress): () => void {
    const client = createIdpClient({ authorities, maxBytes, userAgent: 'rossoctl-operator' });
    let sentMs = -Infinity;
    const jwksCache = createJwksCache({
      url,
      refreshMs,
      client,
      clock,
      // Failures are logged at level info, because an install may have no identity provider. The sidecars and `rossoctl
      // doctor` report an outage.
      log: { info: (...line) => log.info(...line), warn: (...line) => log.info(...line) },
      onKeys: (keySet, ageMs) => {
        const fetchedMs = clock.monotonicMs() - ageMs;
        const isSame = current.get(source)?.keySet === keySet;
        current.set(source, { source, keySet, fetchedMs });
        if (isSame && fetchedMs - sentMs < resendMs) return;
        sentMs = fetchedMs;
        for (const listener of listeners) listener(current);
      },
    });
    jwksCache.start();
    return () => {
      jwksCache.stop();
      void client.close();
      current.delete(source);
      stops.delete(source);
    };
  }

  /**
   * Returns undefined while the platform's configuration is invalid. Any namespace gives the same result, because its
   * own layer is ignored.
   */
  function wanted(): ReadonlyMap<string, KeyAddress> | undefined {
    const namespace = cache.list(agentRuntimes)[0]?.metadata.namespace;
    if (namespace === undefined) return new Map();
    const used = layers.lastGood(cache, namespace);
    return used.problems.some(({ source }) => source.layer !== 'namespace') ? undefined : keyAddressesOf(used);
  }

  function follow(): void {
    cancel = undefined;
    const addresses = known(wanted);
    if (addresses === undefined) return;
    for (const [source, stop] of stops) if (!addresses.has(source)) stop();
    for (const [source, address] of addresses) if (!stops.has(source)) stops.set(source, start(source, address));
  }

  const soon = (): void => void (cancel ??= clock.after(debounceMs, follow));
  const ends = [
    cache.subscribe(watches.platform, soon),
    cache.subscribe(agentRuntimes, ({ old, now }) => (old === undefined || now === undefined ? soon() : undefined)),
    cache.onState(soon),
    ...Object.values(files).map((file) => file.subscribe(soon)),
  ];
  return {
    current,
    subscribe: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    stop: () => {
      for (const end of [...ends, ...stops.values()]) end();
      cancel?.();
    },
  };
}
