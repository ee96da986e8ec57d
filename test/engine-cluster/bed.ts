/** One API server for all suites of this folder. Each test gets its own namespace, recording proxy and clients. */

import assert from 'node:assert/strict';
import { after, afterEach, beforeEach } from 'node:test';
import type { Cache } from '../../runtime/engine/cache/cache.ts';
import { createLeaderElection } from '../../runtime/engine/controller/leader.ts';
import type { ElectionCallbacks, Manager, ManagerOptions } from '../../runtime/engine/controller/manager.ts';
import type { Change, Watch } from '../../runtime/engine/types.ts';
import type { Clock } from '../../runtime/process/clock.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { startControlPlane } from '../lab/control-plane.ts';
import { lacks } from '../lab/older-releases.ts';
import type { Bed, BedOptions, ConfigMap, Reach } from '../support/engine-bed.ts';
import {
  configMap,
  configMaps,
  createBed,
  createManagerOn,
  eventually,
  makeNamespace,
  metric,
  portOf,
  reach,
  waitTimeoutMs,
} from '../support/engine-bed.ts';
import { startFaultProxy } from '../support/fault-proxy.ts';
import type { HttpProxy, Recorded } from '../support/http-proxy.ts';
import { startHttpProxy } from '../support/http-proxy.ts';
import type { WidgetControllerOptions } from '../support/widget.ts';
import { installWidgets, widget, widgetController, widgetKind } from '../support/widget.ts';

/** A period that no test waits out. */
export const hourMs = 3_600_000;
export const timings = { backOff: { baseMs: 50, capMs: 400, jitter: 0.5 }, healthyMs: hourMs };
/** Timers fire, but nothing ages: no lease expires, and a controller waits for its cache however long that takes. */
export const frozenClock: Clock = { ...systemClock, monotonicMs: () => 0 };
export const kind = widgetKind();
/** For tests that count the requests of a streamed list. */
export const whereStreamed = { skip: lacks('streamed lists by default', 34) };
export const plane = await startControlPlane({ name: 'engine' });

export let namespace: string;
export let proxy: HttpProxy;
/** Straight to the API server. */
export let direct: Bed;
/** Through the proxy. */
export let bed: Bed;

const cleanups: (() => unknown)[] = [];
let count = 0;

beforeEach(async () => {
  count += 1;
  proxy = closedAfterTest(await startHttpProxy(plane, { dir: plane.certificatesDir, name: 'kube-apiserver' }));
  direct = connect({ port: portOf(plane) }, { deadlineMs: waitTimeoutMs });
  bed = connect(proxy);
  if (count === 1) await installWidgets(direct.client, kind);
  namespace = await makeNamespace(direct.client, `test-${count}`);
});
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});
after(() => plane.stop());

export function closedAfterTest<T extends { close(): unknown }>(thing: T): T {
  cleanups.push(() => thing.close());
  return thing;
}

export function connect(to: Partial<Reach> & Pick<Reach, 'port'>, options: BedOptions = {}): Bed {
  return closedAfterTest(
    createBed(reach({ certificatesDir: plane.certificatesDir, ...to }), { cache: { timings }, ...options }),
  );
}

export const faultProxy = async (port = portOf(plane)) => closedAfterTest(await startFaultProxy(port));

export function newManager(options: Parameters<typeof createManagerOn>[1] = {}, on = bed): Manager {
  const manager = createManagerOn(on, options);
  cleanups.push(() => manager.stop());
  return manager;
}

/** An election for the test's Lease. Its requests get thirty times their deadline, so that a stall fails none. */
export function electionOf(identity: string, clock = frozenClock, port = proxy.port) {
  const slowClock: Clock = { ...systemClock, after: (ms, fn) => systemClock.after(ms * 30, fn) };
  const { client } = connect({ port }, { userAgent: `${identity}-lease`, clock: slowClock });
  const lease = { namespace, name: 'lease' };
  return (on: ElectionCallbacks) =>
    createLeaderElection({ ...bed, ...on, client, clock, lease, identity, retryMs: 100 });
}

/** Refuses its renewals first: one that lands amid the release makes that fail, and these leases never expire. */
export async function stopLeader(manager: Manager, identity: string): Promise<void> {
  proxy.rule(({ body }) => (body.includes(`"holderIdentity":"${identity}"`) ? { status: 500 } : undefined));
  await eventually(() => manager.health().lease.problem !== undefined);
  await manager.stop();
}

export const runs = (manager: Manager) => manager.health().controllers.every(({ state }) => state === 'running');

/** A running controller of the widgets in the test's namespace. */
export async function running(
  controller: Partial<WidgetControllerOptions> = {},
  options: Partial<ManagerOptions> = {},
) {
  const manager = newManager(options);
  manager.addController(widgetController({ kind, namespace, ...controller }));
  await manager.start();
  await eventually(() => runs(manager));
  return manager;
}

export const isWatch = ({ url }: Recorded): boolean => url.includes('watch=true');
export const watches = () => proxy.requests.filter(isWatch);
export const lists = () => proxy.requests.filter((request) => !isWatch(request));
export const writes = () => proxy.requests.filter(({ method }) => method !== 'GET');

export const put = (name: string, data: Readonly<Record<string, string>> = {}) =>
  direct.client.apply({ kind: configMaps, body: configMap(namespace, name, data) }, { fieldManager: 'test' });
export const drop = (name: string) => direct.client.remove({ kind: configMaps, namespace, name });
export const target = (name: string) => direct.client.get(configMaps, { namespace, name });

export function make(name: string, targetName: string, finalizers: readonly string[] = []) {
  const object = widget(kind, namespace, name, { target: targetName, color: 'red' });
  return direct.client.create(kind, { ...object, metadata: { ...object.metadata, finalizers } });
}
export const read = (name: string) => direct.client.get(kind, { namespace, name });
export const ready = (name: string, status = 'True') =>
  eventually(async () => assert.equal((await read(name)).status?.conditions[0]?.status, status));
export const wake = (manager: Manager, name: string) => manager.wake('widget', { namespace, name });

/** Resolves after so many more reconciles. */
export async function pass(manager: Manager, name: string, times: number): Promise<void> {
  const passes = () => metric(bed, 'controller_runtime_reconcile_time_seconds_count{controller="widget"}');
  for (let i = 0; i < times; i += 1) {
    const done = await passes();
    wake(manager, name);
    await eventually(async () => (await passes()) > done);
  }
}

export function watchOf(more: Partial<Watch<ConfigMap>> = {}): Watch<ConfigMap> {
  return { id: 'maps', kind: configMaps, namespace, ...more };
}

/** The watch once it is synced: its changes from then on, as `add a`, `update b`, `delete c`. */
export async function follow(cache: Cache, watch: Watch<ConfigMap>): Promise<string[]> {
  const changes: string[] = [];
  await cache.synced(watch);
  let isLive = false;
  cache.subscribe(watch, (change) => isLive && changes.push(textOf(change)));
  isLive = true;
  return changes;
}

function textOf({ old, now }: Change<ConfigMap>): string {
  const verb = old === undefined ? 'add' : now === undefined ? 'delete' : 'update';
  return `${verb} ${(now ?? old)?.metadata.name}`;
}
