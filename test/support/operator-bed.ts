/**
 * Sets up an API server with the synthesized platform, and runs operator processes against it under the operator's own
 * ServiceAccount. It also has the waits that such tests share.
 */

import assert from 'node:assert/strict';
import { after } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { labels } from '../../runtime/api/names.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { borrowControlPlane, type ControlPlane, startControlPlane } from '../lab/control-plane.ts';
import { followAuditLog } from './audit-log.ts';
import { createBed, eventually, portOf, reach, waitTimeoutMs } from './engine-bed.ts';
import { startFaultProxy } from './fault-proxy.ts';
import { startHttpProxy } from './http-proxy.ts';
import {
  accountIn,
  applyAll,
  type PlatformProps,
  platformObjects,
  tokenOf,
  userOf,
  writeTokenKubeconfig,
} from './operator-platform.ts';
import { type OperatorProcess, startOperatorProcess } from './operator-process.ts';
import { startServiceProxy } from './service-proxy.ts';
import { runtimeFor, workload } from './workload-objects.ts';

export interface OperatorBedOptions {
  readonly platform?: PlatformProps;
  /** Kinds of platform objects to leave out at first. `installRest` installs them later. */
  readonly without?: readonly string[];
  /** Default 30, the longest that Kubernetes allows. */
  readonly webhookTimeoutSeconds?: number;
}

export interface StartOptions {
  /**
   * The port at which the operator reaches the API server, such as a proxy's. Defaults to the API server's own port.
   */
  readonly port?: number;
  readonly flags?: Readonly<Record<string, string | number>>;
  readonly env?: Readonly<Record<string, string>>;
}

/** Installs the platform on a borrowed control plane with controllers. */
export async function startOperatorBed(name: string, options: OperatorBedOptions = {}) {
  return operatorBedOn(await borrowControlPlane({ name, withControllerManager: true }), options);
}

/** Installs the platform on a new control plane, whose API server the test may stop. */
export async function startOutageBed(name: string, options: OperatorBedOptions = {}) {
  return operatorBedOn(await startControlPlane({ name, withControllerManager: true, audit: true }), options);
}

/** Installs the platform on a control plane that has controllers and an audit log. */
export async function operatorBedOn<Plane extends ControlPlane>(plane: Plane, options: OperatorBedOptions = {}) {
  const { certificatesDir, dir } = plane;
  const connection = reach({ port: portOf(plane), certificatesDir });
  const { client, transport } = createBed(connection, { userAgent: 'user' });
  const closings: (() => unknown)[] = [() => plane.stop(), () => client.close()];
  const closedWithBed = <T extends { close(): unknown }>(server: T): T => {
    closings.push(() => server.close());
    return server;
  };
  const stop = async (): Promise<void> => {
    for (const close of closings.splice(0).toReversed()) await close();
  };
  const kubeconfigOf = (token: string, port = portOf(plane)) =>
    writeTokenKubeconfig({ dir, certificatesDir, port, token });

  /** Applies one install, with its own account and Service. */
  async function install({ platform = {}, without = [], webhookTimeoutSeconds }: OperatorBedOptions) {
    const service = closedWithBed(await startServiceProxy());
    const objects = platformObjects(platform, service.port, webhookTimeoutSeconds);
    const { first = [], rest = [] } = Object.groupBy(objects, ({ kind }) =>
      without.includes(kind) ? 'rest' : 'first',
    );
    await applyAll(client, first);
    const account = accountIn(objects);
    const token = await tokenOf(transport, account);

    /** Starts an operator process and puts it behind the Service. */
    const start = async (pod: string, { port, flags = {}, env = {} }: StartOptions = {}) => {
      const operator = await startOperatorProcess({
        name: pod,
        flags: { kubeconfig: kubeconfigOf(token, port), ...flags },
        env,
      });
      closings.push(() => operator.kill());
      service.add(operator);
      return operator;
    };
    const startReady = async (pod: string, how: StartOptions = {}) => {
      const operator = await start(pod, how);
      await untilReady(operator);
      return operator;
    };
    return {
      service,
      objects,
      token,
      /** Everything the operator's account did. */
      audit: followAuditLog(plane.auditLogPath ?? '', userOf(account)),
      installRest: () => applyAll(client, rest),
      start,
      startReady,
      /**
       * Starts an operator, and resolves when its controllers run and the API server reaches its webhooks. Leader
       * election is off unless `leader-elect` is given, because a leader stops its controllers when the machine stalls
       * for ten seconds.
       */
      startWorking: async (pod: string, how: StartOptions = {}) => {
        const operator = await startReady(pod, { ...how, flags: { 'leader-elect': 'false', ...how.flags } });
        await untilLeading(operator);
        await untilWebhooksAnswer(client, platform.namespaces?.[0]?.name ?? 'default');
        return operator;
      },
    };
  }

  const installed = await install(options).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return {
    ...installed,
    plane,
    client,
    transport,
    connection,
    dir,
    install,
    kubeconfigOf,
    /** What one process did, apart from leader election. */
    requestsOf: (operator: OperatorProcess) =>
      installed.audit
        .requests()
        .filter(
          ({ userAgent, objectRef }) =>
            userAgent === `rossoctl-operator/${operator.name}` && objectRef?.resource !== 'leases',
        ),
    /** A TCP proxy in front of the API server. */
    faultProxy: async () => closedWithBed(await startFaultProxy(portOf(plane))),
    /** A recording proxy in front of the API server. */
    httpProxy: async () => closedWithBed(await startHttpProxy(plane, { dir: certificatesDir, name: 'kube-apiserver' })),
    stop,
  };
}

/** A bed for one test file; it stops after the last test. */
export async function useOperatorBed(name: string, options?: OperatorBedOptions): Promise<OperatorBed> {
  const bed = await startOperatorBed(name, options);
  after(() => bed.stop());
  return bed;
}

/** A pod of the Deployment `name` as the API server would store it. */
export async function dryRunPod(client: Client, namespace: string, name: string, container = 'agent'): Promise<Pod> {
  const metadata = { namespace, generateName: `${name}-`, labels: { [labels.type]: 'agent' } };
  const containers = [{ name: container, image: 'example.test/agent:1', ports: [{ containerPort: 8080 }] }];
  return client.create(
    kinds.pod,
    { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } },
    { dryRun: true, retries: 0 },
  );
}

/**
 * Waits until the API server can call the webhooks, because it notices a new caBundle only after a moment. A denial
 * counts as success.
 */
export function untilWebhooksAnswer(client: Client, namespace: string): Promise<void> {
  const runtime = runtimeFor(workload('Deployment', namespace, 'probe'));
  return eventually(async () => {
    const probes = [
      dryRunPod(client, namespace, 'probe'),
      client.create(kinds.agentRuntime, runtime, { dryRun: true }),
    ];
    const errors = await Promise.all(probes.map((probe) => probe.then(() => '', String)));
    assert.doesNotMatch(errors.join(), /failed calling webhook/);
  });
}

export type OperatorBed = Awaited<ReturnType<typeof startOperatorBed>>;
export type OutageBed = Awaited<ReturnType<typeof startOutageBed>>;

/**
 * Waits until `/readyz` succeeds. The error includes the last health report, or the last log lines if the process has
 * exited.
 */
export async function untilReady(operator: OperatorProcess, withinMs = waitTimeoutMs): Promise<void> {
  await eventually(async () => {
    const readiness = await operator.readiness();
    if (readiness?.ok === true && operator.lines.some(({ msg }) => msg === 'operator started')) return;
    const failing = readiness?.checks.filter(({ ok }) => !ok).map(({ name, reason }) => `${name}: ${reason ?? ''}`);
    const last = operator.lines.slice(-3).map(({ msg }) => msg);
    throw new Error(`${operator.name} is not ready: ${(failing ?? last).join('; ')} ${operator.stderr}`);
  }, withinMs);
}

/** Waits until this process holds the lease and its controllers run. */
export async function untilLeading(operator: OperatorProcess, withinMs = waitTimeoutMs): Promise<void> {
  await eventually(async () => {
    const value = await operator.metric('controller_running{controller="agentruntime"}');
    if (value !== 1) throw new Error(`${operator.name} does not lead: controller_running is ${value ?? 'absent'}`);
  }, withinMs);
}

/** Waits until the controller is idle in three polls in a row. */
export async function untilIdle(operator: OperatorProcess, withinMs = waitTimeoutMs): Promise<void> {
  let idle = 0;
  await eventually(async () => {
    const depth = await operator.metric('workqueue_depth{name="agentruntime"}');
    const active = await operator.metric('controller_runtime_active_workers{controller="agentruntime"}');
    idle = depth === 0 && active === 0 ? idle + 1 : 0;
    await sleep(100);
    if (idle < 3)
      throw new Error(`${operator.name} is busy: ${depth ?? '?'} keys due, ${active ?? '?'} passes under way`);
  }, withinMs);
}
