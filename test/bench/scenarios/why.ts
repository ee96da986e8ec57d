/** How long `rossoctl why` takes to find a request in the logs of 200 pods. */

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { promisify } from 'node:util';
import { kinds } from '../../../runtime/api/kinds.ts';
import { containers, labels } from '../../../runtime/api/names.ts';
import type { Client } from '../../../runtime/engine/client/client.ts';
import { startControlPlane } from '../../lab/control-plane.ts';
import { refusal } from '../../runtime/fleet/activity.ts';
import { createBed, portOf, reach } from '../../support/engine-bed.ts';
import { ownAddress } from '../../support/own-address.ts';
import { ends } from '../cleanup.ts';
import type { Finding } from '../figures.ts';
import { inParallel } from '../fleet.ts';
import type { World } from '../world.ts';

const linesEach = 4_000;
const wanted = '2f0a1c1e-7d3b-4c55-9d0e-3b1f6f0f7a11';
const lineOf = (requestId: string): string => `${JSON.stringify(refusal(requestId))}\n`;

export async function measureWhy(world: World): Promise<Finding> {
  const names = Array.from({ length: world.size(200) }, (_, at) => `agent-${at}`);
  world.say(`why: ${names.length} pods`);
  const plane = await startControlPlane({ name: 'why' });
  const { client } = createBed(reach({ port: portOf(plane), certificatesDir: plane.certificatesDir }));
  const log = Buffer.from(lineOf('00000000-0000-4000-8000-000000000000').repeat(linesEach));
  const [cert, key] = ['crt', 'key'].map((end) =>
    readFileSync(path.join(plane.certificatesDir, `kube-apiserver.${end}`)),
  );
  const kubelet = createServer({ cert, key }, ({ url = '' }, response) => {
    response.write(log);
    response.end(url.includes('/agent-7/') ? lineOf(wanted) : '');
  }).listen(0, ownAddress());
  const stop = ends(async () => {
    kubelet.close().closeAllConnections();
    await plane.stop();
  });
  await once(kubelet, 'listening');
  await createPods(client, names, kubelet.address() as AddressInfo);
  const beganMs = performance.now();
  const command = [path.resolve(import.meta.dirname, '../../../bin/rossoctl.js'), 'why', wanted];
  await promisify(execFile)(process.execPath, [...command, '--kubeconfig', plane.kubeconfigPath]);
  const seconds = (performance.now() - beganMs) / 1000;
  await stop();
  return {
    title: `why: a request in the logs of ${names.length} pods`,
    how: `The benchmark times the whole command, run from a checkout with no operator in the cluster. A fake kubelet serves the logs through a real API server. Each pod's log has ${linesEach} audit lines (${(log.length / 2 ** 20).toFixed(1)} MiB).`,
    figures: [{ what: 'until it is told', value: seconds, unit: 's', goal: { atMost: 15 } }],
  };
}

async function createPods(client: Client, names: readonly string[], { address, port }: AddressInfo): Promise<void> {
  const status = { addresses: [{ type: 'InternalIP', address }], daemonEndpoints: { kubeletEndpoint: { Port: port } } };
  await client.create(kinds.node, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node' }, status } as never);
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: 'default', name: 'default' } };
  await client.create(kinds.serviceAccount, account);
  const proxy = { name: containers.envoyProxy, image: 'none' };
  const spec = { nodeName: 'node', containers: [proxy] };
  await inParallel(names, 8, async (name) => {
    const metadata = { namespace: 'default', name, labels: { [labels.type]: 'agent' } };
    await client.create(kinds.pod, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec,
    });
    const containerStatuses = [{ ...proxy, imageID: '', ready: true, restartCount: 0, state: { running: {} } }];
    await client.mergePatch(
      { kind: kinds.pod, ...metadata },
      { status: { containerStatuses } },
      { subresource: 'status' },
    );
  });
}
