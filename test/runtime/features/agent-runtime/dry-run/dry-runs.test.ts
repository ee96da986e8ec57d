/** Tests when a dry run is made, which pod it submits, and how each result affects the step. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionOf } from '../../../../../runtime/api/conditions.ts';
import { kinds } from '../../../../../runtime/api/kinds.ts';
import { annotations, labels } from '../../../../../runtime/api/names.ts';
import { compiledDefaults } from '../../../../../runtime/config/schema/platform.ts';
import { mergePatched } from '../../../../../runtime/encoding/merge-patch.ts';
import { dryRunOf } from '../../../../../runtime/engine/client/dry-run.ts';
import { ApiError } from '../../../../../runtime/engine/errors.ts';
import type { Kind } from '../../../../../runtime/engine/types.ts';
import { nextStep } from '../../../../../runtime/features/agent-runtime/conditions/pod-messages.ts';
import { createDryRuns } from '../../../../../runtime/features/agent-runtime/dry-run/dry-runs.ts';
import { newPod } from '../../../../../runtime/features/agent-runtime/dry-run/new-pod.ts';
import type { DryRunClient } from '../../../../../runtime/features/agent-runtime/dry-run/read.ts';
import type { Observed } from '../../../../../runtime/features/agent-runtime/observed.ts';
import { enrolmentStepOf } from '../../../../../runtime/features/agent-runtime/step.ts';
import { ownerOf } from '../../../../../runtime/workload/owner.ts';
import { hash, observed, otherHash, planOf, runtime, type WorkloadShape, workload } from '../fixtures.ts';

const enrolment = { type: 'agent', configHash: hash, managedBy: true } as const;

for (const kind of ['Deployment', 'StatefulSet', 'DaemonSet'] as const) {
  test(`the injector finds the ${kind} of the new pod, which carries the enrolment`, () => {
    const pod = newPod(workload({ kind }), enrolment);
    assert.partialDeepStrictEqual(
      ownerOf(pod, () => 'unknown'),
      { kind, name: 'weather-agent' },
    );
    assert.partialDeepStrictEqual(pod.metadata, {
      labels: { app: 'weather-agent', [labels.type]: 'agent' },
      annotations: { [annotations.configHash]: hash },
    });
  });
}

test('a StatefulSet’s new pod has the next ordinal, and its claims in place of volumes of the same name', () => {
  const spec = { ordinals: { start: 5 }, volumeClaimTemplates: [{ metadata: { name: 'data' } }] };
  const podSpec = { volumes: [{ name: 'data', emptyDir: {} }, { name: 'tmp' }] };
  const pod = newPod(workload({ kind: 'StatefulSet', spec, podSpec }), enrolment);
  assert.equal(pod.metadata.name, 'weather-agent-7');
  const claim = { name: 'data', persistentVolumeClaim: { claimName: 'data-weather-agent-7' } };
  assert.deepEqual(pod.spec.volumes, [claim, { name: 'tmp' }]);
});

/** One controller's dry runs against an API server that gives this answer and these lists. */
function controller(answer: object, lists: Readonly<Record<string, readonly object[]>> = {}) {
  const world = { atMs: 0, asked: 0 };
  const dryRuns = createDryRuns(() => world.atMs);
  const check = (state: Observed, isTurn = true) => {
    const get = async () => ('found' in state.target ? state.target.found.object : undefined);
    const live = { get, list: async ({ plural }: Kind) => lists[plural] ?? [] };
    const asking = { live, dryRun: async () => ((world.asked += 1), answer) } as unknown as DryRunClient;
    return dryRuns.check(state, enrolmentStepOf(state), isTurn, asking);
  };
  return { world, check };
}

const of = (shape: WorkloadShape, over: Partial<Observed> = {}) =>
  observed({ target: { found: workload(shape) }, ...over });
const unready = { status: { readyReplicas: 0 } };

const occasions: readonly (readonly [what: string, WorkloadShape, dryRuns: number])[] = [
  ['a Deployment that serves', {}, 1],
  ['a rolling Deployment without a ready pod', unready, 0],
  ['a Recreate Deployment without a ready pod', { ...unready, spec: { strategy: { type: 'Recreate' } } }, 1],
  ['a StatefulSet without a ready pod', { kind: 'StatefulSet', ...unready }, 1],
  ['a StatefulSet without pods', { kind: 'StatefulSet', replicas: 0 }, 0],
  ['a CronJob', { kind: 'CronJob' }, 0],
  ['a workload that lacks only its own label', { hash, templateLabels: { [labels.type]: 'agent' } }, 0],
];
for (const [what, shape, dryRuns] of occasions) {
  test(`dry runs for ${what}: ${dryRuns}`, async () => {
    const { world, check } = controller({});
    assert.equal(await check(of(shape)), undefined);
    assert.equal(world.asked, dryRuns);
  });
}

test('a refusal is asked again at growing intervals, and stands while the next dry run waits for a slot', async () => {
  const { world, check } = controller({ refusal: 'no' });
  const waits = [];
  for (const atMs of [0, 500, 20_000, 600_000]) {
    world.atMs = atMs;
    const outcome = await check(of({}));
    waits.push(outcome?.kind === 'held' && outcome.retryMs);
  }
  assert.deepEqual(waits, [2_000, 1_500, 10_000, 60_000]);
  world.atMs = 900_000;
  assert.equal((await check(of({}), false))?.kind, 'held');
  assert.equal(world.asked, 3);
});

test('a missing ServiceAccount is created first, and the workload waits', async () => {
  const state = of({ serviceAccount: 'agent' }, { hasServiceAccount: false });
  const plan = planOf({ ...state, dryRun: await controller({}).check(state) });
  assert.deepEqual([plan.apply?.map(({ body }) => body.kind), plan.status?.phase], [['ServiceAccount'], 'Pending']);
});

test('a pod that was injected from another configuration proves nothing', async () => {
  const created = { metadata: { annotations: { [annotations.configHash]: otherHash } } };
  assert.partialDeepStrictEqual(await controller({ created }).check(of({})), {
    obstacle: { reason: 'RolloutPending' },
  });
});

test('a webhook that takes no dry runs does not hold the workload', async () => {
  const refusal = 'admission webhook "old.example.test" does not support dry run';
  assert.equal((await controller({ refusal }).check(of({})))?.kind, 'unavailable');
});

test('room in a quota is promised to one rollout at a time, until that has finished', async () => {
  const pod = (cpu: string) => ({ metadata: {}, spec: { containers: [{ resources: { requests: { cpu } } }] } });
  const resourcequotas = [{ metadata: { name: 'q' }, status: { hard: { cpu: '3' }, used: { cpu: '2' } } }];
  const { world, check } = controller({ created: pod('2') }, { resourcequotas, pods: [pod('1')] });
  const [first, second] = [
    of({ kind: 'StatefulSet' }),
    of({ kind: 'StatefulSet' }, { runtime: runtime({ name: 'b' }) }),
  ];
  assert.equal(await check(first), undefined);
  assert.equal((await check(second))?.kind, 'held');
  await check(of({ kind: 'StatefulSet', replicas: 0 }));
  world.atMs = 2_000;
  assert.equal(await check(second), undefined);
});

const full = (name: string, requested: string) => ({
  refusal: `pods "weather-agent-2" is forbidden: exceeded quota: ${name}, requested: ${requested}, used: cpu=1, limited: cpu=2`,
});
const fullQuotas: readonly (readonly [what: string, answer: object, outcome: string | undefined])[] = [
  ['has room once the old pod is gone', full('q', 'cpu=1500m'), undefined],
  ['has none for a pod that is larger than the running one suggests', full('q', 'cpu=2500m,pods=1'), 'held'],
  ['is no ResourceQuota, and cannot be computed', full('of-the-cluster', 'cpu=1500m'), 'held'],
];
for (const [what, answer, outcome] of fullQuotas) {
  test(`a quota that refuses one more pod ${what}`, async () => {
    const pods = [{ metadata: {}, spec: { containers: [{ resources: { requests: { cpu: '1' } } }] } }];
    const resourcequotas = [{ metadata: { name: 'q' }, status: { hard: { cpu: '2' }, used: { cpu: '1' } } }];
    const found = await controller(answer, { resourcequotas, pods }).check(of({ kind: 'StatefulSet' }));
    assert.equal(found?.kind, outcome);
  });
}

const errors: readonly (readonly [status: number, message: string, reason: string])[] = [
  [401, `ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no`, 'PodsRefused'],
  [429, 'admission webhook "busy.example.test" denied the request: no', 'PodsRefused'],
  [500, 'insufficient quota to match these scopes: [{PriorityClass In [system-node-critical]}]', 'PodsRefused'],
  [500, 'etcdserver: leader changed', 'RolloutPending'],
  [500, 'Internal error occurred: resource quota evaluation timed out', 'RolloutPending'],
  [429, 'Too many requests, please try again later.', 'RolloutPending'],
  [504, 'Timeout: request did not complete within requested timeout', 'RolloutPending'],
];
for (const [status, message, reason] of errors) {
  test(`${status} ${message} holds the workload as ${reason}, and is quoted`, async () => {
    const error = new ApiError({ status, message, reason: '', request: 'POST', body: { message } });
    const answer = await dryRunOf({ apply: () => assert.fail(), create: () => Promise.reject(error) })(
      kinds.pod,
      newPod(workload(), enrolment),
    );
    const state = of({ kind: 'StatefulSet' });
    const plan = planOf({ ...state, dryRun: await controller(answer).check(state) });
    const ready = conditionOf(plan.status, 'Ready');
    assert.deepEqual([plan.apply, ready?.reason, ready?.message.includes(message)], [[], reason, true]);
  });
}

test('while the webhooks cannot be called, a workload without pods is enrolled with a warning', () => {
  const webhookProblem = 'The API server cannot call the operator.';
  const warnings = (shape: WorkloadShape) =>
    planOf(of(shape, { webhookProblem })).events?.filter(({ note }) => note.endsWith(webhookProblem));
  assert.partialDeepStrictEqual(warnings({ kind: 'CronJob' }), [{ type: 'Warning', reason: 'PodsRefused' }]);
  assert.deepEqual(warnings({ replicas: 0, templateLabels: { [labels.inject]: 'disabled' } }), []);
});

const explicit = { authBridge: { mode: 'proxy-sidecar' } };
const steps: readonly (readonly [refusal: string, config: Record<string, unknown>, step: RegExp])[] = [
  ['violates PodSecurity "baseline:latest": non-default capabilities (container "proxy-init")', {}, /proxy-sidecar/],
  ['unable to validate against any security context constraint: Invalid value: "NET_ADMIN"', {}, /proxy-sidecar/],
  ['validation error: Running as root is not allowed', {}, /proxy-sidecar/],
  ['validation error: Running as root is not allowed', explicit, /^Fix the problem that the refusal names$/],
  ['hostPath volume is not allowed in Autopilot', { spiffe: { volume: 'hostPath' } }, /spiffe.volume: csi/],
  ['Container x is attempting to run as disallowed user 0. Allowed runAsUser: {}', {}, /proxy-sidecar/],
  ['only read-only root filesystem container is allowed: agent', {}, /^Fix the problem that the refusal names$/],
  ['container <proxy-init> has an invalid image repo <example.test/sidecar:1>', {}, /under images/],
  ['rule validate-registries failed at path /spec/initContainers/0/image/', {}, /under images/],
  ['maximum memory usage per Container is 64Mi, but limit is 256Mi', {}, /Widen the namespace's LimitRange/],
  [
    'any security context constraint: hostPath volumes are not allowed to be used',
    { ...explicit, spiffe: { volume: 'hostPath' } },
    /spiffe.volume: csi/,
  ],
  ['failed quota: q: must specify limits.cpu for: envoy-proxy,proxy-init', {}, /LimitRange/],
  [
    'admission webhook "inject.rossoctl.io" denied the request: proxy-init',
    {},
    /^Fix the problem that the refusal names$/,
  ],
];
for (const [refusal, config, step] of steps) {
  test(`the next step after ${refusal} with ${JSON.stringify(config)}`, () =>
    assert.match(nextStep(refusal, mergePatched(compiledDefaults, config)), step));
}
