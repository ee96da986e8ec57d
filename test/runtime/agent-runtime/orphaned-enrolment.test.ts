/** Workloads that are marked as enrolled: which have no AgentRuntime, and what is removed from those. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createStrayControllers } from '../../../runtime/agent-runtime/orphaned-enrolment.ts';
import type { AgentRuntime } from '../../../runtime/api/agent-runtime.ts';
import { kinds } from '../../../runtime/api/kinds.ts';
import { configWatches } from '../../../runtime/config/read.ts';
import type { KubeObject, LiveReader, Watch } from '../../../runtime/engine/types.ts';
import { releaseEnrolment } from '../../../runtime/workload/enrolment.ts';
import { agentRuntimes } from '../../../runtime/workload/watches.ts';
import type { Workload } from '../../../runtime/workload/workload.ts';
import { owned, target } from './cluster.ts';
import { enrolledWorkload, now, runtime, type WorkloadShape, workload } from './fixtures.ts';
import { readerOf } from './reader.ts';

const controllerOf = (kind: string) =>
  createStrayControllers(configWatches('rossoctl-system').quarantine).find(
    ({ name }) => name === `agentruntime-strays-${kind.toLowerCase()}`,
  ) ?? assert.fail(kind);

interface World {
  readonly cached?: readonly AgentRuntime[];
  readonly live?: readonly AgentRuntime[];
  /** The live workload. Default: the cached one. */
  readonly now?: Workload;
}

async function planOf(given: Workload, { cached = [], live = cached, now: later = given }: World) {
  const reads: string[] = [];
  const reader = readerOf(new Map([[agentRuntimes as Watch, cached as readonly KubeObject[]]]));
  const liveReader: LiveReader = {
    get: async <T extends KubeObject>() => (reads.push('workload'), later.object as T),
    list: async <T extends KubeObject>() => (reads.push('AgentRuntimes'), live as readonly unknown[] as readonly T[]),
  };
  const controller = controllerOf(given.row.kind);
  const gathering = { reader, live: liveReader, dryRun: () => assert.fail(), signal: new AbortController().signal };
  return { plan: controller.decide(await controller.observe(given.object, gathering), now), reads };
}

const withOwner = (shape: WorkloadShape): Workload => {
  const made = enrolledWorkload(shape);
  const owner = owned('CronJob', 'cron', 'uid-cron', 'batch/v1');
  return { ...made, object: { ...made.object, metadata: { ...made.object.metadata, ...owner } } };
};

const leftAlone: readonly (readonly [reason: string, of: Workload, world: World, reads: readonly string[]])[] = [
  ['an AgentRuntime names it', enrolledWorkload(), { cached: [runtime()] }, []],
  [
    'a terminating AgentRuntime releases the workload itself',
    enrolledWorkload(),
    { cached: [runtime({ deleted: true })] },
    [],
  ],
  ['it is not enrolled', workload(), {}, []],
  ['one came a moment ago', enrolledWorkload(), { live: [runtime()] }, ['workload', 'AgentRuntimes']],
  ['it was released a moment ago', enrolledWorkload(), { now: workload() }, ['workload']],
  [
    'the template of a Job that has run stays as it is',
    enrolledWorkload({ kind: 'Job', labels: {}, status: { startTime: 'x' } }),
    { now: workload({ kind: 'Job' }) },
    ['workload'],
  ],
  [
    'the run of a CronJob that has one',
    withOwner({ kind: 'Job', spec: { suspend: true }, status: {} }),
    { cached: [runtime(target('CronJob', 'cron', 'batch/v1'))] },
    [],
  ],
];
for (const [reason, of, world, expected] of leftAlone) {
  test(`nothing is done: ${reason}`, async () => {
    const { plan, reads } = await planOf(of, world);
    assert.deepEqual(plan, {});
    assert.deepEqual(reads, expected);
  });
}

test('one without an AgentRuntime is released, with an event', async () => {
  const stray = enrolledWorkload();
  const { plan } = await planOf(stray, { cached: [runtime(target('Deployment', 'other'))] });
  assert.deepEqual(plan.patch, [releaseEnrolment(stray)]);
  const [event] = plan.events ?? [];
  assert.equal(event?.reason, 'EnrolmentWithdrawn');
  assert.match(event?.note ?? '', /^No AgentRuntime names Deployment weather-agent, /);
});

test('a deleted AgentRuntime enqueues its workload, only in the controller of that kind', () => {
  const old = runtime();
  const keysOf = (kind: string, change: object) =>
    controllerOf(kind).triggers.flatMap((trigger) => trigger.affects(change, readerOf(new Map())));
  assert.deepEqual(keysOf('Deployment', { old }), [{ namespace: 'team1', name: 'weather-agent' }]);
  assert.deepEqual(keysOf('Deployment', { old, now: old }), []);
  assert.deepEqual(keysOf('Job', { old }), []);
  assert.equal(controllerOf('Deployment').primary.kind, kinds.deployment);
});
