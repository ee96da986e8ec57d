/** Opens the sockets of an HTTP client, directly or through a proxy. */

import { isIP, type Socket } from 'node:net';
import { checkServerIdentity, getCACertificates, type PeerCertificate } from 'node:tls';
import { buildConnector } from 'undici';
import { sentenceOf } from '../../process/errors.ts';
import { hostOf, portOf } from './proxy-choice.ts';
import { isSocks, openTunnel } from './proxy-tunnel.ts';

/** Key and trust material of one TLS handshake. */
export interface TlsMaterial {
  readonly ca?: string | Buffer | undefined;
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
  /** The name or address that the server's certificate must have. Default: the server's host. */
  readonly servername?: string | undefined;
  readonly rejectUnauthorized?: boolean | undefined;
}

export interface ConnectorOptions {
  readonly tls: () => Promise<TlsMaterial>;
  readonly proxy: URL | undefined;
  readonly allowH2: boolean;
  /** The timeout for each step: connecting, the proxy's response, and the TLS handshake through its tunnel. */
  readonly connectMs: number;
  /** Whether the socket ends at the proxy; see `isForwarded`. */
  readonly endsAtProxy?: boolean;
}

/** Returns Node's CAs and those of the operating system, which is where a company installs its own. */
export function trustedAuthorities(): string {
  return [...getCACertificates('default'), ...getCACertificates('system')].join('\n');
}

/**
 * Whether requests are sent to the proxy with their full URL instead of through a tunnel. HTTP proxies require this for
 * plain HTTP.
 */
export function isForwarded(target: URL, proxy: URL | undefined): proxy is URL {
  return proxy !== undefined && target.protocol === 'http:' && !isSocks(proxy);
}

export function createConnector(options: ConnectorOptions): buildConnector.connector {
  const connect = async (...[target, callback]: Parameters<buildConnector.connector>): Promise<void> => {
    const opened = await open(target, options).catch((error: unknown) =>
      error instanceof Error ? error : new Error(String(error)),
    );
    if (opened instanceof Error) callback(opened, null);
    else callback(null, opened);
  };
  return (target, callback) => void connect(target, callback);
}

async function open(target: buildConnector.Options, options: ConnectorOptions): Promise<Socket> {
  const { proxy, allowH2, connectMs: timeout } = options;
  const { servername, ...material } = await options.tls();
  // As in Go, an intermediate CA is trusted without its root.
  const tls = { ...material, allowPartialTrustChain: true };
  const own = { ...tls, ...identityCheck(servername), allowH2, preferH2: allowH2, timeout };
  if (proxy === undefined) return dial(target, own);
  const httpSocket = await throughProxy(proxy, new URL(`${target.protocol}//${target.host}`), tls, options);
  if (target.protocol === 'http:') return httpSocket;
  return dial({ ...target, httpSocket }, own).catch((error: unknown) => {
    httpSocket.destroy();
    throw error;
  });
}

/** TLS does not allow an IP address as the server name (SNI), so an address is only compared with the certificate. */
function identityCheck(servername: string | undefined) {
  if (servername === undefined || isIP(servername) === 0) return { servername };
  return { checkServerIdentity: (_: string, peer: PeerCertificate) => checkServerIdentity(servername, peer) };
}

/**
 * Connects through a proxy. kubectl verifies an HTTPS proxy against the cluster's CA, so that CA is trusted in addition
 * to the usual ones.
 */
async function throughProxy(proxy: URL, target: URL, tls: TlsMaterial, options: ConnectorOptions): Promise<Socket> {
  const { connectMs: timeout, endsAtProxy = false } = options;
  const isTls = proxy.protocol === 'https:';
  const trust = isTls ? { ...tls, ca: `${String(tls.ca ?? '')}\n${trustedAuthorities()}` } : {};
  const address = { hostname: hostOf(proxy), host: proxy.host, port: String(portOf(proxy)) };
  let socket: Socket | undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    socket = await dial({ ...address, protocol: isTls ? 'https:' : 'http:' }, { ...trust, allowH2: false, timeout });
    timer = setTimeout(() => socket?.destroy(new Error(`no answer within ${timeout} ms`)), timeout);
    if (!endsAtProxy) await openTunnel(socket, proxy, target);
    return socket;
  } catch (cause) {
    socket?.destroy();
    const name = `${proxy.protocol}//${proxy.host}`;
    throw new Error(`the proxy ${name} does not connect to ${target.host}: ${sentenceOf(cause)}`, { cause });
  } finally {
    clearTimeout(timer);
  }
}

function dial(target: buildConnector.Options, options: buildConnector.BuildOptions): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const connect = buildConnector({ ...options, keepAlive: true });
    connect(target, (error, socket) => (error === null ? resolve(socket) : reject(error)));
  });
}
