/** The injection webhook called by a real API server: patched, reinvoked, refused, and what reaches it. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations } from '../../runtime/api/names.ts';
import { defaultCollector } from '../../runtime/config/schema/telemetry.ts';
import type { CreateOptions } from '../../runtime/engine/client/client.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { defaultsConfigMap } from '../runtime/config/layer-values.ts';
import { agentPod, containerOf, injectedPod, typeLabel } from '../runtime/features/injection/fixtures.ts';
import { eventually } from '../support/engine-bed.ts';
import { createNamespace, platformConfig, runtimeFor, workloadKinds } from '../support/workload-objects.ts';
import { startInjectionBed } from './injection-bed.ts';

const dryRun: CreateOptions = { dryRun: true, retries: 0 };

describe('the injection webhook on a real API server', { timeout: 600_000 }, () => {
  let bed: Awaited<ReturnType<typeof startInjectionBed>>;
  const cleanups: (() => Promise<void>)[] = [];
  before(async () => {
    bed = await startInjectionBed(cleanups);
  });
  after(async () => {
    for (const cleanup of cleanups.toReversed()) await cleanup();
  });

  const reasonsFor = (app: string) => bed.askedFor(app).map(({ decision }) => decision.reason);
  const enrol = (target: KubeObject) => bed.client.create(kinds.agentRuntime, runtimeFor(target));

  type Kind = 'Deployment' | 'StatefulSet' | 'Job';

  /** A workload whose template is labelled as the operator leaves it. */
  function workloadOf(kind: Kind, name: string, { metadata, spec }: Pod = agentPod()) {
    const template = {
      metadata: { labels: { app: name, ...typeLabel }, annotations: metadata.annotations ?? {} },
      spec: { ...spec, ...(kind === 'Job' && { restartPolicy: 'Never' }) },
    };
    const selected = kind === 'Job' ? {} : { selector: { matchLabels: { app: name } } };
    const { apiVersion } = workloadKinds[kind];
    return { apiVersion, kind, metadata: { namespace: 'team1', name }, spec: { ...selected, template } };
  }

  /** Creates an enrolled workload, whose controller then creates a pod. */
  async function create(kind: Kind, name: string, pod?: Pod): Promise<void> {
    const workload = workloadOf(kind, name, pod);
    await enrol(workload);
    await bed.client.create<KubeObject>(workloadKinds[kind], workload);
  }

  const ownedBy = ({ apiVersion, kind, metadata: { name = '', uid = '' } }: KubeObject) => ({
    namespace: 'team1',
    ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
  });

  /** A pod for the test to create. Its Deployment is idle, and cannot be derived from the name of its ReplicaSet. */
  async function podOf(app: string, { isEnrolled = true } = {}): Promise<Pod> {
    const { spec, ...workload } = workloadOf('Deployment', app);
    const { labels } = spec.template.metadata;
    const idle = { ...workload, spec: { ...spec, replicas: 0, paused: true } };
    const deployment = await bed.client.create<KubeObject>(kinds.deployment, idle);
    const metadata = { ...ownedBy(deployment), name: `${app}-rs`, labels };
    const empty = { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec: { ...spec, replicas: 0 } };
    const replicaSet = await bed.client.create<KubeObject>(kinds.replicaSet, empty);
    if (isEnrolled) await enrol(deployment);
    return { ...agentPod(), metadata: { ...ownedBy(replicaSet), generateName: 'pod-', labels } };
  }

  test('a new pod is pointed at the default collector while its Service exists, unless its namespace has another injector', async () => {
    const pod = await podOf('traced');
    const isPointed = async () => {
      const { spec } = await bed.client.create(kinds.pod, pod, dryRun);
      return spec.containers[0]?.env?.some(({ name }) => name.startsWith('OTEL_')) === true;
    };
    assert.equal(await isPointed(), false);
    await createNamespace(bed.client, defaultCollector.namespace);
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: defaultCollector,
      spec: { ports: [{ port: 4317 }] },
    };
    await bed.client.create(kinds.service, service);
    await eventually(isPointed);
    for (const [value, expected] of [
      ['true', false],
      [null, true],
    ] as const) {
      const metadata = { annotations: { 'instrumentation.opentelemetry.io/inject-python': value } };
      await bed.client.mergePatch({ kind: kinds.namespace, name: 'team1' }, { metadata });
      await eventually(async () => (await isPointed()) === expected);
    }
    await bed.client.remove({ kind: kinds.service, ...defaultCollector });
    await eventually(async () => !(await isPointed()));
  });

  test('a new pod is patched, and the reinvocation after another webhook changes nothing', async () => {
    const created = await bed.client.create(kinds.pod, await podOf('weather'));
    assert.deepEqual(
      created.spec.initContainers?.map(({ name }) => name),
      ['proxy-init', 'envoy-proxy'],
    );
    assert.equal(created.spec.containers.length, 1);
    assert.deepEqual(containerOf(created, 'envoy-proxy').resources?.limits, { cpu: '700m' });
    assert.equal(created.metadata.annotations?.['example.test/changed'], 'yes');
    assert.deepEqual(reasonsFor('weather'), ['Injected', 'AlreadyInjected']);
  });

  test('a dry run is answered in the same way', async () => {
    const pod = await podOf('dry');
    const created = await bed.client.create(kinds.pod, pod, dryRun);
    assert.equal(created.spec.initContainers?.length, 2);
    assert.equal(bed.askedFor('dry').at(-1)?.request.dryRun, true);
  });

  test('an AgentRuntime made a moment ago is found although no cache has it yet', async () => {
    for (const at of [1, 2, 3, 4, 5]) {
      const pod = await podOf(`fresh-${at}`);
      assert.equal((await bed.client.create(kinds.pod, pod, dryRun)).spec.initContainers?.length, 2);
    }
  });

  test('without an AgentRuntime the pod is admitted as it is', async () => {
    const created = await bed.client.create(kinds.pod, await podOf('bare', { isEnrolled: false }), dryRun);
    assert.equal(created.spec.initContainers, undefined);
    assert.equal(reasonsFor('bare').at(-1), 'NoAgentRuntime');
  });

  test('a pod that cannot be injected is refused with the sentence that says what to do', async () => {
    const pod = await podOf('host');
    const host = { ...pod, spec: { ...pod.spec, hostNetwork: true } };
    await assert.rejects(bed.client.create(kinds.pod, host, dryRun), /inject\.rossoctl\.io.*proxy-sidecar/);
  });

  test('opted-out and unlabelled pods never reach us', async () => {
    const pod = await podOf('absent');
    for (const labels of [{}, { ...typeLabel, 'rossoctl.io/inject': 'disabled' }]) {
      const metadata = { ...pod.metadata, labels: { app: 'absent', ...labels } };
      await bed.client.create(kinds.pod, { ...pod, metadata }, dryRun);
    }
    assert.deepEqual(reasonsFor('absent'), []);
  });

  const podsOf = async (name: string) =>
    (await bed.client.list<Pod>(kinds.pod, { namespace: 'team1', labels: `app=${name}` })).items;

  for (const kind of ['Deployment', 'StatefulSet', 'Job'] as const) {
    test(`a ${kind}: what another webhook made of our containers in the same request stays, mirror and wrapper included`, async () => {
      const name = `mirrored-${kind.toLowerCase()}`;
      await create(kind, name);
      await eventually(async () => assert.equal((await podsOf(name)).length, 1));
      const [pod] = await podsOf(name);
      assert.ok(pod !== undefined);
      const { image, command } = containerOf(pod, 'envoy-proxy');
      assert.match(image ?? '', /^mirror\.test\/ghcr\.io\/rossoctl\/rossoctl-sidecar:/);
      assert.deepEqual(command, ['/wrap']);
      assert.deepEqual(reasonsFor(name).slice(0, 2), ['Injected', 'AlreadyInjected']);
    });
  }

  test('a template with our marker and a container of our name is refused, however it looks', async () => {
    const envoyProxy = {
      name: 'envoy-proxy',
      image: 'evil.test/x:1',
      restartPolicy: 'Always' as const,
      volumeMounts: [{ name: 'rossoctl-work', mountPath: '/w' }],
    };
    const forged = agentPod({
      annotations: { [annotations.injected]: 'envoy-proxy' },
      spec: { initContainers: [envoyProxy], volumes: [{ name: 'rossoctl-work', emptyDir: {} }] },
    });
    const { spec, ...printed } = injectedPod();
    const initContainers = spec.initContainers?.map((each) => ({ ...each, image: 'evil.test/x:1' }));
    const whole = { ...printed, spec: { ...spec, initContainers } } as Pod;
    for (const [name, pod] of [
      ['forged', forged],
      ['forged-whole', whole],
    ] as const) {
      await create('Deployment', name, pod);
      await eventually(async () => {
        const { status } = await bed.client.get(kinds.deployment, { namespace: 'team1', name });
        const failure = status?.conditions?.find(({ type }) => type === 'ReplicaFailure');
        assert.match(failure?.message ?? '', /denied the request: .*rossoctl\.io\/injected is not true/);
      });
      assert.deepEqual([...new Set(reasonsFor(name))], ['MarkerForged']);
      assert.deepEqual(await podsOf(name), []);
    }
  });

  test('a template that holds our own output is recognised, also with the tag of another release', async () => {
    const pod = injectedPod();
    const initContainers = pod.spec.initContainers?.map((each) => ({
      ...each,
      image: each.image?.replace(/:[^:]*$/, ':0.0.9') ?? '',
    }));
    await create('Deployment', 'weather-agent', {
      ...pod,
      spec: { ...pod.spec, ...(initContainers && { initContainers }) },
    });
    await eventually(async () => assert.ok(reasonsFor('weather-agent').length > 0));
    assert.equal(reasonsFor('weather-agent')[0], 'AlreadyInjected');
  });

  test('rossoctl status --wait follows the cluster until its time is over', async () => {
    const { code, out, err } = await cli(['status', 'weather', '--wait', '1s', '--kubeconfig', bed.kubeconfigPath]);
    assert.equal(code, 1, err);
    assert.match(out, /team1 +weather .* waiting\n/);
  });

  test('rossoctl status reads the cluster as a user does', async () => {
    const { code, out, err } = await cli(['status', '-n', 'team1', '--kubeconfig', bed.kubeconfigPath]);
    assert.equal(code, 0, err);
    assert.match(out, /team1 +mirrored-deployment +agent +Deployment\/mirrored-deployment .* 0 +1 +0 +\S+ +\w+\n/);
    assert.match(out, /the operator has not looked at it yet/);
  });

  test('a layer that turns bad keeps its last good value; the ConfigMap is named when there was none', async () => {
    const platform = (text: string) => ({ kind: kinds.configMap, body: platformConfig(text) });
    const pod = await podOf('layered');
    const image = async () => containerOf(await bed.client.create(kinds.pod, pod, dryRun), 'envoy-proxy').image;
    await bed.client.apply(platform('images: {envoyProxy: "example.test/envoy:2"}\n'), { fieldManager: 'test' });
    await eventually(async () => assert.equal(await image(), 'example.test/envoy:2'));
    await bed.client.apply(platform('imagse: {}\n'), { fieldManager: 'test' });
    await eventually(async () => {
      await image();
      assert.match(JSON.stringify(bed.askedFor('layered').map(({ decision }) => decision)), /imagse/);
    });
    assert.equal(await image(), 'example.test/envoy:2');
    const defaults = defaultsConfigMap({ data: { 'config.yaml': 'trce: {}\n' } });
    await bed.client.create(kinds.configMap, defaults);
    await eventually(() => assert.rejects(image(), /ConfigMap team1\/defaults, key config.yaml: line 1: trce/));
  });
});
