// Returns a running API server to the state it started in, by rewriting its etcd.
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { type ApiServerClient, apiServerClient } from './api-server-client.ts';
import { type Component, untilReady } from './component.ts';
import type { OwnControlPlane } from './control-plane.ts';
import { etcdSocket } from './flags.ts';
import { LabError } from './lab-error.ts';

/** As etcd's JSON gateway gives it: key and value in base64. */
interface Entry {
  readonly key: string;
  readonly value: string;
}

/** The API server creates these shortly after it is ready. */
const lateObjects = [
  '/api/v1/namespaces/default/services/kubernetes',
  '/api/v1/namespaces/kube-node-lease',
  '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication',
];

/** Records the state of a new control plane without controllers. The returned function restores it. */
export async function prepareReset(plane: OwnControlPlane): Promise<() => Promise<void>> {
  const apiServer = plane.processes().find(({ component }) => component === 'kube-apiserver');
  if (apiServer === undefined) throw new LabError('the API server does not run');
  const client = apiServerClient(plane.server, plane.certificatesDir);
  for (const path of lateObjects) await untilReady(apiServer, () => client.answers(path));
  const socketPath = join(plane.dir, etcdSocket);
  const initial = await readAll(socketPath);
  return async () => {
    await restore(socketPath, initial);
    await untilAdmissionIsCurrent(client, apiServer);
    // Removes the marker policy, and what requests in flight wrote meanwhile.
    await restore(socketPath, initial);
  };
}

async function restore(socketPath: string, initial: ReadonlyMap<string, string>): Promise<void> {
  const current = await readAll(socketPath);
  for (const key of current.keys()) if (!initial.has(key)) await call(socketPath, 'deleterange', { key });
  for (const [key, value] of initial) if (current.get(key) !== value) await call(socketPath, 'put', { key, value });
}

/** Every stored object. The API server's own lease is none, and must keep its time to live. */
async function readAll(socketPath: string): Promise<ReadonlyMap<string, string>> {
  const range = { key: btoa('/registry/'), range_end: btoa('/registry0') };
  const { kvs } = (await call(socketPath, 'range', range)) as { readonly kvs: readonly Entry[] };
  const objects = kvs.filter(({ key }) => !atob(key).startsWith('/registry/masterleases/'));
  return new Map(objects.map(({ key, value }) => [key, value]));
}

function call(socketPath: string, method: string, body: object): Promise<unknown> {
  return new Promise((resolve, reject) => {
    request({ socketPath, method: 'POST', path: `/v3/kv/${method}` }, (response) => {
      if (response.statusCode === 200) resolve(json(response));
      else reject(new LabError(`etcd answered ${method} with ${response.statusCode}`));
    })
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

/** Admission policies are reloaded once a second. When a new one is enforced, the deleted ones no longer are. */
async function untilAdmissionIsCurrent(client: ApiServerClient, apiServer: Component): Promise<void> {
  const metadata = { name: `marker-${crypto.randomUUID()}` };
  const group = '/apis/admissionregistration.k8s.io/v1';
  const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] };
  await client.create(`${group}/validatingadmissionpolicies`, {
    metadata,
    spec: {
      matchConstraints: { resourceRules: [{ ...rule, resourceNames: [metadata.name] }] },
      validations: [{ expression: 'false', message: 'the marker is enforced' }],
    },
  });
  await client.create(`${group}/validatingadmissionpolicybindings`, {
    metadata,
    spec: { policyName: metadata.name, validationActions: ['Deny'] },
  });
  const probe = () => client.create('/api/v1/namespaces/default/configmaps?dryRun=All', { metadata });
  await untilReady(apiServer, async () => (await probe()).includes('the marker is enforced'));
}
