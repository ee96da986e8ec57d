/** Which AgentRuntimes a change enqueues. A change to fields that are not read enqueues none. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { authBridgeConfigMaps, configWatches } from '../../../../runtime/config/read.ts';
import type { Change, KubeObject, Watch } from '../../../../runtime/engine/types.ts';
import { triggers } from '../../../../runtime/features/agent-runtime/triggers.ts';
import {
  agentRuntimes,
  csiDrivers,
  enrolledPods,
  enrolledReplicaSets,
  namespaces,
  serviceAccounts,
} from '../../../../runtime/workload/watches.ts';
import { deploymentRow, elsewhere, job, jobRow, owned, podOf, replicaSet, target } from './cluster.ts';
import { authBridge, enrolledWorkload, runtime, workload } from './fixtures.ts';
import { readerOf } from './reader.ts';

const config = configWatches('rossoctl-system');
const all = triggers(config);

const reader = readerOf(
  new Map<Watch, readonly KubeObject[]>([
    [
      agentRuntimes as unknown as Watch,
      [
        runtime(),
        runtime({ name: 'cron', ...target('CronJob', 'cron', 'batch/v1') }),
        runtime({ name: 'set', ...target('StatefulSet', 'set') }),
        elsewhere,
      ],
    ],
    [deploymentRow, [enrolledWorkload({ serviceAccount: 'sa' }).object]],
    [enrolledReplicaSets, [replicaSet]],
    [jobRow, [job]],
  ]),
);

type Row = readonly [what: string, change: Change, woken: readonly string[]];

function expectWakes(watch: unknown, rows: readonly Row[]): void {
  for (const [what, change, woken] of rows) {
    test(`triggers: ${what}`, () => {
      const keys = all
        .filter((trigger) => trigger.watch === watch)
        .flatMap((trigger) => trigger.affects(change, reader));
      assert.deepEqual(new Set(keys.map(({ name }) => name)), new Set(woken));
    });
  }
}

const everyRuntime = ['cron', 'elsewhere', 'set', 'weather'];
const team1 = ['cron', 'set', 'weather'];
const map = (data: Record<string, string>, metadata: object = {}) =>
  ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'team1', name: 'm', ...metadata },
    data,
  }) as KubeObject;
const namespace = (more: object = {}) =>
  ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team1', ...more } }) as KubeObject;
const deployment = enrolledWorkload().object;
const scaledStatus = { ...deployment, metadata: { ...deployment.metadata, resourceVersion: '9' } };
const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: 'team1', name: 'sa' } };
const viaReplicaSet = podOf('p', owned('ReplicaSet', 'weather-agent-abc', 'rs'));
const become = (status: object) => ({ ...viaReplicaSet, status: { phase: 'Running', ...status } }) as KubeObject;

expectWakes(config.platform, [
  ['new platform configuration', { old: map({ a: '1' }), now: map({ a: '2' }) }, everyRuntime],
  [
    'metadata of the platform configuration alone',
    { old: map({ a: '1' }), now: map({ a: '1' }, { labels: { x: 'y' } }) },
    [],
  ],
]);

expectWakes(config.gates, [['new gates', { now: map({ a: '2' }) }, everyRuntime]]);

expectWakes(config.defaults, [['namespace defaults that lost their label', { old: map({ a: '1' }) }, team1]]);

expectWakes(authBridgeConfigMaps, [
  ['our own ConfigMap appears', { now: authBridge() }, []],
  ['our own ConfigMap is removed', { old: authBridge() }, team1],
  ['a person puts a ConfigMap in its place', { now: authBridge(undefined, true) }, team1],
]);

expectWakes(deploymentRow, [
  ['the target appears', { now: deployment }, ['weather']],
  ['the target vanishes', { old: deployment }, ['weather']],
  ['a label of ours is stripped', { old: deployment, now: workload().object }, ['weather']],
  ['a rollout ends', { old: enrolledWorkload({ rolling: true }).object, now: deployment }, ['weather']],
  ['a change of status or of a foreign annotation', { old: deployment, now: scaledStatus }, []],
  [
    'the API server begins to refuse new pods',
    {
      old: enrolledWorkload({ status: { updatedReplicas: 0 } }).object,
      now: enrolledWorkload({
        status: { updatedReplicas: 0, conditions: [{ type: 'ReplicaFailure', status: 'True', message: 'no' }] },
      }).object,
    },
    ['weather'],
  ],
  [
    'an unwatched pod is deleted',
    { old: enrolledWorkload({ status: { replicas: 3 } }).object, now: deployment },
    ['weather'],
  ],
  ['a workload nobody targets', { now: workload({ name: 'other' }).object }, []],
]);

expectWakes(jobRow, [
  [
    'an unwatched pod of a CronJob’s Job is deleted',
    { old: { ...job, status: { active: 1 } } as KubeObject, now: job },
    ['cron'],
  ],
  ['a Job of a CronJob seen after its pods', { now: job }, ['cron']],
]);

expectWakes(enrolledPods, [
  ['a pod, through its ReplicaSet', { now: viaReplicaSet }, ['weather']],
  ['a pod, through the Job of a CronJob', { now: podOf('p', owned('Job', 'cron-1', 'job', 'batch/v1')) }, ['cron']],
  ['a pod of a StatefulSet', { old: podOf('p', owned('StatefulSet', 'set', 'u')) }, ['set']],
  [
    'a pod that becomes ready',
    { old: viaReplicaSet, now: become({ conditions: [{ type: 'Ready', status: 'True' }] }) },
    ['weather'],
  ],
  ['a pod that gets its address', { old: viaReplicaSet, now: become({ podIP: '10.0.0.1' }) }, []],
  ['a pod that ends', { old: viaReplicaSet, now: become({ phase: 'Failed' }) }, ['weather']],
]);

expectWakes(enrolledReplicaSets, [['a ReplicaSet seen after its pods', { now: replicaSet }, ['weather']]]);

expectWakes(namespaces, [
  [
    'the namespace enforces Pod Security',
    { old: namespace(), now: namespace({ labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } }) },
    team1,
  ],
  ['another label of the namespace', { old: namespace(), now: namespace({ labels: { a: 'b' } }) }, []],
]);

expectWakes(csiDrivers, [
  [
    'the CSI driver appears',
    { now: { apiVersion: 'storage.k8s.io/v1', kind: 'CSIDriver', metadata: { name: 'csi.spiffe.io' } } },
    everyRuntime,
  ],
]);

expectWakes(serviceAccounts, [
  ['the ServiceAccount of a template vanishes', { old: account }, ['weather']],
  ['a ServiceAccount appears', { now: account }, []],
]);

expectWakes(agentRuntimes, [
  ['a duplicate goes', { old: runtime({ name: 'duplicate' }) }, ['weather']],
  [
    'a duplicate moves away',
    {
      old: runtime({ name: 'duplicate' }),
      now: {
        ...runtime({ name: 'duplicate', ...target('StatefulSet', 'set') }),
        metadata: { ...runtime({ name: 'duplicate' }).metadata, generation: 2 },
      } as KubeObject,
    },
    ['set', 'weather'],
  ],
  [
    'a status of a duplicate',
    { old: runtime({ name: 'duplicate' }), now: runtime({ name: 'duplicate', status: { phase: 'Active' } }) },
    [],
  ],
]);

test('a change of an unwatched namespace reads nothing in it', () => {
  const namespaced: typeof reader = {
    ...reader,
    list: (watch, where) => {
      assert.notEqual(where?.namespace, 'team9', 'a namespace that is not watched was read');
      return reader.list(watch, where);
    },
  };
  const now = {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'team9', labels: { 'rossoctl-enabled': 'true' } },
  };
  const woken = all
    .filter((trigger) => trigger.watch === namespaces)
    .flatMap((trigger) => trigger.affects({ now }, namespaced));
  assert.deepEqual(woken, []);
});
