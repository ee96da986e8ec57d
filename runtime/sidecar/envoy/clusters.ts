/**
 * Builds Envoy's clusters, the upstreams that it connects to. The traffic clusters connect to the original destination
 * of a captured connection. The other clusters connect to the sidecar's own discovery server and processor.
 */

import { callLimits, type Intent, isReadyForMtls, limitsOf, seconds } from './intent.ts';
import { clusters, type JsonObject, metadata, type Named, type Sockets } from './names.ts';
import type { TlsIdentity } from './secrets.ts';
import { outboundTls } from './tls.ts';
import { http1 } from './transparency.ts';

/** Returns the clusters for a pod whose traffic is captured. */
export function trafficClusters(intent: Intent, identity: TlsIdentity | undefined): readonly Named[] {
  return [originalDestination(clusters.inbound, intent), ...outboundClusters(intent, identity)];
}

/**
 * Returns the clusters that connect to the original destination, or to the address that the processor sets. The mutual
 * TLS cluster exists only while the pod has an identity.
 */
export function outboundClusters(intent: Intent, identity: TlsIdentity | undefined): readonly Named[] {
  const outbound = originalDestination(clusters.outbound, intent, destinationOverride);
  if (!isReadyForMtls(intent) || identity === undefined) return [outbound];
  return [outbound, { ...outbound, name: clusters.outboundMtls, transportSocket: outboundTls(identity) }];
}

/**
 * Returns the static clusters of the bootstrap configuration: our discovery server and the processor of each direction.
 */
export function ownClusters(sockets: Sockets): JsonObject[] {
  const processors = (['inbound', 'outbound'] as const).map((direction) => ({
    // Setting the limit here makes it apply from the first request, before the processor's SETTINGS frame arrives.
    ...unixSocketCluster(clusters.processor[direction], sockets.processor[direction], {
      maxConcurrentStreams: callLimits.calls,
    }),
    altStatName: 'processor',
  }));
  return [unixSocketCluster(clusters.discovery, sockets.discovery), ...processors];
}

/**
 * Lets the processor override the destination of an outbound request through dynamic metadata. No header can do that.
 */
const destinationOverride: JsonObject = {
  metadataKey: { key: metadata.namespace, path: [{ key: metadata.destination }] },
};

/**
 * The idle timeout of pooled connections. It is shorter than the keep-alive time of common servers (gunicorn 2 s, Node
 * and uvicorn 5 s), because a request on a connection that the server is closing would get a 503.
 */
const pooledIdle = seconds(1);

function originalDestination(name: string, intent: Intent, loadBalancing: JsonObject = {}): Named {
  return {
    name,
    type: 'ORIGINAL_DST',
    lbPolicy: 'CLUSTER_PROVIDED',
    originalDstLbConfig: { useHttpHeader: false, ...loadBalancing },
    ...connectionSettings(intent),
  };
}

/** Connection settings shared by the traffic clusters. */
export function connectionSettings(intent: Intent): JsonObject {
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
        // Keeps the client's HTTP version, so that gRPC stays on HTTP/2 and HTTP/1.1 is not upgraded.
        useDownstreamProtocolConfig: { httpProtocolOptions: http1, http2ProtocolOptions: http2 },
      },
    },
  };
}

const httpOptions = 'envoy.extensions.upstreams.http.v3.HttpProtocolOptions';

/** How many bytes Envoy buffers for each direction of a connection before the sender has to wait. */
export const connectionBuffer = 256 * 1024;

/** Small windows keep a slow stream from filling memory. */
export const http2: JsonObject = Object.freeze({
  maxConcurrentStreams: 1_000,
  initialStreamWindowSize: connectionBuffer,
  initialConnectionWindowSize: 1024 * 1024,
});

const maxUint32 = 4_294_967_295;

/**
 * Turns Envoy's circuit breakers off. Their default of 1,024 concurrent requests suits a load balancer, but an agent
 * may keep more streams open. The overload protection already limits connections.
 */
const unlimited: JsonObject = {
  thresholds: [
    { maxConnections: maxUint32, maxPendingRequests: maxUint32, maxRequests: maxUint32, maxRetries: maxUint32 },
  ],
};

function unixSocketCluster(name: string, socket: string, http2ProtocolOptions: JsonObject = {}): JsonObject {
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
