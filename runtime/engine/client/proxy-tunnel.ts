/** Asks a proxy for a tunnel, with HTTP's CONNECT or with SOCKS 5 (RFC 1928 and 1929). */

import { isIPv4, type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { hostOf, portOf } from './proxy-choice.ts';

const longestHead = 16_384;

/**
 * Takes a socket that is connected to the proxy. Once the promise resolves, the socket carries data to and from
 * `target`.
 */
export function openTunnel(socket: Socket, proxy: URL, target: URL): Promise<void> {
  return (isSocks(proxy) ? socks : connect)(socket, proxy, target);
}

export function isSocks({ protocol }: URL): boolean {
  return protocol.startsWith('socks');
}

/** Returns the authorization header for the user and password in the proxy's URL, if it has any. */
export function proxyHeaders({ username, password }: URL): Readonly<Record<string, string>> {
  const pair = Buffer.from(`${unescape(username)}:${unescape(password)}`);
  return pair.length === 1 ? {} : { 'proxy-authorization': `Basic ${pair.toString('base64')}` };
}

async function connect(socket: Socket, proxy: URL, target: URL): Promise<void> {
  const host = `${target.hostname}:${portOf(target)}`;
  const headers = Object.entries({ host, ...proxyHeaders(proxy) }).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.write(`CONNECT ${host} HTTP/1.1\r\n${headers.join('')}\r\n`);
  let head = '';
  while (!/\n\r?\n$/.test(head.slice(-3)) && head.length < longestHead)
    head += (await take(socket, 1)).toString('latin1');
  const [, status] = /^HTTP\/1\.[01] (\d{3})/.exec(head) ?? [];
  if (status === undefined) throw new Error('its answer is not HTTP');
  if (status === '407') throw new Error('it answered 407: put a valid user and password in its URL');
  if (!status.startsWith('2')) throw new Error(`it answered ${status}`);
}

const socksVersion = 5;
const methods = { none: 0, password: 2 };
const addressTypes = { ipv4: 1, name: 3, ipv6: 4 };

async function socks(socket: Socket, { username, password }: URL, target: URL): Promise<void> {
  const ask = (bytes: readonly number[], answerLength: number): Promise<Buffer> => {
    socket.write(Buffer.from(bytes));
    return take(socket, answerLength);
  };
  const offered = username === '' ? [methods.none] : [methods.none, methods.password];
  const [version, method] = await ask([socksVersion, offered.length, ...offered], 2);
  if (version !== socksVersion) throw new Error('its answer is not SOCKS 5');
  const logIn = () => ask([1, ...withLength(unescape(username)), ...withLength(unescape(password))], 2);
  const isAdmitted = method === methods.none || (method === methods.password && (await logIn())[1] === 0);
  if (!isAdmitted) throw new Error('it refused the login: put a valid user and password in its URL');
  const [host, port] = [hostOf(target), portOf(target)];
  const to = isIPv4(host)
    ? [addressTypes.ipv4, ...host.split('.').map(Number)]
    : [addressTypes.name, ...withLength(host)];
  const [, reply, , type] = await ask([socksVersion, 1, 0, ...to, port >> 8, port & 0xff], 4);
  if (reply !== 0) throw new Error(`it answered with SOCKS error ${reply}`);
  // The answer ends with the proxy's own address and port.
  const fixedLength = type === addressTypes.ipv6 ? 16 : 4;
  await take(socket, 2 + (type === addressTypes.name ? (await take(socket, 1)).readUInt8() : fixedLength));
}

function withLength(text: string): readonly number[] {
  return [Buffer.byteLength(text), ...Buffer.from(text)];
}

/** Reads exactly `length` bytes, one at a time, so that what follows is left for the tunnel. */
async function take(socket: Socket, length: number): Promise<Buffer> {
  const bytes: Buffer[] = [];
  while (bytes.length < length) {
    const byte: unknown = socket.read(1);
    if (Buffer.isBuffer(byte)) bytes.push(byte);
    else if (socket.readable) await change(socket);
    else throw socket.errored ?? new Error('it closed the connection');
  }
  return Buffer.concat(bytes);
}

function change(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      socket.off('readable', wake).off('close', wake);
      resolve();
    };
    socket.on('readable', wake).on('close', wake);
  });
}
