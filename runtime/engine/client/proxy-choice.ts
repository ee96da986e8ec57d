/** Chooses the proxy for a URL from the environment, by the rules of Go programs such as kubectl. */

import { BlockList, isIP } from 'node:net';
import { InvalidKubeconfig } from '../errors.ts';
import type { Environment } from './kubeconfig-files.ts';

export const proxyExpected = 'must be a URL that begins with http://, https:// or socks5://';

/** Returns undefined unless the text is an HTTP, HTTPS or SOCKS 5 URL. */
export function parseProxy(text: string): URL | undefined {
  const url = URL.parse(text);
  return url !== null && /^(https?|socks5h?):$/.test(url.protocol) && url.hostname !== '' ? url : undefined;
}

/** Returns the host in the form that sockets expect, without the brackets of an IPv6 address. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[(.*)\]$/, '$1');
}

export function portOf({ port, protocol }: URL): number {
  return Number(port || ({ 'http:': 80, 'https:': 443 }[protocol] ?? 1080));
}

/**
 * Returns the proxy in `HTTPS_PROXY` or `HTTP_PROXY`, unless the target is a loopback address or matches `NO_PROXY`.
 * The upper-case variables take precedence over the lower-case ones.
 */
export function proxyFromEnvironment(target: URL, env: Environment): URL | undefined {
  const read = (name: string): string => env[name] || env[name.toLowerCase()] || '';
  const name = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const text = read(name);
  const exceptions = ['127.0.0.0/8', '::1', ...read('NO_PROXY').toLowerCase().split(',')];
  if (text === '' || target.hostname === 'localhost' || exceptions.some((each) => covers(each.trim(), target)))
    return undefined;
  const proxy = parseProxy(text.includes('://') ? text : `http://${text}`);
  if (proxy === undefined) throw new InvalidKubeconfig(`the environment variable ${name} ${proxyExpected}`);
  return proxy;
}

/**
 * Whether a `NO_PROXY` entry matches the target. An entry is `*`, a network, or an address or domain with an optional
 * port. A leading dot matches subdomains only.
 */
function covers(entry: string, target: URL): boolean {
  if (entry === '*') return true;
  const host = hostOf(target);
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(entry) ?? [];
  if (port !== undefined && Number(port) !== portOf(target)) return false;
  const name = bracketed ?? plain ?? entry;
  if (isIP(host) !== 0) return isWithin(host, name);
  const domain = name.replace(/^\*\./, '.');
  return domain !== '' && (host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`));
}

function isWithin(address: string, network: string): boolean {
  const [, base = '', bits] = /^([^/]+)(?:\/(\d+))?$/.exec(network) ?? [];
  const longest = isIP(base) === 4 ? 32 : 128;
  if (isIP(base) !== isIP(address) || Number(bits) > longest) return false;
  const family = longest === 32 ? 'ipv4' : 'ipv6';
  const list = new BlockList();
  list.addSubnet(base, Number(bits ?? longest), family);
  return list.check(address, family);
}
