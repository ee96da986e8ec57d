/**
 * Resolves host names with DNS the way the agent would. It uses the pod's `/etc/hosts` and `/etc/resolv.conf` as they
 * were when the sidecar started.
 */

import { NOTFOUND, TIMEOUT } from 'node:dns';
import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { CodedError } from '../../process/errors.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { candidates, nameSettings } from './names.ts';

/** Returns all addresses of a host. Rejects if there are none or the lookup fails. */
export type FindAddresses = (host: string) => Promise<readonly string[]>;

/** Returns the port numbers of a Service's named TCP port. Rejects if there are none or the lookup fails. */
export type FindPorts = (host: string, portName: string) => Promise<readonly number[]>;

const files = { hosts: '/etc/hosts', resolv: '/etc/resolv.conf' };
const timing = { timeout: 2_000, tries: 2 };

export interface FinderOptions {
  /** For tests. */
  readonly paths?: Readonly<typeof files>;
  /**
   * The timeout for one host, across all search domains. Default 5,000, which fits in the 8 seconds that a decision may
   * take.
   */
  readonly withinMs?: number;
}

/**
 * Reads the files once, before the agent starts: all containers share them, and an agent running as root could edit them to
 * redirect callers' tokens. A slow lookup rejects with `ETIMEOUT`.
 */
export async function openFinder(options: FinderOptions = {}): Promise<FindAddresses> {
  const { hosts, search } = await openSearch(options);
  return async (host) => hosts.get(host) ?? search(host, addressesOf);
}

/** Like `openFinder`, for SRV records. */
export async function openPortFinder(options: FinderOptions = {}): Promise<FindPorts> {
  const { search } = await openSearch(options);
  return (host, portName) => search(host, (resolver, name) => portsOf(resolver, `_${portName}._tcp.${name}`));
}

type Query<T> = (resolver: Resolver, name: string) => Promise<readonly T[]>;

async function openSearch({ paths = files, withinMs = 5_000 }: FinderOptions) {
  const [hosts, resolv] = await Promise.all([textOf(paths.hosts), textOf(paths.resolv)]);
  const settings = nameSettings(hosts, resolv);
  const resolver = new Resolver(timing);
  if (settings.servers.length > 0) resolver.setServers([...settings.servers]);

  /** Tries the host with each search domain, and returns the records of the first name that has any. */
  async function search<T>(host: string, query: Query<T>): Promise<readonly T[]> {
    const timedOut = AbortSignal.timeout(withinMs);
    for (const name of candidates(host, settings)) {
      const found = await untilAborted(query(resolver, name), timedOut);
      if (found === undefined) throw new CodedError(TIMEOUT, `${host} was not looked up within ${withinMs / 1000} s`);
      if (found.length > 0) return found;
    }
    throw new CodedError(NOTFOUND, `${host} has no address`);
  }
  return { hosts: settings.hosts, search };
}

async function portsOf(resolver: Resolver, name: string): Promise<readonly number[]> {
  try {
    return [...new Set((await resolver.resolveSrv(name)).map(({ port }) => port))];
  } catch (error) {
    if (isAbsent(error)) return [];
    throw error;
  }
}

async function addressesOf(resolver: Resolver, name: string): Promise<readonly string[]> {
  const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  const failure = answers.find((answer) => answer.status === 'rejected' && !isAbsent(answer.reason));
  // A server failure must not fall through to the next search domain, which would be another host.
  if (found.length === 0 && failure?.status === 'rejected') throw failure.reason;
  return found;
}

/** Returns true if the DNS error only means that the name or the record does not exist. */
function isAbsent(error: unknown): boolean {
  const { code } = error as { readonly code?: unknown };
  return code === 'ENOTFOUND' || code === 'ENODATA' || code === 'EBADNAME';
}

function textOf(file: string): Promise<string> {
  return readFile(file, 'utf8').catch(() => '');
}
