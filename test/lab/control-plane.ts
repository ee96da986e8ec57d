// Gives a test a control plane without a node: etcd, kube-apiserver and optionally kube-controller-manager. It is
// either started anew or borrowed from the test run's pool.
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { apiServerClient } from './api-server-client.ts';
import type { BinaryName } from './binaries.ts';
import { ensureBinaries, pathOf } from './build.ts';
import { type Component, endProcesses, startComponent, untilReady } from './component.ts';
import { serverUrl, writeControlPlaneFiles } from './control-plane-files.ts';
import { apiServerFlags, type ControlPlaneLayout, controllerManagerFlags, etcdFlags } from './flags.ts';
import { writeKubeconfig } from './kubeconfig.ts';
import { LabError } from './lab-error.ts';
import { controllersAtWorkPath } from './loopback-lab.ts';
import { ensureRelease, releaseVariable } from './older-releases.ts';
import { makeOwnedDir, sweepAbandonedDirs } from './owned-dir.ts';
import { findFreePort } from './ports.ts';
import { reportToStderr } from './progress.ts';

export interface ControlPlaneOptions {
  /** A word for the folder's name. */
  readonly name?: string;
  /** Default false: no controller runs, so no `default` ServiceAccount, no garbage collection, no namespace deletion. */
  readonly withControllerManager?: boolean;
  /** Controllers to run in addition to those in `flags.ts`. */
  readonly moreControllers?: readonly string[];
}

export interface OwnControlPlaneOptions extends ControlPlaneOptions {
  /** More flags; a later flag of the same name wins. */
  readonly flags?: { readonly apiServer?: readonly string[] };
  /** An older release of Kubernetes, such as `1.31.4`. */
  readonly release?: string;
  /** Writes an audit log. Default false. */
  readonly audit?: boolean;
}

/** An empty cluster that nobody else uses. */
export interface ControlPlane {
  /** The administrator's kubeconfig. */
  readonly kubeconfigPath: string;
  /** Such as `https://127.0.0.1:21001`. */
  readonly server: string;
  /** The control plane's folder. The test may put its own files there too. */
  readonly dir: string;
  /** `ca.crt`, `admin.crt`, `admin.key` and the components' certificates. */
  readonly certificatesDir: string;
  /** JSON lines. A borrowed control plane always has one. */
  readonly auditLogPath: string | undefined;
  /**
   * Starts kube-controller-manager. Its garbage collector knows the existing CRDs at once, but takes 30 s to discover
   * later ones.
   */
  startControllerManager(): Promise<void>;
  /** Ends the processes that it started, and removes the folder. They also end with this process. */
  stop(): Promise<void>;
}

/** A control plane that belongs to one test, which may stop its API server. */
export interface OwnControlPlane extends ControlPlane {
  readonly layout: ControlPlaneLayout;
  /** Every process it runs now. */
  processes(): readonly Component[];
  /** Ends the API server: at once (SIGKILL), or after it has finished its requests (`isGraceful`). */
  stopApiServer(options?: { readonly isGraceful?: boolean }): Promise<void>;
  /** Starts it again on the same port with the same data; resolves when `/readyz` answers. */
  startApiServer(): Promise<void>;
}

/** Starts a new control plane on loopback and resolves when it is ready, about three seconds later. */
export async function startControlPlane(options: OwnControlPlaneOptions = {}): Promise<OwnControlPlane> {
  sweepAbandonedDirs();
  const dir = makeOwnedDir(options.name ?? 'control-plane');
  const files = await writeControlPlaneFiles({
    dir,
    etcdDataDir: join(dir, 'etcd'),
    address: '127.0.0.1',
    port: await findFreePort(),
    isAudited: options.audit ?? false,
  });
  const layout = { ...files, release: options.release ?? process.env[releaseVariable] };
  const { plane, start, running } = await controlPlaneIn(dir, layout, options);
  const startApiServer = () =>
    start('kube-apiserver', [...apiServerFlags(layout), ...(options.flags?.apiServer ?? [])], '/readyz');
  await start('etcd', etcdFlags(layout));
  await startApiServer();
  if (options.withControllerManager === true) await plane.startControllerManager();
  return {
    ...plane,
    layout,
    processes: () => [...running.values()],
    startApiServer,
    stopApiServer: async ({ isGraceful = false } = {}) => {
      const apiServer = running.get('kube-apiserver');
      if (apiServer !== undefined) await endProcesses([apiServer], isGraceful ? 70_000 : 0);
      running.delete('kube-apiserver');
    },
  };
}

/** Names the socket of `control-plane-pool.ts`. */
export const poolVariable = 'ROSSOCTL_TEST_POOL';

/** The one-line response that the pool sends on each connection. */
export type Loan = { readonly layout: ControlPlaneLayout } | { readonly error: string };

/** Takes an API server from the pool until this process ends, so that no late request reaches the next test. Without a pool it starts one. */
export async function borrowControlPlane(options: ControlPlaneOptions = {}): Promise<ControlPlane> {
  const pool = process.env[poolVariable];
  if (pool === undefined) return startControlPlane({ ...options, audit: true });
  const socket = connect(pool);
  const [line] = (await once(createInterface({ input: socket }), 'line')) as [string];
  socket.unref();
  const loan = JSON.parse(line) as Loan;
  if ('error' in loan) throw new LabError(loan.error);
  const { plane } = await controlPlaneIn(makeOwnedDir(options.name ?? 'control-plane'), loan.layout, options);
  if (options.withControllerManager === true) await plane.startControllerManager();
  return plane;
}

/**
 * Creates the control plane object without starting anything. If a component later fails to start, all components are
 * stopped.
 */
async function controlPlaneIn(dir: string, layout: ControlPlaneLayout, { moreControllers }: ControlPlaneOptions) {
  const binaries = new Map([
    ...(await ensureBinaries(['etcd', 'kube-apiserver', 'kube-controller-manager'], reportToStderr)),
    ...(layout.release === undefined ? [] : await ensureRelease(layout.release, reportToStderr)),
  ]);
  const { certificatesDir } = layout;
  const kubeconfigPath = join(dir, 'kubeconfig');
  const server = serverUrl(layout);
  writeKubeconfig(kubeconfigPath, { server, certificatesDir, user: 'admin' });
  const running = new Map<BinaryName, Component>();

  async function start(component: BinaryName, parameters: readonly string[], readyPath?: string): Promise<void> {
    const [program, logPath] = [pathOf(binaries, component), join(dir, 'log', `${component}.log`)];
    const client = apiServerClient(server, certificatesDir);
    try {
      const started = startComponent({ component, program, parameters, logPath, cwd: dir, endsWith: 'parent' });
      running.set(component, started);
      if (readyPath !== undefined) await untilReady(started, () => client.answers(readyPath));
    } catch (error) {
      await plane.stop();
      throw error;
    } finally {
      client.close();
    }
  }

  const plane: ControlPlane = {
    kubeconfigPath,
    server,
    dir,
    certificatesDir,
    auditLogPath: layout.audit?.logPath,
    startControllerManager: () =>
      start('kube-controller-manager', controllerManagerFlags(layout, moreControllers), controllersAtWorkPath),
    stop: async () => {
      await endProcesses([...running.values()], 0);
      running.clear();
      rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
    },
  };
  return { plane, start, running };
}
