/** An app with both the platform and agents: what kubectl, Pulumi and the GitOps tools each get of it. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { App, Chart } from 'cdk8s';
import { Agent, AgentPlatform, type AgentPlatformProps, AgentRuntime } from '../../constructs/index.ts';
import { carriedIn, resultKeyOf } from '../../runtime/api/carried-resources.ts';
import { gitOpsFiles } from '../../stacks/gitops/files.ts';
import { gitOpsOf } from '../../stacks/gitops/flags.ts';
import { forOneApply, isForCarrying } from '../../stacks/one-apply.ts';
import { type Placed, placementOf } from '../../stacks/placement.ts';
import { type Manifest, manifestsOf } from '../../stacks/tree.ts';
import { manifestsFor } from '../support/environments.ts';
import { wavesOf } from './whole-app.ts';

const image = 'example.test/any:1';
const images = { registry: 'example.test' };
const elsewhere = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'elsewhere' };

/** The agent is created before the platform and the other AgentRuntime after it. */
function wholeApp(props: Partial<AgentPlatformProps> = {}) {
  const app = new App();
  const agent = new Agent(new Chart(app, 'team1', { namespace: 'team1' }), 'weather', { image, card: true });
  const platform = new AgentPlatform(new Chart(app, 'platform'), 'rossoctl', { images, ...props });
  new AgentRuntime(new Chart(app, 'team2', { namespace: 'team2' }), 'other', { target: elsewhere, type: 'agent' });
  return { app, agent, platform };
}

const nameOf = ({ kind, metadata }: Manifest) => `${kind} ${metadata.namespace ?? '-'}/${metadata.name}`;
const ours = (manifests: readonly Manifest[]) => manifests.filter(({ kind }) => kind.startsWith('Agent'));

function carried(manifests: readonly Manifest[], namespace = 'rossoctl-system') {
  const carrier = manifests.find((each) => nameOf(each) === `ConfigMap ${namespace}/rossoctl-resources`);
  const content = carriedIn(carrier ?? assert.fail('no ConfigMap'));
  return 'problem' in content ? assert.fail(content.problem) : content;
}

test('for one apply the custom resources are only in the ConfigMap, unchanged', () => {
  const manifests = manifestsOf(wholeApp().app);
  const prepared = forOneApply(manifests);
  const { mode, resources } = carried(prepared);
  assert.equal(mode, 'apply');
  assert.deepEqual(
    resources.map((resource) => [resultKeyOf(resource), resource.isGated]),
    [
      ['AgentCard team1/weather-deployment-card', true],
      ['AgentRuntime team1/weather', true],
      ['AgentRuntime team2/elsewhere', false],
    ],
  );
  assert.deepEqual(
    resources.map(({ object }) => object),
    JSON.parse(JSON.stringify(ours(manifests))),
  );
  assert.deepEqual([ours(prepared), prepared.length], [[], manifests.length - 3]);
});

test('an app’s own output keeps the custom resources, and has a copy without those that were removed from the app', () => {
  const { app } = wholeApp();
  app.node.tryRemoveChild('team2');
  const manifests = manifestsOf(app);
  const { mode, resources } = carried(manifests);
  assert.equal(mode, 'fallback');
  assert.deepEqual(resources.map(resultKeyOf).sort(), ours(manifests).map(nameOf));
});

test('a platform alone and agents alone get no ConfigMap and no role', () => {
  for (const manifests of [manifestsFor('dev'), manifestsFor('dev-team1')]) {
    assert.deepEqual(manifests.filter(isForCarrying), []);
    assert.deepEqual(forOneApply(manifests), manifests);
  }
});

test('each of two namespaced platforms carries the resources of its own namespaces, with no cluster-wide right', () => {
  const { app, platform } = wholeApp({ watch: { kind: 'namespaced', namespaces: [] } });
  platform.watchNamespace('team1');
  const watch = { kind: 'namespaced', namespaces: ['team2'] } as const;
  const blue = { images, instance: 'blue', namespace: 'blue', crds: 'shared', watch } as const;
  new AgentPlatform(new Chart(app, 'blue'), 'rossoctl', blue);
  const prepared = forOneApply(manifestsOf(app));
  assert.deepEqual(carried(prepared, 'blue').resources.map(resultKeyOf), ['AgentRuntime team2/elsewhere']);
  assert.equal(carried(prepared).resources.length, 2);
  const roles = prepared.filter((each) => isForCarrying(each) && each.kind.endsWith('Role'));
  assert.deepEqual(
    roles.map(({ metadata }) => metadata.namespace),
    ['blue', 'rossoctl-system', 'team1', 'team2'],
  );
});

test('a resource without a namespace stays an object', () => {
  const { app } = wholeApp();
  new Agent(new Chart(app, 'anywhere'), 'roaming', { image });
  assert.deepEqual(ours(forOneApply(manifestsOf(app))).map(nameOf), ['AgentRuntime -/roaming']);
});

test('a copy that client-side apply would refuse is left empty, and resources that no ConfigMap holds are refused', () => {
  const { app, agent } = wholeApp();
  agent.runtime.apiObject.metadata.addAnnotation('notes', 'x'.repeat(200_000));
  assert.deepEqual(carried(manifestsOf(app)).resources, []);
  assert.equal(carried(forOneApply(manifestsOf(app))).resources.length, 3);
  agent.runtime.apiObject.metadata.addAnnotation('notes', 'x'.repeat(1_100_000));
  assert.throws(() => forOneApply(manifestsOf(app)), /too many .* an environment of their own/);
});

test('Pulumi and the GitOps tools get the custom resources, and neither the ConfigMap nor its roles', () => {
  const { app } = wholeApp();
  const placed = placementOf(app).map(({ manifest }) => manifest);
  assert.deepEqual([ours(placed).length, placed.filter(isForCarrying)], [3, []]);
  const wanted = gitOpsOf('dev', { gitops: ['argocd', 'flux'], repo: 'https://git.example/ops.git', path: '.' });
  const paths = gitOpsFiles(manifestsOf(app), wanted ?? assert.fail()).map(({ path }) => path);
  assert.equal(paths.filter((path) => /\/agent(runtime|card)-/.test(path)).length, 3);
  assert.deepEqual(
    paths.filter((path) => /rossoctl-(operator-)?resources/.test(path)),
    [],
  );
});

const operator = 'Deployment rossoctl-system/rossoctl-operator';
const keycloak = ['Deployment', 'PersistentVolumeClaim', 'Service'].map(
  (kind) => `${kind} rossoctl-system/rossoctl-keycloak`,
);

test('in Pulumi, Keycloak and the rest of the platform do not wait for each other, and an agent waits for both', () => {
  const placed = placementOf(wholeApp({ keycloak: true }).app);
  const awaitedBy = (name: string) => {
    const found = new Set<Placed>(placed.find(({ manifest }) => nameOf(manifest) === name)?.after ?? assert.fail(name));
    for (const { after } of found) for (const other of after) found.add(other);
    const names = [...found].map(({ manifest }) => nameOf(manifest));
    return [operator, ...keycloak].filter((each) => names.includes(each));
  };
  for (const name of [operator, ...keycloak]) assert.deepEqual(awaitedBy(name), [], name);
  assert.deepEqual(awaitedBy('MutatingWebhookConfiguration -/rossoctl-injector'), [operator]);
  assert.deepEqual(awaitedBy('Deployment team1/weather'), [operator, ...keycloak]);
});

test('Keycloak is in the operator’s wave with its Service and its claim, and agents are in the last', () => {
  const waves = wavesOf(manifestsOf(wholeApp({ keycloak: true }).app)).map((wave) => wave.map(nameOf));
  const waveOf = (name: string) => waves.findIndex((wave) => wave.includes(name));
  assert.deepEqual(keycloak.map(waveOf), Array(3).fill(waveOf(operator)));
  assert.deepEqual(
    ['Deployment team1/weather', 'AgentRuntime team1/weather'].map(waveOf),
    Array(2).fill(waves.length - 1),
  );
});
