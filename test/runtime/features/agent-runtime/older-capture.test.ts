/**
 * Tests how `TrafficCaptured` reports running pods, and which pods are replaced when their namespace joins Istio's
 * ambient mesh.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import { ambientLabels } from '../../../../runtime/api/istio.ts';
import { fieldManagers } from '../../../../runtime/api/names.ts';
import { captureTrouble } from '../../../../runtime/features/agent-runtime/conditions/traffic-captured.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import { withMeshReplacement } from '../../../../runtime/features/agent-runtime/older-capture.ts';
import { enrolmentStepOf } from '../../../../runtime/features/agent-runtime/step.ts';
import { enrolledWorkload, observed, pod } from './fixtures.ts';

const time = '2026-01-02T00:00:00Z';
const later = '2026-01-03T00:00:00Z';
const fieldsV1 = { 'f:metadata': { 'f:labels': { 'f:istio.io/dataplane-mode': {} } } };
const labelledBy = (manager: string) => ({ labels: ambientLabels, managedFields: [{ manager, time, fieldsV1 }] });

const older = { kind: 'reported', failedChecks: [] } as const;
const newer = { ...older, watchesCapture: true } as const;
const withSidecar = (sidecar: Observed['pods'][number]['sidecar'], more = {}) => ({
  pods: [pod('a', { hasProxy: true, sidecar, ...more })],
});
const workload = enrolledWorkload();
const joined = (over: Partial<Observed>) => ({
  ...observed({
    target: { found: workload },
    meshNamespace: labelledBy(fieldManagers.istioMesh),
    ...withSidecar(older),
  }),
  portOpenedMs: Date.parse(time),
  ...over,
});
const stepOf = (facts: Observed) => withMeshReplacement(enrolmentStepOf(facts), facts);
const ztunnel = { ...older, listening: [8080, 15_001, 15_006, 15_008] };
const keptOut = enrolledWorkload({ templateLabels: { 'istio.io/dataplane-mode': 'none' } });

const rows: readonly (readonly [string, object, 'replaced' | 'named' | 'left alone'])[] = [
  ['an older sidecar from before the operator’s label', {}, 'replaced'],
  ['one that a strict mesh keeps from answering', withSidecar({ kind: 'silent', why: 'reset' }), 'replaced'],
  ['the same after an upgrade of the operator', { portOpenedMs: Date.parse(later) }, 'named'],
  ['one from before somebody else’s label', { meshNamespace: labelledBy('kubectl') }, 'named'],
  ['one beside ztunnel, without istioAmbient', { meshNamespace: undefined, ...withSidecar(ztunnel) }, 'named'],
  ['one outside the mesh', { meshNamespace: undefined }, 'left alone'],
  ['one that its template keeps out', { target: { found: keptOut } }, 'left alone'],
  ['one from after the label, while no Istio runs', withSidecar(older, { createdAt: later }), 'left alone'],
  ['this release’s sidecar', withSidecar(newer), 'left alone'],
  ['one that has reported on its stream alone', withSidecar({ ...older, unpolled: 'silent' }), 'left alone'],
  ['one that has not been asked yet', withSidecar(undefined), 'left alone'],
];

for (const [what, over, expected] of rows) {
  test(`${what}: ${expected}`, () => {
    const facts = joined(over);
    const condition = captureTrouble(facts, 'found' in facts.target ? facts.target.found : assert.fail());
    assert.equal(condition?.reason, expected === 'left alone' ? undefined : 'OlderCapture');
    if (condition !== undefined) assert.match(condition.message, /^Pods a have/);
    const { apply, pace } = stepOf(facts);
    assert.deepEqual([apply !== undefined, pace], expected === 'replaced' ? [true, 'rollout'] : [false, 'now']);
  });
}

test('the pods are replaced once, also if the status lags behind the template', () => {
  const { apply, settled } = stepOf(joined({}));
  const target = { found: enrolledWorkload({ hash: apply?.configHash ?? assert.fail() }) };
  assert.equal(stepOf(joined({ target })).apply, undefined);
  const status = { ...settled, configHash: apply?.configHash ?? '', target: { ...workload.ref, uid: workload.uid } };
  const runtime = { ...joined({}).runtime, status };
  for (const pods of [withSidecar(older), withSidecar(newer, { createdAt: later })]) {
    assert.equal(stepOf(joined({ target, runtime, ...pods })).apply, undefined);
  }
});

test('a failed capture check is quoted with its pod, removed rules before refused calls', () => {
  const failing = (name: string, check: string) =>
    pod(name, { sidecar: { ...newer, failedChecks: [{ check, says: `${check} fails`, isBlocking: false }] } });
  const said = (...pods: Observed['pods']) => {
    const condition = captureTrouble(observed({ pods }), workload);
    return condition && `${condition.status} ${condition.reason} ${condition.message}`;
  };
  const refusing = failing('a', 'capture-refusals');
  assert.equal(said(refusing, failing('b', 'capture-rules')), 'False CaptureLost Pod b: capture-rules fails.');
  assert.equal(said(refusing), 'False CaptureLost Pod a: capture-refusals fails.');
  assert.equal(said(failing('a', 'issuer-keys')), undefined);
});
