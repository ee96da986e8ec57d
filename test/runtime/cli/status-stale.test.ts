/** What `rossoctl status` says when a stored status or a workload's counts are out of date. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { annotations, protectionGate } from '../../../runtime/api/names.ts';
import type { AgentState } from '../../../runtime/diagnosis/agent-state.ts';
import { condition, injected, pod } from '../diagnosis/objects.ts';
import { fakeCluster, listOf } from './api-server.ts';
import { agent } from './status-bed.ts';

const counts = { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };
const deployment = {
  metadata: { namespace: 'team1', name: 'weather', uid: 'd' },
  spec: { replicas: 1, selector: { matchLabels: { app: 'weather' } } },
  status: counts,
};
const healthy = {
  agentruntimes: [agent('weather')],
  deployments: [deployment],
  pods: [pod('weather', 1, injected('h'))],
};
const noOperator = { leases: [{ metadata: { namespace: 'rossoctl-system' }, spec: { holderIdentity: '' } }] };

/** `unlabelled` are the pods without our label. */
async function stateWith(t: TestContext, more: Record<string, readonly object[]>): Promise<AgentState> {
  const objects: Record<string, readonly object[]> = { ...healthy, ...more };
  const run = await fakeCluster(t, (path, query) => {
    const selector = query.get('labelSelector') ?? '';
    if (!path.endsWith('s')) return [404, { reason: 'NotFound' }];
    if (selector.includes('app.kubernetes.io')) return [200, listOf()];
    return [200, listOf(objects[selector.includes('!') ? 'unlabelled' : (path.split('/').at(-1) ?? '')])];
  });
  return JSON.parse((await run('status', '-o', 'json')).out).agents[0];
}
const said = ({ troubles }: AgentState) => troubles.map(({ severity, message }) => `${severity} ${message}`).join('\n');

test('a pod that only the workload’s status still counts is neither ready nor without sidecars', async (t) => {
  const state = await stateWith(t, { pods: [], ...noOperator });
  assert.deepEqual(state.pods, { ready: 0, wanted: 1, current: 0, other: 0, bare: 0 });
  assert.match(
    said(state),
    /^error Deployment weather has no pod, so every call fails\. No operator is running[^\n]*$/,
  );
});

test('a pod from before the enrolment that does exist is reported', async (t) => {
  const state = await stateWith(t, { pods: [], unlabelled: [pod('weather', 1, {})] });
  assert.deepEqual([state.pods.ready, state.pods.bare], [1, 1]);
  assert.equal(said(state), 'error pods without sidecars: 1 from before the enrolment');
});

for (const reason of ['PodsOutdated', 'PodsWithoutSidecars']) {
  test(`the stored advice of ${reason} is withdrawn while no operator is running`, async (t) => {
    const agentruntimes = [agent('weather', condition('PodsInjected', 'False', reason, 'Run kubectl now.'))];
    assert.equal(said(await stateWith(t, { agentruntimes })), 'error Run kubectl now.');
    const held = said(await stateWith(t, { agentruntimes, ...noOperator }));
    assert.match(held, /No operator is running.* Do not restart them yet/);
    assert.doesNotMatch(held, /kubectl/);
  });
}

test('a NetworkPolicy that is left from enforcement is reported with the command that deletes it', async (t) => {
  const policy = (verdictFor: string) => ({
    metadata: {
      namespace: 'team1',
      name: 'p',
      labels: { 'rossoctl.dev/policy-type': 'identity-verification' },
      annotations: { [annotations.verdictFor]: verdictFor },
    },
    spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
  });
  const card = (...conditions: readonly object[]) => ({ ...agent('weather'), status: { conditions } });
  const left = async (verdictFor: string, ...conditions: readonly object[]) =>
    said(await stateWith(t, { networkpolicies: [policy(verdictFor)], agentcards: [card(...conditions)] }));
  assert.match(await left('none'), /^error NetworkPolicy p is left .* kubectl delete networkpolicy p -n team1$/);
  assert.match(await left('abc'), /^warning NetworkPolicy p is left /);
  assert.equal(await left('none', condition('NetworkPolicyReady', 'True', 'Restrictive', '')), '');
});

test('the hint at the A2A label is no trouble, and a workload of the constructs gets none', async (t) => {
  const plain = await stateWith(t, {});
  assert.deepEqual(plain.troubles, []);
  assert.match(plain.hint ?? '', /kubectl label -n team1 deployment\/weather protocol.rossoctl.io\/a2a=$/);
  const template = { spec: { schedulingGates: [{ name: protectionGate }] } };
  const made = await stateWith(t, { deployments: [{ ...deployment, spec: { ...deployment.spec, template } }] });
  assert.equal(made.hint, undefined);
});
