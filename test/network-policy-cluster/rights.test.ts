/** What the API server accepts and allows: every variant as it is written, and the declared rights, without which only this feature stops. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import * as fc from 'fast-check';
import { kinds } from '../../runtime/api/kinds.ts';
import type { NetworkPolicy } from '../../runtime/api/kubernetes.ts';
import { peerViolations } from '../../runtime/config/rules/network-peers.ts';
import { permissions as runtimePermissions } from '../../runtime/features/agent-runtime/permissions.ts';
import { permissions } from '../../runtime/features/network-policy/permissions.ts';
import { permissiveRules, restrictiveRules } from '../../runtime/features/network-policy/policies.ts';
import { arbitrarySettings } from '../runtime/features/network-policy/arbitrary-settings.ts';
import { policySettings } from '../runtime/features/network-policy/fixtures.ts';
import { made, variants } from '../runtime/features/network-policy/variants.ts';
import { eventually } from '../support/engine-bed.ts';
import { grantPermissions } from '../support/service-account.ts';
import { runtimeFor, workload } from '../support/workload-objects.ts';
import { inNamespace, type PolicyBed, startPolicyBed } from './bed.ts';

let bed: PolicyBed;
before(async () => {
  bed = await startPolicyBed('network-policy-rights', { withControllerManager: false });
});
after(() => bed.stop());

/** What the API server makes of a policy: nothing else, or the controller would see a difference at every look. */
async function assertKept(namespace: string, policy: NetworkPolicy, name: string): Promise<void> {
  const object = { ...policy, metadata: { ...policy.metadata, namespace, name } };
  const stored = await bed.client.create(kinds.networkPolicy, object);
  assert.deepEqual(stored.spec, JSON.parse(JSON.stringify(policy.spec)), name);
}

test('the API server keeps every variant exactly as it is written', async () => {
  const ns = await inNamespace(bed, 'variants');
  for (const [name, policy] of Object.entries(variants)) await assertKept(ns.namespace, policy, name);
});

test('the API server keeps what any accepted configuration leads to', async () => {
  const ns = await inNamespace(bed, 'settings');
  const settings = fc
    .sample(arbitrarySettings, { numRuns: 150, seed: 1 })
    .filter((section) => peerViolations({ networkPolicy: section }).length === 0);
  assert.ok(settings.length > 20, `${settings.length} accepted`);
  for (const [i, section] of settings.entries()) {
    const around = policySettings(section);
    await assertKept(ns.namespace, made(permissiveRules(around)), `open-${i}`);
    await assertKept(ns.namespace, made(restrictiveRules(around)), `closed-${i}`);
  }
});

test('an operator with the declared rights alone does all of this controller’s work', async () => {
  const operator = await bed.startOperator({ permissions });
  const ns = await inNamespace(bed, 'declared');
  await ns.agent();
  await ns.becomes('restrictive');
  await ns.judge('True');
  await ns.becomes('permissive');
  await ns.until('Permissive');
  await ns.editCard({ targetRef: { name: 'storm' } });
  await ns.becomes('absent');
  assert.deepEqual(await ns.events(), ['NetworkOpened']);
  const refused = operator.log.lines
    .map(({ message, fields }) => message + JSON.stringify(fields))
    // A server that cannot stream lists says "forbidden" too.
    .filter((line) => /403|forbidden/i.test(line) && !line.includes('WatchList feature gate'));
  assert.deepEqual(refused, []);
  await operator.stop();
});

test('without the right to network policies AgentRuntimes are enrolled as ever, and the missing right is named', async () => {
  const rest = permissions.filter(({ resources }) => !resources.includes('networkpolicies'));
  const operator = await bed.startOperator({ permissions: [...rest, ...runtimePermissions], beside: 'agentruntime' });
  const ns = await inNamespace(bed, 'restricted');
  const object = workload('Deployment', ns.namespace, 'weather');
  await ns.agent();
  await ns.create(runtimeFor(object));
  await eventually(async () => {
    const { status } = await bed.client.get(kinds.agentRuntime, { namespace: ns.namespace, name: 'weather' });
    assert.equal(status?.phase, 'Active');
  });
  const state = () => operator.manager.health().controllers.find(({ name }) => name === 'networkpolicy');
  await eventually(() => assert.match(state()?.reason ?? '', /networkpolicies: .*403.*networkpolicies/));
  assert.equal(state()?.state, 'waiting');
  assert.ok(operator.manager.health().isReady, 'the process stays in service');
  assert.deepEqual(await ns.policies(), []);
  await grantPermissions(bed.client, operator.account, [...permissions, ...runtimePermissions]);
  await eventually(() => assert.equal(state()?.state, 'running'));
  await ns.becomes('restrictive');
});
