/** How long a new pod may take while the pods that it replaces serve, for the operator and for `rossoctl status` alike. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionOf } from '../../../../runtime/api/conditions.ts';
import type { ContainerStatus, Pod } from '../../../../runtime/api/kubernetes.ts';
import { worstOfPods } from '../../../../runtime/features/agent-runtime/conditions/pods-ready.ts';
import { podFacts } from '../../../../runtime/features/agent-runtime/pod-facts.ts';
import { keepPod } from '../../../../runtime/workload/keep-pod.ts';
import { enrolledWorkload, now, observed, planOf } from '../../features/agent-runtime/fixtures.ts';
import { container, ended, pod, running, waiting } from '../pod-troubles.ts';

function aged(seconds: number, revision: string, { metadata, status, ...rest }: Pod): Pod {
  const creationTimestamp = new Date(now.getTime() - seconds * 1000).toISOString();
  const conditions = (status?.conditions ?? []).map((each) => ({ ...each, lastTransitionTime: creationTimestamp }));
  return {
    ...rest,
    status: { ...status, conditions },
    metadata: { ...metadata, name: revision, creationTimestamp, labels: { 'pod-template-hash': revision } },
  };
}

const ready = pod({ phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] });
const old = aged(9_000, 'old', ready);
const unready = container(running(), { started: true });
const probed = container(running(), { started: false });

const rows: readonly (readonly [string, ContainerStatus, seconds: number, others: readonly Pod[], reason?: string])[] =
  [
    ['its readiness probe does not succeed yet', unready, 300, [old]],
    ['nor after ten minutes', unready, 601, [old], 'NotReady'],
    ['its startup probe allows more', probed, 1_200, [old]],
    ['its startup probe has given up', { ...probed, restartCount: 1 }, 90, [old], 'NotReady'],
    ['its image is being pulled', waiting('ContainerCreating'), 300, [old]],
    ['its image cannot be pulled', waiting('ErrImagePull'), 5, [old], 'ImagePullFailed'],
    ['its container has ended', container(ended(1, [0, 1])), 90, [old], 'NotReady'],
    ['no other pod serves', probed, 90, [], 'NotReady'],
    ['the ready pod is of the same revision', unready, 90, [aged(9_000, 'new', ready)], 'NotReady'],
    ['the ready pod is the newer one', unready, 90, [aged(30, 'newer', ready)], 'NotReady'],
  ];

for (const [what, status, seconds, others, reason] of rows) {
  test(`a pod of ${seconds} s, ${what}: ${reason ?? 'no error'}`, () => {
    const pods = [aged(seconds, 'new', pod({ containerStatuses: [status] })), ...others];
    assert.equal(worstOfPods(pods, now)?.trouble.reason, reason);
    const target = { found: enrolledWorkload({ rolling: true }) };
    const plan = planOf(observed({ target, pods: pods.map((each) => podFacts(keepPod(each))) }));
    assert.equal(conditionOf(plan.status, 'PodsReady')?.reason, reason ?? 'PodsStarting');
  });
}
