/** `rossoctl doctor` on a sound install, then with one fault after the other: it names that fault and no other. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crdNames } from '../../runtime/api/crds.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { monitoringKinds, monitoringNames } from '../../runtime/api/monitoring.ts';
import { install, labels, policyType, webhooks } from '../../runtime/api/names.ts';
import type { ApplyOutcome as TopicAnswer } from '../../runtime/api/sidecar-stream.ts';
import { eventually } from '../support/engine-bed.ts';
import { followAsPod } from '../support/followers.ts';
import type { OperatorBed } from '../support/operator-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilSucceeds } from '../support/until.ts';
import { createNamespace, namespaceDefaults, putConfigMap, workload } from '../support/workload-objects.ts';
import { object, type Undo, useSoundInstall } from './doctor-bed.ts';
import { enrol, markReady, revoke } from './objects.ts';

export async function faultsOneByOne(bed: OperatorBed): Promise<void> {
  const { client } = bed;
  const sound = await useSoundInstall(bed);
  const { outside, doctor, untilNames, streamPort, bundle, driver } = sound;
  const { configure, added, removed, outsideWith, mount, publish, nodeLease } = sound;

  test('a sound install takes one line a group, and --wait returns with it', async () => {
    await eventually(async () => {
      const { code, out } = await doctor('--wait', '100');
      assert.deepEqual(
        out.split('\n').map((line) => line.replaceAll(/ +/g, ' ').replace(/^(unknown.*?) [A-Z].*/, '$1')),
        [
          'ok cluster kubernetes-version, openshift, clocks',
          'ok operator crds, operator-ready, operator-health, leader, rights, webhook-certificate, webhook-reachable',
          'ok settings configuration, namespace-defaults',
          'ok network dns-names, dns',
          'ok identity issuer, issuer-keys, trust-bundle',
          'unknown oauth-clients',
          'unknown spire',
          'ok telemetry collector, monitoring',
          'unknown pods-injected, protected, in-force, agents',
          '',
        ],
      );
      assert.equal(code, 0);
    });
  });

  const podMonitors = object(
    'apiextensions.k8s.io/v1',
    'CustomResourceDefinition',
    { name: 'podmonitors.monitoring.coreos.com' },
    {
      spec: {
        group: 'monitoring.coreos.com',
        scope: 'Namespaced',
        names: { kind: 'PodMonitor', plural: 'podmonitors' },
        versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
      },
    },
  );
  const [crd = ''] = crdNames;
  const policy = object(
    'networking.k8s.io/v1',
    'NetworkPolicy',
    { namespace: 'default', name: 'ours', labels: { [labels.policyType]: policyType } },
    { spec: { podSelector: {} } },
  );

  const faults: readonly (readonly [
    what: string,
    make: () => Undo | Promise<Undo>,
    says: Readonly<Record<string, RegExp>>,
  ])[] = [
    ['the identity provider has an outage', () => outsideWith({ status: 503 }), { issuer: /^failed: .*answers 503/ }],
    [
      "a node's clock is ahead",
      () => added(nodeLease('fast', 600_000)),
      { clocks: /^warning: The clock of node fast is \d{3} s ahead of the API server's\./ },
    ],
    [
      'the realm is misspelt',
      () => configure('defualt').then(() => () => configure()),
      { issuer: /^failed: .*no realm defualt/ },
    ],
    ['the issuer has no keys', () => outsideWith({ keys: { keys: [] } }), { 'issuer-keys': /^failed: .*no key/ }],
    [
      "the issuer's clock is behind",
      () => outsideWith({ aheadMs: -600_000 }),
      { clocks: /^failed: .*issuer .* \d{3} s behind/ },
    ],
    ['the collector refuses', () => outsideWith({ refusesTraces: true }), { collector: /^failed: .*gRPC status 16/ }],
    [
      'the configuration has a typo',
      () => configure('default', 'identiti: {}').then(() => () => configure()),
      { configuration: /^failed: .*identiti/ },
    ],
    [
      "the operator's role lacks a right",
      () => revoke(bed, { apiVersion: 'events.k8s.io/v1', kind: 'Event', plural: 'events', namespaced: true }),
      {
        rights:
          /^failed: The operator may not create events, patch events\. .*ClusterRole rossoctl-operator-manager-role/,
      },
    ],
    [
      'the certificate is not renewed',
      () => mount(5).then(() => () => mount(80)),
      { 'webhook-certificate': /^warning: .*should have been renewed/ },
    ],
    [
      'the trust bundle is gone',
      () => removed(bundle),
      { 'trust-bundle': /^failed: ConfigMap default\/spire-bundle does not exist/ },
    ],
    [
      'the trust bundle is empty',
      () => added({ ...bundle, data: { 'bundle.crt': '' } }).then(() => () => applyAll(client, [bundle])),
      { 'trust-bundle': /^failed: .*key bundle\.crt, holds no certificate/ },
    ],
    [
      'a caBundle is of another authority',
      () => publish(webhooks.agentRuntime.name).then(() => () => publish()),
      {
        'webhook-certificate':
          /^failed: The caBundle of ValidatingWebhookConfiguration rossoctl-validator .*cert-manager/,
      },
    ],
    [
      "SPIRE's driver is gone, and a setting asks for it",
      async () => {
        await configure('default', 'spiffe: {trustDomain: prod.example}');
        const restore = await removed(driver);
        return () => configure().then(restore);
      },
      { spire: /^warning: .*no CSI driver.*spiffe\.trustDomain asks/ },
    ],
    [
      "the label of a namespace's defaults is misspelt",
      () =>
        added(
          object('v1', 'ConfigMap', { namespace: 'default', name: 'own', labels: { 'rossoctl.io/defualts': 'true' } }),
        ),
      { 'namespace-defaults': /^warning: ConfigMap default\/own has the label rossoctl\.io\/defualts/ },
    ],
    [
      "a namespace's defaults have a misspelt key",
      () => added(namespaceDefaults('default', 'identity: { bypasPaths: [] }')),
      { 'namespace-defaults': /^failed: ConfigMap default\/.*bypasPaths/ },
    ],
    [
      'a CRD is older',
      async () => {
        const field = '/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/conditions';
        await client.jsonPatch({ kind: kinds.customResourceDefinition, name: crd }, [{ op: 'remove', path: field }]);
        return () =>
          applyAll(
            client,
            bed.objects.filter(({ metadata }) => metadata.name === crd),
          );
      },
      { crds: /^warning: .*is older than this command line/, 'operator-health': /^failed: installation: / },
    ],
    [
      'the cluster has PodMonitors, but none of ours',
      () => added(podMonitors).then(() => () => {}),
      { monitoring: /^warning: .*monitoring\.prometheusOperator: true/ },
    ],
    [
      'policies admit neither Prometheus nor DNS',
      async () => {
        const { apiVersion, kind } = monitoringKinds.podMonitor;
        await added(object(apiVersion, kind, { namespace: install.namespace, name: monitoringNames.sidecars }));
        return added(policy);
      },
      { monitoring: /^warning: .*monitoring\.scrapers/, dns: /^warning: .*networkPolicy\.dns\.peers/ },
    ],
  ];
  for (const [what, make, says] of faults) {
    test(what, async (t) => {
      t.after(await make());
      await untilNames(says);
    });
  }

  test("a sidecar that refuses a setting and a pod with old settings are named, and a namespace's own issuer is not called", async (t) => {
    const namespace = await createNamespace(client, 'team1');
    await putConfigMap(client, namespaceDefaults(namespace, `identity: {url: "${outside.url}/of-a-team"}`));
    const key = { namespace, name: 'weather' };
    await enrol(client, workload('StatefulSet', namespace, key.name));
    await client.mergePatch({ kind: kinds.statefulSet, ...key }, { spec: { replicas: 1 } });
    const pod = await untilSucceeds(() => client.get(kinds.pod, { namespace, name: 'weather-0' }));
    let answer: TopicAnswer = { outcome: 'in-force' };
    const follower = await followAsPod(bed, pod, { port: streamPort, answer: () => answer });
    t.after(() => follower.stop());
    await markReady(client, pod);
    await eventually(async () =>
      assert.match((await doctor('-n', namespace)).out, /^ok +workloads +pods-injected, protected, in-force/m),
    );
    const edit = (spec: object) => client.mergePatch({ kind: kinds.agentRuntime, ...key }, { spec });
    await edit({ authBridgeMode: 'proxy-sidecar' });
    await untilNames({
      'pods-injected': /^failed: AgentRuntime team1\/weather: PodsOutdated: .*kubectl rollout restart/,
    });
    answer = { outcome: 'refused', fault: { setting: 'ALLOWED_AUDIENCES', sentence: 'it is not welcome' } };
    await edit({ authBridgeMode: null, identity: { allowedAudiences: ['new'] } });
    await untilNames({ 'in-force': /^failed: AgentRuntime team1\/weather: Refused: .*it is not welcome/ });
    assert.deepEqual(
      outside.asked.filter((asked) => asked.includes('of-a-team')),
      [],
    );
  });

  test('that the operator is away is said first, and what it wrote is not vouched for', async () => {
    await sound.stopOperator();
    const { code, out } = await doctor('--wait', '1ms');
    assert.equal(code, 1);
    assert.match(out, /^No operator is running\..*\n\n\w+ +operator /);
    assert.match(out, /^unknown +rights, .*issuer.* +Not checked: no operator is running\.$/m);
    assert.doesNotMatch(out, /^ok +workloads/m);
  });
}
