/**
 * The program of the `envoy-proxy` container. It wires up Envoy and everything that serves it (the rules, the SPIFFE
 * identity, audit, tracing and the stream to the operator), and starts and stops them in the right order.
 */

import { release } from '../api/release.ts';
import { liveVariables } from '../config/injection/sidecar-variables.ts';
import { systemClock } from '../process/clock.ts';
import type { Metrics } from '../process/metrics.ts';
import type { Output } from '../process/output.ts';
import { createRandomIds } from '../process/random-ids.ts';
import type { StatusServerOptions } from '../process/status-server.ts';
import type { Log } from '../process/types.ts';
import { accessLines } from './audit/access-lines.ts';
import { createAudit } from './audit/audit.ts';
import { watchCapture } from './capture/monitor.ts';
import type { Environment } from './environment.ts';
import { adminClient } from './envoy/admin/client.ts';
import { serveAdmin } from './envoy/admin/server.ts';
import type { Intent } from './envoy/intent.ts';
import { socketsIn } from './envoy/names.ts';
import { checkEnvoyVersion } from './envoy/process.ts';
import { relayStatistics } from './envoy/statistics.ts';
import { superviseEnvoy } from './envoy/supervisor.ts';
import { serveProcessor } from './ext-proc/server.ts';
import type { SidecarHealth } from './health-checks.ts';
import { followOperator } from './live/client.ts';
import { savedIn } from './live/files.ts';
import type { TopicHandlers } from './live/handler.ts';
import { keyStoreIn } from './live/key-store.ts';
import { gatedRules } from './live/quarantine.ts';
import { closedRules } from './live/refusals.ts';
import { createHandlers, type PodState, restoreState } from './live/topics.ts';
import { envoyHeapMiB } from './memory.ts';
import { askApplication } from './probes/client.ts';
import { readListeningPorts, readLoopbackPorts } from './probes/read.ts';
import { checkServing, servingChecks } from './readiness.ts';
import { openStatus, type Running } from './running.ts';
import { readsNextSecret, workDirectory } from './settings.ts';
import { createWorkloadApi } from './spiffe/client.ts';
import { degradedLine, type Identity, readyLine } from './spiffe/identity.ts';
import { createIdentitySource } from './spiffe/identity-source.ts';
import type { AgentSettings } from './telemetry-settings.ts';
import { createSpanSink } from './trace/sink.ts';
import { createTracer } from './trace/tracer.ts';
import { openTraffic } from './traffic.ts';

export interface ProxyHost {
  readonly log: Log;
  /** Standard output, for audit lines and the access log. */
  readonly output: Output;
  /** Whether the kernel supports IPv6. */
  readonly ipv6: boolean;
  /** The container's memory limit, from `process.constrainedMemory()`. */
  readonly memoryBytes: number;
}

export interface RunningProxy extends Running {
  /** The handlers that apply the operator's documents. */
  readonly handlers: TopicHandlers;
}

/**
 * Starts the external processor and the discovery server first, and then Envoy. The startup probe passes once Envoy
 * serves the latest configuration and, with strict mutual TLS, the pod has an identity. `readiness.ts` adds further
 * conditions for readiness. Throws `SIDECAR_SETTINGS_INVALID`.
 */
export async function startProxy(env: Environment, host: ProxyHost): Promise<RunningProxy> {
  const { log, output } = host;
  const saved = savedIn(workDirectory(env), log);
  const state = restoreState(env, saved, log);
  // Use this snapshot only for settings that cannot change while the pod runs. Read the others from `state`.
  const { settings } = state.inForce;
  await checkEnvoyVersion(settings.envoy);
  const status = await openStatus(settings.healthPort, { ...aboutApplication(state), servingChecks });
  const { health, metrics } = status;
  exportAgent(metrics, settings.agent);
  const parts = { clock: systemClock, log, metrics, health };
  const stopping = new AbortController();
  const { spiffe, pod, folder } = settings;
  const identitySource =
    spiffe && createIdentitySource({ ...spiffe, ...parts, api: createWorkloadApi(spiffe.socketPath), pod });
  const identity = identitySource?.identity;
  const identityUpdates = identitySource?.run(stopping.signal);
  const traffic = await openTraffic(settings, { ...parts, identity, keyStore: keyStoreIn(saved, systemClock) });
  const sockets = socketsIn(folder);
  const rules = gatedRules(state, { open: traffic.rules, closed: closedRules(settings.probes) });
  const recording = { ...parts, settings: () => state.inForce.settings };
  const { reports, ...audit } = createAudit({ ...recording, output, traffic });
  const sink = createSpanSink({ ...recording, resolve: traffic.resolve });
  const tracer = createTracer({ ...recording, sink, ids: createRandomIds() });
  const deciding = { rules, trace: tracer.stamp, onDecided: audit.record, onEnded: audit.ended };
  const processor = await serveProcessor({ ...parts, ...deciding, sockets: sockets.processor });
  const admin = adminClient(sockets.admin);
  relayStatistics(metrics, admin);
  const pages = await serveAdmin(settings.ports.admin, admin, () => settingsPage(state));
  const intent = intentOf(state, host);
  const listeners = { onAccess: accessLines(output, metrics), ends: processor.ends };
  const envoy = await superviseEnvoy({
    ...parts,
    ...listeners,
    intent,
    identity,
    admin,
    folder,
    binary: settings.envoy,
  });
  const handlers = {
    ...createHandlers({ ...parts, state, env, traffic, envoy, identity, saved }),
    issuerKeys: traffic.offerKeys,
  };
  health.ready('envoy', () => envoy.failure);
  health.degraded('saved-state', saved.problem);
  if (identity !== undefined) checkIdentity(health, identity, state);
  checkServing({ health, state, traffic, identity });
  await watchCapture(settings, parts, stopping.signal);
  const following = settings.operator && followOperator({ ...parts, ...settings.operator, handlers, reports });
  status.begun();
  return {
    handlers,
    failed: envoy.ended,
    podEnds: () => {
      log.info('the pod is ending: callers are told to close their connections');
      envoy.encourageReconnect();
    },
    stop: async () => {
      health.ready('stopping', () => 'the pod is ending');
      await envoy.stop(settings.drainMs);
      // The stream closes only after the drain, so that a quarantine still reaches a terminating pod.
      following?.stop();
      stopping.abort();
      processor.close();
      audit.stop();
      await Promise.all([identityUpdates, sink.close(), traffic.close(), pages.close()]);
      await status.close();
    },
  };
}

function exportAgent(metrics: Metrics, { name, type }: AgentSettings): void {
  const gauge = metrics.gauge({
    name: 'rossoctl_sidecar_info',
    help: "Always 1: the pod's workload, its type, and the sidecar's release. Join other series with it on namespace and pod.",
    labels: ['agent', 'type', 'release'],
  });
  gauge.set({ agent: name, type, release }, 1);
}

function intentOf({ inForce, quarantine }: PodState, { ipv6, memoryBytes }: ProxyHost): Intent {
  const { pod, ports, mtls, spiffe, explicit, accessLog, plainTcpPorts } = inForce.settings;
  const node = { namespace: pod.namespace, pod: pod.name, uid: pod.uid };
  return {
    node,
    ports,
    mtls,
    hasSpiffe: spiffe !== undefined,
    isQuarantined: quarantine !== null,
    explicit,
    accessLog,
    plainTcpPorts,
    ipv6,
    limits: { heapMiB: envoyHeapMiB(memoryBytes) },
  };
}

function checkIdentity(health: SidecarHealth, identity: Identity, state: PodState): void {
  const isNeeded = () => state.inForce.settings.mtls === 'strict';
  health.degraded('spiffe-identity', () => degradedLine(identity.state));
  health.ready('spiffe-identity', () => (isNeeded() ? readyLine(identity.state) : undefined));
}

/** The application can read this page, so no live variable may hold a secret. */
function settingsPage({ inForce: { version, variables }, quarantine }: PodState) {
  const settings = Object.fromEntries(liveVariables.map((name) => [name, variables[name] ?? '']));
  return { version, settings, quarantine };
}

/**
 * Adds two things to the health port. The kubelet can probe the application through it, and the operator can read which
 * ports the application listens on and whether the client secret can be rotated.
 */
function aboutApplication(state: PodState): Pick<StatusServerOptions, 'healthOf' | 'details'> {
  const { applicationProbes: probes, pod, ports, healthPort } = state.inForce.settings;
  return {
    healthOf: askApplication({ probes, address: pod.addresses[0] ?? '127.0.0.1' }),
    details: async () => ({
      listening: await readListeningPorts([healthPort, ports.inbound, ports.outbound]),
      loopback: await readLoopbackPorts(),
      readsNextSecret: readsNextSecret(state.inForce.settings),
    }),
  };
}
