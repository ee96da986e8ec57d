/** Which workloads get the scheduling gate, and what else of their templates stays. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { ApiObject, type Chart, JsonPatch } from 'cdk8s';
import { Agent, AgentRuntime, Tool } from '../../constructs/index.ts';
import { workloadRows } from '../../runtime/workload/kinds.ts';
import { workload } from '../support/workload-objects.ts';
import { synthesized } from './synthesized.ts';

const image = 'example.test/agent:1';
const gate = { name: 'rossoctl.io/protection' };
const own = { name: 'example.test/quota' };

function gatesOf(build: (chart: Chart) => unknown) {
  const objects = synthesized(build, { namespace: 'team1' });
  const [template] = objects.flatMap((object) =>
    workloadRows.flatMap((row) => (row.kind === object.kind ? [row.template(object)] : [])),
  );
  return (template ?? assert.fail('no workload')).spec.schedulingGates;
}

for (const { kind } of workloadRows) {
  test(`an AgentRuntime gives its ${kind} the gate, unless schedulingGate is false`, () => {
    const enrolled = (props: object) => (chart: Chart) => {
      const target = new ApiObject(chart, 'workload', workload(kind, 'team1', 'weather') as never);
      return new AgentRuntime(chart, 'runtime', { target, type: 'agent', ...props });
    };
    assert.deepEqual([gatesOf(enrolled({})), gatesOf(enrolled({ schedulingGate: false }))], [[gate], undefined]);
  });
}

const given = (chart: Chart) => new ApiObject(chart, 'own', workload('DaemonSet', 'team1', 'weather') as never);
const patched = (patch: JsonPatch) => (chart: Chart) => new Agent(chart, 'a', { image }).workload.addJsonPatch(patch);

const rows: readonly [string, (chart: Chart) => unknown, object | undefined][] = [
  ['a tool has it', (chart) => new Tool(chart, 'a', { image }), [gate]],
  ['a given workload has it', (chart) => new Agent(chart, 'a', { workload: given(chart) }), [gate]],
  ['the prop turns it off', (chart) => new Agent(chart, 'a', { image, schedulingGate: false }), undefined],
  [
    'the prop turns it off for a given workload',
    (chart) => new Agent(chart, 'a', { workload: given(chart), schedulingGate: false }),
    undefined,
  ],
  [
    'pods that opt out never reach the webhook, so they have none',
    (chart) => new Agent(chart, 'a', { image, labels: { 'rossoctl.io/inject': 'disabled' } }),
    undefined,
  ],
  [
    'a later patch of the list keeps it',
    patched(JsonPatch.add('/spec/template/spec/schedulingGates', [own])),
    [own, gate],
  ],
  ['it is not added twice', patched(JsonPatch.add('/spec/template/spec/schedulingGates', [gate])), [gate]],
];

for (const [what, build, gates] of rows) test(`the gate: ${what}`, () => assert.deepEqual(gatesOf(build), gates));

test('the prop never reaches the AgentRuntime’s spec, and must be a boolean', () => {
  const objects = synthesized((chart) => new Agent(chart, 'a', { image, schedulingGate: true }));
  assert.deepEqual(Object.keys(objects.find(({ kind }) => kind === 'AgentRuntime')?.['spec']), ['type', 'targetRef']);
  const wrong = { image, schedulingGate: 'false' as never };
  assert.throws(() => synthesized((chart) => new Agent(chart, 'a', wrong)), /schedulingGate: /);
});
