/** Tests how much room a rollout needs in a ResourceQuota. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { ResourceQuota } from '../../../../../runtime/api/kubernetes.ts';
import { chargeOf, usageOf, usageWith } from '../../../../../runtime/features/agent-runtime/dry-run/pod-usage.ts';
import { quotaRoom } from '../../../../../runtime/features/agent-runtime/dry-run/quota.ts';
import { type WorkloadShape, workload } from '../fixtures.ts';

const cpu = (amount: string) => ({ resources: { requests: { cpu: amount } } });
const spec = (amount: string, more: object = {}) => ({ containers: [{ name: 'agent', ...cpu(amount) }], ...more });
const sidecar = { name: 'envoy-proxy', restartPolicy: 'Always', ...cpu('50m') };
const quota = (status: ResourceQuota['status'] = {}, scoped: object = {}): ResourceQuota => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'q' },
  spec: scoped,
  status,
});
const priority = (operator: string) => ({
  scopeSelector: { matchExpressions: [{ scopeName: 'PriorityClass', operator, values: ['high'] }] },
});

const charges: readonly (readonly [what: string, pod: object, key: string, charge: number, scoped?: object])[] = [
  ['a native sidecar adds', { initContainers: [sidecar] }, 'requests.cpu', 1.05],
  ['an init container runs beside it', { initContainers: [sidecar, { name: 'i', ...cpu('2') }] }, 'cpu', 2.05],
  ['but not beside a later one', { initContainers: [{ name: 'i', ...cpu('2') }, sidecar] }, 'cpu', 2],
  ['pod-level resources replace the sum', cpu('3'), 'cpu', 3],
  ['overhead adds', { overhead: { cpu: '250m' } }, 'cpu', 1.25],
  ['but not to a limit that is not set', { overhead: { cpu: '250m' } }, 'limits.cpu', 0],
  ['a pod is one pod', {}, 'count/pods', 1],
  ['and no Service', {}, 'services', 0],
  ['outside the scope', {}, 'pods', 0, { scopes: ['BestEffort'] }],
  ['inside all scopes', {}, 'pods', 1, { scopes: ['NotBestEffort', 'NotTerminating'] }],
  ['its priority class', { priorityClassName: 'high' }, 'pods', 1, priority('In')],
  ['another priority class', { priorityClassName: 'high' }, 'pods', 0, priority('NotIn')],
  ['no affinity to other namespaces', {}, 'pods', 0, { scopes: ['CrossNamespacePodAffinity'] }],
];
for (const [what, pod, key, charge, scoped] of charges) {
  test(`the charge of a pod: ${what}`, () =>
    assert.equal(chargeOf(usageOf(spec('1', pod)), quota({}, scoped), key), charge));
}

test('new sidecars take the place of the old ones, and end a pod’s being best-effort', () => {
  const larger = [cpu('250m').resources];
  assert.equal(usageWith(spec('1', { initContainers: [sidecar] }), larger).amount('requests', 'cpu'), 1.25);
  assert.equal(chargeOf(usageWith(spec('0'), larger), quota({}, { scopes: ['NotBestEffort'] }), 'pods'), 1);
});

/** Three pods of 100m each, in a namespace that uses 300m. */
function room(next: string, hard: string, addsFirst = false, promised = 0) {
  const running = Array.from({ length: 3 }, () => usageOf(spec('100m')));
  const quotas = [quota({ hard: { cpu: hard }, used: { cpu: '300m' } })];
  return quotaRoom(quotas, { running, next: usageOf(spec(next)), addsFirst }, [new Map([['q/cpu', promised]])]);
}

const rooms: readonly (readonly [what: string, given: Parameters<typeof room>, needs?: string])[] = [
  ['a full quota is freed by the pod that is replaced', ['100m', '300m']],
  ['every pod grows, and all fit', ['150m', '450m']],
  ['one more pod would fit, but not the growth of all', ['200m', '550m'], '600m'],
  ['a pod that is added first needs room beside the last old one', ['150m', '450m', true], '550m'],
  ['pods that shrink must fit from the first', ['50m', '200m'], '250m'],
  ['another rollout has been promised the room', ['150m', '450m', false, 0.1], '550m'],
];
for (const [what, given, needs] of rooms) {
  test(`room for a rollout: ${what}`, () => assert.equal(room(...given).shortage?.match(/needs? (\w+)/)?.[1], needs));
}

const rolling = (rollingUpdate: object) => ({ strategy: { rollingUpdate }, updateStrategy: { rollingUpdate } });
const strategies: readonly (readonly [WorkloadShape, boolean])[] = [
  [{ replicas: 3 }, true],
  [{ replicas: 4 }, false],
  [{ spec: rolling({ maxUnavailable: 1 }) }, false],
  [{ spec: rolling({ maxSurge: 0, maxUnavailable: '10%' }) }, false],
  [{ spec: { strategy: { type: 'Recreate' } } }, false],
  [{ kind: 'StatefulSet' }, false],
  [{ kind: 'DaemonSet' }, false],
  [{ kind: 'DaemonSet', spec: rolling({ maxSurge: '10%', maxUnavailable: 0 }) }, true],
];
for (const [shape, addsFirst] of strategies) {
  test(`a rollout adds a pod first: ${JSON.stringify(shape)}`, () => {
    const { row, object } = workload(shape);
    assert.equal(row.addsPodFirst(object), addsFirst);
  });
}
