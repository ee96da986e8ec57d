/**
 * Starts the operator. This file creates the clients, the cache, the controllers, the webhooks, the stream and the
 * health checks, and connects them.
 */

import { randomUUID } from 'node:crypto';
import { release } from '../api/release.ts';
import { sidecarsPath } from '../api/sidecars-page.ts';
import { parseConfig, parseGates } from '../config/parse-layer.ts';
import { authBridgeConfigMaps, configWatches, createLayerReader } from '../config/read.ts';
import { keyText } from '../encoding/object-key.ts';
import { createAdmission } from '../engine/admission/admission.ts';
import { serveWebhooks } from '../engine/admission/server.ts';
import { type Cache, createCache } from '../engine/cache/cache.ts';
import { liveReader } from '../engine/client/client.ts';
import type { Connection } from '../engine/client/kubeconfig.ts';
import { describeWatches } from '../engine/controller/cache-sync.ts';
import type { Manager } from '../engine/controller/manager.ts';
import type { Log, Watch, Webhook } from '../engine/types.ts';
import { createEnrolmentWebhook } from '../features/agent-runtime/admission/webhook.ts';
import { injectorWatch } from '../features/agent-runtime/operator-ca.ts';
import { createInjectionWebhook, injectionWatches } from '../features/injection/webhook.ts';
import { createProtectionWebhook } from '../features/validation/protection/webhook.ts';
import { createAgentCardValidator, createAgentRuntimeValidator } from '../features/validation/webhook.ts';
import { createReports } from '../fleet/reports/controller.ts';
import { type Clock, systemClock } from '../process/clock.ts';
import { createHealth } from '../process/health.ts';
import { createMetrics } from '../process/metrics.ts';
import { serveStatus } from '../process/status-server.ts';
import { createLedger } from '../workload/sidecars/ledger.ts';
import { services } from '../workload/watches.ts';
import { startCertificates } from './certificates.ts';
import { openConfigurationFile } from './configuration-files.ts';
import { createClients } from './connect.ts';
import { controllerFactory } from './controllers.ts';
import { createElectedManager } from './elected-manager.ts';
import { fleetSites, replicaAddress } from './fleet.ts';
import { watchInstallation } from './install/installation.ts';
import { reportOpenShift } from './install/openshift.ts';
import { releaseIfUninstalling } from './install/removal.ts';
import { keepIssuerKeys } from './issuer-keys.ts';
import { upgradeObstacle } from './last-good.ts';
import { pruningClient } from './pruning-client.ts';
import { watchServerVersion } from './server-version.ts';
import type { Settings } from './settings.ts';
import { createSidecarsPage } from './sidecars-page.ts';
import { addStreams } from './streams.ts';
import { reportSkew } from './version-skew.ts';
import { createWebhookCheck } from './webhook-check.ts';

export interface OperatorOptions {
  readonly settings: Settings;
  readonly connection: Connection;
  readonly log: Log;
  readonly clock?: Clock;
}

export interface Operator {
  readonly manager: Manager;
  /** Releases the workloads if uninstalling, then drains the webhooks, stops the controllers and releases the lease. */
  stop(): Promise<void>;
}

/** Resolves once the webhooks are served and the manager has joined the election. */
export async function startOperator(options: OperatorOptions): Promise<Operator> {
  const { settings, connection, log, clock = systemClock } = options;
  const metrics = createMetrics();
  const health = createHealth();
  reportSkew(settings.manifests, { metrics, log });
  const clients = createClients({ connection, clock, metrics, settings });
  const client = clients.work;
  const namespaces = settings.namespaces.length === 0 ? undefined : settings.namespaces;
  const cache = createCache({ client, clock, log, metrics, namespaces });
  const files = {
    config: await openConfigurationFile(settings.configPath, parseConfig, { log, metrics }),
    gates: await openConfigurationFile(settings.gatesPath, parseGates, { log, metrics }),
  };
  const version = watchServerVersion(clients.transport, clock, log);
  const watches = configWatches(settings.namespace);
  const layers = createLayerReader({
    watches,
    operatorNamespace: settings.namespace,
    configFile: files.config,
    gatesFile: files.gates,
  });
  const live = liveReader(clients.urgent);

  const installation = watchInstallation({ settings, cache, health, metrics, log });
  /** A replica that has been the leader stays ready after it loses the Lease, because its webhooks still work. */
  let hasLed = false;
  const manager = createElectedManager({
    client: pruningClient(client, (kind) => installation.olderSchema(kind)),
    leaseClient: clients.lease,
    namespace: settings.namespace,
    name: settings.podName,
    identity: `${settings.podName}_${randomUUID().slice(0, 8)}`,
    address: replicaAddress(settings),
    isElected: settings.leaderElect,
    times: settings,
    cache,
    clock,
    log,
    metrics,
    onLost: () => {
      hasLed = true;
      sums.clear();
      if (settings.streamPort !== 'off') ledger.reset();
    },
  });
  const ledger = createLedger(clock);
  const shared = { settings, layers, watches, files, metrics, clock, log, ledger };
  const webhookCheck = createWebhookCheck({ ...shared, reader: cache, health });
  const injector = injectorWatch(settings.instance);
  manager.addControllers(controllerFactory({ ...shared, injector, webhookProblem: webhookCheck.problem }));
  manager.addController(webhookCheck.controller);

  const needed = [...injectionWatches, watches.platform, watches.gates, watches.defaults] as readonly Watch[];
  /**
   * These watches provide the last valid configuration, the quarantine list and the default collector. The roles of an
   * older release may forbid them, and that must not block the admission of pods.
   */
  const kept = [watches.lastGood, authBridgeConfigMaps, watches.quarantine, services] as readonly Watch[];
  reportOpenShift(cache, settings.namespace, log);
  for (const watch of [...needed, ...kept]) cache.start(watch);
  health.ready('webhook-cache', () => unsynced(cache, [...needed, ...kept.filter((watch) => !cache.isRefused(watch))]));
  health.ready('lease', () => (hasLed ? undefined : leaseProblem(manager)));
  health.degraded('lease-renewal', () => (hasLed ? manager.health().lease.problem : undefined));
  const lastGood = { layers, watches, operatorNamespace: settings.namespace };
  health.ready('upgrade', () =>
    hasLed || manager.health().lease.isHeld ? undefined : upgradeObstacle(lastGood, cache),
  );
  health.degraded('kubernetes-version', () => version.problem);
  health.degraded('quarantine', () => quarantineProblem(cache, watches.quarantine));
  health.degraded('controllers', () => waitingControllers(manager));
  health.degraded('configuration-files', () => files.config.problem ?? files.gates.problem);

  const pages = { [sidecarsPath]: createSidecarsPage({ ...shared, reader: cache, manager }) };
  const metricsServer = await serveStatus({ port: settings.metricsPort, health, metrics, pages });
  const status =
    settings.healthPort === settings.metricsPort
      ? metricsServer
      : await serveStatus({ port: settings.healthPort, health, metrics });
  const certificates = startCertificates({ settings, client, cache, health, metrics, log });
  const { sums, onMessage: onReport } = createReports({ ...shared, cache, keepsRefusals: settings.fleet });
  const issuerKeys = settings.streamPort === 'off' ? undefined : keepIssuerKeys({ ...shared, cache });
  addStreams(manager, {
    ...shared,
    issuerKeys,
    certificate: certificates.certificate,
    client: clients.urgent,
    health,
    onReport,
  });
  const started = manager.start();
  const admitting = { reader: cache, live, layers, quarantine: watches.quarantine };
  const validating = { live, operatorNamespace: settings.namespace };
  const warning = { ...admitting, needsEnabledNamespace: settings.requireNamespaceLabel };
  const server = await serveWebhooks({
    port: settings.webhookPort,
    certificate: await certificates.certificate,
    webhooks: [
      createInjectionWebhook({
        ...admitting,
        nativeSidecars: () => version.nativeSidecars,
        operatorNamespace: settings.namespace,
        webhookService: settings.webhookService,
      }) as Webhook,
      createEnrolmentWebhook({ ...admitting, needsEnabledNamespace: settings.requireNamespaceLabel }),
      createAgentRuntimeValidator(validating, warning) as Webhook,
      createProtectionWebhook(warning),
      createAgentCardValidator(validating) as Webhook,
    ],
    sites: fleetSites({
      ...shared,
      cache,
      client: clients.urgent,
      sums,
      manager,
      injector,
      certificate: certificates.certificate,
    }),
    admission: createAdmission({ log, metrics, clock }),
    health,
    log,
  });
  await started;
  log.info('operator started', {
    release,
    webhookPort: server.port,
    healthPort: status.port,
    metricsPort: metricsServer.port,
  });

  return {
    manager,
    stop: async () => {
      await releaseIfUninstalling({ manager, client: clients.urgent, settings, log });
      certificates.stop();
      version.stop();
      issuerKeys?.stop();
      for (const file of Object.values(files)) file.stop();
      await Promise.all([server.close({ lingerMs: settings.drainSeconds * 1000 }), manager.stop()]);
      await Promise.all([status.close(), metricsServer === status ? undefined : metricsServer.close()]);
      await clients.close();
      health.stop();
    },
  };
}

function unsynced(cache: Cache, watches: readonly Watch[]): string | undefined {
  // One forbidden or missing namespace must not cause pods in all the others to be rejected.
  const waiting = watches.filter((watch) => !cache.isFresh(watch, -Infinity));
  return describeWatches(cache, waiting);
}

function quarantineProblem(cache: Cache, list: Watch): string | undefined {
  if (!cache.isRefused(list)) return undefined;
  return `ConfigMap ${keyText(list)} cannot be read, so no agent can be quarantined or released. Apply the roles of this release. ${cache.state(list).reason}`;
}

/**
 * Errors with the Lease matter only while no leader is known, because then possibly no replica is running the
 * controllers.
 */
function leaseProblem(manager: Manager): string | undefined {
  const { isHeld, holder, problem } = manager.health().lease;
  return isHeld || holder !== undefined ? undefined : problem;
}

function waitingControllers(manager: Manager): string | undefined {
  const waiting = manager.health().controllers.filter(({ reason }) => reason !== undefined);
  return waiting.length === 0 ? undefined : waiting.map(({ name, reason }) => `${name}: ${reason ?? ''}`).join('; ');
}
