/** Runs chosen controllers in the test's own process, wired as the operator wires them. */

import { crdManifest, crdSources } from '../../constructs/platform/crds.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { configWatches, createLayerReader } from '../../runtime/config/read.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { createEvents } from '../../runtime/engine/controller/events.ts';
import { createManager } from '../../runtime/engine/controller/manager.ts';
import type { Controller, KubeObject } from '../../runtime/engine/types.ts';
import { createControllers, type Shared } from '../../runtime/operator/controllers.ts';
import { parseSettings, type Settings } from '../../runtime/operator/settings.ts';
import { type Bed, eventually } from './engine-bed.ts';

export interface ControllersOptions extends Partial<Omit<Shared, 'settings'>> {
  /** Overrides of the operator's defaults. */
  readonly settings?: Partial<Settings>;
  /** For the cache, the queues and the events. Default: `clock`. */
  readonly engineClock?: Shared['clock'];
  /** Picks the controllers to run, and may add stand-ins for others. */
  readonly select: (all: readonly Controller[]) => readonly Controller[];
}

const noFile = { current: { text: undefined, path: '/etc/rossoctl/config.yaml' }, subscribe: () => () => {} };

/** `stop` also closes the bed, and may be called twice. */
export async function startControllers(bed: Bed, { select, engineClock, ...options }: ControllersOptions) {
  const { client, log, metrics } = bed;
  const clock = engineClock ?? options.clock ?? bed.clock;
  const { namespace } = install;
  const settings = { ...parseSettings([], {}), namespace, ...options.settings };
  const watches = configWatches(namespace);
  const layers = createLayerReader({ watches, operatorNamespace: namespace, configFile: noFile, gatesFile: noFile });
  const cache = bed.newCache({ clock });
  const events = createEvents({ client, clock, log, metrics, instance: settings.podName });
  // When a test moves its clock forward, the reconciles in progress must not time out.
  const reconcileMs = options.clock === undefined ? undefined : 86_400_000;
  const manager = createManager({ client, cache, clock, log, metrics, events, reconcileMs, onLost: () => {} });
  const shared = { layers, watches, files: {}, metrics, log, ...options, clock: options.clock ?? clock, settings };
  const selected = select(createControllers(shared));
  for (const controller of selected) manager.addController(controller);
  await manager.start();
  let stopped: Promise<void> | undefined;
  return {
    log,
    metrics,
    cache,
    events,
    manager,
    controllers: selected.map(({ name }) => name),
    isStopped: () => stopped !== undefined,
    stop: () => (stopped ??= manager.stop().then(() => bed.close())),
  };
}

/** Creates the CRDs and waits until they are served. */
export async function installCrds(client: Client): Promise<void> {
  for (const source of crdSources) {
    await client.create(kinds.customResourceDefinition, crdManifest(source) as unknown as KubeObject);
  }
  await eventually(() => Promise.all([client.list(kinds.agentCard), client.list(kinds.agentRuntime)]));
}
