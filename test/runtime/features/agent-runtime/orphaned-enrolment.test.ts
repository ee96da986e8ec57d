/** Tests which enrolled workloads count as having no AgentRuntime, and which fields are removed from them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentRuntime } from '../../../../runtime/api/agent-runtime.ts';
import { kinds } from '../../../../runtime/api/kinds.ts';
import { labels } from '../../../../runtime/api/names.ts';
import { configWatches } from '../../../../runtime/config/read.ts';
import type { Change, KubeObject, LiveReader, Watch } from '../../../../runtime/engine/types.ts';
import { createStrayControllers } from '../../../../runtime/features/agent-runtime/orphaned-enrolment.ts';
import { releaseEnrolment } from '../../../../runtime/workload/enrolment.ts';
import { agentRuntimes, enrolledPods } from '../../../../runtime/workload/watches.ts';
import type { Workload } from '../../../../runtime/workload/workload.ts';
import { owned, target } from './cluster.ts';
import { enrolledWorkload, hash, now, runtime, type WorkloadShape, workload } from './fixtures.ts';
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
  readonly pods?: readonly KubeObject[];
  /** A change of an AgentRuntime that the controller has seen before. */
  readonly seen?: Change;
}

async function planOf(given: Workload, { cached = [], live = cached, now: later = given, pods = [], seen }: World) {
  const reads: string[] = [];
  const reader = readerOf(
    new Map<Watch, readonly KubeObject[]>([
      [agentRuntimes, cached],
      [enrolledPods, pods],
      [given.row.watch, [given.object]],
    ]),
  );
  const liveReader: LiveReader = {
    get: async <T extends KubeObject>() => (reads.push('workload'), later.object as T),
    list: async <T extends KubeObject>() => (reads.push('AgentRuntimes'), live as readonly unknown[] as readonly T[]),
  };
  const controller = controllerOf(given.row.kind);
  if (seen !== undefined) controller.triggers.find(({ watch }) => watch === agentRuntimes)?.affects(seen, reader);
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

const daemons = enrolledWorkload({ kind: 'DaemonSet' });
const barePod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'team1', name: 'bare', ...owned('DaemonSet', daemons.name, daemons.uid) },
  spec: { containers: [] },
};

test('one whose AgentRuntime was not seen to go keeps its enrolment, and an event says how to end it', async () => {
  const { plan } = await planOf(enrolledWorkload(), { cached: [runtime(target('Deployment', 'other'))] });
  assert.deepEqual([plan.patch, plan.events?.[0]?.reason], [undefined, 'NoAgentRuntime']);
  assert.match(plan.events?.[0]?.note ?? '', /kubectl -n team1 label deployment weather-agent rossoctl\.io\/type-$/);
});

const released: readonly (readonly [reason: string, of: Workload, world: World])[] = [
  ['its AgentRuntime was deleted', enrolledWorkload(), { seen: { old: runtime() } }],
  [
    'its AgentRuntime was retargeted',
    enrolledWorkload(),
    { seen: { old: runtime(), now: runtime(target('Deployment', 'other')) } },
  ],
  ['its own type label is gone', workload({ hash, templateLabels: { [labels.type]: 'agent' } }), {}],
  ['all of its pods run without sidecars', daemons, { pods: [barePod] }],
];
for (const [reason, stray, world] of released) {
  test(`one without an AgentRuntime is released, with an event: ${reason}`, async () => {
    const { plan } = await planOf(stray, world);
    assert.deepEqual(plan.patch, [releaseEnrolment(stray)]);
    const [event] = plan.events ?? [];
    assert.equal(event?.reason, 'EnrolmentWithdrawn');
    assert.match(event?.note ?? '', /^No AgentRuntime names \w+ weather-agent, /);
  });
}

test('a deleted AgentRuntime enqueues its workload, only in the controller of that kind', () => {
  const old = runtime();
  const keysOf = (kind: string, change: object) =>
    controllerOf(kind).triggers.flatMap((trigger) => trigger.affects(change, readerOf(new Map())));
  assert.deepEqual(keysOf('Deployment', { old }), [{ namespace: 'team1', name: 'weather-agent' }]);
  assert.deepEqual(keysOf('Deployment', { old, now: old }), []);
  assert.deepEqual(keysOf('Job', { old }), []);
  assert.equal(controllerOf('Deployment').primary.kind, kinds.deployment);
});
