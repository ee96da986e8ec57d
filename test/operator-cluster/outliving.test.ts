/** The whole operator with and without enforcement: pods that outlive their Deployment, and conditions that outlive their cause. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { agentCardReasons, agentRuntimeReasons } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { NetworkPolicy } from '../../runtime/api/kubernetes.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilGone } from '../support/enrolments.ts';
import { useOperatorBed } from '../support/operator-bed.ts';
import { createNamespace, workload } from '../support/workload-objects.ts';
import { verifying, verifyingFlags } from './card-life.ts';
import { createWithRuntime, speakingA2a } from './objects.ts';

const bed = await useOperatorBed('outliving', { platform: verifying });
const { client } = bed;

const card = 'weather-deployment-card';

/** An agent with one pod that nothing but its finalizer keeps, and the policy of its generated card. */
async function agent(namespace: string): Promise<void> {
  await createNamespace(client, namespace);
  const object = workload('Deployment', namespace, 'weather', { replicas: 1 });
  const { template, ...spec } = (object as unknown as { readonly spec: { readonly template: { metadata: object } } })
    .spec;
  const held = { ...template, metadata: { ...template.metadata, finalizers: ['example.test/grace'] } };
  await createWithRuntime(client, speakingA2a({ ...object, spec: { ...spec, template: held } }));
  await eventually(async () => {
    const { status } = await client.get(kinds.agentCard, { namespace, name: card });
    const reason = status?.conditions?.find(({ type }) => type === 'NetworkPolicyReady')?.reason;
    assert.equal(reason, 'Restrictive');
    const { items } = await client.list(kinds.pod, { namespace, labels: 'app=weather' });
    assert.notEqual(items.length, 0);
  });
}

async function deleteDeployment(namespace: string): Promise<readonly NetworkPolicy[]> {
  await client.remove({ kind: kinds.deployment, namespace, name: 'weather' });
  await untilGone(client, { kind: kinds.agentCard, namespace, name: card });
  await untilGone(client, { kind: kinds.networkPolicy, namespace, name: 'weather-signature-policy' });
  return (await client.list(kinds.networkPolicy, { namespace })).items;
}

test('they are closed while policies are enforced; a card of an operator that enforces them no more is let go all the same', async () => {
  const operator = await bed.startWorking('operator', { flags: verifyingFlags });
  await agent('team1');
  await agent('team2');
  const [policy, ...more] = await deleteDeployment('team1');
  assert.deepEqual(more, []);
  assert.deepEqual(policy?.spec?.podSelector, { matchLabels: { app: 'weather' } });
  const owners = policy.metadata.ownerReferences ?? [];
  assert.deepEqual([...new Set(owners.map(({ kind }) => kind))], ['Pod']);
  await agent('team3');
  await operator.stop();
  await bed.startWorking('without', { flags: { ...verifyingFlags, 'enforce-network-policies': 'false' } });
  assert.deepEqual(await deleteDeployment('team2'), []);
});

const runtime = { kind: kinds.agentRuntime, namespace: 'team3', name: 'weather' };
const itsCard = { kind: kinds.agentCard, namespace: 'team3', name: card };
const conditionsOf = async ({ kind, ...key }: typeof runtime | typeof itsCard) =>
  (await client.get<AgentRuntime>(kind as never, key)).status?.conditions ?? [];
const typesOf = async (ref: typeof runtime | typeof itsCard) => (await conditionsOf(ref)).map(({ type }) => type);

test('once enforcement is off, the network conditions go', async () => {
  await eventually(async () => {
    assert.equal((await typesOf(itsCard)).includes('NetworkPolicyReady'), false);
    assert.equal((await typesOf(runtime)).includes('NetworkOpen'), false);
  });
});

const everyCondition = [
  [runtime, agentRuntimeReasons],
  [itsCard, agentCardReasons],
] as const;
for (const [ref, reasons] of everyCondition) {
  test(`every condition that a restore brings to an ${ref.kind.kind} is judged anew or removed; those of others stay`, async () => {
    const before = await typesOf(ref);
    const conditions = [...Object.keys(reasons), 'OfOthers'].map((type) => ({
      type,
      status: 'False',
      reason: 'Restored',
      message: 'From a backup.',
      lastTransitionTime: '2026-01-01T00:00:00Z',
    }));
    await client.mergePatch(ref, { status: { conditions } }, { subresource: 'status' });
    await client.mergePatch(ref, { metadata: { labels: { restored: 'true' } } });
    await eventually(async () => {
      const now = await conditionsOf(ref);
      const restored = now.filter(({ reason }) => reason === 'Restored').map(({ type }) => type);
      assert.deepEqual(restored, ['OfOthers']);
      // A pod that has never connected cannot confirm that it is open, so Quarantined rightly stays, as Opening.
      const added = now.filter(({ type, reason }) => !before.includes(type) && reason !== 'Opening');
      assert.deepEqual(
        added.map(({ type }) => type),
        ['OfOthers'],
      );
    });
  });
}

test('a restored condition that the operator has rewritten still goes with its cause', async () => {
  const stale = { status: 'False', reason: 'Restored', message: '', lastTransitionTime: '2026-01-01T00:00:00Z' };
  const conditions = [...(await conditionsOf(runtime)), { type: 'TrafficCaptured', ...stale }];
  await client.mergePatch(runtime, { status: { conditions } }, { subresource: 'status' });
  const reason = async () => (await conditionsOf(runtime)).find(({ type }) => type === 'TrafficCaptured')?.reason;
  await client.mergePatch(runtime, { spec: { authBridgeMode: 'proxy-sidecar' } });
  await eventually(async () => assert.equal(await reason(), 'ExplicitProxy'));
  await client.mergePatch(runtime, { spec: { authBridgeMode: null } });
  await eventually(async () => assert.equal(await reason(), undefined));
});
