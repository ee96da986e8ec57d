/** Workloads that need what is injected to become ready come up by one `up`, also of one step at a time, and go by themselves. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { Yaml } from 'cdk8s';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Job } from '../../runtime/api/kubernetes.ts';
import { install } from '../../runtime/api/names.ts';
import { findInstalledObjects, textOf } from '../../runtime/operator/install/installed-objects.ts';
import { isReady } from '../../runtime/workload/pods.ts';
import { providerVersion } from '../lab/pulumi/pulumi.ts';
import { agentImage, type LabNode } from '../node-cluster/node-bed.ts';
import { eventually } from '../support/engine-bed.ts';
import { startProgram } from './project.ts';

const source = path.join(import.meta.dirname, 'needy');
/** What the platform must have for them: a namespace each, so that neither waits for the other. */
export const needyNamespaces = [{ name: 'many' }, { name: 'one' }];

/** Runs the program, with a state of its own. */
async function programOf(node: LabNode, namespace: string, ...flags: readonly string[]) {
  const dir = path.join(node.folder, namespace);
  const pulumi = await startProgram(source, dir, { KUBECONFIG: node.kubeconfig });
  return {
    /** Ends with the ready pods of this release. */
    up: async (settings: { readonly release: string; readonly suspend: boolean; readonly gatesJob?: boolean }) => {
      const needy = { image: agentImage, namespace, providerVersion, ...settings };
      const ours = Object.entries(needy).map(([key, value]) => [`needy:${key}`, String(value)]);
      const config = { ...Object.fromEntries(ours), 'kubernetes:enableServerSideApply': 'true' };
      writeFileSync(path.join(dir, 'Pulumi.dev.yaml'), Yaml.stringify({ config }));
      await pulumi('up', '--yes', '--skip-preview', ...flags);
      for (const app of ['asker', 'keeper'])
        assert.deepEqual(await pods(node, namespace, { app, release: settings.release }), [good], app);
      const { items: runtimes } = await node.client.list(kinds.agentRuntime, { namespace });
      const names = runtimes.map(({ metadata }) => metadata.name ?? '');
      assert.deepEqual(names.toSorted(), ['asker', 'idle', 'keeper', 'once']);
      await eventually(() => node.client.get(kinds.agentCard, { namespace, name: 'asker-deployment-card' }));
    },
    /** Ends with nothing left in the namespace. */
    destroy: async () => {
      await pulumi('destroy', '--yes', '--skip-preview', ...flags);
      const { gates, resources } = await findInstalledObjects(node.client, install.namespace);
      assert.ok(gates.length > 0, 'the platform stays');
      const left = resources.filter((resource) => resource.namespace === namespace);
      assert.deepEqual(left.map(textOf), []);
    },
    assertUnchanged: () => pulumi('preview', '--expect-no-changes', '--config', 'needy:gatesJob=true'),
  };
}

/** Agent → its pods that are ready with a sidecar, and those that are not. */
async function pods(
  node: LabNode,
  namespace: string,
  { app, release }: { readonly app: string; readonly release: string },
) {
  const { items } = await node.client.list(kinds.pod, { namespace, labels: `app.kubernetes.io/name=${app}` });
  const running = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  return running.map((pod) => {
    const { containers, initContainers = [] } = pod.spec ?? { containers: [] };
    const isInjected = [...containers, ...initContainers].some(({ name }) => name === 'envoy-proxy');
    const isOfRelease = containers.some(({ env = [] }) => env.some(({ value }) => value === release));
    return { isInjected, isOfRelease, isReady: isReady(pod) };
  });
}

const good = { isInjected: true, isOfRelease: true, isReady: true };

/** Declares the tests, for a node with the platform. */
export function testNeedyWorkloads(nodeOf: () => LabNode): void {
  test('many at a time: up, destroy', async () => {
    const program = await programOf(nodeOf(), 'many');
    await program.up({ release: 'first', suspend: true });
    await program.destroy();
  });

  test('one at a time: up, a new release, a Job, destroy', async () => {
    const program = await programOf(nodeOf(), 'one', '--parallel', '1');
    // The Job is made as by a release without the scheduling gate. Gaining the gate must not replace it.
    await program.up({ release: 'first', suspend: true, gatesJob: false });
    await program.up({ release: 'second', suspend: false, gatesJob: false });
    const job = await nodeOf().client.get<Job>(kinds.job, { namespace: 'one', name: 'once' });
    assert.equal(job.status?.succeeded, 1, 'up ends when the Job has done its work');
    await program.assertUnchanged();
    await program.destroy();
  });
}
