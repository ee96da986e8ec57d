/**
 * Platform and agents on an empty cluster, in one apply and in other orders: no pod could ever start without its sidecars, and every
 * workload ends up with injected pods. No pod runs here, so a pod without the scheduling gate counts as one that would serve.
 */

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { App, Chart } from 'cdk8s';
import { Agent, Tool } from '../../constructs/index.ts';
import { undelivered } from '../../runtime/api/carried-resources.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations, configMaps, install } from '../../runtime/api/names.ts';
import { mergePatched } from '../../runtime/encoding/merge-patch.ts';
import { liveReader } from '../../runtime/engine/client/client.ts';
import { isInjected, isRunning } from '../../runtime/workload/pods.ts';
import { isGated } from '../../runtime/workload/scheduling-gate.ts';
import { forOneApply, isForCarrying } from '../../stacks/one-apply.ts';
import { type Manifest, manifestsOf, treeOf } from '../../stacks/tree.ts';
import { writeTree } from '../../stacks/write-tree.ts';
import { borrowControlPlane } from '../lab/control-plane.ts';
import { kubectl } from '../policy-cluster/kubectl.ts';
import { addTeam, applyShuffled, appWithPlatform, eagerJob, enrolledIn, wavesOf } from '../stacks/whole-app.ts';
import { runCronJob } from '../support/cron-run.ts';
import { createBed, eventually, portOf, reach } from '../support/engine-bed.ts';
import { untilDeleted } from '../support/enrolments.ts';
import { untilReady, untilWebhooksAnswer } from '../support/operator-bed.ts';
import { applyAll, here, kindOf, tokenOf, writeTokenKubeconfig } from '../support/operator-platform.ts';
import { type OperatorProcess, startOperatorProcess } from '../support/operator-process.ts';
import { startServiceProxy } from '../support/service-proxy.ts';
import { createNamespace, runtimeFor, type Written, workload } from '../support/workload-objects.ts';

const plane = await borrowControlPlane({ name: 'any-order', withControllerManager: true });
const { certificatesDir, dir } = plane;
const connection = reach({ port: portOf(plane), certificatesDir });
const bed = createBed(connection, { userAgent: 'user' });
const { client, transport } = bed;
const cache = bed.newCache();
const service = await startServiceProxy();
let operator: OperatorProcess | undefined;
after(async () => {
  await operator?.kill();
  service.close();
  await bed.close();
  await plane.stop();
});

/** Every pod that was ever stored without the gate and without sidecars. */
const open = new Set<string>();
const everyPod = { id: 'every-pod', kind: kinds.pod };
cache.start(everyPod);
cache.subscribe(everyPod, ({ now }) => {
  if (now !== undefined && !isGated(now.spec) && !isInjected(now)) open.add(`${now.metadata.namespace}`);
});

async function startOperator(): Promise<void> {
  const kubeconfig = writeTokenKubeconfig({
    dir,
    certificatesDir,
    port: portOf(plane),
    token: await tokenOf(transport),
  });
  operator = await startOperatorProcess({ name: 'operator', flags: { kubeconfig, 'leader-elect': 'false' } });
  service.add(operator);
  await untilReady(operator);
}

/** The operator is a process here, so its Deployment is left out and its Service leads to this machine. */
const forThisMachine = (manifests: readonly Manifest[]) =>
  manifests
    .filter(({ kind, metadata }) => kind !== 'Deployment' || metadata.namespace !== install.namespace)
    .map((manifest) => here(manifest, service.port, 30));

function applyWithKubectl(manifests: readonly Manifest[]) {
  const folder = path.join(dir, 'dist');
  writeTree(folder, treeOf(forThisMachine(manifests) as unknown as readonly Manifest[]));
  return kubectl(plane, ['apply', '--server-side', '-R', '-f', folder]);
}

async function applyOnce(app: App): Promise<void> {
  const { code, stderr } = await applyWithKubectl(forOneApply(manifestsOf(app)));
  assert.equal(code, 0, stderr);
}

function wholeApp(namespace: string): App {
  const app = appWithPlatform();
  addTeam(app, namespace);
  return app;
}

function podsOf(namespace: string, name: string): readonly Pod[] {
  const isOf = (pod: Pod) => isRunning(pod) && pod.metadata.name?.startsWith(`${name}-`);
  return cache.list(everyPod, { namespace }).filter(isOf);
}

const stateOf = (pod: Pod) => (isGated(pod.spec) ? 'gated' : isInjected(pod) ? 'injected' : 'open');

/** A rollout never ends here, so a Deployment may keep an older pod. */
function untilPod(namespace: string, name: string, state: ReturnType<typeof stateOf>): Promise<void> {
  return eventually(() => {
    const states = podsOf(namespace, name).map(stateOf);
    assert.ok(states.includes(state), `${namespace}/${name} has no ${state} pod: ${states.join()}`);
  });
}

async function untilProtected(namespace: string): Promise<void> {
  for (const name of ['weather', 'memory', 'once']) await untilPod(namespace, name, 'injected');
  const { spec, status, metadata } = await client.get(kinds.job, { namespace, name: 'once' });
  assert.deepEqual(
    [spec.suspend, status?.failed, metadata.annotations?.[annotations.suspended]],
    [false, undefined, undefined],
  );
  assert.equal(open.has(namespace), false, 'a pod could have started without sidecars');
}

async function notDelivered() {
  const read = (name: string) => liveReader(client).get(kinds.configMap, { namespace: install.namespace, name });
  return undelivered(await read(configMaps.carried.name), await read(configMaps.carriedResults.name));
}
const untilDelivered = () => eventually(async () => assert.deepEqual(await notDelivered(), []));
const weatherIn = (namespace: string) => client.get(kinds.agentRuntime, { namespace, name: 'weather' });

test('one apply succeeds on an empty cluster, nothing starts without the operator, and then everything is protected', async () => {
  await applyOnce(wholeApp('first'));
  for (const name of ['weather', 'memory', 'once']) await untilPod('first', name, 'gated');
  assert.equal((await notDelivered()).length, 4);
  await startOperator();
  await untilProtected('first');
  await untilDelivered();
  const card = await client.get(kinds.agentCard, { namespace: 'first', name: 'weather-deployment-card' });
  assert.equal(card.spec.syncPeriod, '1h');
});

test('a later apply updates the resources, and a refusal is recorded until its cause is gone', async () => {
  const rival = {
    ...runtimeFor(workload('Deployment', 'first', 'late')),
    metadata: { namespace: 'first', name: 'rival' },
  };
  await applyAll(client, [rival]);
  const app = appWithPlatform();
  enrolledIn(addTeam(app, 'first', 'changed'), workload('Deployment', 'first', 'late'));
  await applyOnce(app);
  await eventually(async () => {
    const [refused, ...others] = await notDelivered();
    assert.deepEqual([refused?.name, others], ['late', []]);
    assert.match(refused?.refusal ?? '', /rival/);
  });
  assert.deepEqual((await weatherIn('first')).spec.identity?.allowedAudiences, ['changed']);
  await untilDeleted(client, rival);
  await applyOnce(app);
  await untilDelivered();
});

test('an AgentRuntime that is deleted on purpose releases its workload, and comes back with the next apply', async () => {
  await applyOnce(wholeApp('deleted'));
  await untilProtected('deleted');
  // A running Job keeps its gate, which must not bring its AgentRuntime back.
  const once = { namespace: 'deleted', name: 'once' };
  await untilDeleted(client, await client.get(kinds.agentRuntime, once));
  await untilDeleted(client, await weatherIn('deleted'));
  await untilPod('deleted', 'weather', 'open');
  await assert.rejects(weatherIn('deleted'), /404/);
  await applyOnce(wholeApp('deleted'));
  await eventually(() => weatherIn('deleted'));
  await assert.rejects(client.get(kinds.agentRuntime, once), /404/);
});

test('an app’s own output, applied once while the operator is down, fails for its custom resources and still converges', async () => {
  await operator?.kill();
  const { code, stderr } = await applyWithKubectl(manifestsOf(wholeApp('own')));
  assert.equal(code, 1);
  assert.match(stderr, /failed calling webhook "agentruntime.rossoctl.io"/);
  await startOperator();
  await untilProtected('own');
  await untilDelivered();
  await client.get(kinds.agentCard, { namespace: 'own', name: 'weather-deployment-card' });
  // The objects themselves can follow at any time, with other values too.
  const app = appWithPlatform();
  addTeam(app, 'own', 'changed');
  assert.equal((await applyWithKubectl(manifestsOf(app))).stderr.includes('conflict'), false);
  assert.deepEqual((await weatherIn('own')).spec.identity?.allowedAudiences, ['changed']);
});

const plain = (app: App) => manifestsOf(app).filter((manifest) => !isForCarrying(manifest));

test('in the waves of Argo CD and Flux, where workloads come before their AgentRuntimes', async () => {
  for (const wave of wavesOf(plain(wholeApp('waves')))) await applyAll(client, forThisMachine(wave));
  await untilProtected('waves');
});

const injector = { kind: kinds.mutatingWebhookConfiguration, name: 'rossoctl-injector' };

test('in random orders, in which the injection webhook is one of the objects', async () => {
  const first = Number(process.env['SEED'] ?? 1);
  for (const seed of [first, first + 1]) {
    const namespace = await createNamespace(client, `seed-${seed}`);
    await client.remove(injector);
    const objects = forThisMachine(plain(wholeApp(namespace)));
    await applyShuffled(
      client,
      objects.filter(({ metadata }) => metadata.namespace === namespace || metadata.name === injector.name),
      seed * 7_919,
    );
    await untilProtected(namespace);
  }
});

test('pods that an enrolled template made without the webhook wait, and are replaced when it is back', async () => {
  await client.remove(injector);
  const objects = forThisMachine(plain(wholeApp('unhooked')));
  // The Job starts only when it is enrolled. A pod from before could outlast a short suspension, and would then wait without a label.
  await applyAll(
    client,
    objects
      .filter(({ metadata }) => (metadata.namespace ?? metadata.name) === 'unhooked')
      .map((object) => (object.kind === 'Job' ? mergePatched(object, { spec: { suspend: true } }) : object)),
  );
  const job = { namespace: 'unhooked', name: 'once' };
  await eventually(
    async () => (await client.get(kinds.job, job)).spec.template.metadata?.labels?.['rossoctl.io/type'] === 'agent',
  );
  await client.mergePatch({ kind: kinds.job, ...job }, { spec: { suspend: false } });
  await eventually(() => {
    const labelled = ['weather', 'once'].map((name) =>
      podsOf('unhooked', name).some(({ metadata }) => metadata.labels?.['rossoctl.io/type']),
    );
    assert.deepEqual(labelled, [true, true]);
  });
  await applyAll(
    client,
    objects.filter(({ metadata }) => metadata.name === injector.name),
  );
  await untilProtected('unhooked');
  await untilWebhooksAnswer(client, 'unhooked');
});

async function team(namespace: string, build: (chart: Chart) => unknown): Promise<readonly Written[]> {
  await createNamespace(client, namespace).catch(() => {});
  const app = new App();
  build(new Chart(app, 'team', { namespace }));
  return manifestsOf(app) as unknown as readonly Written[];
}

test('a run of a CronJob that started before the AgentRuntime is enrolled late', async () => {
  const [runtime, cronJob] = await team('cron', (chart) => enrolledIn(chart, workload('CronJob', 'cron', 'often')));
  await applyAll(client, [cronJob ?? assert.fail()]);
  await runCronJob({ client, transport, connection }, 'cron', 'often');
  await untilPod('cron', 'often', 'gated');
  await applyAll(client, [runtime ?? assert.fail()]);
  await untilPod('cron', 'often', 'injected');
  assert.equal(open.has('cron'), false);
});

test('a Job that was started without the gate can still be applied', async () => {
  const job = eagerJob('older', 'once');
  const objects = await team('older', (chart) => enrolledIn(chart, job));
  await applyAll(client, [runtimeFor(job), job]);
  await untilPod('older', 'once', 'injected');
  for (const body of objects) await client.apply({ kind: kindOf(body), body }, { fieldManager: 'installer' });
});

test('pods that are meant to run without sidecars start: a tool, and an agent that opts out later', async () => {
  const image = 'example.test/agent:1';
  await applyAll(
    client,
    await team('off', (chart) => [new Tool(chart, 'tool', { image }), new Agent(chart, 'agent', { image })]),
  );
  await untilPod('off', 'tool', 'open');
  const optOut = { spec: { template: { metadata: { labels: { 'rossoctl.io/inject': 'disabled' } } } } };
  await client.mergePatch({ kind: kinds.deployment, namespace: 'off', name: 'agent' }, optOut);
  await untilPod('off', 'agent', 'open');
});

test('the operator may delete no pod that has passed the gate', async () => {
  const { metadata } = podsOf('first', 'memory')[0] ?? assert.fail();
  const asOperator = createBed(reach({ port: portOf(plane), certificatesDir, token: await tokenOf(transport) }));
  const removal = asOperator.client.remove({ kind: kinds.pod, namespace: 'first', name: metadata.name ?? '' });
  after(() => asOperator.close());
  await assert.rejects(removal, /may delete only pods that wait at the scheduling gate/);
});
