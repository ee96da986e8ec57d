/** The names that Envoy's configuration, the discovery server and the processor must agree on. */

import path from 'node:path/posix';
import type { JsonObject } from '@bufbuild/protobuf';
import type { Direction } from '../decision.ts';

export type { JsonObject };

/** An xDS resource. */
export type Named = JsonObject & { readonly name: string };

export const clusters = {
  /** Connects to the application, at the address and port that the caller used. */
  inbound: 'inbound',
  /** Connects to the original destination of an outbound call. */
  outbound: 'outbound',
  /** Connects to the internal listener for the explicit proxy's CONNECT tunnels. */
  tunnel: 'tunnel',
  /** Like `outbound`, with mutual TLS. */
  outboundMtls: 'outbound_mtls',
  /** No cluster of this name is ever defined, so Envoy logs and closes the connections that are routed to it. */
  refused: 'refused',
  processor: { inbound: 'processor_inbound', outbound: 'processor_outbound' },
  discovery: 'discovery',
} as const;

/** The names of the secrets that the discovery server sends to Envoy. */
export const secretNames = {
  /** Our certificate and key. */
  identity: 'identity',
  /** The trust bundles. */
  trust: 'trust',
} as const;

/**
 * The paths of the Unix sockets, in a folder that only the sidecar's containers mount. The kernel limits each path to
 * 107 bytes.
 */
export interface Sockets {
  readonly admin: string;
  readonly discovery: string;
  /**
   * The processor has one socket for each direction. Envoy's configuration chooses the socket, so a client cannot forge
   * the direction.
   */
  readonly processor: Readonly<Record<Direction, string>>;
  /** A file that changes from 0 to 1 when the pod terminates, which makes Envoy close idle connections. */
  readonly ending: string;
}

export function socketsIn(folder: string): Sockets {
  const at = (name: string) => path.join(folder, name);
  return {
    admin: at('admin.sock'),
    discovery: at('discovery.sock'),
    processor: { inbound: at('inbound.sock'), outbound: at('outbound.sock') },
    ending: at('ending'),
  };
}

/**
 * The keys of the dynamic metadata that the processor attaches to a request, as in `{ rossoctl: { destination:
 * "ip:port", mtls: true, call: "1z" } }`. `destination` overrides where the request goes, `mtls` requires mutual TLS,
 * and `call` identifies the request when Envoy reports its end. Clients cannot set this metadata.
 */
export const metadata = { namespace: 'rossoctl', destination: 'destination', mtls: 'mtls', call: 'call' } as const;

/** The connection attributes that Envoy sends to the processor. Only inbound connections can arrive over mutual TLS. */
export const requestAttributes: Readonly<Record<Direction, readonly string[]>> = {
  inbound: ['destination.address', 'connection.mtls', 'connection.uri_san_peer_certificate'],
  outbound: ['destination.address'],
};

/** The resource types that the discovery server serves. */
export const types = {
  cluster: 'envoy.config.cluster.v3.Cluster',
  listener: 'envoy.config.listener.v3.Listener',
  secret: 'envoy.extensions.transport_sockets.tls.v3.Secret',
} as const;

/** Returns the URL that identifies the type of a packed message. */
export function typeUrl(name: string): string {
  return `type.googleapis.com/${name}`;
}

/** Returns the JSON that configures an Envoy extension, such as a filter. */
export function extension(name: string, type: string, config: JsonObject = {}): JsonObject {
  return { name, typedConfig: { '@type': typeUrl(type), ...config } };
}
