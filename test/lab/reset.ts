// Returns a running API server to the state it started in, by rewriting its etcd.
import { type ApiServerClient, apiServerClient } from './api-server-client.ts';
import { type Component, untilReady } from './component.ts';
import type { OwnControlPlane } from './control-plane.ts';
import { callEtcd } from './etcd.ts';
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
  const { dir } = plane;
  const initial = await readAll(dir);
  return async () => {
    await restore(dir, initial);
    await untilAdmissionIsCurrent(client, apiServer);
    // Removes the marker policy, and what requests in flight wrote meanwhile.
    await restore(dir, initial);
  };
}

async function restore(dir: string, initial: ReadonlyMap<string, string>): Promise<void> {
  const current = await readAll(dir);
  for (const key of current.keys()) if (!initial.has(key)) await callEtcd(dir, 'deleterange', { key });
  for (const [key, value] of initial) if (current.get(key) !== value) await callEtcd(dir, 'put', { key, value });
}

/** Reads every stored object. The API server's own lease is left out, because it must keep its time to live. */
async function readAll(dir: string): Promise<ReadonlyMap<string, string>> {
  const range = { key: btoa('/registry/'), range_end: btoa('/registry0') };
  const { kvs } = (await callEtcd(dir, 'range', range)) as { readonly kvs: readonly Entry[] };
  const objects = kvs.filter(({ key }) => !atob(key).startsWith('/registry/masterleases/'));
  return new Map(objects.map(({ key, value }) => [key, value]));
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
