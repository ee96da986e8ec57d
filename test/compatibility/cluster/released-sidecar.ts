/** Runs the sidecar of a release with a real Envoy, as the container `envoy-proxy` of a pod that the same release injected. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { ensureEnvoy } from '../../../scripts/envoy.ts';
import { findFreePort } from '../../lab/ports.ts';
import {
  type Cluster,
  environmentOf,
  hostOf,
  operatorAuthority,
  podToken,
  writeAccess,
} from '../../support/followers.ts';
import { ownAddress } from '../../support/own-address.ts';
import { fixture, root } from '../facts.ts';
import type { Stored } from './restore.ts';

/** A message of the operator. */
interface Received {
  readonly accepted?: true;
  readonly topic?: string;
  readonly body?: object | null;
}

interface SettingsPage {
  readonly version: string;
  /** Every variable that the sidecar takes while it runs, with the value in force. */
  readonly settings: object;
}

/** The pod has no network of its own here, so its sidecar gets free ports. */
export async function withFreePorts(pod: Stored): Promise<Stored> {
  let spec = JSON.stringify(pod['spec']);
  for (const port of [15_123, 15_124, 15_125, 9_901]) {
    spec = spec.replaceAll(new RegExp(`\\b${port}\\b`, 'g'), String(await findFreePort()));
  }
  return { ...pod, spec: JSON.parse(spec) };
}

export async function startReleasedSidecar(release: string, cluster: Cluster, pod: Pod, streamPort: number) {
  const token = await podToken(cluster.transport, pod, hostOf());
  const dir = writeAccess(cluster.dir, token, await operatorAuthority(cluster.client));
  const [program, received] = [path.join(dir, 'sidecar.mjs'), path.join(dir, 'received.jsonl')];
  writeFileSync(program, gunzipSync(readFileSync(fixture(release, 'sidecar.mjs.gz'))));
  writeFileSync(received, '');
  symlinkSync(path.join(root, 'node_modules'), path.join(dir, 'node_modules'));
  const { namespace, name, uid } = pod.metadata;
  const env: NodeJS.ProcessEnv = {
    ...(await environmentOf(cluster.client, pod)),
    POD_NAMESPACE: namespace,
    POD_NAME: name,
    POD_UID: uid,
    POD_IP: ownAddress(),
    // Nothing redirects calls here, so they go to the proxy's own port.
    AUTHBRIDGE_MODE: 'proxy-sidecar',
    APPLICATION_PORT: String(await findFreePort()),
    OPERATOR_ADDRESS: `${hostOf()}:${streamPort}`,
    OPERATOR_DIR: dir,
    WORK_DIR: dir,
    CREDENTIALS_DIR: dir,
    ENVOY_BINARY: await ensureEnvoy(),
    RECEIVED_FILE: received,
  };
  const preload = `--import=${import.meta.resolve('./pod-network.ts')}`;
  // In a process group of its own, so that its Envoy ends with it.
  const child = spawn(process.execPath, [preload, program, 'envoy-proxy'], { env, detached: true });
  const exited = once(child, 'exit');
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (piece: Buffer) => (log += piece.toString()));
  const get = (port: string, route: string) => fetch(`http://127.0.0.1:${env[port]}${route}`);
  return {
    log: () => log,
    /** By the probe that this checkout injects, since a new pod may still get the released image. */
    isReady: async () => (await get('HEALTH_PORT', '/readyz?serving')).ok,
    /** The status of a call without a token, which Envoy answers by itself. */
    call: async () => (await get('INBOUND_PORT', '/')).status,
    page: async () => (await (await get('ADMIN_PORT', '/settings')).json()) as SettingsPage,
    received: () => (readFileSync(received, 'utf8').match(/.+\n/g) ?? []).map((line) => JSON.parse(line) as Received),
    stop: async () => {
      if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
      await exited;
    },
  };
}
