/** What `rossoctl status` reports as error, waiting or warning, with full lines, including what it reads from the pods directly. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentRuntime } from '../../../runtime/api/agent-runtime.ts';
import type { Condition } from '../../../runtime/api/conditions.ts';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { screen } from '../../../runtime/cli/status/screen.ts';
import { agentStates } from '../../../runtime/diagnosis/agent-states.ts';
import { mergePatched } from '../../../runtime/encoding/merge-patch.ts';
import type { KubeObject } from '../../../runtime/engine/types.ts';
import { condition, injected, pod, runtime, view } from './objects.ts';

const now = new Date('2026-01-01T12:00:00Z');
const created = '2026-01-01T11:00:00Z';

type Reported = readonly [type: string, status: Condition['status'], reason: string, message: string, since?: string];

const configured: Reported = ['Ready', 'True', 'Configured', 'It is enrolled.'];

function reporting(reported: readonly Reported[]): AgentRuntime {
  const conditions = [configured, ...reported].map(([type, status, reason, message, since = now.toISOString()]) => ({
    ...condition(type, status, reason, message),
    lastTransitionTime: since,
  }));
  return runtime('weather', { phase: 'Active', configHash: 'h', conditions });
}

const deployment = (ready: number, updated = 1): KubeObject =>
  ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace: 'team1', name: 'weather', uid: 'd', generation: 1 },
    spec: { replicas: 1 },
    status: {
      observedGeneration: 1,
      replicas: 1,
      updatedReplicas: updated,
      readyReplicas: ready,
      availableReplicas: ready,
    },
  }) as KubeObject;

const healthy = mergePatched(pod('weather', 1, injected('h')), { metadata: { creationTimestamp: created } });
const waiting = { reason: 'ErrImagePull', message: 'not found' };
const noImage = mergePatched(healthy, {
  status: {
    conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: created }],
    containerStatuses: [{ name: 'agent', ready: false, restartCount: 0, state: { waiting } }],
  },
});
const cannotPull =
  "Pod weather-abc-1: the image of container agent cannot be pulled: not found. Correct the image's name, the pull secret or the connection to the registry. Kubernetes keeps retrying.";

interface Row {
  readonly what: string;
  readonly reported?: readonly Reported[];
  readonly pod?: Pod;
  readonly target?: KubeObject;
  /** The state, PODS-READY, and each line of trouble. */
  readonly shows: readonly string[];
}

const rows: readonly Row[] = [
  { what: 'healthy', shows: ['ok', '1/1'] },
  {
    what: 'an image that cannot be pulled while the operator is down: read from the pod',
    pod: noImage,
    target: deployment(0),
    shows: ['error', '0/1', `PodsReady (ImagePullFailed): ${cannotPull}`],
  },
  {
    what: 'the same, reported by the operator, which knows since when',
    reported: [['PodsReady', 'False', 'ImagePullFailed', 'As the operator has it.', '2026-01-01T11:48:30Z']],
    pod: noImage,
    target: deployment(0),
    shows: ['error', '0/1', 'PodsReady (ImagePullFailed) for 11 min: As the operator has it.'],
  },
  {
    what: 'the operator lags: its report about a pod that is now healthy is ignored',
    reported: [['PodsReady', 'False', 'ImagePullFailed', 'Over.']],
    shows: ['ok', '1/1'],
  },
  {
    what: 'new pods are refused while the operator is down: read from the workload',
    target: {
      ...deployment(0),
      status: {
        observedGeneration: 1,
        conditions: [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message: 'no webhook' }],
      },
    } as KubeObject,
    shows: ['error', '0/1', 'PodsReady (PodsRefused): New pods of Deployment weather are refused: no webhook'],
  },
  {
    what: 'being rolled out',
    target: deployment(1, 0),
    shows: ['waiting', '1/1', 'PodsReady (PodsStarting): Pods of Deployment weather are being started or replaced.'],
  },
  {
    what: "the issuer's keys are missing: every call is refused",
    reported: [['TokensReady', 'False', 'IssuerKeysMissing', 'No keys.', '2026-01-01T09:30:00Z']],
    shows: ['error', '1/1', 'TokensReady (IssuerKeysMissing) for 2 h: No keys.'],
  },
  {
    what: 'the network is closed: every call times out',
    reported: [['NetworkOpen', 'False', 'CardNotVerified', 'Sign it.', '2025-12-20T12:00:00Z']],
    shows: ['error', '1/1', 'NetworkOpen (CardNotVerified) for 12 days: Sign it.'],
  },
  {
    what: 'without an identity calls go on by plain HTTP',
    reported: [['SpiffeReady', 'False', 'IdentityMissing', 'No SPIRE agent.']],
    shows: ['warning', '1/1', 'SpiffeReady (IdentityMissing): No SPIRE agent.'],
  },
  {
    what: 'an unreachable sidecar does not count as working',
    reported: [['SpiffeReady', 'Unknown', 'SidecarsSilent', 'It does not answer.']],
    shows: ['waiting', '1/1', 'SpiffeReady (SidecarsSilent): It does not answer.'],
  },
  {
    what: 'a refused change is an error',
    reported: [['ConfigPropagated', 'False', 'Refused', 'Correct it.']],
    shows: ['error', '1/1', 'ConfigPropagated (Refused): Correct it.'],
  },
  {
    what: 'a change that does not work yet is waited for',
    reported: [['ConfigPropagated', 'False', 'Waiting', 'Mend it.']],
    shows: ['waiting', '1/1', 'ConfigPropagated (Waiting): Mend it.'],
  },
  {
    what: 'a pod without a connection is a warning',
    reported: [['ConfigPropagated', 'False', 'Disconnected', 'Open the port.']],
    shows: ['warning', '1/1', 'ConfigPropagated (Disconnected): Open the port.'],
  },
  {
    what: 'pods with other settings',
    reported: [['PodsInjected', 'False', 'PodsOutdated', 'Restart them.']],
    shows: ['error', '1/1', 'PodsInjected (PodsOutdated): Restart them.'],
  },
  {
    what: 'the same while they are restarted',
    reported: [['PodsInjected', 'False', 'PodsOutdated', 'Restart them.']],
    target: deployment(1, 0),
    shows: [
      'waiting',
      '1/1',
      'PodsReady (PodsStarting): Pods of Deployment weather are being started or replaced.',
      'PodsInjected (PodsOutdated): Restart them.',
    ],
  },
  {
    what: 'injection that somebody turned off is a warning, since no token is checked',
    reported: [['PodsInjected', 'False', 'InjectionOff', 'New pods get no sidecars.']],
    shows: ['warning', '1/1', 'PodsInjected (InjectionOff): New pods get no sidecars.'],
  },
];

for (const { what, reported = [], pod: one = healthy, target = deployment(1), shows } of rows) {
  test(`status: ${what}`, () => {
    const agents = agentStates(view({ runtimes: [reporting(reported)], pods: [one], workloads: [target] }), now);
    const lines = screen(agents, { unread: [], now });
    const troubles = lines.filter((line) => line.startsWith('  ')).map((line) => line.slice(4));
    assert.deepEqual([agents[0]?.state, lines[1]?.split(/ +/).at(-2), ...troubles], shows);
  });
}

test('status: an edit that the operator has not seen is not ok', () => {
  const { metadata, status, ...rest } = reporting([]);
  const edited = { ...rest, metadata: { ...metadata, generation: 2 }, status: { ...status, observedGeneration: 1 } };
  const [agent] = agentStates(view({ runtimes: [edited], pods: [healthy], workloads: [deployment(1)] }), now);
  assert.deepEqual(
    [agent?.state, agent?.troubles.map(({ message }) => message)],
    ['waiting', ['the operator has not looked at its last change yet; if that lasts, check that it is running']],
  );
});

test('status: a workload that is scaled to zero is not waiting', () => {
  const none = { ...deployment(0), spec: { replicas: 0 }, status: { observedGeneration: 1 } };
  const runtimes = [reporting([['TokensReady', 'Unknown', 'SidecarsSilent', 'None has said.']])];
  const [agent] = agentStates(view({ runtimes, workloads: [none] }), now);
  assert.deepEqual([agent?.state, agent?.pods.wanted], ['ok', 0]);
});

const counted: readonly (readonly [reason: string, built: object, follows: boolean, current: number])[] = [
  ['InForce', { 'mtls.mode': 'strict' }, true, 1],
  ['Disconnected', { 'mtls.mode': 'strict' }, true, 1],
  ['Disconnected', { 'images.envoyProxy': 'other' }, true, 0],
  ['OlderSidecars', { 'mtls.mode': 'strict' }, false, 0],
  ['OlderSidecars', {}, false, 1],
  ['Refused', {}, true, 0],
  ['NewPodsOnly', { 'identity.realm': 'other' }, true, 0],
];
for (const [reason, built, follows, current] of counted) {
  const what = `${follows ? 'a pod that follows' : 'an older pod'}, built with ${JSON.stringify(built)}`;
  test(`CURRENT is ${current} with ${reason} for ${what}`, () => {
    const conditions = [condition('ConfigPropagated', reason === 'InForce' ? 'True' : 'False', reason, '')];
    const own = {
      'rossoctl.io/settings': JSON.stringify(built),
      ...(follows && { 'rossoctl.io/follows': `1.${'0'.repeat(16)}` }),
    };
    const runtimes = [runtime('weather', { podSettings: {}, conditions })];
    const [agent] = agentStates(view({ runtimes, pods: [pod('weather', 0, { ...injected('h'), ...own })] }), now);
    assert.equal(agent?.pods.current, current);
  });
}
