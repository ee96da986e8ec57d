/**
 * The entry point of the operator's image in the pod of the bundled Keycloak. As `init` it creates the admin Secret
 * before Keycloak starts. As `realm` it runs beside Keycloak, keeps the realm prepared, and serves the pod's probes.
 */

import { createServer } from 'node:http';
import { bundledKeycloak, type RealmSetup, setupRole } from '../../api/bundled-keycloak.ts';
import { createClient } from '../../engine/client/client.ts';
import { inClusterConnection } from '../../engine/client/kubeconfig.ts';
import { unlimited } from '../../engine/client/limiter.ts';
import { createTransport } from '../../engine/client/transport.ts';
import { systemClock } from '../../process/clock.ts';
import { createLog } from '../../process/log.ts';
import { createMetrics } from '../../process/metrics.ts';
import { handleSignals } from '../../process/signals.ts';
import { UsageError } from '../settings.ts';
import { ensureAdminSecret } from './admin-secret.ts';
import { beginEmbeddedDatabase } from './embedded-database.ts';
import { createRealmMonitor, type RealmMonitor } from './monitor.ts';
import { type PodContext, realmOf } from './realm.ts';

export async function runInKeycloakPod([step]: readonly string[]): Promise<void> {
  const text = process.env[setupRole.variable];
  if ((step !== 'init' && step !== 'realm') || text === undefined)
    throw new UsageError(`${setupRole.name} takes init or realm, and the variable ${setupRole.variable}`);
  const context = contextOf(JSON.parse(text) as RealmSetup);
  handleSignals(context.log);
  if (step === 'init') {
    await ensureAdminSecret(context);
    if (context.setup.form === 'development') await beginEmbeddedDatabase(context.log);
    await context.transport.close();
    return;
  }
  const monitor = createRealmMonitor(realmOf(context), context.log, systemClock);
  serveProbes(monitor);
  for (;;) {
    const waitMs = await monitor.check();
    await new Promise((resolve) => setTimeout(resolve, waitMs));
  }
}

function contextOf(setup: RealmSetup): PodContext {
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port = '443' } = process.env;
  const connection = inClusterConnection({ host, port }, systemClock);
  const transport = createTransport({
    connection,
    clock: systemClock,
    metrics: createMetrics({ process: false }),
    limiter: unlimited,
    userAgent: bundledKeycloak.name,
  });
  const log = createLog({ name: bundledKeycloak.name, level: 'info' });
  return { setup, namespace: connection.currentNamespace ?? '', transport, client: createClient(transport), log };
}

function serveProbes(monitor: RealmMonitor): void {
  createServer(({ url }, response) => {
    const isHealthy = url === '/keycloak-alive' ? !monitor.needsRestart() : monitor.isReady();
    response.writeHead(isHealthy ? 200 : 503).end();
  }).listen(bundledKeycloak.ports.realmHealth);
}
