/**
 * Simulates the forward proxies between a laptop and a private cluster. They connect to 127.0.0.1 regardless of the
 * requested host.
 */

import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import type { Duplex } from 'node:stream';
import { portOf } from '../../runtime/process/listen.ts';

export interface ForwardProxyOptions {
  readonly scheme: 'http' | 'https' | 'socks5';
  /** `user:password`, if the proxy asks for one. */
  readonly login?: string;
  readonly tls?: https.ServerOptions;
}

/** `asked` has the `host:port` of each tunnel, and the URL of each plain request, which is answered with `{}`. */
export async function startForwardProxy(options: ForwardProxyOptions) {
  const asked: string[] = [];
  const sockets = new Set<Duplex>();
  const tunnel: Tunnel = (socket, to, granted) => {
    asked.push(to);
    const onward = net.connect(Number(to.split(':').at(-1)), '127.0.0.1', () => {
      socket.write(granted);
      socket.pipe(onward).pipe(socket);
    });
    sockets.add(onward.on('error', () => socket.destroy()));
  };
  const server =
    options.scheme === 'socks5'
      ? net.createServer((socket) => void socks(socket, options, tunnel).catch(() => socket.destroy()))
      : httpProxy(options, tunnel, asked);
  server.on('connection', (socket: Duplex) => sockets.add(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    asked,
    url: (login?: string) => `${options.scheme}://${login === undefined ? '' : `${login}@`}127.0.0.1:${portOf(server)}`,
    close: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}

type Tunnel = (socket: Duplex, to: string, granted: string | Buffer) => void;

function httpProxy({ scheme, login, tls = {} }: ForwardProxyOptions, tunnel: Tunnel, asked: string[]): net.Server {
  const isAdmitted = ({ headers }: http.IncomingMessage): boolean =>
    login === undefined || headers['proxy-authorization'] === `Basic ${Buffer.from(login).toString('base64')}`;
  const plain: http.RequestListener = (request, response) => {
    asked.push(request.url ?? '');
    response.writeHead(isAdmitted(request) ? 200 : 407).end('{}');
  };
  const server: net.Server = scheme === 'https' ? https.createServer(tls, plain) : http.createServer(plain);
  return server.on('connect', (request: http.IncomingMessage, socket: Duplex) => {
    socket.on('error', () => {});
    if (isAdmitted(request)) tunnel(socket, request.url ?? '', 'HTTP/1.1 200 OK\r\nVia: test\r\n\r\n');
    else socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
  });
}

async function socks(socket: Duplex, { login }: ForwardProxyOptions, tunnel: Tunnel): Promise<void> {
  const next = async (): Promise<Buffer> => (await once(socket, 'data'))[0] as Buffer;
  await next();
  socket.write(Buffer.from([5, login === undefined ? 0 : 2]));
  if (login !== undefined) {
    const sent = await next();
    const end = 2 + sent.readUInt8(1);
    const isAdmitted = `${sent.toString('utf8', 2, end)}:${sent.toString('utf8', end + 1)}` === login;
    socket.write(Buffer.from([1, isAdmitted ? 0 : 1]));
  }
  const request = await next();
  const host = request[3] === 1 ? request.subarray(4, 8).join('.') : request.subarray(5, -2).toString();
  tunnel(socket, `${host}:${request.readUInt16BE(request.length - 2)}`, Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]));
}
