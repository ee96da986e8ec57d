/** For which decisions of the injection webhook a pod loses the scheduling gate. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateDecided } from '../../../../runtime/features/injection/scheduling-gate.ts';
import type { Snapshot } from '../../../../runtime/features/injection/snapshot.ts';

const own = { name: 'example.test/quota' };
const spec = { containers: [], schedulingGates: [{ name: 'rossoctl.io/protection' }, own] };
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec };

for (const [kind, reason, hasRuntime, isLetGo] of [
  ['mutate', 'Injected', true, true],
  ['allow', 'AlreadyInjected', true, true],
  ['allow', 'AlreadyInjected', false, false],
  ['allow', 'ToolsNotInjected', false, true],
  ['allow', 'InjectionOff', false, true],
  ['allow', 'NothingToInject', true, true],
  ['allow', 'NoAgentRuntime', false, false],
  ['allow', 'NotLabelled', false, false],
  ['deny', 'Quarantined', true, false],
] as const) {
  test(`${reason}, ${hasRuntime ? 'with' : 'without'} an AgentRuntime: the pod ${isLetGo ? 'loses only our' : 'keeps its'} gate`, () => {
    const snapshot = { pod, runtime: hasRuntime ? {} : undefined } as unknown as Snapshot;
    const decision = withGateDecided({ kind, reason, note: '', object: pod } as never, snapshot);
    assert.deepEqual([decision.kind, decision.reason], [isLetGo ? 'mutate' : kind, reason]);
    if (decision.kind === 'mutate') assert.deepEqual(decision.object.spec.schedulingGates, [own]);
  });
}

test('the pod of an enrolled workload without an AgentRuntime gets the gate, or is refused if it names its node', () => {
  const decided = (more: object, isStray = true) => {
    const snapshot = { pod: { ...pod, spec: { containers: [], ...more } }, isStray } as unknown as Snapshot;
    return withGateDecided({ kind: 'allow', reason: 'NoAgentRuntime', note: '' }, snapshot);
  };
  const gated = decided({ schedulingGates: [own] });
  assert.deepEqual(gated.kind === 'mutate' && gated.object.spec.schedulingGates, spec.schedulingGates.toReversed());
  assert.deepEqual([decided({ nodeName: 'a' }).kind, decided({}, false).kind], ['deny', 'allow']);
});
