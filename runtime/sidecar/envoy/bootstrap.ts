/**
 * Builds Envoy's bootstrap configuration: the node id, the admin socket, the overload protection and the address of our
 * discovery server. Envoy gets its listeners, traffic clusters and certificates from that server (`server.ts`).
 */

import { ownClusters } from './clusters.ts';
import { type Intent, type Limits, limitsOf } from './intent.ts';
import { clusters, extension, type JsonObject, type Sockets } from './names.ts';

export function bootstrap(intent: Intent, sockets: Sockets): JsonObject {
  const { namespace, pod, uid } = intent.node;
  return {
    node: { id: `${namespace}/${pod}/${uid}`, cluster: 'rossoctl-sidecar' },
    admin: {
      address: { pipe: { path: sockets.admin, mode: 0o600 } },
      // Keeps the admin interface reachable at the connection limit.
      ignoreGlobalConnLimit: true,
    },
    dynamicResources: {
      adsConfig: {
        apiType: 'GRPC',
        transportApiVersion: 'V3',
        setNodeOnFirstMessageOnly: true,
        grpcServices: [{ envoyGrpc: { clusterName: clusters.discovery } }],
      },
      cdsConfig: fromAds,
      ldsConfig: fromAds,
    },
    staticResources: { clusters: [...ownClusters(sockets)] },
    ...(intent.explicit === undefined ? {} : { bootstrapExtensions: [internalListeners] }),
    overloadManager: overload(limitsOf(intent), sockets),
    statsConfig: { statsMatcher: { exclusionList: { patterns: unusedStats } } },
    layeredRuntime: { layers: [{ name: 'static', staticLayer: switches }] },
  };
}

/**
 * The initial fetch has no timeout. After a timeout, Envoy would report ready without any listeners and refuse every
 * connection.
 */
const fromAds: JsonObject = { resourceApiVersion: 'V3', initialFetchTimeout: '0s', ads: {} };

/** Enables internal listeners, which the explicit proxy uses for CONNECT tunnels. */
const internalListeners = extension(
  'envoy.bootstrap.internal_listener',
  'envoy.extensions.bootstrap.internal_listener.v3.InternalListener',
);

/**
 * Makes the heap monitor count only allocated memory. Otherwise Envoy would keep refusing requests after a burst,
 * because of memory that it has freed but not yet returned to the system.
 */
const switches: JsonObject = { 'envoy.reloadable_features.fixed_heap_use_allocated': true };

const resources = 'envoy.extensions.resource_monitors';
const heapMonitor = 'envoy.resource_monitors.fixed_heap';
const endingMonitor = 'envoy.resource_monitors.injected_resource';

/** Configures overload protection, which limits the number of connections and sheds load as the heap fills. */
function overload({ connections, heapMiB }: Limits, { ending }: Sockets): JsonObject {
  const heap = (action: string, part: number): JsonObject => ({
    name: `envoy.overload_actions.${action}`,
    triggers: [{ name: heapMonitor, threshold: { value: part } }],
  });
  return {
    refreshInterval: '0.25s',
    resourceMonitors: [
      extension(
        'envoy.resource_monitors.global_downstream_max_connections',
        `${resources}.downstream_connections.v3.DownstreamConnectionsConfig`,
        { maxActiveDownstreamConnections: String(connections) },
      ),
      extension(heapMonitor, `${resources}.fixed_heap.v3.FixedHeapConfig`, {
        maxHeapSizeBytes: String(heapMiB * 1024 * 1024),
      }),
      extension(endingMonitor, `${resources}.injected_resource.v3.InjectedResourceConfig`, { filename: ending }),
    ],
    actions: [
      heap('shrink_heap', 0.8),
      reduceTimeouts,
      heap('stop_accepting_connections', 0.9),
      heap('stop_accepting_requests', 0.95),
    ],
  };
}

/** Scales idle timeouts down to two seconds as the heap fills, and at once when the pod terminates. */
const reduceTimeouts: JsonObject = {
  name: 'envoy.overload_actions.reduce_timeouts',
  triggers: [
    { name: heapMonitor, scaled: { scalingThreshold: 0.7, saturationThreshold: 0.85 } },
    { name: endingMonitor, threshold: { value: 1 } },
  ],
  typedConfig: {
    '@type': 'type.googleapis.com/envoy.config.overload.v3.ScaleTimersOverloadActionConfig',
    timerScaleFactors: ['HTTP_DOWNSTREAM_CONNECTION_IDLE', 'HTTP_DOWNSTREAM_STREAM_FLUSH'].map((timer) => ({
      timer,
      minTimeout: '2s',
    })),
  },
};

/**
 * Statistics that are turned off, because we do not use them and they cost memory. The names of the remaining ones come
 * from our configuration and never from traffic, so their number is bounded.
 */
const unusedStats: JsonObject[] = [
  { prefix: 'vhost.' },
  { prefix: 'runtime.' },
  { prefix: 'thread_local_cluster_manager.' },
  { suffix: '.lb_subsets_active' },
  { contains: '.circuit_breakers.' },
  { contains: '.zone.' },
];
