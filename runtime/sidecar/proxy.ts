/** The role `envoy-proxy`: Envoy and what serves it, started in order and ended in order. */

import { systemClock } from '../process/clock.ts';
import type { StatusServerOptions } from '../process/status-server.ts';
import type { Log } from '../process/types.ts';
import { adminClient } from './envoy/admin/client.ts';
import { serveAdmin } from './envoy/admin/server.ts';
import { bootstrap } from './envoy/bootstrap.ts';
import type { Intent } from './envoy/intent.ts';
import { socketsIn } from './envoy/names.ts';
import { checkEnvoyVersion, startEnvoy } from './envoy/process.ts';
import type { TlsIdentity } from './envoy/secrets.ts';
import { serveDiscovery } from './envoy/server.ts';
import { snapshot, type XdsSnapshot } from './envoy/snapshot.ts';
import { serveProcessor } from './ext-proc/server.ts';
import { envoyHeapMiB } from './memory.ts';
import { askApplication } from './probes/client.ts';
import { readListeningPorts } from './probes/read.ts';
import { openStatus, type Running } from './running.ts';
import { type ProxySettings, readsNextSecret } from './settings.ts';
import { createWorkloadApi } from './spiffe/client.ts';
import { degradedLine, type IdentityState, readyLine } from './spiffe/identity.ts';
import { createIdentityKeeper } from './spiffe/keeper.ts';
import { openTraffic } from './traffic.ts';

export interface ProxyHost {
  readonly log: Log;
  /** The pod may have IPv6 addresses. */
  readonly ipv6: boolean;
  /** The container's limit, from `process.constrainedMemory()`. */
  readonly memoryBytes: number;
}

/**
 * Starts the processor and discovery before Envoy. The pod is ready once Envoy serves the latest configuration and, with strict
 * mutual TLS, has an identity.
 */
export async function startProxy(settings: ProxySettings, host: ProxyHost): Promise<Running> {
  const { log } = host;
  const clock = systemClock;
  await checkEnvoyVersion(settings.envoy);
  const status = await openStatus(settings.healthPort, aboutApplication(settings));
  const { health, metrics } = status;
  const ending = new AbortController();
  const { spiffe, pod } = settings;
  const keeper =
    spiffe && createIdentityKeeper({ ...spiffe, api: createWorkloadApi(spiffe.socketPath), pod, clock, log, metrics });
  const identity = keeper?.identity;
  const following = keeper?.run(ending.signal);
  const traffic = await openTraffic(settings, { clock, log, metrics, health, identity });
  const sockets = socketsIn(settings.folder);
  const processor = await serveProcessor({ sockets: sockets.processor, rules: traffic.rules, clock, log, metrics });
  const intent = intentOf(settings, host);
  const now = (): XdsSnapshot => snapshotAt(intent, identity?.state);
  const discovery = await serveDiscovery({
    socket: sockets.discovery,
    snapshot: now(),
    log,
    metrics,
  });
  const unfollow = identity?.subscribe(() => discovery.publish(now()));
  const admin = adminClient(sockets.admin);
  const pages = await serveAdmin(settings.ports.admin, admin);
  const envoy = startEnvoy({
    binary: settings.envoy,
    bootstrap: bootstrap(intent, sockets),
    folder: settings.folder,
    admin,
    clock,
    log,
  });
  health.ready('envoy', () => envoy.failure ?? discovery.refusals[0]);
  if (identity !== undefined) {
    health.degraded('spiffe-identity', () => degradedLine(identity.state));
    if (settings.mtls === 'strict') health.ready('spiffe-identity', () => readyLine(identity.state));
  }
  status.begun();
  return {
    failed: envoy.ended,
    podEnds: () => {
      log.info('the pod is ending: callers are told to close their connections');
      envoy.discourage();
    },
    stop: async () => {
      health.ready('stopping', () => 'the pod is ending');
      await envoy.drain(settings.drainMs);
      unfollow?.();
      ending.abort();
      processor.close();
      discovery.close();
      await Promise.all([following, traffic.close(), pages.close()]);
      await status.close();
    },
  };
}

function intentOf(settings: ProxySettings, { ipv6, memoryBytes }: ProxyHost): Intent {
  const { pod, ports, mtls, explicit, accessLog, plainTcpPorts } = settings;
  const node = { namespace: pod.namespace, pod: pod.name, uid: pod.uid };
  return {
    node,
    ports,
    mtls,
    explicit,
    accessLog,
    plainTcpPorts,
    ipv6,
    limits: { heapMiB: envoyHeapMiB(memoryBytes) },
  };
}

function snapshotAt(intent: Intent, state: IdentityState | undefined): XdsSnapshot {
  const servesTls = state !== undefined && state.kind !== 'none';
  return snapshot(intent, tlsIdentity(state), servesTls);
}

/** Undefined after the identity expires; Envoy then keeps its last certificate. */
function tlsIdentity(state: IdentityState | undefined): TlsIdentity | undefined {
  if (state?.kind !== 'held') return undefined;
  const { trustDomain, chainPem, keyPem, bundle, federated } = state.svid;
  const bundles = [[trustDomain, bundle] as const, ...federated].map(([name, { pem }]) => [name, pem] as const);
  return { chain: chainPem, key: keyPem, bundles: new Map(bundles) };
}

/** Adds the application's probes (for the kubelet) to the health port, and for the operator its ports and whether a secret can be rotated. */
function aboutApplication(settings: ProxySettings): Pick<StatusServerOptions, 'healthOf' | 'details'> {
  const { applicationProbes: probes, pod, ports, healthPort } = settings;
  return {
    healthOf: askApplication({ probes, address: pod.addresses[0] ?? '127.0.0.1' }),
    details: async () => ({
      listening: await readListeningPorts([healthPort, ports.inbound, ports.outbound]),
      readsNextSecret: readsNextSecret(settings),
    }),
  };
}
