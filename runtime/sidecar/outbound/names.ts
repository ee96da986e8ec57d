/**
 * Parses a pod's `/etc/hosts` and `/etc/resolv.conf`, and works out which DNS names to try for a host. `find.ts` does
 * the lookups.
 */

import { isAddress, normalizeAddress } from '../../encoding/authority.ts';

export interface NameSettings {
  /** The addresses in the hosts file, keyed by lower-case name. */
  readonly hosts: ReadonlyMap<string, readonly string[]>;
  readonly servers: readonly string[];
  /** The search domains, which are appended to a name. */
  readonly search: readonly string[];
  /** A name with fewer dots than this is tried with the search domains first. */
  readonly ndots: number;
}

const max = { lines: 10_000, servers: 3, search: 32 };

/** Parses the formats of `hosts(5)` and `resolv.conf(5)`. Invalid entries are ignored. */
export function nameSettings(hostsText: string, resolvText: string): NameSettings {
  const hosts = new Map<string, string[]>();
  for (const [address = '', ...names] of words(hostsText)) {
    const plain = address.split('%', 1)[0] ?? '';
    if (!isAddress(plain)) continue;
    for (const name of names) {
      const key = name.toLowerCase().replace(/\.$/, '');
      hosts.set(key, [...(hosts.get(key) ?? []), normalizeAddress(plain)]);
    }
  }
  const rows = words(resolvText);
  const last = (keyword: string): readonly string[] => rows.findLast(([word]) => word === keyword)?.slice(1) ?? [];
  const servers = rows.filter(([word]) => word === 'nameserver').map(([, server = '']) => server);
  const ndots = rows
    .filter(([word]) => word === 'options')
    .flatMap((row) => row.slice(1))
    .findLast((option) => /^ndots:\d{1,2}$/.test(option));
  return {
    hosts,
    servers: servers.filter(isAddress).slice(0, max.servers),
    search: last('search').slice(0, max.search),
    ndots: ndots === undefined ? 1 : Number(ndots.slice('ndots:'.length)),
  };
}

/** Splits each line into words, and drops comments and empty lines. */
function words(text: string): readonly (readonly string[])[] {
  return text
    .split('\n', max.lines)
    .map((line) =>
      line
        .replace(/[#;].*$/, '')
        .trim()
        .split(/\s+/),
    )
    .filter(([word]) => word !== '');
}

/**
 * Returns true for a name that only the cluster's DNS can resolve: a single label, or `NAME.NAMESPACE.svc` with or
 * without `.cluster.local`. `tool.team1` does not count, because it could also be an internet domain.
 */
export function isService(host: string): boolean {
  return /^[^.:]+$/.test(host) || /^[^.]+\.[^.]+\.svc(?:\.cluster\.local)?$/.test(host);
}

/**
 * Returns the names to query, in order (see `ndots` in resolv.conf(5)). A trailing dot disables the search. Service
 * names use only the cluster's search domains, because the node's domains may have a host of the same name.
 */
export function candidates(host: string, { search, ndots }: Pick<NameSettings, 'search' | 'ndots'>): readonly string[] {
  if (host.endsWith('.')) return [host.slice(0, -1)];
  const below = (isService(host) ? ofCluster(search) : search).map((domain) => `${host}.${domain.replace(/\.$/, '')}`);
  return host.split('.').length - 1 >= ndots ? [host, ...below] : [...below, host];
}

/**
 * Returns the cluster's search domains: the one like `team1.svc.cluster.local`, and its parents. Returns all domains if
 * the pod's custom DNS configuration has no such domain.
 */
function ofCluster(search: readonly string[]): readonly string[] {
  const own = search.find((domain) => /^[^.]+\.svc\./.test(domain));
  return own === undefined ? search : search.filter((domain) => own === domain || own.endsWith(`.${domain}`));
}
