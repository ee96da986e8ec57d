/** The platform is removed by `rossoctl uninstall`, or by an operator that stops while its install is deleted, and by no other stop. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crdNames } from '../../runtime/api/crds.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { monitoringKinds } from '../../runtime/api/monitoring.ts';
import { install } from '../../runtime/api/names.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { findInstalledObjects, networkPoliciesIn, textOf } from '../../runtime/operator/install/installed-objects.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, nothingCarried, untilGone } from '../support/enrolments.ts';
import { useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, kindOf, platformObjects } from '../support/operator-platform.ts';
import { createNamespace, runtimeFor, type Written, workload } from '../support/workload-objects.ts';
import { verifying, verifyingFlags } from './card-life.ts';
import { enrol, speakingA2a, stored } from './objects.ts';

const bed = await useOperatorBed('removal', { platform: verifying });
const { client } = bed;

let written: readonly Written[];

const own = { kind: kinds.deployment, namespace: install.namespace, name: install.deployment };
const held = 'test.example/held';

async function createDeployment(): Promise<void> {
  const object = workload('Deployment', install.namespace, install.deployment, { replicas: 0 });
  await client.create(kindOf(object), object);
}

/** The operator's Deployment, as it looks while its pods end. */
async function beginDeletion(): Promise<void> {
  await client.mergePatch(own, { metadata: { finalizers: [held] } });
  await client.remove(own);
}

async function removeWebhooks(): Promise<void> {
  const { gates } = await findInstalledObjects(client, install.namespace);
  for (const gate of gates.filter(({ kind }) => kind.kind.endsWith('WebhookConfiguration'))) await client.remove(gate);
}

const resources = async (): Promise<readonly KubeObject[]> => [
  ...(await client.list(kinds.agentRuntime)).items,
  ...(await client.list(kinds.agentCard)).items,
];

/** A whole life of an operator, which ends as its pod would. */
async function live(name: string, during?: () => Promise<void>) {
  const operator = await bed.startWorking(name, { flags: verifyingFlags });
  await during?.();
  const { code } = await operator.stop();
  assert.equal(code, 0);
  return operator.lines;
}

async function assertHeld(): Promise<void> {
  for (const object of written) {
    assert.notDeepEqual(carriedBy(await stored(client, object)), nothingCarried);
  }
  const unheld = (await resources()).filter(({ metadata }) => (metadata.finalizers ?? []).length === 0);
  assert.deepEqual(unheld, []);
}

/** Installs the platform again, with enrolled workloads of several kinds, two cards, and an AgentRuntime without a target. */
async function startEnrolled(namespace: string) {
  await applyAll(client, bed.objects);
  const operator = await bed.startWorking(namespace, { flags: verifyingFlags });
  await createNamespace(client, namespace);
  written = (['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob'] as const).map((kind) =>
    speakingA2a(workload(kind, namespace, `a-${kind.toLowerCase()}`)),
  );
  await applyAll(client, [runtimeFor(workload('Deployment', namespace, 'never-there'))]);
  for (const object of written) await enrol(client, object);
  await eventually(async () => {
    assert.equal((await client.list(kinds.agentCard, { namespace })).items.length, 2);
    assert.equal((await client.list(kinds.networkPolicy, { namespace })).items.length, 2);
    await assertHeld();
  });
  return operator;
}

async function assertReleased(): Promise<void> {
  for (const object of written) {
    const now = await stored(client, object);
    assert.deepEqual(carriedBy(now), nothingCarried, object.kind);
    assert.deepEqual(now.metadata.labels, object.metadata.labels);
    assert.equal(now.metadata.deletionTimestamp, undefined);
  }
}

const uninstall = (...argv: readonly string[]) => cli(['uninstall', '--kubeconfig', bed.plane.kubeconfigPath, ...argv]);

async function assertUninstalls(): Promise<void> {
  const { code, err } = await uninstall('--yes');
  assert.equal(code, 0, err);
  const found = await findInstalledObjects(client, install.namespace);
  assert.deepEqual([...found.gates, ...found.operators, ...found.resources, ...found.networkPolicies].map(textOf), []);
  await assertReleased();
}

async function deleteCrds(): Promise<void> {
  for (const name of crdNames) {
    await client.remove({ kind: kinds.customResourceDefinition, name });
    await untilGone(client, { kind: kinds.customResourceDefinition, name });
  }
}

/** Definitions that take any spec stand in for the Prometheus Operator's. */
async function installMonitoring(): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const [group, versions] = ['monitoring.coreos.com', [{ name: 'v1', served: true, storage: true, schema }]];
  const definitions = Object.values(monitoringKinds).map(({ kind, plural }) => ({
    apiVersion: kinds.customResourceDefinition.apiVersion,
    kind: kinds.customResourceDefinition.kind,
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
  }));
  const objects = platformObjects({ monitoring: { prometheusOperator: true } }, 0);
  await applyAll(client, [...definitions, ...objects.filter(({ apiVersion }) => apiVersion.startsWith(group))]);
}

test('uninstall lists what it would delete, deletes it with --yes, and can be repeated', async () => {
  const operator = await startEnrolled('team1');
  await installMonitoring();
  const preview = await uninstall();
  assert.equal(preview.code, 0, preview.err);
  for (const line of [
    'MutatingWebhookConfiguration rossoctl-injector',
    'ValidatingAdmissionPolicy agent-card-status-protection',
    'ValidatingAdmissionPolicy agent-label-protection',
    'ValidatingAdmissionPolicy agent-pod-dry-run-only',
    'PrometheusRule rossoctl-system/rossoctl',
    'PodMonitor rossoctl-system/rossoctl-sidecars',
    'AgentRuntime team1/a-deployment',
    'AgentCard team1/a-statefulset-statefulset-card',
    'NetworkPolicy team1/a-deployment-signature-policy',
  ]) {
    assert.ok(preview.out.split('\n').includes(line), `${line} in ${preview.out}`);
  }
  assert.match(preview.err, /objects would be deleted; do it with --yes/);
  assert.equal((await client.list(kinds.agentRuntime)).items.length, 5, 'nothing was done');
  // Its Deployment is not in this cluster: it is stopped as the deletion of its pods would stop it.
  await operator.stop();
  await assertUninstalls();
  const again = await uninstall('--yes');
  assert.match(again.out, /nothing of the platform is left/);
  assert.equal(again.code, 0);
});

test('a stop beside webhooks, beside a Deployment that stays, or beside none, releases nothing', async () => {
  const operator = await startEnrolled('team2');
  await createDeployment();
  await operator.stop();
  await assertHeld();
  await beginDeletion();
  await live('beside-webhooks');
  await assertHeld();
  await client.mergePatch(own, { metadata: { finalizers: null } });
  await removeWebhooks();
  const lines = await live('beside-no-deployment');
  assert.ok(lines.some(({ msg }) => /workloads stay enrolled: .*rossoctl uninstall/.test(msg)));
  await assertHeld();
  await createDeployment();
  await live('beside-a-deployment-that-stays');
  await assertHeld();
});

test('a stop while another install has taken over what it watches releases nothing', async () => {
  const injector = bed.objects.find(({ kind }) => kind === 'MutatingWebhookConfiguration');
  assert.ok(injector !== undefined);
  const name = 'rossoctl-injector-successor';
  const webhooks = (injector['webhooks'] as readonly { readonly clientConfig: object }[]).map((hook) => ({
    ...hook,
    failurePolicy: 'Ignore',
    clientConfig: {
      service: { namespace: 'successor', name: 'rossoctl-webhook', path: '/mutate-workloads-authbridge' },
    },
  }));
  await client.create(kindOf(injector), Object.assign({ ...injector, metadata: { name } }, { webhooks }));
  await live('succeeded', beginDeletion);
  await assertHeld();
  await client.mergePatch(own, { metadata: { finalizers: null } });
  await client.remove({ kind: kindOf(injector), name });
  await createDeployment();
});

test('with its Deployment being deleted and its webhooks gone, everything is released and can be removed', async () => {
  const before = (await resources()).length;
  const lines = await live('last', beginDeletion);
  assert.ok(lines.some(({ msg }) => msg === 'every workload was released'));
  await assertReleased();
  assert.deepEqual(await networkPoliciesIn(client), []);
  const kept = await resources();
  assert.equal(kept.length, before, 'no resource of a user is deleted');
  assert.deepEqual(
    kept.flatMap(({ metadata }) => metadata.finalizers ?? []),
    [],
  );
  await deleteCrds();
  await client.mergePatch(own, { metadata: { finalizers: null } });
});

test('uninstall with the operator and its namespace gone: workloads are released, resources and CRDs can be removed', async () => {
  const operator = await startEnrolled('team3');
  await operator.kill();
  await client.remove({ kind: kinds.namespace, name: install.namespace });
  await untilGone(client, { kind: kinds.namespace, name: install.namespace });
  await assertUninstalls();
  await deleteCrds();
  assert.equal((await uninstall()).code, 0);
});
