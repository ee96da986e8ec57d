/** Uninstalls the platform. It runs the controllers itself to release the workloads, so it needs no running operator. */

import type { ClientRemoval } from '../../api/client-removal.ts';
import { kinds } from '../../api/kinds.ts';
import { configWatches, createLayerReader } from '../../config/read.ts';
import { createCache } from '../../engine/cache/cache.ts';
import { type Client, createClient, liveReader } from '../../engine/client/client.ts';
import type { Connection } from '../../engine/client/kubeconfig.ts';
import { unlimited } from '../../engine/client/limiter.ts';
import { createTransport } from '../../engine/client/transport.ts';
import type { Controller, Log, ObjectRef } from '../../engine/types.ts';
import { createAgentCardController, createVerifiedLabelController } from '../../features/agent-card/controller.ts';
import { createAgentRuntimeController } from '../../features/agent-runtime/controller.ts';
import { createPoller } from '../../polling/poller.ts';
import { systemClock } from '../../process/clock.ts';
import { createMetrics } from '../../process/metrics.ts';
import { noVerification } from '../controllers.ts';
import { createElectedManager } from '../elected-manager.ts';
import {
  findInstalledObjects,
  type InstalledObjects,
  networkPoliciesIn,
  remove,
  removeAll,
  resourcesIn,
} from './installed-objects.ts';
import type { ChosenInstall, InstallQuery } from './installs.ts';
import { findMeshNamespaces, meshLabelsText, releaseMeshNamespace } from './mesh-labels.ts';
import { removeOAuthClients } from './oauth-clients.ts';
import { quarantineWarnings } from './quarantined-workloads.ts';

export interface UninstallOptions {
  readonly connection: Connection;
  /** Identifies the install. Its operator and namespace may already be gone. */
  readonly asked: InstallQuery;
  readonly log: Log;
  /** Receives one progress line per step. */
  readonly report: (line: string) => void;
  /** How long to wait for the AgentRuntimes and AgentCards to disappear. */
  readonly withinMs: number;
}

const pollMs = 1_000;

export interface Uninstaller {
  /** Throws `ChoiceError` if the install is ambiguous. */
  find(): Promise<InstalledObjects>;
  /** Must be called before `run`, because it needs the operator, which `run` deletes. */
  removeOAuthClients(found: InstalledObjects): Promise<readonly ClientRemoval[]>;
  /** Deletes in an order that leaves nothing blocked. Resolves to the objects that remain after `withinMs`. */
  run(found: InstalledObjects, onLeft: (count: number) => void): Promise<readonly ObjectRef[]>;
  close(): Promise<void>;
}

export function createUninstaller(options: UninstallOptions): Uninstaller {
  const { connection, asked, report } = options;
  const metrics = createMetrics({ process: false });
  const shared = { connection, clock: systemClock, metrics, limiter: unlimited };
  const client = createClient(createTransport({ ...shared, userAgent: 'rossoctl-uninstall' }));
  return {
    find: () => findInstalledObjects(client, asked.namespace, asked),
    removeOAuthClients: (found) => removeOAuthClients(client, found, options),
    run: async (found, onLeft) => {
      // Webhooks and policies are deleted first, because without an operator they would block other clients.
      await removeAll(client, found.gates, report);
      await removeAll(client, found.monitoring, report);
      await removeAll(client, found.operators, report);
      for (const each of found.resources) await remove(client, each);
      if (found.resources.length > 0)
        report(`${found.resources.length} AgentRuntimes and AgentCards are being deleted`);
      const left = await released({ ...options, onLeft }, client, found.install);
      await removeAll(client, await networkPoliciesIn(client, found.install.namespaces), report);
      for (const namespace of await findMeshNamespaces(client, found.install.namespaces)) {
        await releaseMeshNamespace(client, namespace);
        report(`${meshLabelsText(namespace)} released`);
      }
      for (const note of await quarantineWarnings(liveReader(client), found.install.namespaces)) report(note);
      return left;
    },
    close: () => client.close(),
  };
}

/** Runs the controllers until the deleted resources are gone or time runs out, and returns the remaining ones. */
async function released(
  options: UninstallOptions & { readonly onLeft: (count: number) => void },
  client: Client,
  install: ChosenInstall,
): Promise<readonly ObjectRef[]> {
  const remaining = () => resourcesIn(client, install.namespaces);
  let left = await remaining();
  if (left.length === 0) return left;
  const manager = await createReleaseManager(options, client, install);
  await manager.start();
  try {
    const end = systemClock.monotonicMs() + options.withinMs;
    for (; left.length > 0 && systemClock.monotonicMs() < end; left = await remaining()) {
      options.onLeft(left.length);
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
    return left;
  } finally {
    await manager.stop();
  }
}

async function createReleaseManager(
  { connection, log }: UninstallOptions,
  client: Client,
  { namespace, namespaces }: ChosenInstall,
) {
  const clock = systemClock;
  const metrics = createMetrics({ process: false });
  const cache = createCache({ client, clock, log, metrics, namespaces });
  const watches = configWatches(namespace);
  const noFile = { current: { text: undefined, path: '' }, subscribe: () => () => {} };
  const layers = createLayerReader({ watches, operatorNamespace: namespace, configFile: noFile, gatesFile: noFile });
  const identity = `uninstall-${process.pid}`;
  const leaseClient = createClient(
    createTransport({ connection, clock, metrics, limiter: unlimited, userAgent: 'rossoctl-uninstall' }),
  );
  const manager = createElectedManager({
    client,
    leaseClient,
    namespace,
    name: identity,
    identity,
    // A deleted or terminating namespace has no competing operator and accepts no new Lease.
    isElected: await isActiveNamespace(client, namespace),
    cache,
    clock,
    log,
    metrics,
    onLost: () => {},
  });
  const files = {};
  const poller = createPoller({ ask: () => new Promise(() => {}), time: clock });
  const controllers: readonly Controller[] = [
    createAgentRuntimeController({
      layers,
      watches,
      files,
      metrics,
      clock,
      needsEnabledNamespace: false,
      operatorNamespace: namespace,
    }) as Controller,
    createAgentCardController({
      poller,
      layers,
      watches,
      files,
      metrics,
      verification: noVerification,
    }) as Controller,
    createVerifiedLabelController() as Controller,
  ];
  for (const controller of controllers) manager.addController(controller);
  return {
    start: () => manager.start(),
    stop: async () => {
      await manager.stop();
      await leaseClient.close();
    },
  };
}

async function isActiveNamespace(client: Client, name: string): Promise<boolean> {
  const namespace = await liveReader(client).get(kinds.namespace, { name });
  return namespace !== undefined && namespace.metadata.deletionTimestamp === undefined;
}
