/** An app with the platform, a namespace and a workload of each kind that makes pods, and the orders in which tools apply it. */

import assert from 'node:assert/strict';
import { ApiObject, App, Chart } from 'cdk8s';
import { Agent, AgentNamespace, AgentPlatform, type AgentPlatformProps, AgentRuntime } from '../../constructs/index.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { groupsOf, type Manifest, treeOf } from '../../stacks/tree.ts';
import { eventually } from '../support/engine-bed.ts';
import { kindOf } from '../support/operator-platform.ts';
import { type Written, workload } from '../support/workload-objects.ts';

const image = 'example.test/agent:1';

/** A Job that starts at once and fails with its first failed pod. */
export function eagerJob(namespace: string, name: string): Written {
  const job = workload('Job', namespace, name);
  return { ...job, spec: { ...(job['spec'] as object), suspend: undefined, backoffLimit: 0 } };
}

export function enrolledIn(chart: Chart, object: Written, type: 'agent' | 'tool' = 'agent'): AgentRuntime {
  const { name = '' } = object.metadata;
  return new AgentRuntime(chart, `${name}-runtime`, { target: new ApiObject(chart, name, object as never), type });
}

/** The Deployment `weather` with a card, the StatefulSet `memory` and the Job `once`. */
export function addTeam(app: App, namespace: string, audience = 'weather'): Chart {
  const chart = new Chart(app, namespace, { namespace, disableResourceNameHashes: true });
  new AgentNamespace(chart, 'namespace', { name: namespace });
  const runtime = { identity: { allowedAudiences: [audience] } };
  new Agent(chart, 'weather', { image, runtime, card: { syncPeriod: '1h' } });
  new Agent(chart, 'memory', { image, kind: 'StatefulSet', protocols: [] });
  enrolledIn(chart, eagerJob(namespace, 'once'));
  return chart;
}

export function appWithPlatform(props: Partial<AgentPlatformProps> = {}): App {
  const app = new App();
  const config = { images: { envoyProxy: image, proxyInit: image, sidecar: image } };
  new AgentPlatform(new Chart(app, 'platform'), 'rossoctl', { image: 'example.test/rossoctl:1', config, ...props });
  return app;
}

/** The objects of each wave, or of each Kustomization. Both tools apply custom resources after Kubernetes' own kinds. */
export function wavesOf(manifests: readonly Manifest[]): readonly (readonly Manifest[])[] {
  const isCustom = ({ apiVersion }: Manifest) => Number(apiVersion.startsWith('agent.rossoctl.dev/'));
  const folderOf = (manifest: Manifest) => treeOf([manifest])[0]?.path.split('/')[0];
  return groupsOf(manifests).map(({ name }) =>
    manifests.filter((manifest) => folderOf(manifest) === name).toSorted((a, b) => isCustom(a) - isCustom(b)),
  );
}

/** Applies the objects in a random order, and repeats those that fail, as a GitOps tool does. */
export async function applyShuffled(client: Client, objects: readonly Written[], seed: number): Promise<void> {
  let state = seed;
  const random = () => (state = (state * 48_271) % 2_147_483_647);
  let left = objects
    .map((object) => [random(), object] as const)
    .sort(([a], [b]) => a - b)
    .map(([, object]) => object);
  await eventually(async () => {
    const failed: Written[] = [];
    for (const body of left) {
      await client
        .apply({ kind: kindOf(body), body }, { fieldManager: 'installer', retries: 0 })
        .catch(() => failed.push(body));
    }
    left = failed;
    assert.deepEqual(left, []);
  });
}
