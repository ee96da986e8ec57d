/** An app with both the platform and agents: what kubectl, Pulumi and the GitOps tools each get of it. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { App, Chart } from 'cdk8s';
import { Agent, AgentPlatform, type AgentPlatformProps, AgentRuntime } from '../../constructs/index.ts';
import { carriedIn, resultKeyOf } from '../../runtime/api/carried-resources.ts';
import { gitOpsFiles } from '../../stacks/gitops/files.ts';
import { gitOpsOf } from '../../stacks/gitops/flags.ts';
import { forOneApply, isForCarrying } from '../../stacks/one-apply.ts';
import { placementOf } from '../../stacks/placement.ts';
import { type Manifest, manifestsOf } from '../../stacks/tree.ts';
import { manifestsFor } from '../support/environments.ts';

const image = 'example.test/any:1';
const elsewhere = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'elsewhere' };

/** The agent is created before the platform and the other AgentRuntime after it. */
function wholeApp(props: Partial<AgentPlatformProps> = {}) {
  const app = new App();
  const agent = new Agent(new Chart(app, 'team1', { namespace: 'team1' }), 'weather', { image, card: true });
  const platform = new AgentPlatform(new Chart(app, 'platform'), 'rossoctl', { image, ...props });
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
  const blue = { image, instance: 'blue', namespace: 'blue', crds: 'shared', watch } as const;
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
