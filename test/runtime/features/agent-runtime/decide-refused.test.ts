/** Decisions about refused or missing pods, and pods that predate the enrolment. An unprotected pod is never reported as protected. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import { conditionOf } from '../../../../runtime/api/conditions.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import type { PodObstacle, PodObstacleKind } from '../../../../runtime/features/agent-runtime/rollout/stuck-pods.ts';
import type { PodCounts } from '../../../../runtime/workload/pod-counts.ts';
import { expectRows } from './decide-rows.ts';
import { after, configuration, enrolledWorkload, now, observed, otherHash, planOf, pod } from './fixtures.ts';
import { broken, gates, previously, waiting } from './situations.ts';

const words = 'admission webhook "inject.rossoctl.io" denied the request: rename envoy-proxy';
const lacking = { kind: 'Deployment', name: 'weather-agent' };
const oneOldPod: PodCounts = { wanted: 1, existing: 1, ready: 1, lacking, refusal: undefined };
const counts = (over: Partial<PodCounts> = {}): PodCounts => ({ ...oneOldPod, ...over });
const stuck = (kind: PodObstacleKind, lastedMs: number, graceMs = 5_000): PodObstacle => ({ kind, lastedMs, graceMs });
const rolling = { found: enrolledWorkload({ rolling: true }) };
const steady = { found: enrolledWorkload() };
const isRefused = { target: rolling, counts: counts({ refusal: words }), unseen: 1 };
const longRefused = { ...isRefused, podObstacle: stuck('refused', 5_000) };
const isLacking = { target: rolling, counts: counts(), unseen: 1 };
const hasOlder = {
  target: steady,
  counts: counts({ lacking: undefined }),
  unseen: 1,
  podObstacle: stuck('unseen', 5_000),
};

expectRows([
  {
    reason: 'every new pod is refused and the old one runs on: the refusal’s sentence, and an error',
    given: longRefused,
    phase: 'Error',
    says: ['Ready=False/PodsRefused', 'PodsInjected=False/PodsRefused', 'TargetResolved=True/TargetFound'],
    message:
      /^New pods of Deployment weather-agent are refused: .*rename envoy-proxy\. Fix the problem.* from before its enrolment keep running/,
    applies: [],
    events: ['PodsRefused'],
  },
  {
    reason: 'no pod runs at all: older pods are not mentioned',
    given: { ...longRefused, unseen: 0 },
    phase: 'Error',
    says: ['Ready=False/PodsRefused'],
    message: /keeps retrying\.$/,
  },
  {
    reason: 'a refusal of a moment ago is not reported yet, and nothing is called protected meanwhile',
    given: { ...isRefused, podObstacle: stuck('refused', 4_999) },
    says: ['PodsInjected=Unknown/PodsAwaited'],
  },
  {
    reason: 'a kind that gives no reason: no new pod within the minute, and where to look',
    given: {
      target: { found: enrolledWorkload({ kind: 'StatefulSet', rolling: true }) },
      counts: counts({ lacking: { kind: 'StatefulSet', name: 'weather-agent' } }),
      unseen: 1,
      podObstacle: stuck('lacking', 60_000, 60_000),
    },
    phase: 'Pending',
    says: ['Ready=False/RolloutStalled', 'PodsInjected=False/RolloutStalled'],
    message: /kubectl describe statefulset weather-agent -n team1\. Pods from before its enrolment keep running/,
    events: ['RolloutStalled'],
  },
  {
    reason: 'a CronJob: the Job that makes no pod is named',
    given: {
      target: { found: enrolledWorkload({ kind: 'CronJob' }) },
      counts: counts({ existing: 0, lacking: { kind: 'Job', name: 'weather-28' } }),
      podObstacle: stuck('lacking', 60_000, 60_000),
    },
    phase: 'Pending',
    says: ['PodsInjected=False/RolloutStalled'],
    message: /^Job weather-28 is not creating new pods\..*kubectl describe job weather-28 -n team1\.$/,
  },
  {
    reason: 'within the minute the first pod is awaited',
    given: { ...isLacking, podObstacle: stuck('lacking', 59_999, 60_000) },
    says: ['PodsInjected=Unknown/PodsAwaited'],
  },
  {
    reason: 'an enrolled workload whose owner breaks it: older pods carry sidecars, new ones are refused',
    given: { ...longRefused, unseen: 0, pods: [pod('a')] },
    phase: 'Error',
    says: ['Ready=False/PodsRefused', 'PodsInjected=False/PodsRefused'],
  },
  {
    reason: 'a pod without sidecars does not hide that new ones are refused',
    given: { ...longRefused, pods: [pod('a', { isInjected: false })] },
    phase: 'Error',
    says: ['PodsInjected=False/PodsRefused'],
  },
  {
    reason: 'refused while a new configuration waits for a slot: the error that needs a person comes first',
    given: {
      ...longRefused,
      target: { found: enrolledWorkload({ hash: otherHash, rolling: true }) },
      slot: waiting(6_000),
    },
    phase: 'Error',
    says: ['Ready=False/PodsRefused'],
  },
  {
    reason: 'an invalid configuration is reported first',
    given: { ...longRefused, configuration: configuration(broken('invalid')) },
    phase: 'Error',
    says: ['Ready=False/ConfigInvalid', 'PodsInjected=False/PodsRefused'],
  },
  {
    reason: 'injection is off: refused pods are not reported',
    given: { ...longRefused, configuration: configuration(gates({ globalEnabled: false })) },
    says: ['PodsInjected=False/InjectionOff'],
  },
  {
    reason: 'pods from before the enrolment that nothing replaces',
    given: hasOlder,
    says: ['PodsInjected=False/PodsWithoutSidecars'],
    events: ['Configured', 'PodsWithoutSidecars'],
  },
  {
    reason: 'a pod that one watch shows before the other does not count as predating the enrolment',
    given: { ...hasOlder, podObstacle: stuck('unseen', 4_999) },
    says: ['PodsInjected=Unknown/PodsAwaited'],
  },
  {
    reason: 'an empty pod list does not count as protected if pods are wanted',
    given: { target: steady, counts: counts({ existing: 0, lacking: undefined }) },
    says: ['PodsInjected=Unknown/PodsAwaited'],
  },
  {
    reason: 'scaled to zero is calm',
    given: { target: { found: enrolledWorkload({ replicas: 0 }) } },
    says: ['PodsInjected=True/AllInjected'],
  },
]);

const condition = (given: Observed) => conditionOf(planOf(given).status, 'PodsInjected') ?? assert.fail('absent');

test('it is reconciled again when an obstacle has lasted long enough, and not before', () => {
  assert.equal(planOf(observed({ ...isRefused, podObstacle: stuck('refused', 1_000) })).afterMs, 4_000);
  assert.equal(planOf(observed({ ...isLacking, podObstacle: stuck('lacking', 10_000, 60_000) })).afterMs, 50_000);
  assert.equal(planOf(observed(longRefused)).afterMs, undefined);
});

test('a reported refusal survives an operator restart, until a new pod appears', () => {
  const first = observed(longRefused);
  const reported = after(first, planOf(first));
  for (const restarted of [stuck('refused', 0), stuck('lacking', 0, 60_000)]) {
    const next = { ...reported, counts: counts({ refusal: restarted.kind === 'refused' ? words : undefined }) };
    const plan = planOf({ ...next, podObstacle: restarted });
    assert.deepEqual(plan.status, reported.runtime.status);
    assert.deepEqual(plan.events, []);
  }
  const recovered = { ...reported, counts: counts({ existing: 2, lacking: undefined }), pods: [pod('new')] };
  assert.equal(condition({ ...recovered, podObstacle: stuck('unseen', 0, 60_000) }).reason, 'PodsAwaited');
  const done = {
    ...recovered,
    target: steady,
    counts: counts({ lacking: undefined }),
    unseen: 0,
    podObstacle: undefined,
  };
  const plan = planOf(done);
  assert.deepEqual(
    [plan.status?.phase, condition(done).reason, plan.events?.map(({ reason }) => reason)],
    ['Active', 'AllInjected', ['Configured']],
  );
});

test('replacing a pod changes no condition while its successor is pending', () => {
  const calm = observed({ target: steady, counts: counts({ lacking: undefined }), pods: [pod('a')] });
  const known = after(calm, planOf(calm));
  const gaps: readonly Partial<Observed>[] = [
    { pods: [], target: rolling, counts: counts({ existing: 0 }), podObstacle: stuck('lacking', 30_000, 60_000) },
    { pods: [], unseen: 1, podObstacle: stuck('unseen', 100) },
    { pods: [pod('b', { createdAt: now.toISOString() })], target: rolling },
  ];
  for (const gap of gaps) {
    assert.deepEqual(planOf({ ...known, ...gap }).status?.conditions, known.runtime.status?.conditions);
  }
});

test('conditions of another workload are not carried over', () => {
  const target = { found: enrolledWorkload({ uid: 'another', rolling: true }) };
  const before = previously('PodsInjected', 'True', 'AllInjected');
  const given = observed({ ...before, ...isLacking, target, podObstacle: stuck('lacking', 0, 60_000) });
  assert.equal(condition(given).reason, 'PodsAwaited');
});

test('the message about pending pods does not depend on the number of old pods, so there is no write per pod', () => {
  const set = { kind: 'DaemonSet', name: 'weather-agent' } as const;
  const target = { found: enrolledWorkload({ kind: 'DaemonSet', rolling: true }) };
  const rows: readonly Partial<Observed>[] = [
    { unseen: 1 },
    { pods: [pod('a', { hash: otherHash })], unseen: 1 },
    { counts: counts({ existing: 0, lacking: set }) },
  ];
  const said = rows.map((over) => condition(observed({ target, counts: counts({ lacking: set }), ...over })));
  assert.equal(new Set(said.map(({ reason, message }) => `${reason} ${message}`)).size, 1);
  assert.equal(said[0]?.reason, 'PodsAwaited');
});

const arbitraryPod = fc
  .record({ isInjected: fc.boolean(), isFresh: fc.boolean(), isYoung: fc.boolean() })
  .map(({ isInjected, isFresh, isYoung }) =>
    pod('p', {
      isInjected,
      ...(isFresh ? {} : { hash: otherHash }),
      ...(isYoung ? { createdAt: now.toISOString() } : {}),
    }),
  );
const anyObstacle = fc.oneof(
  fc.constant(undefined),
  fc.nat(9_000).map((ms) => stuck('refused', ms)),
  fc.nat(90_000).map((ms) => stuck('lacking', ms, 60_000)),
  fc.nat(9_000).map((ms) => stuck('unseen', ms)),
);
const arbitrary = fc
  .record({
    target: fc.constantFrom(rolling, steady),
    unseen: fc.nat(2),
    pods: fc.array(arbitraryPod, { maxLength: 3 }),
    wanted: fc.nat(2),
    podObstacle: anyObstacle,
  })
  .map(({ wanted, ...facts }) => {
    const refusal = facts.podObstacle?.kind === 'refused' ? words : undefined;
    return observed({ ...facts, counts: counts({ wanted, refusal }) });
  });

test('property: no pod is reported as protected without evidence, a refusal is always reported, and the status is stable', () => {
  fc.assert(
    fc.property(arbitrary, (first) => {
      const { unseen, pods, counts, podObstacle } = first;
      const plan = planOf(first);
      const said = condition(first);
      const isBare = unseen > 0 || pods.some(({ isInjected }) => !isInjected);
      if (isBare || (counts.wanted > 0 && pods.length === 0)) assert.notEqual(said.status, 'True');
      if (podObstacle?.kind === 'refused' && podObstacle.lastedMs >= 5_000) {
        assert.deepEqual([plan.status?.phase, said.reason], ['Error', 'PodsRefused']);
      }
      const second = after(first, plan);
      assert.deepEqual(planOf(second).status, second.runtime.status);
    }),
    { numRuns: 500 },
  );
});
