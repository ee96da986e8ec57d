/** Which ReplicaSets of a new Deployment are scaled down at enrolment, and when that needs an API request. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../../../../runtime/api/kinds.ts';
import type { Deployment, ReplicaSet } from '../../../../../runtime/api/kubernetes.ts';
import type { KubeObject, LiveReader } from '../../../../../runtime/engine/types.ts';
import { readFirstPods } from '../../../../../runtime/features/agent-runtime/rollout/first-pods.ts';
import type { Workload } from '../../../../../runtime/workload/workload.ts';
import { enrolledWorkload, observed, planOf, workload } from '../fixtures.ts';

const created = '2026-01-01T00:00:00Z';
const rolling = { rolling: false, status: { replicas: 2, updatedReplicas: 1, readyReplicas: 0, availableReplicas: 0 } };

/** Two ReplicaSets of the Deployment, one of them scaled down already, and one of another. */
function replicaSets(): readonly ReplicaSet[] {
  const made = (name: string, uid: string, replicas: number): ReplicaSet => ({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name,
      namespace: 'team1',
      uid: `uid-${name}`,
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather-agent', uid, controller: true }],
    },
    spec: { replicas },
  });
  return [made('first', 'uid-d0', 1), made('older', 'uid-d0', 0), made('other', 'uid-d1', 1)];
}

function reader(available: { readonly status: string; readonly lastTransitionTime: string }) {
  const asked: string[] = [];
  const deployment = {
    ...workload().object,
    metadata: { ...workload().object.metadata, creationTimestamp: created },
    status: { conditions: [{ type: 'Available', ...available }] },
  } as unknown as Deployment;
  const live: LiveReader = {
    get: async <T extends KubeObject>() => (asked.push('get'), deployment as unknown as T),
    list: async <T extends KubeObject>(kind: unknown, where: { readonly labels?: string } = {}) => {
      assert.equal(kind, kinds.replicaSet);
      asked.push(`list ${where.labels}`);
      return replicaSets() as unknown as readonly T[];
    },
  };
  return { live, asked };
}

const never = { status: 'False', lastTransitionTime: '2026-01-01T00:00:01Z' };
const both = ['get', 'list app=weather-agent,!rossoctl.io/type'];

async function firstPods(of: Workload, unseen: number, available = never) {
  const { live, asked } = reader(available);
  const found = await readFirstPods(of, unseen, live);
  return { found: found.map(({ metadata }) => metadata.name), asked };
}

test('first pods: found if none was ever available', async () => {
  assert.deepEqual(await firstPods(enrolledWorkload(rolling), 1), { found: ['first'], asked: both });
});

test('first pods: left to the rollout if one is or was available', async () => {
  for (const available of [{ status: 'True' }, { lastTransitionTime: '2026-01-01T01:00:00Z' }]) {
    const result = await firstPods(enrolledWorkload(rolling), 1, { ...never, ...available });
    assert.deepEqual(result, { found: [], asked: ['get'] });
  }
});

for (const [reason, of, unseen] of [
  ['nothing is there from before', enrolledWorkload(rolling), 0],
  ['it is not enrolled', workload(rolling), 1],
  ['there is no new pod yet', enrolledWorkload({ status: { ...rolling.status, updatedReplicas: 0 } }), 1],
  ['a pod is ready', enrolledWorkload({ status: { ...rolling.status, readyReplicas: 1 } }), 1],
  ['a StatefulSet replaces its pods itself', enrolledWorkload({ ...rolling, kind: 'StatefulSet' }), 1],
] as const) {
  test(`first pods: no request if ${reason}`, async () => {
    assert.deepEqual(await firstPods(of, unseen), { found: [], asked: [] });
  });
}

test('they are scaled to zero through the scale subresource', () => {
  const [first] = replicaSets();
  assert.ok(first);
  const { patch = [] } = planOf(observed({ target: { found: enrolledWorkload(rolling) }, firstPods: [first] }));
  assert.deepEqual(patch, [
    {
      target: { kind: kinds.replicaSet, namespace: 'team1', name: 'first', uid: 'uid-first' },
      subresource: 'scale',
      body: { spec: { replicas: 0 } },
    },
  ]);
});
