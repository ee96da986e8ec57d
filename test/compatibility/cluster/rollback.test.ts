/**
 * The steps of docs/upgrade.md restart each workload once, in both directions. The previous release is this checkout with another sidecar
 * image and without the scheduling gate, or the real one if `PREVIOUS_RELEASE` names its checkout.
 */

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { kinds } from '../../../runtime/api/kinds.ts';
import { member } from '../../../runtime/encoding/json.ts';
import { isReady } from '../../../runtime/workload/pods.ts';
import type * as Apps from '../../../stacks/app.ts';
import type * as Trees from '../../../stacks/tree.ts';
import { findFreePort } from '../../lab/ports.ts';
import { markReady } from '../../operator-cluster/objects.ts';
import { eventually } from '../../support/engine-bed.ts';
import { standingOf } from '../../support/enrolments.ts';
import {
  untilIdle,
  untilLeading,
  untilReady,
  untilWebhooksAnswer,
  useOperatorBed,
} from '../../support/operator-bed.ts';
import type * as Platforms from '../../support/operator-platform.ts';
import { applyAll } from '../../support/operator-platform.ts';
import type * as Processes from '../../support/operator-process.ts';
import { runtimeFor, type Written, workload } from '../../support/workload-objects.ts';
import { root } from '../facts.ts';

const namespace = 'team1';
const namespaces = [{ name: namespace }];
const bed = await useOperatorBed('rollback', { platform: { namespaces } });
const { client } = bed;

/** Their owners do not change them between releases. */
const handWritten = [
  workload('Deployment', namespace, 'orders', { replicas: 1 }),
  workload('StatefulSet', namespace, 'stock', { replicas: 1 }),
];
const names = ['ledger', 'orders', 'stock', 'weather'];

async function releaseIn(checkout: string, name: string, agentProps: object = {}) {
  const load = <T>(file: string) => import(path.resolve(checkout, file)) as Promise<T>;
  const { buildApp } = await load<typeof Apps>('stacks/app.ts');
  const { manifestsOf } = await load<typeof Trees>('stacks/tree.ts');
  const support = {
    ...(await load<typeof Platforms>('test/support/operator-platform.ts')),
    ...(await load<typeof Processes>('test/support/operator-process.ts')),
  };
  const image = `example.test/sidecar-${name}@sha256:${'0'.repeat(64)}`;
  return {
    image,
    applyPlatform: (paused: boolean) => {
      const config = { images: { envoyProxy: image, proxyInit: image, sidecar: image }, rollout: { paused } };
      const objects = support.platformObjects({ namespaces, config }, bed.service.port);
      return applyAll(
        client,
        objects.filter(({ kind }) => kind !== 'CustomResourceDefinition'),
      );
    },
    applyAgents: () => {
      const agent = { image: 'example.test/agent:1', user: 1000, ...agentProps };
      const agents = { weather: agent, ledger: { ...agent, kind: 'StatefulSet' } } as const;
      const app = buildApp({ environment: namespace, agents: { platform: 'dev', namespace, agents } });
      return applyAll(client, manifestsOf(app) as Written[]);
    },
    start: async () => {
      const flags = { kubeconfig: bed.kubeconfigOf(bed.token), 'stream-port': await findFreePort() };
      const started = await support.startOperatorProcess({ name, flags: { ...flags, 'leader-elect': 'false' } });
      bed.service.add(started);
      await untilReady(started);
      await untilLeading(started);
      await untilWebhooksAnswer(client, namespace);
      return started;
    },
  };
}

type Release = Awaited<ReturnType<typeof releaseIn>>;

const checkout = process.env['PREVIOUS_RELEASE'];
const previous = await releaseIn(checkout ?? root, 'previous', checkout ? {} : { schedulingGate: false });
const current = await releaseIn(root, 'current');
let operator: Processes.OperatorProcess;

const pods = async () => (await client.list(kinds.pod, { namespace })).items;
/** UID → workload, of every pod that has run. */
const started = new Map<string | undefined, string | undefined>();

/** Stands in for the kubelet, which starts no pod that has a scheduling gate. */
async function startPods(): Promise<void> {
  for (const pod of await pods()) {
    if (isReady(pod) || member(pod.spec, 'schedulingGates') !== undefined) continue;
    started.set(pod.metadata.uid, pod.metadata.name?.split('-')[0]);
    await markReady(client, pod).catch(() => undefined);
  }
}

/** Waits until each of these workloads has one pod, which runs with the release's sidecar. */
function untilRunning({ image }: Release, wanted: readonly string[]): Promise<void> {
  return eventually(async () => {
    await startPods();
    const running = (await pods()).map((pod) => ({
      name: pod.metadata.name?.split('-')[0] ?? '',
      isReady: isReady(pod),
      image: pod.spec.initContainers?.find(({ name }) => name === 'envoy-proxy')?.image,
    }));
    assert.deepEqual(
      running.filter(({ name }) => wanted.includes(name)),
      wanted.map((name) => ({ name, isReady: true, image })),
    );
  });
}

async function untilSettled(release: Release): Promise<void> {
  await untilRunning(release, names);
  await eventually(async () => {
    await startPods();
    const { items } = await client.list(kinds.agentRuntime, { namespace });
    assert.deepEqual(new Set(items.map(standingOf)), new Set(['Active/Configured']));
    assert.equal(await operator.metric('rossoctl_rollout_waiting'), 0);
    assert.equal(await operator.metric('rossoctl_rollout_in_progress'), 0);
  });
  await untilIdle(operator);
}

/** For each workload: how many pod templates it has had, by Kubernetes' own count, and how many pods have run. */
async function history(): Promise<readonly (readonly [templates: number, pods: number])[]> {
  const revisions = {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    plural: 'controllerrevisions',
    namespaced: true,
  };
  const lists = [await client.list(revisions, { namespace }), await client.list(kinds.replicaSet, { namespace })];
  return names.map((name) => {
    const numbers = lists
      .flatMap(({ items }) => [...items])
      .filter(({ metadata }) => metadata.name?.startsWith(`${name}-`))
      .map((each) => member(each, 'revision') ?? each.metadata.annotations?.['deployment.kubernetes.io/revision']);
    return [Math.max(...numbers.map(Number)), [...started.values()].filter((each) => each === name).length];
  });
}

async function assertMoves(from: Release, to: Release): Promise<void> {
  const before = await history();
  await from.applyPlatform(true);
  await to.applyPlatform(true);
  // The outgoing operator sees the other image for as long as the rollout of the incoming one takes.
  await eventually(async () => Number(await operator.metric('rossoctl_rollout_waiting')) >= handWritten.length);
  await untilIdle(operator);
  await operator.stop();
  operator = await to.start();
  await untilIdle(operator);
  assert.deepEqual(await history(), before, 'nothing restarts while the operators change places');

  await to.applyAgents();
  await untilRunning(to, ['ledger', 'weather']);
  await to.applyPlatform(false);
  await untilSettled(to);
  assert.deepEqual(
    await history(),
    before.map(([templates, count]) => [templates + 1, count + 1]),
  );
}

before(async () => {
  await previous.applyPlatform(false);
  operator = await previous.start();
  await applyAll(client, [...handWritten.map((each) => runtimeFor(each)), ...handWritten]);
  await previous.applyAgents();
  await untilSettled(previous);
});
after(() => operator.kill());

test('an upgrade with a new sidecar image and new constructs restarts each workload once', () =>
  assertMoves(previous, current));

test('so does the rollback', () => assertMoves(current, previous));
