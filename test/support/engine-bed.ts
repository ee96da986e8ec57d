/**
 * Shared helpers for tests of the engine. They create connections, clients, caches and an in-memory log, and poll for
 * conditions.
 */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CacheOptions, createCache } from '../../runtime/engine/cache/cache.ts';
import { type Client, createClient } from '../../runtime/engine/client/client.ts';
import type { Connection } from '../../runtime/engine/client/kubeconfig.ts';
import { unlimited } from '../../runtime/engine/client/limiter.ts';
import { createTransport, type TransportOptions } from '../../runtime/engine/client/transport.ts';
import { createEvents } from '../../runtime/engine/controller/events.ts';
import { createManager, type ManagerOptions } from '../../runtime/engine/controller/manager.ts';
import type { Kind, KubeObject, Log } from '../../runtime/engine/types.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { createMetrics } from '../../runtime/process/metrics.ts';
import type { ControlPlane } from '../lab/control-plane.ts';

/** The index signature lets a test pass this type as a fragment too. */
export type ConfigMap = KubeObject & { readonly data?: Readonly<Record<string, string>> } & Readonly<
    Record<string, unknown>
  >;

export const configMaps: Kind<ConfigMap> = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  plural: 'configmaps',
  namespaced: true,
};
export const namespaces: Kind = { apiVersion: 'v1', kind: 'Namespace', plural: 'namespaces', namespaced: false };

export function configMap(namespace: string, name: string, data: Readonly<Record<string, string>> = {}): ConfigMap {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data };
}

export interface LogLine {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** A log that keeps its lines. */
export function memoryLog(
  lines: LogLine[] = [],
  base: Readonly<Record<string, unknown>> = {},
): Log & { lines: LogLine[] } {
  const at =
    (level: LogLine['level']) =>
    (message: string, fields: Readonly<Record<string, unknown>> = {}) =>
      void lines.push({ level, message, fields: { ...base, ...fields } });
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: (fields) => memoryLog(lines, { ...base, ...fields }),
    lines,
  };
}

export interface Reach {
  readonly port: number;
  /** Folder with `ca.crt`, and `admin.crt` unless there is a token. Read at each connection. */
  readonly certificatesDir: string;
  readonly token?: string | undefined;
}

/** A connection to a port of this machine. */
export function reach({ port, certificatesDir, token }: Reach): Connection {
  const file = (name: string): Buffer => readFileSync(path.join(certificatesDir, name));
  const identity = () => (token === undefined ? { cert: file('admin.crt'), key: file('admin.key') } : {});
  return {
    server: `https://127.0.0.1:${port}`,
    currentNamespace: 'default',
    authorization: () => Promise.resolve(token === undefined ? undefined : `Bearer ${token}`),
    tls: () => Promise.resolve({ ca: file('ca.crt'), ...identity() }),
    refresh: () => {},
  };
}

export function portOf({ server }: ControlPlane): number {
  return Number(new URL(server).port);
}

export interface BedOptions extends Partial<TransportOptions> {
  readonly cache?: Partial<CacheOptions>;
}

/** Creates a client and the dependencies that caches and managers need. `close` shuts all of them down. */
export function createBed(connection: Connection, { cache: cacheDefaults, ...options }: BedOptions = {}) {
  const metrics = createMetrics({ process: false });
  const log = memoryLog();
  const transport = createTransport({
    connection,
    clock: systemClock,
    metrics,
    limiter: unlimited,
    userAgent: 'engine-test',
    connectMs: 30_000,
    ...options,
  });
  const client: Client = createClient(transport);
  const caches: { stop(): Promise<void> }[] = [];
  return {
    client,
    transport,
    metrics,
    log,
    clock: systemClock,
    newCache: (more: Partial<CacheOptions> = {}) => {
      const cache = createCache({ client, clock: systemClock, log, metrics, freeze: true, ...cacheDefaults, ...more });
      caches.push(cache);
      return cache;
    },
    stopCaches: async () => {
      await Promise.all(caches.splice(0).map((cache) => cache.stop()));
    },
    close: async () => {
      await Promise.all(caches.splice(0).map((cache) => cache.stop()));
      await client.close();
    },
  };
}

export type Bed = ReturnType<typeof createBed>;

/** Creates a manager that uses the bed's client and its own cache. `stop` stops the manager and the cache. */
export function createManagerOn(
  bed: Bed,
  options: Partial<ManagerOptions> & { readonly cacheOptions?: Partial<CacheOptions> } = {},
) {
  const { cacheOptions, ...rest } = options;
  const { client, clock, log, metrics } = bed;
  const events = createEvents({ client, clock, log, metrics, instance: 'test' });
  return createManager({
    client,
    clock,
    log,
    metrics,
    events,
    cache: bed.newCache(cacheOptions),
    onLost: () => {},
    ...rest,
  });
}

/** The default timeout for waits in tests. It is generous so that tests also pass on an overloaded machine. */
export const waitTimeoutMs = 120_000;

/**
 * A check asserts and returns nothing, always returns a boolean, or is a request that returns an object once it succeeds.
 * Any other result is a type error, because a missing value, 0 or an empty string would count as success.
 */
type CheckResult<R> = [Awaited<R>] extends [void] ? R : [Awaited<R>] extends [boolean | object] ? R : never;

/** Polls with back-off until `check` neither throws nor returns false. Only a check that began after the deadline fails the wait. */
export async function eventually<R>(check: () => R & CheckResult<R>, withinMs = waitTimeoutMs): Promise<void> {
  const began = performance.now();
  for (;;) {
    const waitedMs = performance.now() - began;
    try {
      const result: unknown = check();
      if ((await result) !== false) return;
      throw new Error(`not within ${withinMs} ms: ${check.toString()}`);
    } catch (error) {
      if (waitedMs > withinMs) throw error;
    }
    await sleep(Math.min(20 + waitedMs / 5, 500));
  }
}

/** A namespace of the test's own. */
export async function makeNamespace(client: Client, name: string): Promise<string> {
  await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  return name;
}

/** Returns the value of one metric series, or 0 if the series does not exist. */
export async function metric(bed: Pick<Bed, 'metrics'>, series: string): Promise<number> {
  const line = (await bed.metrics.text()).split('\n').find((one) => one.startsWith(`${series} `));
  return line === undefined ? 0 : Number(line.slice(series.length + 1));
}
