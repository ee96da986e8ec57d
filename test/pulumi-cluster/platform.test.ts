/** A platform team's stack and a team's, on a real node: from an empty cluster to agents that are Ready, and away again. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { writeBusyboxImage } from '../../examples/demo/busybox-image.ts';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Deployment } from '../../runtime/api/kubernetes.ts';
import { install } from '../../runtime/api/names.ts';
import { findInstalledObjects, textOf } from '../../runtime/operator/install/installed-objects.ts';
import { isReady } from '../../runtime/workload/pods.ts';
import { buildApp } from '../../stacks/app.ts';
import { manifestsOf } from '../../stacks/tree.ts';
import { loadImage } from '../lab/load-image.ts';
import { ensureBusybox } from '../lab/node/debian-program.ts';
import { reportToStderr } from '../lab/progress.ts';
import { canRunNode } from '../lab/up.ts';
import { agentImage, localPlatform, startNode } from '../node-cluster/node-bed.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, nothingCarried } from '../support/enrolments.ts';
import { applyAll } from '../support/operator-platform.ts';
import { createNamespace, type Written } from '../support/workload-objects.ts';
import { needyNamespaces, testNeedyWorkloads } from './needy.ts';
import { type Stack, startProject } from './project.ts';

const skip = !canRunNode() && 'a node needs root on Linux';

/** A stand-in for the sidecar that also answers the operator, because `up` waits for that report. */
const reportingSidecar = {
  tag: 'lab.local/rossoctl-sidecar:dev',
  command: '[ "$0" = proxy-init ] || exec httpd -f -p "$HEALTH_PORT" -h /www',
  files: { 'www/readyz': '{"checks":[],"listening":[8080]}', 'www/healthz': 'ok\n' },
};

const weather = {
  image: agentImage,
  imagePullPolicy: 'Never',
  user: 1000,
  replicas: 1,
  env: { PORT: '8080' },
} as const;
const names = Array.from({ length: 4 }, (_, i) => `idle-${i + 1}`);
const fleet = { ...Object.fromEntries(names.map((name) => [name, { ...weather, replicas: 0 }])), weather };

const outside = {
  environment: 'test',
  agents: { platform: 'local', namespace: 'elsewhere', agents: { outside: weather } },
} as const;

describe('stacks on a node', { skip }, () => {
  let node: Awaited<ReturnType<typeof startNode>>;
  let project: Awaited<ReturnType<typeof startProject>>;
  let platform: Stack;
  before(async () => {
    node = await startNode();
    await loadImage(node.name, writeBusyboxImage(await ensureBusybox(reportToStderr), node.folder, reportingSidecar));
    project = await startProject({ dir: node.folder, kubeconfig: node.kubeconfig, hasNodes: true });
    const { namespaces = [], ...local } = localPlatform();
    platform = await project.stack('local', {
      platform: { ...local, namespaces: [...namespaces, ...needyNamespaces] },
    });
  });
  after(() => node.stop());

  test('one up installs the platform', async () => {
    await platform.run('up');
    const { status } = await node.client.get<Deployment>(kinds.deployment, {
      namespace: install.namespace,
      name: install.deployment,
    });
    assert.equal(status?.availableReplicas, 2, 'up ends when the platform is ready');
  });

  describe('workloads that need their sidecars', { concurrency: true }, () => testNeedyWorkloads(() => node));

  test('a missing image fails up with the sentence of status, and up succeeds once the image is corrected', async () => {
    const teamOf = (image: string) => ({
      agents: { platform: 'local', namespace: 'team1', agents: { broken: { ...weather, image } } },
    });
    const team = await project.stack('broken', teamOf('lab.local/missing:1'));
    await assert.rejects(
      team.run('up'),
      /error: team1\/broken does not work: PodsReady \(ImagePullFailed\): Pod broken-\S+: the image of container agent cannot be pulled/,
    );
    team.configure(teamOf(agentImage));
    assert.equal((await team.run('up'))['updated'], 1, 'the failed update has recorded all its objects');
    await team.run('destroy');
  });

  test('one up for a team, no change afterwards, and a destroy that ends by itself and leaves only what is not ours', async () => {
    const { client } = node;
    const team = await project.stack('team1', { agents: { platform: 'local', namespace: 'team1', agents: fleet } });
    await team.run('up');
    const { status: served } = await client.get(kinds.agentRuntime, { namespace: 'team1', name: 'weather' });
    const holds = ['TokensReady', 'ServiceReady'].map((type) => conditionOf(served, type)?.status);
    assert.deepEqual(holds, ['True', 'True'], 'up ends when a call would work');
    const deployments = await client.list<Deployment>(kinds.deployment, { namespace: 'team1' });
    assert.equal(deployments.items.length, 5);
    for (const each of deployments.items) {
      assert.notDeepEqual(carriedBy(each), nothingCarried, 'up ends when every agent is enrolled');
      assert.equal(each.status?.availableReplicas ?? 0, each.spec?.replicas, 'and rolled out');
    }
    await eventually(async () => {
      const { items } = await client.list(kinds.agentRuntime, { namespace: 'team1' });
      assert.deepEqual([...new Set(items.map(({ status: said }) => said?.phase))], ['Active']);
    });
    assert.deepEqual(Object.keys(await team.run('refresh')), ['unchanged']);
    assert.deepEqual(Object.keys(await platform.run('refresh')), ['unchanged']);
    assert.deepEqual(await team.preview(), []);

    // Two targets go, and there is an agent outside the stacks.
    for (const name of names.slice(0, 2)) await client.remove({ kind: kinds.deployment, namespace: 'team1', name });
    await createNamespace(client, 'elsewhere');
    await applyAll(client, manifestsOf(buildApp(outside)) as unknown as readonly Written[]);
    await eventually(async () => {
      const { status: said } = await client.get(kinds.agentRuntime, { namespace: 'elsewhere', name: 'outside' });
      assert.equal(said?.phase, 'Active');
    });

    await team.run('destroy');
    assert.deepEqual((await client.list(kinds.agentRuntime, { namespace: 'team1' })).items, []);
    await platform.run('destroy');
    const { gates, operators, resources, networkPolicies } = await findInstalledObjects(client, install.namespace);
    const left = [...gates, ...operators, ...resources, ...networkPolicies];
    assert.deepEqual(left.map(textOf), []);
    const crds = (await client.list(kinds.customResourceDefinition)).items.map(({ metadata }) => metadata.name ?? '');
    assert.deepEqual(
      crds.filter((name) => name.endsWith('.agent.rossoctl.dev')),
      [],
    );
    const kept = await client.get<Deployment>(kinds.deployment, { namespace: 'elsewhere', name: 'outside' });
    assert.deepEqual(carriedBy(kept), nothingCarried, 'it runs on, as its owner wrote it');
    await eventually(async () => {
      const { items } = await client.list(kinds.pod, { namespace: 'elsewhere' });
      assert.ok(items.some((pod) => isReady(pod)));
    });
  });
});
