/**
 * Builds Envoy's listeners and clusters for `proxy-sidecar` mode. Traffic is not captured in that mode. Instead, the
 * application uses Envoy as an explicit HTTP proxy.
 */

import { connectionBuffer, connectionSettings, outboundClusters } from './clusters.ts';
import { http, type Variant } from './http.ts';
import { originalDestination, tlsInspector } from './inspection.ts';
import { type Explicit, type Intent, limitsOf, seconds } from './intent.ts';
import { inbound, tcpProxy, undrained } from './listeners.ts';
import { clusters, extension, type JsonObject, metadata, type Named } from './names.ts';
import type { TlsIdentity } from './secrets.ts';

/** The outbound proxy listens on loopback, so that nothing outside the pod can use it. */
const loopback = '127.0.0.1';

/** The name of the internal listener that receives the contents of CONNECT tunnels. It has no network address. */
const tunnelListener = 'tunnel';

/**
 * Returns the inbound listener and, if the pod has an outbound proxy, the proxy's listener and the internal listener
 * for its tunnels.
 */
export function explicitListeners(intent: Intent, { isOutbound }: Explicit, hasIdentity: boolean): readonly Named[] {
  return [inbound(intent, hasIdentity), ...(isOutbound ? [proxy(intent), tunnel(intent)] : [])];
}

/**
 * Returns the cluster for the application and, if the pod has an outbound proxy, the clusters for outbound calls and
 * for tunnels.
 */
export function explicitClusters(
  intent: Intent,
  { application, isOutbound }: Explicit,
  identity: TlsIdentity | undefined,
): readonly Named[] {
  const outwards = isOutbound ? [...outboundClusters(intent, identity), intoTunnel] : [];
  return [toApplication(intent, application), ...outwards];
}

/** Connects over loopback, which works unless the application binds one other address. Without a port the cluster has no endpoints. */
function toApplication(intent: Intent, port: number | undefined): Named {
  const at = (address: string): JsonObject => ({ address: { socketAddress: { address, portValue: port ?? 0 } } });
  const endpoint = { ...at('127.0.0.1'), ...(intent.ipv6 ? { additionalAddresses: [at('::1')] } : {}) };
  const endpoints = port === undefined ? [] : [{ lbEndpoints: [{ endpoint }] }];
  return {
    name: clusters.inbound,
    type: 'STATIC',
    ...connectionSettings(intent),
    loadAssignment: { clusterName: clusters.inbound, endpoints },
  };
}

/**
 * Builds the listener of the HTTP proxy. It accepts requests with an absolute URL, requests with only a path, and
 * CONNECT.
 */
function proxy(intent: Intent): Named {
  return {
    name: 'outbound',
    statPrefix: 'outbound',
    trafficDirection: 'OUTBOUND',
    ...undrained,
    address: { socketAddress: { address: loopback, portValue: intent.ports.outbound } },
    perConnectionBufferLimitBytes: connectionBuffer,
    defaultFilterChain: { name: 'http', filters: [http('outbound', intent, tunnelling)] },
  };
}

/**
 * Builds the listener for the contents of a tunnel, which go to the address that the processor chose for the CONNECT
 * request. TLS passes unchanged, HTTP goes through the processor, and the HTTP codec rejects everything else. This is
 * stricter than traffic capture, because other protocols have no reason to use an HTTP proxy.
 */
function tunnel(intent: Intent): Named {
  return {
    name: tunnelListener,
    statPrefix: tunnelListener,
    trafficDirection: 'OUTBOUND',
    ...undrained,
    internalListener: {},
    perConnectionBufferLimitBytes: connectionBuffer,
    listenerFilters: [originalDestination, tlsInspector],
    listenerFiltersTimeout: seconds(limitsOf(intent).inspectSeconds),
    continueOnListenerFiltersTimeout: true,
    filterChains: [
      { name: 'tls', filterChainMatch: { transportProtocol: 'tls' }, filters: [tcpProxy('outbound_tls', intent)] },
    ],
    defaultFilterChain: { name: 'http', filters: [http('outbound', intent)] },
  };
}

const filterState = 'envoy.extensions.filters.http.set_filter_state.v3.Config';

/**
 * Terminates CONNECT and opens an internal connection, whose original destination is the address that the processor
 * chose.
 */
const tunnelling: Variant = {
  filters: [
    extension('envoy.filters.http.set_filter_state', filterState, {
      onRequestHeaders: [
        {
          objectKey: 'envoy.filters.listener.original_dst.local_ip',
          formatString: {
            textFormatSource: {
              inlineString: `%DYNAMIC_METADATA(${metadata.namespace}:${metadata.destination})%`,
            },
          },
          sharedWithUpstream: 'ONCE',
          skipIfEmpty: true,
        },
      ],
    }),
  ],
  // No idle timeout, as for captured connections.
  connect: {
    cluster: clusters.tunnel,
    idleTimeout: '0s',
    upgradeConfigs: [{ upgradeType: 'CONNECT', connectConfig: {} }],
  },
};

const sockets = 'envoy.extensions.transport_sockets';

const intoTunnel: Named = {
  name: clusters.tunnel,
  type: 'STATIC',
  connectTimeout: seconds(2),
  loadAssignment: {
    clusterName: clusters.tunnel,
    endpoints: [
      { lbEndpoints: [{ endpoint: { address: { envoyInternalAddress: { serverListenerName: tunnelListener } } } }] },
    ],
  },
  transportSocket: extension(
    'envoy.transport_sockets.internal_upstream',
    `${sockets}.internal_upstream.v3.InternalUpstreamTransport`,
    { transportSocket: extension('envoy.transport_sockets.raw_buffer', `${sockets}.raw_buffer.v3.RawBuffer`) },
  ),
};
