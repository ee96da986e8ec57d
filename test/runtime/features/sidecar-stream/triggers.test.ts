/** A change of an object that a topic depends on marks exactly the pods whose documents it can change. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quarantineKey } from '../../../../runtime/api/quarantine.ts';
import { configWatches } from '../../../../runtime/config/read.ts';
import type { Change, KubeObject, TaskContext, Watch } from '../../../../runtime/engine/types.ts';
import type { Follower } from '../../../../runtime/features/sidecar-stream/fan-out.ts';
import { subscribeAll } from '../../../../runtime/features/sidecar-stream/triggers.ts';
import { agentRuntimes } from '../../../../runtime/workload/watches.ts';
import { readerOf } from '../agent-runtime/reader.ts';

const watches = configWatches('operator');
const everyPod = ['team1/weather', 'team1/news', 'team2/weather'];
const runtimes = everyPod.map((key) => {
  const [namespace, name] = key.split('/');
  return { metadata: { namespace, name }, spec: { targetRef: { kind: 'Deployment', name } } } as unknown as KubeObject;
});
const pods = runtimes.map((runtime) => ({ ...runtime.metadata, observed: { runtime } }) as unknown as Follower);

function configMap(namespace: string, resourceVersion: string, data: Readonly<Record<string, string>>): KubeObject {
  return { metadata: { namespace, name: 'map', resourceVersion }, data } as unknown as KubeObject;
}

function afterChange(watch: Watch, namespace: string, data: Readonly<Record<string, string>>) {
  const listeners = new Map<Watch, (change: Change) => void>();
  const marked: string[] = [];
  const sources: unknown[] = [];
  const context: TaskContext = {
    reader: readerOf(new Map([[agentRuntimes, runtimes]])),
    subscribe: (watched, listener) => {
      listeners.set(watched, listener as (change: Change) => void);
      return () => {};
    },
    onWatchState: () => () => {},
    isLeading: () => true,
  };
  subscribeAll(context, {
    watches,
    followers: {
      of: () => undefined,
      in: (wanted) => pods.filter((pod) => wanted === undefined || pod.namespace === wanted),
      forget: () => {},
    },
    mark: (followers) => void marked.push(...followers.map((pod) => `${pod.namespace}/${pod.name}`)),
    onSource: (...source) => void sources.push(source),
  });
  listeners.get(watch)?.({ old: configMap(namespace, '1', {}), now: configMap(namespace, '2', data) });
  return { marked, sources };
}

const rows: readonly (readonly [string, Watch, string, Readonly<Record<string, string>>, readonly string[]])[] = [
  ['the platform configuration marks every pod', watches.platform, 'operator', { a: 'b' }, everyPod],
  ['the feature gates mark every pod', watches.gates, 'operator', { a: 'b' }, everyPod],
  ['the defaults of a namespace mark its pods', watches.defaults, 'team1', { a: 'b' }, ['team1/weather', 'team1/news']],
  [
    'a quarantine marks one agent',
    watches.quarantine,
    'operator',
    { [quarantineKey('team1', 'weather')]: 'leaks' },
    ['team1/weather'],
  ],
  ['unchanged data marks no pod', watches.platform, 'operator', {}, []],
];

for (const [what, watch, namespace, data, marked] of rows) {
  test(`${what}, and the ConfigMap's version is noted`, () => {
    assert.deepEqual(afterChange(watch, namespace, data), { marked, sources: [[`${namespace}/map`, '2']] });
  });
}
