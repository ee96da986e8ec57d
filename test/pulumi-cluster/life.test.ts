/** The real Pulumi CLI with the real Kubernetes provider: an empty cluster, an install, what the operator writes, one value, the end. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { configMaps, fieldManagers, install, webhookConfigurations } from '../../runtime/api/names.ts';
import { findInstalledObjects, textOf } from '../../runtime/operator/install/installed-objects.ts';
import { kubectl } from '../policy-cluster/kubectl.ts';
import { eventually, portOf } from '../support/engine-bed.ts';
import { untilReady } from '../support/operator-bed.ts';
import { tokenOf, writeTokenKubeconfig } from '../support/operator-platform.ts';
import { startOperatorProcess } from '../support/operator-process.ts';
import { startPulumiBed } from './bed.ts';

let bed: Awaited<ReturnType<typeof startPulumiBed>>;
before(async () => {
  bed = await startPulumiBed('life');
});
after(() => bed.stop());

const image = 'example.test/rossoctl:1';
const tracedTo = (endpoint: string) => ({
  platform: { image, namespaces: [{ name: 'team1' }], config: { trace: { endpoint } } },
});

test('up on an empty cluster, no change after the operator has written, one field for one value, and an end', async (t) => {
  const { client, plane } = bed;
  const stack = await bed.stack('life', tracedTo('first.test:4317'));
  const planned = await stack.preview();
  assert.ok(
    planned.length > 20 && planned.every(({ op }) => op === 'create'),
    'a preview needs nothing in the cluster',
  );
  // The lab's provider predates this option, so all that can be seen is that it is handed over.
  const provider = planned.find(({ urn }) => urn.includes('pulumi:providers:kubernetes'));
  assert.equal(provider?.newState?.inputs?.['upsertExistingObjects'], 'true');
  const { created } = await stack.run('up');
  assert.equal(created, planned.length, 'one run does everything');

  const { certificatesDir, dir } = plane;
  const token = await tokenOf(bed.transport);
  const kubeconfig = writeTokenKubeconfig({ dir, certificatesDir, port: portOf(plane), token });
  const operator = await startOperatorProcess({ name: 'operator', flags: { kubeconfig } });
  t.after(() => operator.stop());
  await untilReady(operator);
  const bundles = async (): Promise<readonly string[]> => {
    const mutating = await client.get(kinds.mutatingWebhookConfiguration, { name: webhookConfigurations.injector });
    const validating = await client.get(kinds.validatingWebhookConfiguration, {
      name: webhookConfigurations.validator,
    });
    return [mutating, validating].flatMap(({ webhooks = [] }) =>
      webhooks.map(({ clientConfig }) => clientConfig.caBundle ?? ''),
    );
  };
  await eventually(async () => assert.ok((await bundles()).every((one) => one !== '')));
  const given = await bundles();
  assert.ok(given.length >= 2);
  const list = { kind: kinds.configMap, namespace: install.namespace, name: configMaps.quarantine.name };
  const data = { 'team1.weather': 'leaks data' };
  await client.mergePatch(list, { data }, { fieldManager: fieldManagers.quarantine });
  const refreshed = await stack.run('refresh');
  assert.deepEqual(Object.keys(refreshed), ['unchanged'], 'what the operator writes is no drift');
  assert.deepEqual(await bundles(), given, 'nor taken away by a refresh');

  stack.configure(tracedTo('second.test:4317'));
  const [changed, ...others] = await stack.preview();
  assert.deepEqual(others, [], 'nothing else has changed since the first up');
  assert.equal(changed?.op, 'update');
  assert.match(changed.urn, /ConfigMap::rossoctl-system\/rossoctl-platform-config$/);
  assert.deepEqual(Object.keys(changed.detailedDiff ?? {}), ['data["config.yaml"]']);
  const config = { namespace: install.namespace, name: 'rossoctl-platform-config' };
  for (const flags of [['plain=x'], ['named=x', '--field-manager=by-hand']])
    await kubectl(plane, ['label', 'configmap', config.name, '-n', config.namespace, ...flags]);
  const labelsOf = async () => {
    const { labels = {} } = (await client.get(kinds.configMap, config)).metadata;
    return ['plain', 'named'].filter((key) => key in labels);
  };
  assert.deepEqual(await labelsOf(), ['plain', 'named']);
  const { updated, unchanged } = await stack.run('up');
  assert.deepEqual([updated, unchanged], [1, planned.length - 1]);
  assert.deepEqual(await bundles(), given, 'nor by an up');
  assert.deepEqual((await client.get(kinds.configMap, list)).data, data, 'a closed agent stays closed');
  assert.deepEqual(await labelsOf(), ['named'], 'an update removes what kubectl wrote under its own name');

  await operator.stop();
  const { deleted } = await stack.run('destroy');
  assert.equal(deleted, planned.length);
  const { gates, resources } = await findInstalledObjects(client, install.namespace);
  assert.deepEqual([...gates, ...resources].map(textOf), []);
});
