/**
 * Sends one HTTP request to a pod. The pod may be hostile, so the request goes to its IP address on a connection of its
 * own, with limits on time and size.
 */

import { type ClientRequest, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { BlockList, isIP, isIPv6 } from 'node:net';
import { interimGuard } from '../encoding/interim-responses.ts';

export interface PodRequest {
  readonly target: { readonly address: string; readonly port: number };
  /** The path, including the query. */
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
  readonly signal: AbortSignal;
}

const maxHeaderBytes = 16_384;

/** Uses no keep-alive, proxy, credentials or DNS. The connection closes when `read` settles, even if the response is incomplete. */
export async function ask<T>(options: PodRequest, read: (answer: IncomingMessage) => Promise<T>): Promise<T> {
  const { target, path, headers, signal } = options;
  const sent = request({
    host: target.address,
    port: target.port,
    path,
    agent: false,
    maxHeaderSize: maxHeaderBytes,
    signal,
    headers: { 'accept-encoding': 'identity', 'user-agent': 'rossoctl-operator', ...headers },
  });
  // When a response breaks off, the request's error names the cause. The response's own error only says that it ended.
  let requestError: unknown;
  sent.on('error', (error) => (requestError ??= error));
  try {
    return await read(await answerTo(sent));
  } catch (error) {
    throw requestError ?? error;
  } finally {
    sent.destroy();
  }
}

function answerTo(sent: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    sent.once('response', resolve);
    sent.once('error', reject);
    sent.on(
      'information',
      interimGuard((error) => sent.destroy(error)),
    );
    sent.once('upgrade', (_, socket) => {
      socket.destroy();
      reject(Object.assign(new Error('switched protocols'), { code: 'HPE_UPGRADE' }));
    });
    sent.end();
  });
}

/** Runs `work` with a signal that is aborted after `ms` milliseconds or when `signal` is aborted. */
export async function withinMs<T>(
  ms: number,
  signal: AbortSignal,
  work: (ending: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = new AbortController();
  const abort = (): void => deadline.abort();
  const timer = setTimeout(abort, ms);
  signal.addEventListener('abort', abort, { once: true });
  if (signal.aborted) abort();
  try {
    return await work(deadline.signal);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}

const forbidden = forbiddenAddresses();

/**
 * Whether the operator must not connect to this address. That holds for anything but an IP address, and for loopback,
 * link-local (cloud metadata) and multicast addresses, including their IPv4-mapped forms.
 */
export function isForbidden(address: string): boolean {
  return isIP(address) === 0 || forbidden.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
}

function forbiddenAddresses(): BlockList {
  const list = new BlockList();
  const subnets = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3', '::/127', 'fe80::/10', 'ff00::/8'];
  for (const subnet of subnets) {
    const [network = '', bits] = subnet.split('/');
    list.addSubnet(network, Number(bits), isIPv6(network) ? 'ipv6' : 'ipv4');
  }
  // This AWS address is the only known metadata address in a range that pods may use.
  list.addAddress('fd00:ec2::254', 'ipv6');
  return list;
}
