/**
 * Connects to an operator's stream as a pod's sidecar would. It uses the real client and a real token, but its handlers
 * only record what they receive.
 */

import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { configMaps, containers, install, webhookConfigurationsOf } from '../../runtime/api/names.ts';
import {
  type ApplyOutcome,
  type HandedKeys,
  operatorAccess,
  operatorHost,
  quarantineVariable,
  type Topic,
  type TopicBodies,
  versionOf,
} from '../../runtime/api/sidecar-stream.ts';
import { documentOfEnvironment } from '../../runtime/config/injection/settings-document.ts';
import { member } from '../../runtime/encoding/json.ts';
import { type Client, liveReader } from '../../runtime/engine/client/client.ts';
import type { Transport } from '../../runtime/engine/client/transport.ts';
import { type Clock, systemClock } from '../../runtime/process/clock.ts';
import type { Check, HealthReport } from '../../runtime/process/health.ts';
import { portOf } from '../../runtime/process/listen.ts';
import { createMetrics } from '../../runtime/process/metrics.ts';
import type { Reports } from '../../runtime/sidecar/audit/audit.ts';
import { followOperator } from '../../runtime/sidecar/live/client.ts';
import type { Finders } from '../../runtime/sidecar/live/find.ts';
import type { TopicHandler } from '../../runtime/sidecar/live/handler.ts';
import { findFreePort } from '../lab/ports.ts';
import { cutSocket } from './cut-socket.ts';
import { memoryLog } from './engine-bed.ts';

/** The cluster access that a follower needs. An operator bed satisfies this interface. */
export interface Cluster {
  readonly client: Client;
  readonly transport: Transport;
  readonly dir: string;
}

/** Decides how the pod responds to a document. If it returns undefined, the pod does not respond. */
export type Answering = (topic: Topic, body: unknown) => ApplyOutcome | undefined | Promise<ApplyOutcome | undefined>;

export interface SidecarOptions {
  /** The `--stream-port` of an operator, or the port of `startStreamService`. */
  readonly port: number;
  readonly operatorNamespace?: string;
  /** The host name in the operator's certificate. Defaults to the name of its Service. */
  readonly host?: string;
  /** By default, every document takes effect at once. */
  readonly answer?: Answering;
  readonly clock?: Clock;
  /** By default, the sidecar sends no reports. */
  readonly reports?: Reports;
  /** By default, every name resolves to 127.0.0.1. */
  readonly finders?: Finders;
  /** Returns the sidecar's health report. By default none is sent, as with released sidecars. */
  readonly readyz?: () => HealthReport;
  /** Receives the issuer's keys. By default the sidecar does not ask for them, as with released sidecars. */
  readonly onKeys?: (keys: HandedKeys) => void;
}

export interface FollowOptions extends SidecarOptions {
  readonly instance?: string;
  /** Default: the pod's own, for the operator's audience. */
  readonly token?: string;
}

export type Follower = ReturnType<typeof startSidecar>;

export const hostOf = (namespace: string = install.namespace): string => operatorHost({ namespace });

/** The pod starts with the settings that its `envoy-proxy` would find in its environment now. */
export async function followAsPod(cluster: Cluster, pod: Pod, options: FollowOptions): Promise<Follower> {
  const token = options.token ?? (await podToken(cluster.transport, pod, hostOf(options.operatorNamespace)));
  const directory = writeAccess(cluster.dir, token, await operatorAuthority(cluster.client, options.instance));
  return startSidecar(directory, await environmentOf(cluster.client, pod), options);
}

/** Requests a token for the pod, like the one that the kubelet would mount. */
export async function podToken(transport: Transport, { metadata, spec }: Pod, audience: string): Promise<string> {
  const { namespace, name, uid } = metadata;
  const answer = await transport.request({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${spec.serviceAccountName ?? 'default'}/token`,
    body: { spec: { audiences: [audience], boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid } } },
  });
  return String(member(answer, 'status', 'token'));
}

export async function operatorAuthority(client: Client, instance?: string): Promise<string> {
  const name = webhookConfigurationsOf(instance).injector;
  const { webhooks = [] } = await client.get(kinds.mutatingWebhookConfiguration, { name });
  return Buffer.from(webhooks[0]?.clientConfig.caBundle ?? '', 'base64').toString();
}

/** A new folder below `dir` with the files of the projected volume. */
export function writeAccess(dir: string, token: string, authority: string): string {
  const directory = mkdtempSync(path.join(dir, 'pod-'));
  writeFileSync(path.join(directory, operatorAccess.tokenFile), token);
  writeFileSync(path.join(directory, operatorAccess.caFile), authority);
  return directory;
}

export async function environmentOf(client: Client, { metadata, spec }: Pod): Promise<Record<string, string>> {
  const all = [...(spec.initContainers ?? []), ...spec.containers];
  const { env = [] } = all.find(({ name }) => name === containers.envoyProxy) ?? {};
  const key = { namespace: metadata.namespace, name: configMaps.authBridge.name };
  const { data = {} } = (await liveReader(client).get(kinds.configMap, key)) ?? {};
  return Object.fromEntries(env.map(({ name, value }) => [name, value?.replaceAll('$$', '$') ?? data[name] ?? '']));
}

/** Starts the stream client with the files in `directory`. The operator's name resolves to loopback. */
export function startSidecar(directory: string, env: Readonly<Record<string, string>>, options: SidecarOptions) {
  const { port, clock = systemClock, answer = () => ({ outcome: 'in-force' }) } = options;
  const reason = env[quarantineVariable];
  const settings = remembering('settings', documentOfEnvironment(env), answer);
  const quarantine = remembering('quarantine', reason ? { reason } : null, answer);
  const metrics = createMetrics({ process: false });
  const log = memoryLog();
  let check: Check | undefined;
  const following = followOperator({
    address: `${options.host ?? hostOf(options.operatorNamespace)}:${port}`,
    directory,
    handlers: { settings, quarantine, ...(options.onKeys && { issuerKeys: options.onKeys }) },
    reports: options.reports,
    finders: options.finders ?? { find: () => Promise.resolve(['127.0.0.1']) },
    health: {
      ...(options.readyz && { readyz: options.readyz }),
      degraded: (_, given) => {
        check = given;
        return () => {};
      },
    },
    clock,
    log,
    metrics,
  });
  return {
    directory,
    settings,
    quarantine,
    metrics,
    log,
    /** Returns the reason why there is no stream, or undefined while there is one. */
    problem: () => check?.(),
    stop: () => following.stop(),
  };
}

function remembering<T extends Topic>(topic: T, first: TopicBodies[T], answering: Answering) {
  const offered: TopicBodies[T][] = [];
  let inForce = first;
  let turn = 0;
  const handler: TopicHandler<TopicBodies[T]> = {
    version: () => versionOf(inForce),
    withdraw: () => void (turn += 1),
    offer: (body, answer) => {
      offered.push(body);
      const own = ++turn;
      void (async () => {
        const outcome = await answering(topic, body);
        if (outcome === undefined || own !== turn) return;
        if (outcome.outcome === 'in-force') inForce = body;
        answer(outcome);
      })();
    },
  };
  return { ...handler, offered: offered as readonly TopicBodies[T][], inForce: () => inForce };
}

/** Stands in for the Service: each connection goes to the next replica, whether it listens or not. */
export async function startStreamService() {
  const ports: number[] = [];
  let count = 0;
  const server = net.createServer((client) => {
    const replica = net.connect(ports[count++ % ports.length] ?? 0, '127.0.0.1');
    pipeline(client, replica, client, () => cutSocket(client));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: portOf(server),
    /** Adds a replica behind the Service, and returns the flag to start its operator process with. */
    newReplica: async () => {
      const port = await findFreePort();
      ports.push(port);
      return { 'stream-port': port };
    },
    close: () => void server.close(),
  };
}
