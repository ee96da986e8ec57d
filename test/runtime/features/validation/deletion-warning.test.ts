/** The warning about the workload when its AgentRuntime is deleted. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentRuntime } from '../../../../runtime/api/agent-runtime.ts';
import type { KubeObject, LiveReader } from '../../../../runtime/engine/types.ts';
import { createAgentRuntimeValidator } from '../../../../runtime/features/validation/webhook.ts';
import { target } from '../agent-runtime/cluster.ts';
import { enrolledWorkload, runtime } from '../agent-runtime/fixtures.ts';

const condition = (type: string, reason: string) => ({
  type,
  status: 'True' as const,
  reason,
  message: '',
  lastTransitionTime: '2026-01-01T00:00:00Z',
});
const says = (...conditions: readonly (readonly [type: string, reason: string])[]) => ({
  status: { phase: 'Active' as const, conditions: conditions.map(([type, reason]) => condition(type, reason)) },
});
const injected = says(['PodsInjected', 'AllInjected']);
const going = {
  ...enrolledWorkload().object,
  metadata: { ...enrolledWorkload().object.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
};

const rows: readonly (readonly [
  reason: string,
  deleted: AgentRuntime,
  workload: KubeObject | undefined,
  expected: RegExp | undefined,
])[] = [
  [
    'its pods are injected',
    runtime(injected),
    enrolledWorkload().object,
    /^Deployment weather-agent restarts without its proxy, and then answers everybody who reaches it; .* scale it to 0 or delete it$/,
  ],
  [
    'a CronJob restarts nothing',
    runtime({ ...injected, ...target('CronJob', 'nightly', 'batch/v1') }),
    enrolledWorkload({ kind: 'CronJob' }).object,
    /^CronJob nightly runs without its proxy from now on$/,
  ],
  [
    'mode proxy-sidecar kept nobody out',
    runtime(says(['PodsInjected', 'AllInjected'], ['TrafficCaptured', 'ExplicitProxy'])),
    enrolledWorkload().object,
    /^Deployment weather-agent restarts without its proxy$/,
  ],
  ['nothing was injected', runtime(says(['PodsInjected', 'InjectionOff'])), enrolledWorkload().object, undefined],
  ['nothing was enrolled', runtime(), enrolledWorkload().object, undefined],
  ['the workload is gone', runtime(injected), undefined, undefined],
  ['the workload goes as well', runtime(injected), going, undefined],
];
for (const [reason, deleted, workload, expected] of rows) {
  test(reason, async () => {
    const live: LiveReader = {
      get: async <T extends KubeObject>() => workload as T | undefined,
      list: async () => assert.fail('nothing is listed'),
    };
    const validator = createAgentRuntimeValidator({ live, operatorNamespace: 'rossoctl-system' });
    const request = { uid: 'r', namespace: 'team1', name: 'weather', dryRun: false, user: 'dev' };
    const decision = await validator.review({ ...request, operation: 'DELETE', oldObject: deleted });
    assert.equal(decision.kind, 'allow');
    const [warning, ...others] = decision.warnings ?? [];
    assert.deepEqual(others, []);
    if (expected === undefined) assert.equal(warning, undefined);
    else assert.match(warning ?? '', expected);
  });
}
