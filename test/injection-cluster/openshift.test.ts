/** The whole operator on an API server that admits pods as OpenShift does. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { AgentRuntimeSpec } from '../../runtime/api/agent-runtime.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Container, Pod, PodSpec } from '../../runtime/api/kubernetes.ts';
import { member } from '../../runtime/encoding/json.ts';
import { isInjected } from '../../runtime/workload/pods.ts';
import { buildApp } from '../../stacks/app.ts';
import { manifestsOf } from '../../stacks/tree.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { allContainers, containerOf, envOf } from '../runtime/features/injection/fixtures.ts';
import { eventually } from '../support/engine-bed.ts';
import { startOpenShift } from '../support/openshift.ts';
import { dryRunPod, type OperatorBed, startOperatorBed } from '../support/operator-bed.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { runtimeFor, type WorkloadOptions, workload } from '../support/workload-objects.ts';

const [bound, unbound] = ['bound', 'unbound'];
const first = { [bound]: 1_000_680_000, [unbound]: 1_000_690_000 };
const sccOf = ({ metadata }: Pod) => metadata.annotations?.['openshift.io/scc'];
const usersOf = (pod: Pod) => allContainers(pod).map(({ name, securityContext }) => [name, securityContext?.runAsUser]);

describe('on OpenShift', { timeout: 600_000 }, () => {
  let bed: OperatorBed;
  let operator: OperatorProcess;
  let openShift: Awaited<ReturnType<typeof startOpenShift>>;
  before(async () => {
    const platform = {
      namespaces: [{ name: bound }, { name: unbound }],
      proxyInitScc: { namespaces: [bound] },
      config: { images: { pullSecrets: ['mirror'] } },
    };
    bed = await startOperatorBed('openshift', { platform, without: ['SecurityContextConstraints'] });
    openShift = await startOpenShift(bed.connection);
    const driver = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSIDriver',
      metadata: { name: 'csi.spiffe.io' },
      spec: {},
    };
    await bed.client.create(kinds.csiDriver, driver);
    for (const [name, user] of Object.entries({ ...first, 'rossoctl-system': 1_000_700_000 }))
      await openShift.allot(name, user);
    operator = await bed.startWorking('one');
  });
  after(async () => {
    await bed?.stop();
    await openShift?.close();
  });

  async function enrol(
    namespace: string,
    name: string,
    spec: Partial<AgentRuntimeSpec> = {},
    pod: WorkloadOptions['pod'] = {},
  ) {
    const deployment = workload('Deployment', namespace, name, { replicas: 1, pod });
    await bed.client.create(kinds.agentRuntime, runtimeFor(deployment, spec));
    await bed.client.create(kinds.deployment, deployment as never);
  }

  async function injectedPod(namespace: string, name: string): Promise<Pod> {
    let found: Pod | undefined;
    await eventually(async () => {
      found = (await bed.client.list(kinds.pod, { namespace, labels: `app=${name}` })).items.find(isInjected);
      const { status } = await bed.client.get(kinds.deployment, { namespace, name });
      assert.ok(found, JSON.stringify(status?.conditions));
    });
    return found as Pod;
  }

  const untilStatus = (namespace: string, name: string, words: RegExp) =>
    eventually(async () => {
      const { status } = await bed.client.get(kinds.agentRuntime, { namespace, name });
      assert.match(JSON.stringify(status), words);
    });
  const doctor = async () =>
    (await cli(['doctor', '--before-install', '--verbose', '--kubeconfig', bed.plane.kubeconfigPath])).out;
  const tried = (spec: PodSpec, namespace = bound) => {
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name: 'tried' }, spec };
    return bed.client.create<Pod>(kinds.pod, pod, { dryRun: true, retries: 0 });
  };

  test('the operator and the doctor say what they found, and what is missing', async () => {
    assert.equal(operator.lines.filter(({ msg }) => msg === 'the cluster is OpenShift').length, 1);
    assert.match(
      await doctor(),
      /warning +openshift +The cluster is OpenShift.*proxyInitScc\.namespaces.*kubectl label/,
    );
    await bed.installRest();
  });

  for (const certificates of ['self-managed', 'cert-manager'] as const) {
    test(`the operator's own pod fits restricted-v2, with certificates: ${certificates}`, async () => {
      const app = buildApp({ environment: 'test', platform: { image: 'example.test/rossoctl:1', certificates } });
      const deployment = manifestsOf(app).find(({ kind }) => kind === 'Deployment');
      const pod = await tried(member(deployment, 'spec', 'template', 'spec') as PodSpec, 'rossoctl-system');
      assert.deepEqual([sccOf(pod), usersOf(pod)], ['restricted-v2', [['operator', 1_000_700_000]]]);
    });
  }

  test('mode proxy-sidecar fits restricted-v2; a CSI driver without a profile is left out, and the status says why', async () => {
    await enrol(unbound, 'explicit', { authBridgeMode: 'proxy-sidecar' });
    const pod = await injectedPod(unbound, 'explicit');
    assert.equal(sccOf(pod), 'restricted-v2');
    assert.deepEqual(usersOf(pod), [
      ['envoy-proxy', 1_000_691_337],
      ['agent', 1_000_690_000],
    ]);
    assert.ok(!pod.spec.volumes?.some(({ csi }) => csi));
    await untilStatus(unbound, 'explicit', /kubectl label .*csi-ephemeral-volume-profile=restricted/);
  });

  test('the label on the driver gives new pods their identity', async () => {
    const labels = { 'security.openshift.io/csi-ephemeral-volume-profile': 'restricted' };
    await bed.client.mergePatch({ kind: kinds.csiDriver, name: 'csi.spiffe.io' }, { metadata: { labels } });
    await eventually(
      async () => (await dryRunPod(bed.client, unbound, 'explicit')).spec.volumes?.some(({ csi }) => csi) === true,
    );
    assert.match(await doctor(), /ok +openshift .*rossoctl-proxy-init admits proxy-init/);
  });

  test('proxy-init is admitted where the SCC is bound, and the application keeps a user that is captured', async () => {
    await enrol(bound, 'captured');
    const pod = await injectedPod(bound, 'captured');
    assert.equal(sccOf(pod), 'rossoctl-proxy-init');
    assert.deepEqual(usersOf(pod), [
      ['proxy-init', 0],
      ['envoy-proxy', 1_000_681_337],
      ['agent', 1_000_680_000],
    ]);
    assert.equal(envOf(containerOf(pod, 'proxy-init'))['PROXY_UID'], '1000681337');
    assert.ok(pod.spec.volumes?.some(({ csi }) => csi));
  });

  test('elsewhere it is refused, and the status says what to set', async () => {
    await enrol(unbound, 'refused');
    await untilStatus(unbound, 'refused', /proxyInitScc\.namespaces/);
  });

  test('a running workload keeps its pod there, and is enrolled where the SCC is bound', async () => {
    for (const namespace of [bound, unbound]) {
      const set = workload('StatefulSet', namespace, 'running', { replicas: 1 });
      await bed.client.create(kinds.statefulSet, set as never);
      await eventually(async () => {
        const { status } = await bed.client.get(kinds.statefulSet, { namespace, name: 'running' });
        assert.equal(status?.replicas, 1);
      });
      await bed.client.create(kinds.agentRuntime, runtimeFor(set));
    }
    const typeIn = async (namespace: string) =>
      (await bed.client.get(kinds.statefulSet, { namespace, name: 'running' })).metadata.labels?.['rossoctl.io/type'];
    await untilStatus(unbound, 'running', /would be refused.*proxyInitScc\.namespaces/);
    await eventually(async () => assert.equal(await typeIn(bound), 'agent'));
    assert.equal(await typeIn(unbound), undefined);
  });

  test('the SCC gives no other container more than restricted-v2', async () => {
    const ours = containerOf(await injectedPod(bound, 'captured'), 'proxy-init');
    const init = { ...ours, volumeMounts: [] };
    const app = { name: 'app', image: 'example.test/app:1' };
    const inRange = { ...app, securityContext: { runAsUser: 1_000_689_999 } };
    const beside = (change: Partial<Container>): PodSpec => ({
      initContainers: [{ ...init, ...change }],
      containers: [inRange],
    });
    assert.equal(sccOf(await tried({ containers: [app] })), 'restricted-v2');
    assert.equal(sccOf(await tried(beside({}))), 'rossoctl-proxy-init');
    const refused: readonly (readonly [PodSpec, RegExp])[] = [
      [{ containers: [{ ...app, securityContext: { runAsUser: 0 } }] }, /container app has no runAsUser in the range/],
      [{ containers: [app], securityContext: { runAsUser: 1_000_690_000 } }, /container app has no runAsUser/],
      [{ initContainers: [init], containers: [app] }, /container app has no runAsUser/],
      [
        { containers: [{ ...app, securityContext: { capabilities: { add: ['NET_RAW'] } } }] },
        /container app adds capabilities/,
      ],
      [beside({ image: `${ours.image?.replace(/:.*/, '')}-other:1` }), /container proxy-init adds capabilities/],
      [beside({ command: ['sh'] }), /container proxy-init adds capabilities/],
      [beside({ args: ['envoy-proxy'] }), /container proxy-init adds capabilities/],
      [beside({ env: [{ name: 'NODE_OPTIONS', value: '--inspect' }] }), /container proxy-init adds capabilities/],
    ];
    for (const [spec, words] of refused) await eventually(() => assert.rejects(tried(spec), words));
  });

  test('a running pod can still be labelled and debugged, but not as root', async () => {
    const { name = '' } = (await injectedPod(bound, 'captured')).metadata;
    await bed.client.mergePatch({ kind: kinds.pod, namespace: bound, name }, { metadata: { labels: { seen: 'yes' } } });
    const debug = (securityContext: object) =>
      bed.transport.request({
        method: 'PATCH',
        path: `/api/v1/namespaces/${bound}/pods/${name}/ephemeralcontainers`,
        contentType: 'application/merge-patch+json',
        body: { spec: { ephemeralContainers: [{ name: 'debug', image: 'example.test/debug:1', securityContext }] } },
      });
    await assert.rejects(debug({ runAsUser: 0 }), /container debug has no runAsUser in the range/);
    await debug({});
  });

  test('the pull secrets of the platform join those of the ServiceAccount', async () => {
    const metadata = { namespace: bound, name: 'pulling' };
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata, imagePullSecrets: [{ name: 'own' }] };
    await bed.client.create(kinds.serviceAccount, account);
    await enrol(bound, 'pulling', {}, { serviceAccountName: 'pulling' });
    assert.deepEqual((await injectedPod(bound, 'pulling')).spec.imagePullSecrets, [
      { name: 'own' },
      { name: 'mirror' },
    ]);
  });
});
