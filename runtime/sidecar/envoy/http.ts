/**
 * Configures Envoy's HTTP connection manager for both directions. Envoy asks our processor (`ext-proc/`) about the
 * headers of every request. Bodies are streamed, and a request has no overall timeout.
 */

import type { Direction } from '../decision.ts';
import { accessLog } from './access-log.ts';
import { callEndLog } from './call-ends.ts';
import { http2 } from './clusters.ts';
import { type Intent, limitsOf, seconds } from './intent.ts';
import { closeAfterUpstreamFailure, isForMtls, localReplyMappers } from './local-replies.ts';
import { clusters, extension, type JsonObject, metadata, requestAttributes } from './names.ts';
import { http1, ignoredUpgrades, noteRequest, removeForgedTrailers, restoreRequest } from './transparency.ts';

const manager = 'envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager';

/**
 * The host of an HTTP/1.0 request that has no Host header, since Envoy needs one. The name never resolves (RFC 6761),
 * so no token is sent to it.
 */
const noHost = 'unknown.invalid';

/** Extra configuration with which the explicit proxy handles CONNECT. */
export interface Variant {
  /** Filters between the processor and the router. */
  readonly filters: readonly JsonObject[];
  /** Where CONNECT goes, as a `RouteAction`. */
  readonly connect: JsonObject;
}

/** Returns the network filter that handles HTTP/1 and HTTP/2 for one direction. */
export function http(direction: Direction, intent: Intent, variant?: Variant): JsonObject {
  const { idleSeconds, inboundIdleSeconds, headersSeconds, headersKb, headersCount } = limitsOf(intent);
  const isInbound = direction === 'inbound';
  return extension('envoy.filters.network.http_connection_manager', manager, {
    statPrefix: direction,
    codecType: 'AUTO',
    ...headerHandling[direction],
    // Without this setting, Envoy would obey the x-envoy headers of a client in a private network.
    internalAddressConfig: {},
    serverHeaderTransformation: 'PASS_THROUGH',
    commonHttpProtocolOptions: {
      idleTimeout: seconds(isInbound ? inboundIdleSeconds : idleSeconds),
      maxHeadersCount: headersCount,
    },
    earlyHeaderMutationExtensions: [noteRequest(direction)],
    // The server decides whether it wants the body, not Envoy.
    proxy100Continue: true,
    httpProtocolOptions: {
      ...http1,
      acceptHttp10: true,
      defaultHostForHttp10: noHost,
      ignoreHttp11Upgrade: ignoredUpgrades,
    },
    http2ProtocolOptions: { ...http2, maxConcurrentStreams: isInbound ? 100 : 1_000, allowConnect: true },
    // The time between announcing a close and closing, also after an idle timeout.
    drainTimeout: '1s',
    // By default Envoy waits a second before it closes, and drops a request that a caller sends on the connection meanwhile.
    ...(isInbound ? { delayedCloseTimeout: '0s' } : {}),
    maxRequestHeadersKb: headersKb,
    requestHeadersTimeout: seconds(headersSeconds),
    streamIdleTimeout: seconds(idleSeconds),
    // Discards a response that the client does not read.
    streamFlushTimeout: seconds(isInbound ? inboundIdleSeconds : idleSeconds),
    upgradeConfigs: upgrades[direction].map((upgradeType) => ({ upgradeType })),
    accessLog: [...accessLog(direction, intent), callEndLog(direction)],
    localReplyConfig: { mappers: localReplyMappers(direction, intent) },
    routeConfig: {
      name: direction,
      virtualHosts: [{ name: direction, domains: ['*'], routes: routes(direction, variant?.connect) }],
      // Outbound routes refer to the mutual TLS cluster, which exists only while the pod has an identity.
      validateClusters: isInbound,
    },
    httpFilters: [
      closeAfterUpstreamFailure,
      // Inbound, the request is restored first, because the rules read X-Forwarded-Proto as it was sent. Outbound, it
      // is restored last, because the processor may make Envoy choose a route again.
      ...(isInbound
        ? [restoreRequest(direction), processor(direction, intent)]
        : [processor(direction, intent), restoreRequest(direction)]),
      removeForgedTrailers,
      ...(variant?.filters ?? []),
      extension('envoy.filters.http.router', 'envoy.extensions.filters.http.router.v3.Router', {
        suppressEnvoyHeaders: true,
      }),
    ],
  });
}

/**
 * Envoy appends the caller's address to X-Forwarded-For of an inbound request. Servers trust that header when it comes
 * from a local peer such as the sidecar, so its last entry must not be the caller's own claim. Outbound, nothing is
 * appended, so that the pod's address does not leak. Envoy does not normalise paths, because the inbound rules do that
 * before they treat a path as open.
 */
const headerHandling: Readonly<Record<Direction, JsonObject>> = {
  inbound: {
    useRemoteAddress: true,
    // Keeps a gateway's X-Forwarded-Proto. As a side effect, Envoy takes the remote address from a header, so nothing
    // may rely on that address.
    xffNumTrustedHops: 1,
    preserveExternalRequestId: true,
  },
  outbound: { useRemoteAddress: false, skipXffAppend: true, generateRequestId: false },
};

/** CONNECT is allowed outbound only, to a proxy of the application's choice. */
const upgrades: Readonly<Record<Direction, readonly string[]>> = {
  inbound: ['websocket'],
  outbound: ['websocket', 'CONNECT'],
};

/**
 * Retries once if an HTTP/2 server refuses a stream, as it does when it shuts down. A client without a proxy would
 * retry too. `reset-before-request` is left out because it also retries failed connects, which doubles the wait when
 * the network drops packets.
 */
const retryPolicy: JsonObject = { retryOn: 'refused-stream', numRetries: 1, retryBackOff: { baseInterval: '0.001s' } };

/** Envoy keeps a copy of a body up to this size for the retry. A larger request is sent only once. */
const retryBytes = 16 * 1024;

/**
 * The processor selects the cluster through dynamic metadata. Envoy has already picked a route by then, so the
 * processor also sets `clear_route_cache`.
 *
 * The mutual TLS routes exist in every mode, because an open connection keeps its routes when the mode changes. Without
 * them, Envoy would send a request in plaintext although the new rules require encryption. If their cluster does not
 * exist, Envoy responds with 503.
 */
function routes(direction: Direction, tunnel: JsonObject = {}): JsonObject[] {
  const to = (cluster: string, match: JsonObject = {}, connecting: JsonObject = {}): JsonObject[] => {
    const route: JsonObject = { cluster, timeout: '0s' };
    const all: JsonObject = {
      match: { prefix: '/', ...match },
      route: { ...route, retryPolicy },
      requestBodyBufferLimit: String(retryBytes),
    };
    const connect: JsonObject = { match: { connectMatcher: {}, ...match }, route: { ...route, ...connecting } };
    return direction === 'outbound' ? [connect, all] : [all];
  };
  const mtls = direction === 'outbound' ? to(clusters.outboundMtls, { dynamicMetadata: [isForMtls] }) : [];
  return [...mtls, ...to(clusters[direction], {}, tunnel)];
}

/**
 * Returns the filter that sends request headers to our processor. If the processor fails, Envoy refuses the request.
 */
function processor(direction: Direction, intent: Intent): JsonObject {
  const { processorSeconds } = limitsOf(intent);
  return extension('envoy.filters.http.ext_proc', 'envoy.extensions.filters.http.ext_proc.v3.ExternalProcessor', {
    statPrefix: 'processor',
    grpcService: { envoyGrpc: { clusterName: clusters.processor[direction], skipEnvoyHeaders: true } },
    failureModeAllow: false,
    statusOnError: { code: 'ServiceUnavailable' },
    messageTimeout: seconds(processorSeconds),
    allowModeOverride: false,
    processingMode: {
      requestHeaderMode: 'SEND',
      responseHeaderMode: 'SKIP',
      requestBodyMode: 'NONE',
      responseBodyMode: 'NONE',
      requestTrailerMode: 'SKIP',
      responseTrailerMode: 'SKIP',
    },
    requestAttributes: [...requestAttributes[direction]],
    // The processor may remove a client's x-envoy headers and normalize an inbound path, but not change host or method.
    mutationRules: {
      allowAllRouting: false,
      allowEnvoy: true,
      disallowSystem: true,
      ...(direction === 'inbound' ? { allowExpression: { regex: '^:path$' } } : {}),
    },
    metadataOptions: {
      receivingNamespaces: { untyped: [metadata.namespace] },
    },
  });
}
