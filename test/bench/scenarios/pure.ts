/** Single functions in this process: no cluster, no network. */

import fastJsonPatch from 'fast-json-patch';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { configHash } from '../../../runtime/config/config-hash.ts';
import { mergeLayers } from '../../../runtime/config/merge.ts';
import type { PartialConfig } from '../../../runtime/config/schema/platform.ts';
import { jsonPatch } from '../../../runtime/encoding/json-patch.ts';
import { createCache } from '../../../runtime/engine/cache/cache.ts';
import type { Client } from '../../../runtime/engine/client/client.ts';
import type { KubeObject, Log, Watch } from '../../../runtime/engine/types.ts';
import { judge } from '../../../runtime/features/injection/judge.ts';
import { systemClock } from '../../../runtime/process/clock.ts';
import { createMetrics } from '../../../runtime/process/metrics.ts';
import { enrolledPods } from '../../../runtime/workload/watches.ts';
import { after, authBridge, now, observed, planOf } from '../../runtime/features/agent-runtime/fixtures.ts';
import { agentPod, layers, snapshot, weatherRuntime } from '../../runtime/features/injection/fixtures.ts';
import type { Figure, Finding } from '../figures.ts';
import { podOf } from '../review.ts';
import { microseconds } from '../statistics.ts';
import type { World } from '../world.ts';

const key = { namespace: 'team1', name: 'weather-agent' };

/** The pod of the admission scenarios, and one as large as annotations and environment make them. */
const pods: readonly (readonly [size: string, pod: Pod])[] = [
  ['4 KB', podOf(key, undefined)],
  ['100 KB', large()],
];

function large(): Pod {
  const env = Array.from({ length: 1_400 }, (_, index) => ({
    name: `SETTING_${index}`,
    value: `value-of-setting-number-${index}`,
  }));
  return agentPod({ container: { env }, annotations: { notes: 'x'.repeat(16 * 1024) } });
}

const config: PartialConfig = {
  authBridge: { mode: 'proxy-sidecar' },
  spiffe: { trustDomain: 'bench.example' },
  resources: { envoyProxy: { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '256Mi' } } },
  trace: { sampling: { type: 'always' } },
};

function ofPod(size: string, pod: Pod, calls: number): readonly Figure[] {
  const given = snapshot({ pod, config });
  const injected = (): Pod => {
    const { decision } = judge(given);
    if (decision.kind !== 'mutate') throw new Error(decision.note);
    return decision.object;
  };
  const now = injected();
  const clone = structuredClone(now);
  const ours = microseconds(calls, () => jsonPatch(pod, now));
  const theirs = microseconds(Math.ceil(calls / 10), () => fastJsonPatch.compare(pod, clone));
  return [
    { what: `judge and inject, pod of ${size}`, value: microseconds(calls, injected), unit: 'µs' },
    {
      what: `the patch of it`,
      value: ours,
      unit: 'µs',
      ratio: `fast-json-patch on a clone: ${theirs.toFixed(0)} µs, ${(theirs / ours).toFixed(0)} times as long`,
    },
  ];
}

export async function measurePure(world: World): Promise<Finding> {
  world.say('pure: functions');
  const calls = world.size(5_000);
  const given = layers({}, config);
  const runtime = weatherRuntime({ mtlsMode: 'strict' });
  const first = observed({ authBridge: authBridge(given) });
  const settled = after(first, planOf(first, now));
  const many = Array.from({ length: world.size(20_000) }, (_, index) => stored(index));
  return {
    title: 'pure: functions',
    how: 'The functions run in the benchmark process after a warm-up, and their times are medians of seven rounds. The cache row feeds the cache as a watch would: each event is parsed, reduced to the fields that are needed, indexed and passed to one listener.',
    figures: [
      ...pods.flatMap(([size, pod]) => ofPod(size, pod, calls)),
      { what: 'hash of a configuration', value: microseconds(calls, () => configHash(given, 'agent')), unit: 'µs' },
      { what: 'merge of a configuration', value: microseconds(calls, () => mergeLayers(given, runtime)), unit: 'µs' },
      { what: 'decide, workload to be enrolled', value: microseconds(calls, () => planOf(first, now)), unit: 'µs' },
      { what: 'decide, nothing to do', value: microseconds(calls, () => planOf(settled, now)), unit: 'µs' },
      { what: 'cache, pods of 4 KB', value: await eventsPerSecond(enrolledPods, many), unit: 'events/s' },
    ],
  };
}

/** A pod as the API server stores it. */
function stored(index: number): Pod {
  const pod = podOf(key, undefined);
  const name = `weather-agent-7d9f8c6b5-${index}`;
  const { generateName: _, ...metadata } = pod.metadata;
  return { ...pod, metadata: { ...metadata, name, uid: `uid-${index}`, resourceVersion: String(index + 1) } };
}

const silent: Log = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };

/** The chunks in which an API server would send the objects: some 32 KiB each. */
function chunksOf(objects: readonly KubeObject[]): readonly Buffer[] {
  const metadata = { resourceVersion: '1', annotations: { 'k8s.io/initial-events-end': 'true' } };
  const end = { type: 'BOOKMARK', object: { apiVersion: 'v1', kind: 'Pod', metadata } };
  const lines = [...objects.map((object) => ({ type: 'ADDED', object })), end].map(
    (event) => `${JSON.stringify(event)}\n`,
  );
  const whole = Buffer.from(lines.join(''));
  const size = 32 * 1024;
  return Array.from({ length: Math.ceil(whole.length / size) }, (_, index) =>
    whole.subarray(index * size, (index + 1) * size),
  );
}

/** Objects a second through parsing, reducing, indexing and telling one listener. */
async function eventsPerSecond<T extends KubeObject>(watch: Watch<T>, objects: readonly T[]): Promise<number> {
  const chunks = chunksOf(objects);
  const client = {
    watch: () =>
      Promise.resolve(
        (async function* () {
          yield* chunks;
          await new Promise(() => {});
        })(),
      ),
  } as unknown as Client;
  const metrics = createMetrics({ process: false });
  const cache = createCache({ client, clock: systemClock, log: silent, metrics });
  let heard = 0;
  cache.subscribe(watch, () => (heard += 1));
  const begun = performance.now();
  await cache.synced(watch);
  const seconds = (performance.now() - begun) / 1000;
  if (heard !== objects.length) throw new Error(`${heard} of ${objects.length} objects were told`);
  void cache.stop();
  return heard / seconds;
}
