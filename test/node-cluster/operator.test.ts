/** The operator as it is installed: its image, two replicas, the synthesized manifests and nothing else, on a real node. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, configMaps, install, labels, webhookConfigurations } from '../../runtime/api/names.ts';
import { release } from '../../runtime/api/release.ts';
import { isReady } from '../../runtime/workload/pods.ts';
import { canRunNode } from '../lab/up.ts';
import { runCronJob } from '../support/cron-run.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilSays } from '../support/enrolments.ts';
import { applyAll, kindOf } from '../support/operator-platform.ts';
import { untilFound } from '../support/until.ts';
import {
  createNamespace,
  platformConfig,
  putConfigMap,
  runtimeFor,
  type Written,
  workload,
} from '../support/workload-objects.ts';
import { findsNewInstallSound, namesUnknownHost, probesNetwork, untilDoctorSays } from './doctoring.ts';
import {
  admitPod,
  isInjected,
  type NodeBed,
  pod,
  restartsOf,
  scaleOperator,
  served,
  startNodeBed,
  untilInjected,
  untilOperatorRuns,
} from './node-bed.ts';
import { uninstalled } from './uninstalling.ts';

const skip = !canRunNode() && 'a node needs root on Linux';
describe('the operator on a node', { skip }, () => {
  let bed: NodeBed;
  before(async () => {
    bed = await startNodeBed();
  });
  after(() => bed?.stop());

  async function enrolled(object: Written, spec = {}) {
    await bed.client.create(kindOf(object), object);
    const runtime = runtimeFor(object, spec);
    await applyAll(bed.client, [runtime]);
    return runtime;
  }

  test('doctor finds a new install sound, and vouches for nothing that only an agent can show', () =>
    findsNewInstallSound(bed));

  test("doctor names a host that the cluster's DNS does not know", () => namesUnknownHost(bed));

  describe('in namespaces of their own', { concurrency: true }, () => {
    test('two replicas run from the image, neither restarted; every kind is enrolled and its pods run injected', async () => {
      const ns = await createNamespace(bed.client, 'every-kind');
      const kindsRun = ['Deployment', 'StatefulSet', 'DaemonSet', 'Job'] as const;
      for (const kind of kindsRun) await enrolled(served(kind, ns, kind.toLowerCase()));
      const cron = await enrolled(served('CronJob', ns, 'cronjob'));
      await untilSays(bed.client, cron, 'Active/Configured');
      await runCronJob(bed, ns, 'cronjob');
      await untilSays(bed.client, runtimeFor(served('Job', ns, 'job')), 'Active/Configured');
      await bed.client.mergePatch({ kind: kinds.job, namespace: ns, name: 'job' }, { spec: { suspend: false } });
      for (const kind of [...kindsRun, 'CronJob']) await untilInjected(bed, ns, kind.toLowerCase());
      assert.deepEqual((await bed.podsOf(install.namespace)).map(restartsOf), [0, 0]);
      await bed.client.remove({ kind: kinds.namespace, name: ns });
    });

    test('Pod Security restricted: proxy-sidecar pods are accepted and run; envoy-sidecar is denied in our words and the status says which mode avoids it', async () => {
      const ns = await createNamespace(bed.client, 'restricted', {
        'pod-security.kubernetes.io/enforce': 'restricted',
      });
      await enrolled(served('Deployment', ns, 'open'), { authBridgeMode: 'proxy-sidecar' });
      await untilInjected(bed, ns, 'open');
      const runtime = await enrolled(served('Deployment', ns, 'closed'));
      const { status } = await untilSays(bed.client, runtime, 'Error/PodSecurityConflict');
      assert.match(status?.message ?? '', /authBridgeMode: proxy-sidecar/);
      // Its owner's pod runs as before.
      const mine = await untilFound(async () => (await bed.podsOf(ns, 'closed'))[0]);
      const by = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { namespace: ns, generateName: 'closed-', labels: { [labels.type]: 'agent' } },
        spec: { ...mine.spec, nodeName: undefined },
      };
      await assert.rejects(bed.client.create(kinds.pod, by), /restricted.*proxy-init.*proxy-sidecar/s);
      await bed.client.remove({ kind: kinds.namespace, name: ns });
    });
  });

  test('with the webhook configuration gone pods start bare; when it is back they are reported by name', async () => {
    const ns = await enrolledIn('bare');
    await bed.client.remove({ kind: kinds.mutatingWebhookConfiguration, name: webhookConfigurations.injector });
    await eventually(async () => assert.equal(isInjected(await admitPod(bed, ns)), false));
    const bare = await replacePod(ns);
    await untilDoctorSays(bed, { 'operator-health': 'failed', 'webhook-reachable': 'failed', agents: 'failed' }, 1);
    await applyAll(
      bed.client,
      bed.objects.filter(({ kind }) => kind === 'MutatingWebhookConfiguration'),
    );
    await untilPodsInjected(ns, 'PodsWithoutSidecars', new RegExp(bare));
    await eventually(async () => assert.equal(isInjected(await admitPod(bed, ns)), true));
    await replacePod(ns);
    await untilInjected(bed, ns, 'weather');
  });

  test('the operator gone: system and unlabelled pods start, labelled ones are refused, and it comes up and takes them again, despite a typo', async () => {
    const ns = await createNamespace(bed.client, 'outage');
    const labelled = pod(ns, 'labelled', { [labels.type]: 'agent' });
    await untilSays(bed.client, await enrolled(workload('Deployment', ns, 'weather')), 'Active/Configured');
    const injected = async () => (await admitPod(bed, ns)).metadata.annotations?.[annotations.settings] ?? '';
    const old = await untilFound(async () => (await injected()) || undefined);
    assert.match(old, /"images\.envoyProxy":"lab\.local\//, 'which no default is');
    await scaleOperator(bed, 0);
    const { name, key } = configMaps.platform;
    const text = (await bed.client.get(kinds.configMap, { namespace: install.namespace, name })).data?.[key] ?? '';
    await putConfigMap(bed.client, platformConfig(`${text}\nidentiti: {}\n`));
    await bed.client.create(kinds.pod, pod('kube-system', 'system'));
    await bed.client.create(kinds.pod, pod(ns, 'unlabelled'));
    await assert.rejects(bed.client.create(kinds.pod, labelled), /failed calling webhook "inject\.rossoctl\.io"/);
    await untilDoctorSays(bed, { crds: 'ok', 'operator-ready': 'failed', 'webhook-reachable': 'failed' }, 1);
    await scaleOperator(bed, 1);
    await eventually(() => bed.client.create(kinds.pod, labelled));
    await eventually(async () => {
      assert.deepEqual((await bed.podsOf(ns)).map(isReady), [true, true]);
      assert.ok(isReady(await bed.client.get(kinds.pod, { namespace: 'kube-system', name: 'system' })));
    });
    assert.equal(await injected(), old);
    await putConfigMap(bed.client, platformConfig(text));
    await scaleOperator(bed, 2);
  });

  test('the manifests of the next release, under a load of admissions: none fails, and no workload changes or restarts', async (t) => {
    const ns = await enrolledIn('load', 'steady');
    const before = await snapshot(ns);
    const next = nextRelease(bed.objects);
    const failures: string[] = [];
    let admitted = 0;
    const loading = new AbortController();
    t.after(() => loading.abort());
    const load = Promise.all(
      Array.from({ length: 2 }, async () => {
        while (!loading.signal.aborted) {
          await admitPod(bed, ns).then(
            () => (admitted += 1),
            (error: unknown) => failures.push(String(error)),
          );
          await sleep(100);
        }
      }),
    );
    await applyAll(bed.client, next);
    await untilOperatorRuns(bed, 2);
    await eventually(() => admitted > 100);
    loading.abort();
    await load;
    assert.deepEqual([...new Set(failures)], []);
    // What the new ones do once they lead is done to a workload that comes after the upgrade, too.
    await enrolled(served('Deployment', ns, 'later'));
    await untilInjected(bed, ns, 'later');
    assert.deepEqual(await snapshot(ns), before);
  });

  // From here on nothing is left of the platform.
  test('uninstalled after the operator has gone, whose webhooks refuse pods: workloads run on, pods start, namespaces end', async () => {
    const ns = await enrolledIn('orphaned');
    await scaleOperator(bed, 0);
    await uninstalled(bed, ns);
  });

  test('installed again, and uninstalled beside the operator that runs: workloads run on, pods start, namespaces end', async () => {
    await applyAll(bed.client, bed.objects);
    await untilOperatorRuns(bed, 2);
    await uninstalled(bed, await enrolledIn('freed'));
  });

  // Last, because it takes the network's enforcement away.
  test("doctor's probe tells a network that enforces policies from one that does not, and leaves nothing", (t) =>
    probesNetwork(bed, t));

  /** A namespace with one workload, enrolled and injected. */
  async function enrolledIn(prefix: string, name = 'weather'): Promise<string> {
    const ns = await createNamespace(bed.client, prefix);
    await enrolled(served('Deployment', ns, name));
    await untilInjected(bed, ns, name);
    return ns;
  }

  /** Deletes the pod of `weather`; returns the name of its successor. */
  async function replacePod(namespace: string): Promise<string> {
    const names = async () => (await bed.podsOf(namespace, 'weather')).map(({ metadata }) => metadata.name);
    const [old = ''] = await names();
    await bed.client.remove({ kind: kinds.pod, namespace, name: old });
    return untilFound(async () => (await names()).find((name) => name !== old));
  }

  /** Waits for the condition `PodsInjected` of `weather`. */
  async function untilPodsInjected(namespace: string, reason: string, message: RegExp): Promise<void> {
    await eventually(async () => {
      const { status } = await bed.client.get(kinds.agentRuntime, { namespace, name: 'weather' });
      const found = status?.conditions?.find(({ type }) => type === 'PodsInjected');
      assert.equal(found?.reason, reason, JSON.stringify(status));
      assert.match(found.message, message);
    });
  }

  /** The workload `steady`, its AgentRuntime and its pods, as far as an upgrade may not touch them. */
  async function snapshot(namespace: string): Promise<unknown> {
    const key = { namespace, name: 'steady' };
    const { metadata, spec } = await bed.client.get(kinds.deployment, key);
    const runtime = await bed.client.get(kinds.agentRuntime, key);
    const pods = await bed.podsOf(namespace, 'steady');
    return {
      generation: metadata.generation,
      template: spec.template,
      uid: runtime.metadata.uid,
      hash: runtime.status?.configHash,
      pods: pods.map((one) => one.metadata.uid),
    };
  }
});

/** The manifests as the next release would make them: a field more in each definition, and another release on the operator's pods. */
function nextRelease(objects: readonly Written[]): readonly Written[] {
  const variable = '"name":"ROSSOCTL_MANIFESTS_RELEASE","value":';
  const field = '"observedGeneration":{"description":"Generation of the spec that this';
  return objects.map((object) => {
    const text = JSON.stringify(object);
    const next = text
      .replaceAll(`${variable}"${release}"`, `${variable}"99.0.0"`)
      .replaceAll(field, `"next":{"type":"string","maxLength":8},${field}`);
    const isChanged = ['CustomResourceDefinition', 'Deployment'].includes(object.kind);
    assert.equal(next !== text, isChanged, object.kind);
    return JSON.parse(next) as Written;
  });
}
