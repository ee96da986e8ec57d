/**
 * Plays the kubelet's side of port forwarding: a WebSocket whose messages begin with a channel number. The frames are
 * written by hand, so that the client's WebSocket library is not tested against itself.
 */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer, type ServerOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { portOf } from '../../runtime/process/listen.ts';

/** The server's reaction to a request for port forwarding. */
export type Behaviour =
  /** The pod sends these bytes once it has the request, and closes the connection. */
  | { readonly response: string; readonly errorAfterwards?: string }
  /** The node reports this error at once. */
  | { readonly error: string }
  /** The upgrade to a WebSocket is refused. */
  | { readonly status: number; readonly body: string }
  | 'silent';

export const httpOk = (body: string): string =>
  `HTTP/1.1 200 OK\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;

export async function startPortForwardServer(tls: ServerOptions, behaviour: () => Behaviour) {
  const requests: IncomingMessage[] = [];
  /** The first message that each connection sent to the pod. */
  const received: string[] = [];
  const sockets = new Set<Duplex>();
  const server = createServer(tls).on('upgrade', (request: IncomingMessage, socket: Duplex) => {
    requests.push(request);
    sockets.add(socket);
    socket.on('error', () => {}).on('end', () => socket.end());
    socket.on('close', () => sockets.delete(socket));
    serve(request, socket, behaviour(), received);
    socket.resume();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: portOf(server),
    requests,
    received,
    openSockets: () => sockets.size,
    close: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}

function serve(request: IncomingMessage, socket: Duplex, behaviour: Behaviour, received: string[]): void {
  if (behaviour === 'silent') return;
  if ('status' in behaviour) {
    socket.end(httpOk(behaviour.body).replace('200 OK', `${behaviour.status} Refused`));
    return;
  }
  const accept = createHash('sha1')
    .update(`${request.headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`)
    .digest('base64');
  const headers = `upgrade: websocket\r\nconnection: upgrade\r\nsec-websocket-accept: ${accept}\r\nsec-websocket-protocol: v4.channel.k8s.io`;
  const port = Buffer.alloc(2);
  port.writeUInt16LE(Number(/ports?=(\d+)/.exec(request.url ?? '')?.[1]));
  const start = [Buffer.from(`HTTP/1.1 101 Switching Protocols\r\n${headers}\r\n\r\n`), frame(0, port), frame(1, port)];
  if ('error' in behaviour) {
    socket.end(Buffer.concat([...start, frame(1, Buffer.from(behaviour.error))]));
    return;
  }
  socket.write(Buffer.concat(start));
  socket.once('data', (data: Buffer) => {
    received.push(payloadOf(data).toString());
    const bytes = Buffer.from(behaviour.response);
    for (let at = 0; at < bytes.length; at += 32_000) socket.write(frame(0, bytes.subarray(at, at + 32_000)));
    socket.end(frame(1, Buffer.from(behaviour.errorAfterwards ?? '')));
  });
}

/** Builds a binary frame of less than 64 KiB. */
function frame(channel: number, payload: Buffer): Buffer {
  const length = payload.length + 1;
  const size = length < 126 ? [length] : [126, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([0x82, ...size, channel]), payload]);
}

/** Unmasks a client's frame of less than 126 bytes. The result begins with the channel number. */
function payloadOf(data: Buffer): Buffer {
  const payload = data.subarray(6, 6 + (data.readUInt8(1) & 0x7f));
  return Buffer.from(payload.map((byte, at) => byte ^ data.readUInt8(2 + (at % 4))));
}
