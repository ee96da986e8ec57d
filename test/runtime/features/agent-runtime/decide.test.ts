/** Tests of `decide` that do not fit the tables in the `decide-*.test.ts` files. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionOf } from '../../../../runtime/api/conditions.ts';
import { annotations, labels, managedBy } from '../../../../runtime/api/names.ts';
import type { Layers } from '../../../../runtime/config/layers.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import {
  after,
  configuration,
  enrolledWorkload,
  hash,
  inKubeSystem,
  noLayers,
  now,
  observed,
  otherHash,
  planOf,
  pod,
  runtime,
  workload,
} from './fixtures.ts';
import { broken, layerSource, recordedTarget, waiting } from './situations.ts';

const bodyOf = (given: Partial<Observed>) => planOf(observed(given)).apply?.at(-1)?.body;

test('decide: the enrolment holds the type, the hash and managed-by, and nothing else', () => {
  assert.deepEqual(bodyOf({}), {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: {
      namespace: 'team1',
      name: 'weather-agent',
      uid: 'uid-d0',
      labels: { [labels.type]: 'agent', [labels.managedBy]: managedBy },
    },
    spec: {
      template: { metadata: { labels: { [labels.type]: 'agent' }, annotations: { [annotations.configHash]: hash } } },
    },
  });
});

test('a managed-by label of Helm or Pulumi is neither overwritten nor treated as drift', () => {
  for (const other of ['Helm', 'pulumi']) {
    const body = bodyOf({ target: { found: workload({ labels: { [labels.managedBy]: other } }) } });
    assert.deepEqual(body?.metadata.labels, { [labels.type]: 'agent' });
    const settled = enrolledWorkload({ labels: { [labels.managedBy]: other } });
    assert.deepEqual(planOf(observed({ target: { found: settled } })).apply, []);
  }
});

test('the SPIFFE ID follows the template and the effective trust domain', () => {
  const idOf = (given: Partial<Observed>) => planOf(observed(given)).status?.identity?.spiffeId;
  assert.equal(idOf({}), 'spiffe://cluster.local/ns/team1/sa/default');
  const named = { target: { found: workload({ serviceAccount: 'weather-sa' }) } };
  assert.equal(idOf(named), 'spiffe://cluster.local/ns/team1/sa/weather-sa');
  const own = runtime({ spec: { identity: { spiffe: { trustDomain: 'prod.example' } } } });
  assert.equal(idOf({ runtime: own }), 'spiffe://prod.example/ns/team1/sa/default');
  assert.equal(idOf({ hasCsiDriver: false }), undefined);
});

test('a changed targetRef: the old workload is released first, in a separate reconcile', () => {
  const previousTarget = enrolledWorkload({ name: 'old', uid: 'uid-old' });
  const plan = planOf(observed({ previousTarget }));
  assert.deepEqual(Object.keys(plan).sort(), ['afterMs', 'patch']);
  assert.equal(plan.patch?.[0]?.target.uid, 'uid-old');
  const next = planOf(observed({ previousTarget: workload({ name: 'old', uid: 'uid-old' }) }));
  assert.deepEqual(next.patch, undefined);
  assert.equal(next.status?.target?.name, 'weather-agent');
});

test('a workload enrolled in a system namespace is released, and then reported', () => {
  const given: readonly Partial<Observed>[] = [
    { target: { found: enrolledWorkload() } },
    // The template was restored by somebody; the label on the workload is still ours.
    {
      runtime: inKubeSystem({ status: { target: recordedTarget } }),
      target: { found: workload({ labels: { [labels.type]: 'agent' } }) },
    },
    { target: { found: enrolledWorkload({ kind: 'Job', status: { startTime: 'x' } }) } },
  ];
  for (const one of given) {
    const before = observed({ runtime: inKubeSystem(), ...one });
    const plan = planOf(before);
    assert.deepEqual(Object.keys(plan).sort(), ['afterMs', 'patch']);
    assert.equal(plan.patch?.[0]?.target.uid, 'uid-d0');
    const next = after(before, plan);
    assert.deepEqual(planOf(next).patch, undefined);
    assert.equal(planOf(next).status?.message?.startsWith('kube-system is'), true);
  }
});

test('at most ten pods are named, sorted, and the message has no count', () => {
  const pods = Array.from({ length: 15 }, (_, i) =>
    pod(`p${String(i).padStart(2, '0')}`, { isInjected: false }),
  ).toReversed();
  const plan = planOf(observed({ target: { found: enrolledWorkload() }, pods }));
  const said = conditionOf(plan.status, 'PodsInjected')?.message ?? '';
  assert.match(said, /: p00, p01, p02, p03, p04, p05, p06, p07, p08, p09 and more\./);
  assert.equal(plan.status?.configuredPods, 0);
});

test('pods coming and going during a rollout change no status; afterwards they are counted', () => {
  const status = { target: recordedTarget, configuredPods: 2 };
  const given = (rolling: boolean, createdAt: string): Partial<Observed> => ({
    runtime: runtime({ status }),
    target: { found: enrolledWorkload({ rolling }) },
    pods: [pod('a'), pod('b'), pod('c', { createdAt })],
  });
  const during = planOf(observed(given(true, '2026-01-01T11:59:50Z')));
  assert.equal(during.status?.configuredPods, 2);
  assert.equal(during.afterMs, 50_000);
  assert.equal(planOf(observed(given(true, '2026-01-01T11:58:59Z'))).status?.configuredPods, 3);
  assert.equal(planOf(observed(given(false, '2026-01-01T11:59:50Z'))).status?.configuredPods, 3);
});

test('a new hash is one status write, and one for ConfigPropagated at the end: pods of the old one are expected meanwhile', () => {
  const status = { target: recordedTarget };
  const of = runtime({ status: { ...status, configuredPods: 1 } });
  const old = pod('old', { hash: otherHash });
  const found = enrolledWorkload({ hash: otherHash });
  const applied = observed({ runtime: of, target: { found }, pods: [old], slot: { kind: 'held', leftMs: 9e5 } });
  const first = planOf(applied);
  const rolling = { ...after(applied, first), target: { found: enrolledWorkload({ rolling: true }) } };
  const both = { ...rolling, pods: [old, pod('new', { createdAt: now.toISOString() })] };
  const done = {
    ...both,
    target: { found: enrolledWorkload() },
    pods: both.pods.slice(1),
    slot: { kind: 'none' },
  } as const;
  for (const state of [rolling, both]) assert.deepEqual(planOf(state).status, first.status);
  const [before, end] = [first, planOf(done)].map(({ status: written }) => ({
    ...written,
    conditions: written?.conditions?.map((each) => (each.type === 'ConfigPropagated' ? each.status : each)),
  }));
  assert.deepEqual(end, {
    ...before,
    conditions: before?.conditions?.map((each) => (each === 'False' ? 'True' : each)),
  });
});

test('one event per change: 100 reconciles in the same state write one', () => {
  let state = observed({ target: { missing: true } });
  let events = 0;
  for (let pass = 0; pass < 100; pass += 1) {
    const plan = planOf(state, new Date(now.getTime() + pass * 1000));
    events += plan.events?.length ?? 0;
    state = after(state, plan);
  }
  assert.equal(events, 1);
});

test('a new error line under the same reason causes an event; the end of a wait for a slot does not', () => {
  const first = observed({ configuration: configuration(broken('invalid')) });
  const second = after(first, planOf(first));
  const other: Layers = { ...noLayers, problems: [{ source: layerSource, kind: 'invalid', message: 'line 4: worse' }] };
  const plan = planOf({ ...second, configuration: configuration(other) });
  assert.deepEqual(
    plan.events?.map(({ reason }) => reason),
    ['ConfigInvalid'],
  );
  const pending = observed({ target: { found: enrolledWorkload({ hash: otherHash }) }, slot: waiting(6_000) });
  const granted = { ...after(pending, planOf(pending)), slot: { kind: 'held', leftMs: 1 } } as const;
  assert.deepEqual(planOf(granted).events, []);
});
