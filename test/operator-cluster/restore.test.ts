/** A closed agent stays closed, and an enrolled one keeps its sidecars, through the loss of the list, a reinstall and a restore. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { ConfigMap, Pod } from '../../runtime/api/kubernetes.ts';
import { annotations, configMaps, install, labels } from '../../runtime/api/names.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import type { Kind, KubeObject } from '../../runtime/engine/types.ts';
import { isInjected } from '../../runtime/workload/pods.ts';
import { isGated } from '../../runtime/workload/scheduling-gate.ts';
import { findFreePort } from '../lab/ports.ts';
import { kubectl } from '../policy-cluster/kubectl.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, untilDeleted } from '../support/enrolments.ts';
import { eventsOf } from '../support/events.ts';
import { environmentOf, type Follower, followAsPod } from '../support/followers.ts';
import { untilIdle, useOperatorBed } from '../support/operator-bed.ts';
import { kindOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { untilFound } from '../support/until.ts';
import { createNamespace, runtimeFor, type Written, workload } from '../support/workload-objects.ts';
import { enrol, markReady, stored } from './objects.ts';

const bed = await useOperatorBed('restore');
const { client } = bed;
const port = await findFreePort();
const namespace = 'team1';
const list = { kind: kinds.configMap, namespace: install.namespace, name: configMaps.quarantine.name };
const emptyList = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: list.namespace, name: list.name },
} as ConfigMap;
const [closed, open] = [workload('Deployment', namespace, 'closed'), workload('Deployment', namespace, 'open')];

const rossoctl = (...argv: readonly string[]) =>
  cli([...argv, '-n', namespace, '--kubeconfig', bed.plane.kubeconfigPath]);
const refOf = (object: KubeObject) => ({ kind: kindOf(object), ...keyOf(object) });
const hashOf = async (object: Written) => carriedBy(await stored(client, object)).hash;
const recordOf = async (object: Written) =>
  (await stored(client, object)).metadata.annotations?.[annotations.quarantine];
const entries = async () => (await client.get(kinds.configMap, list)).data ?? {};
const podOf = ({ metadata }: Written, isWanted: (pod: Pod) => boolean = () => true) =>
  untilFound(async () =>
    (await client.list(kinds.pod, { namespace, labels: `app=${metadata.name}` })).items.find(isWanted),
  );
const untilEvent = ({ metadata }: Written, says: RegExp) =>
  eventually(async () => assert.match(JSON.stringify(await eventsOf(client, namespace, metadata.name)), says));

/** As a backup has it. */
async function exported<T extends KubeObject>(object: T): Promise<T> {
  const { metadata, status: _, ...rest } = (await stored(client, object)) as Written;
  const { name, labels: own, annotations: notes } = metadata;
  return {
    ...rest,
    metadata: { namespace: metadata.namespace, name, labels: own, annotations: notes },
  } as unknown as T;
}

let operator: OperatorProcess;
let sidecar: Follower;
let olderList: ConfigMap;
let listed: Readonly<Record<string, string>>;

async function start(): Promise<void> {
  operator = await bed.startWorking('holder', { flags: { 'stream-port': port } });
}

async function untilListedAgain(): Promise<void> {
  await eventually(async () => assert.deepEqual(await entries(), listed));
  assert.ok(!sidecar.quarantine.offered.slice(offeredBefore).includes(null), 'the pod was told to open');
}
let offeredBefore = 0;

before(async () => {
  await start();
  await createNamespace(client, namespace);
  for (const each of [closed, open]) {
    await enrol(client, each);
    await client.mergePatch(refOf(each), { spec: { replicas: 1 } });
    await markReady(client, await podOf(each));
  }
  sidecar = await followAsPod(bed, await podOf(closed), { port });
  assert.equal((await rossoctl('quarantine', 'closed', '--reason', 'an earlier time')).code, 0);
  assert.equal((await rossoctl('release', 'closed')).code, 0);
  olderList = await exported(emptyList);
  assert.equal((await rossoctl('quarantine', 'closed', '--reason', 'leaks')).code, 0);
  await untilIdle(operator);
  listed = await entries();
  offeredBefore = sidecar.quarantine.offered.length;
});
after(() => sidecar.stop());

const losses: Readonly<Record<string, () => Promise<unknown>>> = {
  deleted: () => client.remove(list),
  'replaced by that of the manifests': () => client.replace(kinds.configMap, emptyList),
  'restored from an older backup': () => client.replace(kinds.configMap, olderList),
};
for (const [how, lose] of Object.entries(losses)) {
  test(`a list that is ${how} is rebuilt, and the pod is never opened`, async () => {
    await lose();
    await eventually(async () =>
      assert.match((await rossoctl('status', 'closed')).out, /\(Closed\).*had lost this agent/s),
    );
    await untilEvent(closed, /had lost team1\.closed/);
    await untilListedAgain();
    await untilIdle(operator);
  });
}

test("a record that the workload's owner removes comes back", async () => {
  await client.mergePatch(refOf(closed), { metadata: { annotations: { [annotations.quarantine]: null } } });
  await eventually(async () => assert.match((await recordOf(closed)) ?? '', /^closed: leaks \(since /));
});

test('after an uninstall and a reinstall, no pod is replaced or opened while the AgentRuntimes are not back', async () => {
  const hashes = () => Promise.all([closed, open].map(hashOf));
  const enrolled = await hashes();
  const { stderr } = await kubectl(bed.plane, ['delete', 'agentruntime', 'closed', '-n', namespace]);
  assert.match(stderr, /Warning: Deployment closed is in quarantine, so it keeps its pods/);
  await operator.stop();
  await client.mergePatch(refOf(runtimeFor(open)), { metadata: { finalizers: null } });
  await untilDeleted(client, runtimeFor(open));
  await client.remove(list);
  await client.create(kinds.configMap, emptyList);

  await start();
  await untilListedAgain();
  await untilEvent(open, /The enrolment is kept.*label deployment open rossoctl\.io\/type-/);
  assert.deepEqual(await hashes(), enrolled);
  assert.match((await rossoctl('status')).out, /keep their sidecars.*no AgentRuntime names Deployment open/s);

  for (const each of [closed, open]) await client.create(kinds.agentRuntime, runtimeFor(each));
  await eventually(async () => {
    const { status } = await client.get(kinds.agentRuntime, keyOf(closed));
    assert.equal(conditionOf(status, 'Quarantined')?.reason, 'Closed');
  });
  await untilListedAgain();
  assert.deepEqual(await hashes(), enrolled);
});

for (const hasList of [false, true]) {
  test(`workloads restored before their AgentRuntimes, ${hasList ? 'after' : 'without'} the list, start no open pod`, async () => {
    const backup = await Promise.all([closed, open].map(exported));
    for (const each of [closed, open]) await client.remove(refOf(each));
    for (const each of [closed, open]) await untilDeleted(client, runtimeFor(each));
    await eventually(async () => assert.deepEqual((await client.list(kinds.pod, { namespace })).items, []));
    if (!hasList) await client.replace(kinds.configMap, emptyList);

    for (const each of backup) await client.create(kinds.deployment as Kind, each);
    assert.ok(isGated((await podOf(open)).spec));
    await eventually(async () => assert.deepEqual(await entries(), listed));
    assert.match((await rossoctl('status')).out, /open has no AgentRuntime, so its pods wait/);
    assert.ok((await client.list(kinds.pod, { namespace })).items.every(({ spec }) => isGated(spec)));

    for (const each of [closed, open]) await client.create(kinds.agentRuntime, runtimeFor(each));
    assert.equal((await environmentOf(client, await podOf(open, isInjected)))['QUARANTINE'], undefined);
    assert.match((await environmentOf(client, await podOf(closed, isInjected)))['QUARANTINE'] ?? '', /^leaks/);
  });
}

test('removing the key releases the agent, and a record that comes back from an export does not close it again', async () => {
  const record = await recordOf(closed);
  await client.mergePatch(list, { data: { 'team1.closed': null } });
  await eventually(async () => assert.equal(await recordOf(closed), undefined));
  await client.mergePatch(refOf(closed), { metadata: { annotations: { [annotations.quarantine]: record } } });
  await eventually(async () => assert.equal(await recordOf(closed), undefined));
  assert.deepEqual(await entries(), {});
});

test('a person ends the enrolment of a workload without an AgentRuntime by removing its label', async () => {
  const backup = await exported(open);
  await client.remove(refOf(open));
  await untilDeleted(client, runtimeFor(open));
  await client.create(kinds.deployment as Kind, backup);
  await client.replace(kinds.deployment as Kind, open);
  assert.notEqual(await hashOf(open), undefined, 'its plain manifest does not end it');
  await client.mergePatch(refOf(open), { metadata: { labels: { [labels.type]: null } } });
  await eventually(async () => assert.equal(await hashOf(open), undefined));
});

test('rossoctl uninstall leaves an agent closed whose list is gone, and says so', async () => {
  await client.mergePatch(list, { data: listed, metadata: { annotations: null } });
  await eventually(async () => assert.notEqual(await recordOf(closed), undefined));
  await operator.stop();
  await client.remove(list);
  const hash = await hashOf(closed);
  const { code, err } = await cli(['uninstall', '--yes', '--kubeconfig', bed.plane.kubeconfigPath]);
  assert.deepEqual([code, /Deployment team1\/closed is in quarantine.*--replicas=0/.test(err)], [0, true], err);
  assert.equal(await hashOf(closed), hash);
});
