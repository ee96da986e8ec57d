/** Pods and AgentRuntimes through a real API server to operator processes: what is injected, what is refused in which words, whatever happens to the certificate. */

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations, install, labels, webhookConfigurations } from '../../runtime/api/names.ts';
import { startLoad } from '../support/admission-load.ts';
import { eventually } from '../support/engine-bed.ts';
import { dryRunPod, useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, kindOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { createNamespace, runtimeFor, workload } from '../support/workload-objects.ts';
import { enrol } from './objects.ts';
import { protectionTests } from './protection.ts';

const bed = await useOperatorBed('admission-process');
const { client } = bed;

describe('admission through the API server', () => {
  let operators: readonly OperatorProcess[];
  const namespace = 'admitted';
  before(async () => {
    operators = [await bed.startWorking('one'), await bed.startWorking('two')];
    await createNamespace(client, namespace);
    for (const kind of ['Deployment', 'StatefulSet'] as const) {
      const object = workload(kind, namespace, kind.toLowerCase());
      await enrol(client, object);
      // Without a node no pod ever gets ready, and a StatefulSet would wait for its first one.
      const target = { kind: kindOf(object), namespace, name: kind.toLowerCase() };
      await client.mergePatch(target, { spec: { replicas: 1 } });
    }
  });

  const dryRun = (container?: string) => dryRunPod(client, namespace, 'deployment', container);

  test('pods of enrolled workloads are injected, as a dry run and for real, with the hash they were built from', async () => {
    await eventually(() => client.get(kinds.serviceAccount, { namespace, name: 'default' }));
    const dry = await dryRun();
    const names = [...(dry.spec.initContainers ?? []), ...dry.spec.containers].map(({ name }) => name);
    assert.deepEqual(names, ['proxy-init', 'envoy-proxy', 'agent']);
    for (const app of ['deployment', 'statefulset']) {
      await eventually(async () => {
        const { items } = await client.list<Pod>(kinds.pod, { namespace, labels: `app=${app}` });
        const { status } = await client.get(kinds.agentRuntime, { namespace, name: app });
        const injected = items.filter(({ metadata }) => metadata.annotations?.[annotations.injected] !== undefined);
        assert.ok(injected.length >= 1, `${items.length} pods of ${app}, none injected`);
        assert.equal(injected[0]?.metadata.annotations?.[annotations.configHash], status?.configHash);
      });
    }
  });

  test('what is refused is refused in our words', async () => {
    await assert.rejects(dryRun('envoy-proxy'), /denied the request: .*envoy-proxy/s);
    const second = {
      ...runtimeFor(workload('Deployment', namespace, 'deployment')),
      metadata: { namespace, name: 'second' },
    };
    await assert.rejects(
      client.create(kinds.agentRuntime, second),
      /denied the request: an AgentRuntime already targets Deployment deployment/,
    );
    const byHand = workload('Deployment', namespace, 'by-hand', { labels: { [labels.type]: 'agent' } });
    await assert.rejects(client.create(kinds.deployment, byHand as never), /create an AgentRuntime/);
  });

  describe('workloads that ask for protection', () => protectionTests(bed));

  test('the certificate Secret deleted, emptied, and its authority replaced under 50 admissions a second: none fails', async (t) => {
    const load = startLoad(t, dryRun);
    const key = { namespace: install.namespace, name: install.certificateSecret };
    const certificate = async (): Promise<string> => (await client.get(kinds.secret, key)).data?.['tls.crt'] ?? '';
    const damages = [
      () => client.remove({ kind: kinds.secret, ...key }),
      async () =>
        client.replace(kinds.secret, {
          ...(await client.get(kinds.secret, key)),
          data: { 'tls.crt': '', 'tls.key': '' },
        }),
      async () => client.mergePatch({ kind: kinds.secret, ...key }, { data: { 'ca.crt': null, 'ca.key': null } }),
    ];
    for (const damage of damages) {
      const before = await certificate();
      await damage();
      await eventually(async () => {
        const now = await certificate().catch(() => '');
        assert.ok(now !== '' && now !== before);
      });
      // What is stored is served by both, each when it is safe.
      await load.sent(50);
    }
    await load.assertNoneFailed();
    assert.ok(((await operators[0]?.metric('rossoctl_webhook_certificate_expiry_seconds')) ?? 0) > 86_400);
  });

  test('the configuration emptied, misdirected or absent: said in readiness output, metric and log; ours is restored', async () => {
    const [operator] = operators;
    assert.ok(operator !== undefined);
    const ref = { kind: kinds.mutatingWebhookConfiguration, name: webhookConfigurations.injector };
    const fault = async (): Promise<string> => {
      const readiness = await operator.readiness();
      assert.equal(readiness?.ok, true, 'a fault of the configuration never takes a replica out');
      return readiness.degraded.find(({ name }) => name === 'webhook-configuration')?.reason ?? '';
    };
    const gauge = () =>
      operator.metric(`rossoctl_webhook_configuration_fault{kind="MutatingWebhookConfiguration",name="${ref.name}"}`);
    const bundle = async (): Promise<string> =>
      (await client.get(ref.kind, ref)).webhooks?.[0]?.clientConfig.caBundle ?? '';

    const good = await bundle();
    assert.match(Buffer.from(good, 'base64').toString(), /BEGIN CERTIFICATE/);
    await client.jsonPatch(ref, [{ op: 'replace', path: '/webhooks/0/clientConfig/caBundle', value: '' }]);
    await eventually(async () => assert.equal(await bundle(), good));
    await eventually(async () => assert.equal(await fault(), ''));
    // The API server has its own look at the configuration, a moment later.
    await eventually(() => dryRun());

    const path = '/webhooks/0/clientConfig/service/name';
    await client.jsonPatch(ref, [{ op: 'replace', path, value: 'prefix-rossoctl-webhook' }]);
    await eventually(async () =>
      assert.match(await fault(), /calls Service rossoctl-system\/prefix-rossoctl-webhook instead of/),
    );
    assert.equal(await gauge(), 1);
    await client.jsonPatch(ref, [{ op: 'replace', path, value: install.webhookService }]);
    await eventually(async () => assert.equal(await fault(), ''));

    await client.remove(ref);
    await eventually(async () =>
      assert.match(await fault(), /MutatingWebhookConfiguration rossoctl-injector does not exist/),
    );
    assert.equal(await gauge(), 1);
    await eventually(() =>
      operator.lines.some(({ level, msg }) => level === 'error' && msg === 'webhook configuration is invalid'),
    );
    const late = await bed.startWorking('late');
    assert.match(await late.problem('webhook-configuration'), /does not exist/, 'ready before it is installed');
    await applyAll(
      client,
      bed.objects.filter(({ kind }) => kind === 'MutatingWebhookConfiguration'),
    );
    await eventually(async () => assert.equal(await fault(), ''));
    assert.equal(await gauge(), 0);
    await eventually(() => dryRun());
  });
});
