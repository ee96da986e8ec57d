/** This checkout's operator takes over a cluster with the objects that a release and its users stored. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { kinds } from '../../../runtime/api/kinds.ts';
import { findFreePort } from '../../lab/ports.ts';
import { kubectl } from '../../policy-cluster/kubectl.ts';
import { cli } from '../../runtime/cli/run-cli.ts';
import { eventually } from '../../support/engine-bed.ts';
import { environmentOf } from '../../support/followers.ts';
import { dryRunPod, type OperatorBed, startOperatorBed, untilIdle, untilLeading } from '../../support/operator-bed.ts';
import type { OperatorProcess } from '../../support/operator-process.ts';
import { breaks, type Entry, fixture, leaves, read, releasesWith } from '../facts.ts';
import { flags, storedIn, verifying } from './objects.ts';
import { withFreePorts } from './released-sidecar.ts';
import { isOurs, restore, type Stored } from './restore.ts';
import { describeSidecar } from './sidecar.suite.ts';

const entries = (objects: readonly Stored[], held: RegExp): Entry[] =>
  objects.map((one) => [`stored ${one.kind} ${one.metadata.name}`, ...leaves(one).filter((leaf) => held.test(leaf))]);

/** The objects are stored, and then this checkout's manifests are applied over them. */
async function bedWith(released: readonly Stored[]): Promise<OperatorBed> {
  // What is stored passes no admission again.
  const without = [
    'ConfigMap',
    'MutatingWebhookConfiguration',
    'ValidatingWebhookConfiguration',
    'ValidatingAdmissionPolicyBinding',
  ];
  const platform = { ...verifying, namespaces: [{ name: 'team1' }] };
  const bed = await startOperatorBed('stored', { platform, without });
  const objects = await Promise.all(released.map(async (one) => (one.kind === 'Pod' ? withFreePorts(one) : one)));
  // A pod needs its account, and must be there before its StatefulSet.
  const isAccount = ({ kind }: Stored) => kind === 'ServiceAccount';
  await restore(bed.client, [...objects.filter(isAccount), ...objects.filter((one) => !isAccount(one))]);
  await bed.installRest();
  return bed;
}

function testRelease(release: string): void {
  const lines = read(fixture(release, 'objects.jsonl')).trim().split('\n');
  const released = lines.map((line) => JSON.parse(line) as Stored);
  let bed: OperatorBed;
  let operator: OperatorProcess;
  let streamPort: number;
  before(async () => {
    [bed, streamPort] = await Promise.all([bedWith(released), findFreePort()]);
  });
  after(() => bed.stop());

  async function run(...args: string[]): Promise<void> {
    const { code, stderr } = await kubectl(bed.plane, args);
    assert.equal(code, 0, stderr);
  }

  test('the definitions keep every field of stored custom resources', async () => {
    const whole = /^(spec|status)\.(?!.*uid=)/i;
    assert.deepEqual(breaks(entries(released.filter(isOurs), whole), entries(await storedIn(bed), whole)), []);
  });

  test('the operator keeps certificates, configuration, cards and policies, and restarts no workload', async () => {
    const restored = await storedIn(bed);
    const lease = { 'lease-renew-deadline-seconds': 100, 'lease-duration-seconds': 120 };
    operator = await bed.startReady('upgraded', { flags: { ...flags, ...lease, 'stream-port': streamPort } });
    await untilLeading(operator);
    await run('wait', 'agentruntimes', '--all', '-A', '--for=jsonpath={.status.layersHash}', '--timeout=2m');
    await untilIdle(operator);
    const kept = /^(spec|data|status\.phase|metadata\.(uid|generation|labels|finalizers|ownerReferences))/;
    const now = await storedIn(bed);
    // A closed agent's Deployment gets an annotation, which raises its generation. So its whole spec is compared instead.
    const isClosed = ({ kind, metadata }: Stored) => kind === 'Deployment' && metadata.name === 'tickets';
    const others = restored.filter((one) => !isClosed(one));
    assert.deepEqual(breaks(entries(others, kept), entries(now, kept)), []);
    assert.deepEqual(now.find(isClosed)?.['spec'], restored.find(isClosed)?.['spec']);

    for (const route of ['/healthz', '/readyz', '/readyz?verbose', '/metrics']) {
      await eventually(async () => {
        const response = await fetch(`http://127.0.0.1:${operator.healthPort}${route}`);
        assert.ok(response.ok, `${route}: ${await response.text()}. This breaks probes and scrapes that ask for it.`);
      });
    }
  });

  if (releasesWith('sidecar.mjs.gz').includes(release)) describeSidecar(release, () => ({ bed, operator, streamPort }));

  test('a new pod of a stored workload is injected', async () => {
    // Its mutual TLS is strict.
    const driver = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSIDriver',
      metadata: { name: 'csi.spiffe.io' },
      spec: {},
    };
    await bed.client.create(kinds.csiDriver, driver);
    await run('scale', 'deployment/weather', '-n', 'team1', '--replicas=1');
    await eventually(async () => {
      const pods = await bed.client.list(kinds.pod, { namespace: 'team1', labels: 'app.kubernetes.io/name=weather' });
      assert.match(JSON.stringify(pods), /"name":"envoy-proxy"/);
    });
  });

  if (released.some(({ metadata }) => metadata.name === 'rossoctl-quarantine')) {
    test('an agent on its quarantine list stays closed until it is released', async () => {
      const reasonOfNewPod = async () =>
        (await environmentOf(bed.client, await dryRunPod(bed.client, 'team1', 'tickets')))['QUARANTINE'];
      assert.match((await reasonOfNewPod()) ?? '', /^leaks data \(since /);
      const { code, err } = await cli(['release', 'tickets', '-n', 'team1', '--kubeconfig', bed.plane.kubeconfigPath]);
      assert.equal(code, 0, err);
      assert.equal(await reasonOfNewPod(), undefined);
    });
  }

  test('deleting a stored AgentRuntime removes what the release wrote for it', async () => {
    await run('delete', 'agentruntime/billing', '-n', 'team1', '--timeout=2m');
    await eventually(async () => {
      const left = (await storedIn(bed)).filter(({ metadata }) => metadata.name?.startsWith('billing'));
      assert.equal(left.map(({ kind }) => kind).join(), 'ServiceAccount,StatefulSet');
      assert.doesNotMatch(JSON.stringify(left), /rossoctl\.io\/(type|config-hash)/);
    });
  });
}

for (const release of releasesWith('objects.jsonl')) void describe(`after ${release}`, () => testRelease(release));
