/** Enrolment in Istio's ambient mesh on a real API server, under `operator-limits` and a Role for each namespace. No Istio runs. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { allPermissions } from '../../constructs/platform/permissions.ts';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { ambientLabels } from '../../runtime/api/istio.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { permissions } from '../../runtime/features/istio-mesh/permissions.ts';
import { findMeshNamespaces, releaseMeshNamespace } from '../../runtime/operator/install/mesh-labels.ts';
import { platform } from '../constructs/synthesized.ts';
import { startControllersBed } from '../support/controllers-bed.ts';
import { eventually, metric } from '../support/engine-bed.ts';
import { grantPermissions } from '../support/service-account.ts';
import { createNamespace, runtimeFor, workload } from '../support/workload-objects.ts';

const bed = await startControllersBed('mesh', allPermissions({}));
after(() => bed.stop());
const { client } = bed;
for (const object of platform({ istioAmbient: true })) {
  if (object.metadata.name === 'operator-limits') await bed.create(object);
}
const start = (namespaces: readonly string[] = []) =>
  bed.startOperator({
    settings: { enrolIstioAmbient: true, namespaces },
    select: (all) => all.filter(({ name }) => name === 'istiomesh' || name === 'agentruntime'),
  });
let operator = await start();

const mode = 'istio.io/dataplane-mode';
const grantIn = (namespace: string) => grantPermissions(client, install.serviceAccount, permissions, namespace);
const addAgent = (namespace: string, name = 'a') => bed.create(runtimeFor(workload('Deployment', namespace, name)));
const removeAgent = (namespace: string, name = 'a') => client.remove({ kind: kinds.agentRuntime, namespace, name });
const change = (name: string, metadata: object) => client.mergePatch({ kind: kinds.namespace, name }, { metadata });

async function labelsOf(name: string) {
  const { labels = {} } = (await client.get(kinds.namespace, { name }))?.metadata ?? {};
  return Object.fromEntries(Object.entries(labels).filter(([key]) => key !== 'kubernetes.io/metadata.name'));
}
const untilLabels = (name: string, labels: object) =>
  eventually(async () => assert.deepEqual(await labelsOf(name), labels));
const untilReason = (namespace: string, reason: string | undefined) =>
  eventually(async () => {
    const { status } = (await client.get(kinds.agentRuntime, { namespace, name: 'a' })) ?? {};
    assert.ok(status);
    assert.equal(conditionOf(status, 'IstioMeshEnrolled')?.reason, reason);
  });
const untilRemoved = (namespace: string) =>
  eventually(() => operator.cache.peek(kinds.agentRuntime, { namespace, name: 'a' }) === undefined);

async function enrolled(name: string, labels: Readonly<Record<string, string>> = {}): Promise<string> {
  await grantIn(await createNamespace(client, name, labels));
  await addAgent(name);
  await eventually(async () => (await findMeshNamespaces(client, [name])).length === 1);
  return name;
}

test('the labels come with the first AgentRuntime, are put back, and go with the last', async () => {
  const name = await enrolled('life', { tier: 'gold' });
  await untilLabels(name, { tier: 'gold', ...ambientLabels });
  await untilReason(name, 'NamespaceLabeled');
  await eventually(async () => (await metric(operator, 'rossoctl_mesh_namespaces')) === 1);
  await bed.cached(await change(name, { labels: { [mode]: null } }));
  await untilLabels(name, { tier: 'gold', ...ambientLabels });

  await bed.cached(await addAgent(name, 'b'));
  await removeAgent(name);
  await untilRemoved(name);
  await operator.reconcile('istiomesh', { name }, 3);
  const writes = (await bed.writes()).filter(({ objectRef }) => objectRef?.resource === 'namespaces');
  assert.equal(writes.length, 2);

  await removeAgent(name, 'b');
  await untilLabels(name, { tier: 'gold' });
  await eventually(async () => (await metric(operator, 'rossoctl_mesh_namespaces')) === 0);
});

test('opting out takes the operator’s labels away and leaves the choice as it is', async () => {
  const name = await enrolled('opt-out');
  const annotation = 'rossoctl.io/istio-mesh';
  for (const [field, key, value, reason] of [
    ['annotations', annotation, 'disabled', 'OptedOut'],
    ['labels', mode, 'none', 'OptedOut'],
    ['labels', 'istio-injection', 'enabled', 'SidecarMode'],
  ] as const) {
    await change(name, { [field]: { [key]: value } });
    await untilLabels(name, field === 'labels' ? { [key]: value } : {});
    await untilReason(name, reason);
    await change(name, { [field]: { [key]: null } });
    await untilLabels(name, ambientLabels);
    await untilReason(name, 'NamespaceLabeled');
  }
  const pods = workload('Deployment', name, 'a');
  await bed.create(pods);
  const body = { spec: { template: { metadata: { labels: { [mode]: 'none' } } } } };
  await client.mergePatch({ kind: kinds.deployment, namespace: name, name: 'a' }, body);
  await untilReason(name, 'OptedOut');
});

test('labels that others own too stay, and the Go operator’s go', async () => {
  const own = await enrolled('own-label', { [mode]: 'ambient' });
  await removeAgent(own);
  await untilLabels(own, { [mode]: 'ambient' });

  const more = { ...ambientLabels, tier: 'gold' };
  for (const [name, labels, left] of [
    ['go-operator', ambientLabels, {}],
    ['another-operator', more, more],
  ] as const) {
    await grantIn(await createNamespace(client, name));
    const body = (await client.get(kinds.namespace, { name })) ?? assert.fail();
    const labelled = { ...body, metadata: { ...body.metadata, labels } };
    await bed.cached(await client.replace(kinds.namespace, labelled, { fieldManager: 'manager' }));
    await operator.reconcile('istiomesh', { name });
    assert.deepEqual(await labelsOf(name), labels, 'before it has had an AgentRuntime');
    await bed.cached(await addAgent(name));
    await operator.reconcile('istiomesh', { name });
    assert.deepEqual(await labelsOf(name), labels);
    await removeAgent(name);
    await untilRemoved(name);
    await operator.reconcile('istiomesh', { name });
    assert.deepEqual(await labelsOf(name), left);
  }
});

test('a Role covers its own Namespace alone, and the condition reports the labels that are missing without it', async () => {
  const name = await createNamespace(client, 'no-role');
  await addAgent(name);
  await untilReason(name, 'LabelsMissing');
  await eventually(() =>
    operator.log.lines.some((line) => /cannot patch resource.*no-role/.test(JSON.stringify(line))),
  );
  await grantIn(name);
  await operator.reconcile('istiomesh', { name });
  await untilReason(name, 'NamespaceLabeled');
});

test('Kubernetes’ namespaces and the operator’s are never labelled', async () => {
  for (const name of ['kube-system', install.namespace]) {
    await addAgent(name);
    await untilReason(name, undefined);
    await operator.reconcile('istiomesh', { name });
    assert.ok(
      !(await bed.writes()).some(({ objectRef }) => objectRef?.resource === 'namespaces' && objectRef.name === name),
    );
  }
});

test('an uninstall releases the watched namespaces and no others', async () => {
  const [ours, theirs] = [await enrolled('ours'), await enrolled('theirs')];
  await operator.stop();
  operator = await start([ours]);
  await operator.manager.releaseAll(1);
  await untilLabels(ours, {});
  await operator.reconcile('istiomesh', { name: ours });
  await operator.stop();
  assert.deepEqual(await labelsOf(theirs), ambientLabels);

  for (const namespace of await findMeshNamespaces(client, [theirs])) await releaseMeshNamespace(client, namespace);
  assert.deepEqual(await labelsOf(theirs), {});
  assert.deepEqual(await labelsOf('no-role'), ambientLabels);
});
