/** Tests the patches that add and remove an enrolment, by applying them to whole objects. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WorkloadKind } from '../../../runtime/api/kinds.ts';
import { enrolled, enrolment, releaseEnrolment, takesManagedBy } from '../../../runtime/workload/enrolment.ts';
import { workloadRows } from '../../../runtime/workload/kinds.ts';
import { workloadOf } from '../../../runtime/workload/workload.ts';
import { merged, object, type WorkloadFacts, workload } from './workloads.ts';

const configHash = 'a'.repeat(64);
const facts = { type: 'agent', configHash, managedBy: true } as const;

/** Labels and annotations that a user set before the enrolment. Some of them use the operator's prefix. */
const foreign: WorkloadFacts = {
  metadata: {
    labels: { app: 'weather-agent', 'rossoctl.io/inject': 'enabled' },
    annotations: { 'rossoctl.io/skills': '["forecast"]', 'deployment.kubernetes.io/revision': '3' },
  },
  template: {
    labels: { app: 'weather-agent', 'rossoctl.io/spiffe-helper-inject': 'false' },
    annotations: { 'kubectl.kubernetes.io/restartedAt': '2026-01-01T00:00:00Z' },
  },
};

/** Only a suspended Job's template is still mutable. */
function labelled(kind: WorkloadKind, more: WorkloadFacts = foreign) {
  return workload(kind, kind === 'Job' ? { ...more, spec: { suspend: true } } : more);
}

test('a CronJob carries it in the template of its jobs', () => {
  const { body } = enrolment(workload('CronJob'), { ...facts, type: 'tool', managedBy: false });
  assert.deepEqual(body['spec'], {
    jobTemplate: {
      spec: {
        template: {
          metadata: { labels: { 'rossoctl.io/type': 'tool' }, annotations: { 'rossoctl.io/config-hash': configHash } },
        },
      },
    },
  });
  assert.deepEqual(body.metadata.labels, { 'rossoctl.io/type': 'tool' });
});

for (const { kind } of workloadRows) {
  test(`enrolling a ${kind} leaves every other key alone, also restartedAt`, () => {
    const before = labelled(kind);
    const after = merged(before.object, enrolment(before, facts).body);
    const view = workloadOf(before.row, after as typeof before.object);
    assert.deepEqual(view.templateAnnotations, {
      ...before.templateAnnotations,
      'rossoctl.io/config-hash': configHash,
    });
    assert.deepEqual(view.templateLabels, { ...before.templateLabels, 'rossoctl.io/type': 'agent' });
    assert.deepEqual(enrolled(view), { type: 'agent', configHash, complete: true });
  });

  test(`releasing a ${kind} restores it byte for byte`, () => {
    const before = labelled(kind);
    const enrolledObject = merged(before.object, enrolment(before, facts).body) as typeof before.object;
    const patch = releaseEnrolment(workloadOf(before.row, enrolledObject));
    assert.ok(patch !== undefined);
    assert.deepEqual(patch.target, {
      kind: before.row.watch.kind,
      namespace: 'team1',
      name: 'weather-agent',
      uid: 'uid-1',
    });
    const restored = merged(enrolledObject, patch.body) as typeof before.object;
    assert.equal(JSON.stringify(restored), JSON.stringify(before.object));
    assert.equal(releaseEnrolment(workloadOf(before.row, restored)), undefined, 'nothing is left to remove');
  });
}

test('the release names only keys that are present', () => {
  const half = workload('Deployment', { metadata: { labels: { 'rossoctl.io/type': 'agent' } } });
  assert.deepEqual(releaseEnrolment(half)?.body, { metadata: { labels: { 'rossoctl.io/type': null } } });
  const hashOnly = workload('Deployment', { template: { annotations: { 'rossoctl.io/config-hash': 'h' } } });
  assert.deepEqual(releaseEnrolment(hashOnly)?.body, {
    spec: { template: { metadata: { annotations: { 'rossoctl.io/config-hash': null } } } },
  });
  assert.equal(releaseEnrolment(workload('Deployment')), undefined);
  assert.equal(releaseEnrolment(workload('Deployment', foreign)), undefined);
});

test('the template of a Job that has started is left alone, its metadata is not', () => {
  const ours = { 'rossoctl.io/type': 'agent' };
  const template = { labels: ours, annotations: { 'rossoctl.io/config-hash': 'h' } };
  const started = workload('Job', {
    metadata: { labels: ours },
    template,
    status: { startTime: '2026-01-01T00:00:00Z' },
  });
  assert.deepEqual(releaseEnrolment(started)?.body, { metadata: { labels: { 'rossoctl.io/type': null } } });
});

for (const [value, takes] of [
  [undefined, true],
  ['rossoctl-operator', true],
  ['Helm', false],
  ['pulumi', false],
  ['', false],
] as const) {
  test(`managed-by ${value === undefined ? 'absent' : `"${value}"`} is ${takes ? 'set by us' : 'never overwritten'}`, () => {
    const labels = value === undefined ? {} : { 'app.kubernetes.io/managed-by': value };
    const before = workload('Deployment', { metadata: { labels } });
    assert.equal(takesManagedBy(before), takes);
    const fragment = enrolment(before, { ...facts, managedBy: takesManagedBy(before) });
    const after = workloadOf(before.row, merged(before.object, fragment.body) as typeof before.object);
    assert.equal(after.labels['app.kubernetes.io/managed-by'], takes ? 'rossoctl-operator' : value);
    const restored = merged(after.object, releaseEnrolment(after)?.body) as typeof before.object;
    const left = restored.metadata.labels?.['app.kubernetes.io/managed-by'];
    assert.equal(left, takes ? undefined : value);
  });
}

test('enrolled reports how complete the enrolment is', () => {
  const type = { 'rossoctl.io/type': 'agent' };
  const hash = { annotations: { 'rossoctl.io/config-hash': 'h' } };
  const states: readonly (readonly [WorkloadFacts, object])[] = [
    [{}, { complete: false }],
    [{ metadata: { labels: type } }, { complete: false }],
    [{ template: { labels: type } }, { type: 'agent', complete: false }],
    [
      { metadata: { labels: type }, template: { labels: type } },
      { type: 'agent', complete: false },
    ],
    [{ template: { labels: type, ...hash } }, { type: 'agent', configHash: 'h', complete: false }],
    [
      { metadata: { labels: type }, template: { labels: type, ...hash } },
      { type: 'agent', configHash: 'h', complete: true },
    ],
    [
      { metadata: { labels: { 'rossoctl.io/type': 'tool' } }, template: { labels: type, ...hash } },
      { type: 'agent', configHash: 'h', complete: false },
    ],
  ];
  for (const [state, expected] of states) assert.deepEqual(enrolled(workload('Deployment', state)), expected);
});

test('neither function mutates its argument', () => {
  const before = object('Deployment', foreign);
  const text = JSON.stringify(before);
  const view = workload('Deployment', foreign);
  enrolment(view, facts);
  releaseEnrolment(view);
  assert.equal(JSON.stringify(view.object), text);
});
