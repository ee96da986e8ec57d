/**
 * Opens a connection to a port on a pod's loopback interface, through the API server's `portforward` subresource.
 * `@kubernetes/client-node` speaks the WebSocket protocol. The credentials, TLS and proxy come from our own kubeconfig
 * reader, which supports more than the library's (see docs/decisions/0001-own-controller-runtime.md).
 */

import type { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { type Duplex, duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { apiErrorOf } from '../../engine/client/api-failure.ts';
import { createConnector } from '../../engine/client/connector.ts';
import type { Connection } from '../../engine/client/kubeconfig.ts';
import { hostOf, portOf } from '../../engine/client/proxy-choice.ts';

export interface PodPort {
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
}

/** The WebSocket has one channel for the connection's data and one for error messages from the node. */
const channels = { data: 0, error: 1 };
/** The node begins each channel with the port number. */
const portBytes = 2;
const connectMs = 5_000;

/**
 * Returns a stream to the pod's port. Aborting `signal` closes the connection, which the caller must do when finished.
 * Rejects with `ApiError` if the API server refuses. An error on the node, such as a closed port, is an error of the stream.
 */
export async function forwardPort(connection: Connection, target: PodPort, signal: AbortSignal): Promise<Duplex> {
  // Only this module of the library is imported. Its entry point would load every generated API client.
  const { WebSocketHandler } = await import('@kubernetes/client-node/dist/web-socket-handler.js');
  const path = `/api/v1/namespaces/${target.namespace}/pods/${target.pod}/portforward`;
  const authorization = await connection.authorization();
  const socket = await connectToApiServer(connection);
  const [local, remote] = duplexPair();
  const refusal = Promise.withResolvers<never>();
  const config = libraryConfig(connection.server, {
    headers: { 'user-agent': 'rossoctl', ...connection.impersonation, ...(authorization && { authorization }) },
    createConnection: () => socket,
    signal,
    finishRequest: (request: { end(): void }, webSocket: EventEmitter) => {
      // Without this listener, the error would have the status code but not the API server's message.
      webSocket.on('unexpected-response', (_, response: IncomingMessage) => {
        errorOf(response, `GET ${path}`).then(refusal.reject, refusal.reject);
      });
      webSocket.on('close', () => remote.end());
      request.end();
    },
  });
  signal.addEventListener('abort', () => socket.destroy(), { once: true });
  const opening = new WebSocketHandler(config).connect(
    `${path}?ports=${target.port}`,
    null,
    channelReader(local, remote),
  );
  WebSocketHandler.handleStandardInput(await Promise.race([opening, refusal.promise]), remote, channels.data);
  return local;
}

/** Returns the two methods of `KubeConfig` that the library's WebSocket handler calls. `options` go to the package `ws`. */
function libraryConfig(server: string, options: object): KubeConfig {
  const config: Pick<KubeConfig, 'getCurrentCluster' | 'applyToHTTPSOptions'> = {
    getCurrentCluster: () => ({ name: 'cluster', server, skipTLSVerify: false }),
    applyToHTTPSOptions: async (given) => void Object.assign(given, options),
  };
  return config as KubeConfig;
}

/** The socket has finished its TLS handshake, through a proxy's tunnel if there is a proxy. WebSockets need HTTP/1.1. */
function connectToApiServer(connection: Connection): Promise<Socket> {
  const url = new URL(connection.server);
  const address = { protocol: url.protocol, host: url.host, hostname: hostOf(url), port: String(portOf(url)) };
  const connect = createConnector({ tls: () => connection.tls(), proxy: connection.proxy, allowH2: false, connectMs });
  return new Promise((resolve, reject) => {
    connect(address, (error, socket) => (error === null ? resolve(socket) : reject(error)));
  });
}

/** Returns the library's callback for WebSocket messages. It returns true to keep the WebSocket open. */
function channelReader(local: Duplex, remote: Duplex): (channel: number, message: Buffer) => boolean {
  const begun = new Set<number>();
  // The node can report an error before the caller listens. The caller then finds it in `local.errored`.
  local.on('error', () => {});
  return (channel, message) => {
    const payload = begun.has(channel) ? message : message.subarray(portBytes);
    begun.add(channel);
    if (payload.length === 0) return true;
    if (channel === channels.data) remote.write(payload);
    // The empty write waits until the caller has read the data that came before the error.
    if (channel === channels.error) remote.write('', () => local.destroy(new Error(payload.toString())));
    return true;
  };
}

async function errorOf(response: IncomingMessage, request: string): Promise<Error> {
  return apiErrorOf({ status: response.statusCode ?? 0, text: await text(response), retryAfter: undefined, request });
}
