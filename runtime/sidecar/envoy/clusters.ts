/** Where Envoy connects to: original destinations in both directions, and our own program. */

import { callLimits, type Intent, isReadyForMtls, limitsOf, seconds } from './intent.ts';
import { clusters, type JsonObject, metadata, type Named, type Sockets } from './names.ts';
import type { TlsIdentity } from './secrets.ts';
import { outboundTls } from './tls.ts';
import { http1 } from './transparency.ts';

/** What CDS serves where traffic is captured. */
export function trafficClusters(intent: Intent, identity: TlsIdentity | undefined): readonly Named[] {
  return [originalDestination(clusters.inbound, intent), ...outboundClusters(intent, identity)];
}

/** Connects to the original destination, or to the one that the processor sets. The mutual TLS cluster exists only with an identity. */
export function outboundClusters(intent: Intent, identity: TlsIdentity | undefined): readonly Named[] {
  const outbound = originalDestination(clusters.outbound, intent, elsewhere);
  if (!isReadyForMtls(intent) || identity === undefined) return [outbound];
  return [outbound, { ...outbound, name: clusters.outboundMtls, transportSocket: outboundTls(identity) }];
}

/** What the bootstrap holds: our discovery server and our processor. */
export function ownClusters(sockets: Sockets): JsonObject[] {
  const processors = (['inbound', 'outbound'] as const).map((direction) => ({
    // The limit holds from the first request on, before the processor's SETTINGS arrive.
    ...own(clusters.processor[direction], sockets.processor[direction], { maxConcurrentStreams: callLimits.calls }),
    altStatName: 'processor',
  }));
  return [own(clusters.discovery, sockets.discovery), ...processors];
}

/** Lets the processor, but no header, override the destination. Outbound only. */
const elsewhere: JsonObject = {
  metadataKey: { key: metadata.namespace, path: [{ key: metadata.destination }] },
};

/**
 * Shorter than the keep-alive of common servers (gunicorn 2 s, Node and uvicorn 5 s): a request on a connection that the server
 * is closing would get a 503.
 */
const pooledIdle = seconds(1);

function originalDestination(name: string, intent: Intent, loadBalancing: JsonObject = {}): Named {
  return {
    name,
    type: 'ORIGINAL_DST',
    lbPolicy: 'CLUSTER_PROVIDED',
    originalDstLbConfig: { useHttpHeader: false, ...loadBalancing },
    ...connections(intent),
  };
}

/** Connection settings shared by the traffic clusters. */
export function connections(intent: Intent): JsonObject {
  const { connectSeconds, headersCount } = limitsOf(intent);
  return {
    connectTimeout: seconds(connectSeconds),
    perConnectionBufferLimitBytes: connectionBuffer,
    circuitBreakers: unlimited,
    upstreamConnectionOptions: { tcpKeepalive: { keepaliveTime: 60, keepaliveInterval: 20, keepaliveProbes: 3 } },
    typedExtensionProtocolOptions: {
      [httpOptions]: {
        '@type': `type.googleapis.com/${httpOptions}`,
        commonHttpProtocolOptions: { idleTimeout: pooledIdle, maxHeadersCount: headersCount },
        // What came as HTTP/2 goes on as HTTP/2, so gRPC works, and HTTP/1.1 stays what it is.
        useDownstreamProtocolConfig: { httpProtocolOptions: http1, http2ProtocolOptions: http2 },
      },
    },
  };
}

const httpOptions = 'envoy.extensions.upstreams.http.v3.HttpProtocolOptions';

/** Bytes buffered a connection and direction before the sender has to wait. */
export const connectionBuffer = 256 * 1024;

/** Small windows keep a slow stream from filling memory. */
export const http2: JsonObject = Object.freeze({
  maxConcurrentStreams: 1_000,
  initialStreamWindowSize: connectionBuffer,
  initialConnectionWindowSize: 1024 * 1024,
});

const most = 4_294_967_295;

/** Envoy's own limits (1,024 requests at once) are for load balancers: an agent may hold more streams open, and the connections are limited. */
const unlimited: JsonObject = {
  thresholds: [{ maxConnections: most, maxPendingRequests: most, maxRequests: most, maxRetries: most }],
};

function own(name: string, socket: string, http2ProtocolOptions: JsonObject = {}): JsonObject {
  return {
    name,
    type: 'STATIC',
    connectTimeout: seconds(2),
    circuitBreakers: unlimited,
    loadAssignment: {
      clusterName: name,
      endpoints: [{ lbEndpoints: [{ endpoint: { address: { pipe: { path: socket } } } }] }],
    },
    typedExtensionProtocolOptions: {
      [httpOptions]: {
        '@type': `type.googleapis.com/${httpOptions}`,
        explicitHttpConfig: { http2ProtocolOptions },
      },
    },
  };
}
