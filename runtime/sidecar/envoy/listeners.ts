/**
 * Builds Envoy's inbound and outbound listeners. A listener picks a filter chain for each connection, by its original
 * port and its protocol.
 */

import type { Direction } from '../decision.ts';
import { connectionLog } from './access-log.ts';
import { connectionBuffer } from './clusters.ts';
import { http } from './http.ts';
import { httpInspector, inboundTlsInspector, originalDestination, tlsInspector } from './inspection.ts';
import { type Intent, isReadyForMtls, limitsOf, seconds } from './intent.ts';
import { clusters, extension, type JsonObject, type Named } from './names.ts';
import { inboundTls } from './tls.ts';

/** Returns the listeners for a pod whose traffic is captured. */
export function listeners(intent: Intent, hasIdentity: boolean): readonly Named[] {
  return [inbound(intent, hasIdentity), outbound(intent)];
}

/**
 * Accepts HTTP only. With mutual TLS on, Envoy terminates TLS, and plain HTTP stays open for probes and, in permissive mode,
 * for callers without an identity. The TLS chain is added once an identity arrives, and TLS is refused until then. Adding a
 * chain leaves open connections alone.
 */
export function inbound(intent: Intent, hasIdentity: boolean): Named {
  const isTls = intent.mtls !== 'disabled';
  const isCaptured = intent.explicit === undefined;
  const plain: JsonObject = { name: 'plain', filters: [http('inbound', intent)] };
  const tls: JsonObject = {
    name: 'tls',
    filterChainMatch: { transportProtocol: 'tls' },
    transportSocket: inboundTls,
    transportSocketConnectTimeout: seconds(limitsOf(intent).headersSeconds),
    filters: [http('inbound', intent)],
  };
  return listener('inbound', intent, {
    listenerFilters: [
      ...(isCaptured ? [originalDestination] : []),
      ...(isReadyForMtls(intent) ? [inboundTlsInspector] : []),
    ],
    filterChains: [...(isCaptured ? ownPortChains(intent) : []), ...(isTls && hasIdentity ? [tls] : [])],
    defaultFilterChain: plain,
  });
}

/**
 * Plain HTTP goes through the processor, which may upgrade it to mutual TLS. TLS passes untouched, and so does other TCP unless
 * `plainTcpPorts` restricts it. Neither passes in quarantine.
 */
function outbound(intent: Intent): Named {
  const passing = tcpProxy('outbound_tcp', intent);
  const isLimited = intent.plainTcpPorts !== undefined || intent.isQuarantined === true;
  return listener('outbound', intent, {
    listenerFilters: [originalDestination, tlsInspector, httpInspector],
    filterChains: [
      ...ownPortChains(intent),
      ...tlsAndHttpChains(intent),
      ...plainPorts(intent).flatMap((destinationPort) => [
        ...tlsAndHttpChains(intent, { destinationPort }),
        { name: `tcp-${destinationPort}`, filterChainMatch: { destinationPort }, filters: [passing] },
      ]),
    ],
    defaultFilterChain: {
      name: 'tcp',
      filters: [isLimited ? refused(intent) : passing],
    },
  });
}

/** Drops duplicates and our own ports: Envoy refuses a listener with two identical matches. */
function plainPorts({ plainTcpPorts = [], ports, isQuarantined = false }: Intent): readonly number[] {
  if (isQuarantined) return [];
  return [...new Set(plainTcpPorts)].filter((port) => port !== ports.inbound && port !== ports.outbound);
}

/**
 * Returns the TLS and HTTP filter chains. Envoy matches on the port first and does not backtrack, so each port that has
 * a chain needs its own copy of these two.
 */
function tlsAndHttpChains(intent: Intent, match: { readonly destinationPort?: number } = {}): JsonObject[] {
  const name = (kind: string): string =>
    match.destinationPort === undefined ? kind : `${kind}-${match.destinationPort}`;
  return [
    {
      name: name('tls'),
      filterChainMatch: { ...match, transportProtocol: 'tls' },
      filters: [intent.isQuarantined === true ? refused(intent) : tcpProxy('outbound_tls', intent)],
    },
    {
      name: name('http'),
      filterChainMatch: { ...match, applicationProtocols: ['http/1.0', 'http/1.1', 'h2c'] },
      filters: [http('outbound', intent)],
    },
  ];
}

/** Keeps `/healthcheck/fail` from draining the application's outbound connections. */
export const undrained: JsonObject = { drainType: 'MODIFY_ONLY' };

function listener(direction: Direction, intent: Intent, rest: JsonObject): Named {
  const { inspectSeconds } = limitsOf(intent);
  const at = (address: string): JsonObject => ({ socketAddress: { address, portValue: intent.ports[direction] } });
  return {
    name: direction,
    statPrefix: direction,
    trafficDirection: direction.toUpperCase(),
    ...(direction === 'outbound' ? undrained : {}),
    address: at('0.0.0.0'),
    ...(intent.ipv6 ? { additionalAddresses: [{ address: at('::') }] } : {}),
    perConnectionBufferLimitBytes: connectionBuffer,
    listenerFiltersTimeout: seconds(inspectSeconds),
    continueOnListenerFiltersTimeout: true,
    ...rest,
  };
}

/**
 * Returns filter chains that close a connection whose original destination is one of our listener ports. Such a
 * connection was not redirected, or would loop. Matching the port is enough, because no legitimate call targets a
 * sidecar's port.
 */
function ownPortChains(intent: Intent): JsonObject[] {
  return (['inbound', 'outbound'] as const).map((own) => ({
    name: `to-${own}`,
    filterChainMatch: { destinationPort: intent.ports[own] },
    filters: [
      extension('envoy.filters.network.direct_response', 'envoy.extensions.filters.network.direct_response.v3.Config'),
    ],
  }));
}

function refused(intent: Intent): JsonObject {
  return tcpProxy('outbound_refused', intent, clusters.refused);
}

/** Returns a TCP proxy filter, which forwards a connection unchanged. */
export function tcpProxy(statPrefix: string, intent: Intent, cluster: string = clusters.outbound): JsonObject {
  return extension('envoy.filters.network.tcp_proxy', 'envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy', {
    statPrefix,
    cluster,
    // No idle timeout; TCP keep-alive detects dead peers.
    idleTimeout: '0s',
    accessLog: connectionLog('outbound', intent),
  });
}
