/** The main path on the oldest supported Kubernetes. `npm run test:versions` runs the other tests there too. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { labels } from '../../runtime/api/names.ts';
import { condaClient } from '../lab/conda-forge.ts';
import { startControlPlane } from '../lab/control-plane.ts';
import { olderReleases } from '../lab/older-releases.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, nothingCarried, untilDeleted } from '../support/enrolments.ts';
import { operatorBedOn } from '../support/operator-bed.ts';
import { kindOf } from '../support/operator-platform.ts';
import { createNamespace, runtimeFor, workload } from '../support/workload-objects.ts';

const [release] = olderReleases;
const skip = (await condaClient()) === undefined && 'older releases need micromamba, mamba or conda';

test(`on Kubernetes ${release} the platform installs, injects, refuses and releases`, { skip }, async (t) => {
  const bed = await operatorBedOn(await startControlPlane({ release, withControllerManager: true, audit: true }));
  t.after(() => bed.stop());
  const { client, transport } = bed;
  const version = (await transport.request({ method: 'GET', path: '/version' })) as { readonly gitVersion: string };
  assert.ok(version.gitVersion.startsWith(`v${release}`), version.gitVersion);
  await bed.startWorking('operator');

  const namespace = await createNamespace(client, 'team');
  const weather = workload('Deployment', namespace, 'weather', { replicas: 1 });
  const runtime = runtimeFor(weather);
  await client.create(kindOf(weather), weather);
  await client.create(kinds.agentRuntime, runtime);
  await eventually(async () => {
    const { items } = await client.list(kinds.pod, { namespace, labels: labels.type });
    const injected = items[0]?.spec.initContainers?.map(({ name, restartPolicy }) => [name, restartPolicy]);
    assert.deepEqual(injected, [
      ['proxy-init', undefined],
      ['envoy-proxy', 'Always'],
    ]);
  });

  const second = { ...runtime, metadata: { namespace, name: 'second' } };
  await assert.rejects(client.create(kinds.agentRuntime, second), /denied the request.*weather/);
  const byHand = { ...weather, metadata: { namespace, name: 'by-hand', labels: { [labels.type]: 'agent' } } };
  await eventually(() =>
    assert.rejects(client.create(kindOf(byHand), byHand, { dryRun: true }), /agent-label-protection/),
  );

  await untilDeleted(client, runtime);
  assert.deepEqual(carriedBy(await client.get(kinds.deployment, { namespace, name: 'weather' })), nothingCarried);
});
