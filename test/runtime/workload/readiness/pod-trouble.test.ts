/** Why a pod is not ready: the full message for each way in which Kubernetes reports it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepPod } from '../../../../runtime/workload/keep-pod.ts';
import { troublesOf } from '../../../../runtime/workload/readiness/pod-trouble.ts';
import {
  at,
  container,
  created,
  expectTroubles,
  placed,
  pod,
  running,
  unready,
  waiting,
  well,
} from '../pod-troubles.ts';

const image = 'the image of container agent cannot be pulled';
const pulling =
  "Correct the image's name, the pull secret or the connection to the registry. Kubernetes keeps retrying.";
const notFound = 'failed to resolve reference "r.example/x:2": r.example/x:2: not found';
const describe = 'kubectl describe pod weather-1 -n team1';

expectTroubles([
  {
    what: 'ready',
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses: [well] },
    says: [],
  },
  {
    what: 'an image that does not exist',
    status: { containerStatuses: [waiting('ErrImagePull', notFound)] },
    says: [`ImagePullFailed 0: ${image}: ${notFound}. ${pulling}`],
  },
  {
    what: 'the same in the pause before the next try',
    status: {
      containerStatuses: [
        waiting('ImagePullBackOff', `Back-off pulling image "r.example/x:2": ErrImagePull: ${notFound}`),
      ],
    },
    says: [`ImagePullFailed 0: ${image}: ${notFound}. ${pulling}`],
  },
  {
    what: 'the same by a kubelet before 1.32, which gives no cause then',
    status: { containerStatuses: [waiting('ImagePullBackOff', 'Back-off pulling image "r.example/x:2"')] },
    says: [`ImagePullFailed 0: ${image}. ${pulling}`],
  },
  {
    what: 'an image of ours, before the application has started',
    status: {
      initContainerStatuses: [{ ...waiting('ErrImageNeverPull', 'it is not there.'), name: 'proxy-init' }],
      containerStatuses: [waiting('PodInitializing')],
    },
    says: [
      'ImagePullFailed 0: the image of container proxy-init cannot be pulled: it is not there. Correct the setting images, the pull secret or the connection to the registry. Kubernetes keeps retrying.',
    ],
  },
  {
    what: 'a Secret that is not there',
    status: { containerStatuses: [waiting('CreateContainerConfigError', 'secret "key" not found')] },
    says: [
      'NotStarted 0: container agent cannot be created: secret "key" not found. Create what is missing, or correct the pod template.',
    ],
  },
  {
    what: 'a volume that is never mounted: the status gives no cause',
    status: { containerStatuses: [waiting('ContainerCreating')] },
    says: [
      `NotStarted 60: its containers are not created yet. See what it waits for, such as a volume or its network: ${describe}`,
    ],
  },
  {
    what: 'no node has room',
    status: {
      conditions: [
        {
          type: 'PodScheduled',
          status: 'False',
          reason: 'Unschedulable',
          message:
            '0/103 nodes are available: 3 node(s) had untolerated taint {example.com/gpu: }, 100 Insufficient cpu. no new claims to deallocate, preemption: 0/103 nodes are available: 103 No preemption victims found for incoming pod.',
        },
      ],
    },
    says: [
      'NotScheduled 60: it cannot be scheduled: Insufficient cpu, node(s) had untolerated taint {example.com/gpu: }. Request fewer resources in the pod template, or add a node that fits.',
    ],
  },
  {
    what: 'a scheduler that does not exist',
    status: { conditions: [] },
    says: [
      'NotScheduled 60: it cannot be scheduled: no scheduler has looked at it. That is usual for a moment; if it lasts, check the scheduler.',
    ],
  },
  {
    what: 'its startup probe',
    status: { containerStatuses: [container(running(), { started: false })] },
    says: [
      `NotReady 60: container agent runs and is not ready: its startup probe has not succeeded yet. See the probe's result: ${describe}`,
    ],
  },
  {
    what: 'ready for an hour, then no more',
    status: {
      conditions: [{ ...unready, lastTransitionTime: at(3_600) }, placed],
      containerStatuses: [container(running(), { started: true })],
    },
    says: [
      `NotReady 3610: container agent runs and is not ready: its readiness probe fails. See the probe's result: ${describe}`,
    ],
  },
  {
    what: 'an init container that keeps running',
    status: { initContainerStatuses: [container(running(), { name: 'proxy-init' })] },
    says: [
      'NotReady 60: init container proxy-init has not ended yet. See its log: kubectl logs weather-1 -n team1 -c proxy-init',
    ],
  },
  {
    what: 'its node is gone',
    status: {
      conditions: [
        { type: 'Ready', status: 'False', lastTransitionTime: at(600) },
        { type: 'ContainersReady', status: 'True' },
        placed,
      ],
      containerStatuses: [well],
    },
    says: [
      `NotReady 610: its containers are ready, but the pod is not: its node does not answer. See its conditions and its node: ${describe}`,
    ],
  },
]);

test('for a healthy pod the cache keeps no container status', () => {
  const status = {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: created }, placed],
    initContainerStatuses: [well],
    containerStatuses: [{ ...well, name: 'agent' }],
  };
  assert.deepEqual(keepPod(pod(status)).status, { phase: 'Running', conditions: [status.conditions[0]] });
});

test('only the end of a long message is cached and reported', () => {
  const message = `${'x'.repeat(5_000)}: no such host`;
  const [trouble] = troublesOf(keepPod(pod({ containerStatuses: [waiting('ErrImagePull', message)] })));
  assert.equal(trouble?.why.length, 300);
  assert.match(trouble.why, /^…x+: no such host$/);
});

test('open ports are attributed to a container only if the pod has no other application container', () => {
  const agent = { name: 'agent', ports: [{ containerPort: 8000 }] };
  const startedAt = '2026-01-01T12:00:00Z';
  const status = {
    containerStatuses: [{ name: 'agent', ready: false, restartCount: 0, state: { running: { startedAt } } }],
  };
  const applicationIn = (spec: object) =>
    troublesOf(keepPod({ metadata: {}, spec: { containers: [agent], ...spec }, status } as never))[0]?.application;
  const initContainers = [{ name: 'migrate' }, { name: 'envoy-proxy', restartPolicy: 'Always' }];
  assert.deepEqual(applicationIn({ initContainers }), { ports: [8000], startedMs: Date.parse(startedAt) });
  assert.equal(applicationIn({ containers: [agent, { name: 'database' }] }), undefined);
  assert.equal(applicationIn({ initContainers: [{ name: 'collector', restartPolicy: 'Always' }] }), undefined);
});
