/** When an update is done with an agent, when it fails, and what it only waits for. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { type NamespaceView, snapshotsOf } from '../../stacks/readiness/snapshot.ts';
import { waitTracker } from '../../stacks/readiness/tracker.ts';

const beganMs = Date.parse('2026-01-01T12:00:00Z');
const at = (seconds: number) => new Date(beganMs + seconds * 1000);
const owner = (kind: string, name: string) => [{ apiVersion: 'apps/v1', kind, name, uid: name, controller: true }];

interface PodOptions {
  readonly revision?: number;
  readonly createdAt?: number;
  readonly scheduled?: object;
  readonly ownerKind?: string;
}

/** Without `container` the pod is ready. */
function pod(container?: object, { revision = 2, createdAt = 0, scheduled, ownerKind }: PodOptions = {}) {
  const lastTransitionTime = at(createdAt).toISOString();
  const status = container === undefined ? 'True' : 'False';
  return {
    kind: 'Pod',
    metadata: {
      namespace: 'team1',
      name: `w-${revision}-a`,
      uid: 'pod',
      creationTimestamp: lastTransitionTime,
      labels: { 'controller-revision-hash': `w-${revision}` },
      annotations: { 'rossoctl.io/injected': 'envoy-proxy' },
      ownerReferences: ownerKind === undefined ? owner('ReplicaSet', `w-${revision}`) : owner(ownerKind, 'w'),
    },
    spec: { containers: [{ name: 'agent' }, { name: 'envoy-proxy' }] },
    status: {
      phase: 'Running',
      conditions: [
        { type: 'PodScheduled', status: 'True', ...scheduled },
        ...['Ready', 'ContainersReady'].map((type) => ({ type, status, lastTransitionTime })),
      ],
      containerStatuses:
        container && !scheduled ? [{ name: 'agent', ready: false, restartCount: 0, ...container }] : [],
    },
  };
}

const waiting = (reason: string, message = '') => ({ state: { waiting: { reason, message } } });
const noImage = waiting('ImagePullBackOff', 'not found');
const creating = waiting('ContainerCreating');
const ended = { terminated: { exitCode: 3, startedAt: at(0).toISOString(), finishedAt: at(0).toISOString() } };
const crashed = (times: number) => ({ ...waiting('CrashLoopBackOff'), restartCount: times - 1, lastState: ended });
const noNode = { scheduled: { status: 'False', reason: 'Unschedulable', message: 'Insufficient cpu' } };
const event = (reason: string, message = '') => ({ involvedObject: { uid: 'pod' }, reason, message });
const condition = (type: string, status: string, reason: string) => ({ type, status, reason, message: `${reason}.` });

interface Scene {
  readonly pods?: readonly object[];
  readonly conditions?: readonly ReturnType<typeof condition>[];
  readonly workload?: { readonly kind?: string; readonly spec?: object; readonly status?: object } | false;
  readonly view?: object;
  readonly hasKeycloak?: boolean;
  /** The generation that the update has written. */
  readonly generation?: number;
}

function viewOf({ pods = [pod()], conditions = [], workload = {}, view }: Scene): NamespaceView {
  const { kind = 'Deployment', spec, status } = workload || {};
  const apiVersion = kind === 'Job' ? 'batch/v1' : 'apps/v1';
  const metadata = { namespace: 'team1', name: 'w', uid: 'w', generation: 1 };
  const ready = pods.filter((each) => JSON.stringify(each).includes('"Ready","status":"True"')).length;
  const counts = { replicas: pods.length, updatedReplicas: 1, availableReplicas: ready, readyReplicas: ready };
  const template = { metadata: { annotations: { 'rossoctl.io/config-hash': 'h' } } };
  const target = {
    apiVersion,
    kind,
    metadata,
    spec: { template, ...spec },
    status: { observedGeneration: 1, ...counts, ...status },
  };
  const all = [
    ...conditions,
    ...(conditions.some(({ type }) => type === 'Ready') ? [] : [condition('Ready', 'True', 'Configured')]),
  ];
  const runtime = {
    metadata,
    spec: { type: 'agent', targetRef: { apiVersion, kind, name: 'w' } },
    status: { conditions: all },
  };
  const between = [1, 2].map((revision) => ({
    kind: 'ReplicaSet',
    metadata: {
      namespace: 'team1',
      name: `w-${revision}`,
      uid: `w-${revision}`,
      annotations: { 'deployment.kubernetes.io/revision': String(revision) },
      ownerReferences: owner('Deployment', 'w'),
    },
  }));
  const workloads = workload === false ? [] : [target];
  return { runtimes: [runtime], pods, between, workloads, unread: [], hasPods: true, events: [], ...view } as never;
}

/** Looks at an unchanging scene every second for ten minutes. */
function outcomeOf(scene: Scene): string {
  const { hasKeycloak = false, generation = 1 } = scene;
  const agent = {
    namespace: 'team1',
    name: 'w',
    runtime: { uid: 'w' },
    workload: { uid: 'w', generation },
    hasKeycloak,
  };
  const track = waitTracker(agent, at(0));
  const view = viewOf(scene);
  for (let second = 0; ; second += 1) {
    const outcome = track(snapshotsOf(view, at(second))('w'), at(second));
    if (outcome.state === 'serves') return `serves at ${second}: ${outcome.warnings.join()}`;
    if (outcome.state === 'broken' || second === 600) return `${outcome.state} at ${second}: ${outcome.why}`;
  }
}

const unavailable = [
  condition('ClientRegistered', 'False', 'ProviderUnavailable'),
  condition('Ready', 'False', 'ClientAwaited'),
];
const job = (type: string) => ({
  kind: 'Job',
  status: { conditions: [{ type, status: 'True', message: 'Limit reached' }] },
});
const starting = { started: false, state: { running: { startedAt: at(0).toISOString() } } };
const wrongPortOf = (name: string) => ({ ...condition('PodsReady', 'False', 'WrongPort'), message: `Pod ${name}: …` });
const old = { revision: 1, createdAt: -100 };

const rows: readonly (readonly [what: string, scene: Scene, outcome: RegExp])[] = [
  ['a healthy agent', {}, /^serves at 0: $/],
  ['a change that the watch has not delivered', { generation: 2 }, /^waiting at 600/],
  ['a missing image', { pods: [pod(noImage)] }, /^broken at 20: PodsReady \(ImagePullFailed\): Pod w-2-a: the image/],
  ['the same from an earlier update', { pods: [pod(noImage, { createdAt: -100 })] }, /^broken at 40/],
  ['a broken pod beside its slow successor', { pods: [pod(noImage, old), pod(creating)] }, /^waiting at 600/],
  ['a broken pod beside one that it should replace', { pods: [pod(undefined, old), pod(noImage)] }, /^broken at 20/],
  [
    'a missing Secret',
    { pods: [pod(waiting('CreateContainerConfigError', 'secret "x" not found'))] },
    /^broken at 20: .*"x" not found/,
  ],
  ['a slow pull', { pods: [pod(creating)], view: { events: [event('Pulling')] } }, /^waiting at 600/],
  [
    'a missing volume',
    { pods: [pod(creating)], view: { events: [event('FailedMount', 'secret "v" not found')] } },
    /^broken at 20: .*"v" not found/,
  ],
  [
    'a slow pull after that',
    { pods: [pod(creating)], view: { events: [event('FailedMount', 'secret "v" not found'), event('Pulling')] } },
    /^waiting at 600/,
  ],
  ['two crashes', { pods: [pod(crashed(2))] }, /^waiting at 600/],
  ['three crashes', { pods: [pod(crashed(3))] }, /^broken at 2: PodsReady \(CrashLooping\): .*exit code 3/],
  ['a start within its probe', { pods: [pod({ state: { running: {} }, started: false })] }, /^waiting at 600/],
  ['no node', { pods: [pod({}, noNode)] }, /^broken at 40: PodsReady \(NotScheduled\): .*Insufficient cpu/],
  [
    'a node that is coming',
    { pods: [pod({}, noNode)], view: { events: [event('TriggeredScaleUp')] } },
    /^waiting at 600/,
  ],
  [
    'refused pods',
    {
      pods: [],
      workload: {
        status: { updatedReplicas: 0, conditions: [{ type: 'ReplicaFailure', status: 'True', message: 'quota' }] },
      },
    },
    /^broken at 20: PodsReady \(PodsRefused\): .*quota/,
  ],
  [
    'a StatefulSet that keeps its broken pod',
    {
      pods: [pod(noImage, { ...old, ownerKind: 'StatefulSet' })],
      workload: { kind: 'StatefulSet', status: { updateRevision: 'w-2' } },
    },
    /^broken at 20: .*kubectl delete pod w-1-a -n team1$/,
  ],
  [
    'an identity provider that does not answer',
    { conditions: unavailable },
    /^broken at 35: ClientRegistered \(ProviderUnavailable\)/,
  ],
  ['the bundled Keycloak, which may be starting', { conditions: unavailable, hasKeycloak: true }, /^broken at 300/],
  [
    'the same if it has long been up',
    { conditions: unavailable, hasKeycloak: true, view: { isKeycloakUp: true } },
    /^broken at 35/,
  ],
  [
    'a missing image while Keycloak starts',
    { conditions: unavailable, hasKeycloak: true, pods: [pod(noImage)] },
    /^broken at 20/,
  ],
  [
    'no client',
    { conditions: [condition('TokensReady', 'False', 'NoAudience')] },
    /^broken at 35: TokensReady \(NoAudience\)/,
  ],
  [
    'a client whose Secret is on its way',
    {
      conditions: [
        condition('TokensReady', 'False', 'NoAudience'),
        condition('ClientRegistered', 'True', 'Registered'),
      ],
    },
    /^waiting at 600/,
  ],
  [
    'an application that listens on another port',
    { pods: [pod(starting)], conditions: [wrongPortOf('w-2-a')] },
    /^broken at 10: PodsReady \(WrongPort\): Pod w-2-a/,
  ],
  [
    'a wrong port in the pod that the update replaces',
    { pods: [pod(starting), pod(starting, old)], conditions: [wrongPortOf('w-1-a')] },
    /^waiting at 600/,
  ],
  ['a closed port', { conditions: [condition('ServiceReady', 'False', 'PortClosed')] }, /^broken at 35: ServiceReady/],
  [
    'a tool that is not protected',
    { conditions: [condition('Protected', 'False', 'ProxyMissing')] },
    /^broken at 20: Protected/,
  ],
  [
    'a sidecar that cannot be asked',
    { conditions: [condition('TokensReady', 'Unknown', 'SidecarsSilent')] },
    /^serves at 46: TokensReady/,
  ],
  [
    'pods from before an edit',
    { conditions: [condition('PodsInjected', 'False', 'PodsOutdated')] },
    /^serves at 0: PodsInjected/,
  ],
  ['a quarantine', { conditions: [condition('Quarantined', 'True', 'Closed')] }, /^serves at 0: Quarantined/],
  ['a paused Deployment', { pods: [pod(noImage)], workload: { spec: { paused: true } } }, /^serves at 0/],
  ['a suspended Job', { pods: [], workload: { kind: 'Job', spec: { suspend: true } } }, /^serves at 0/],
  ['a running Job', { pods: [], workload: { kind: 'Job' } }, /^waiting at 600: Job w has not finished yet/],
  ['a complete Job', { pods: [], workload: job('Complete') }, /^serves at 0/],
  ['a failed Job', { pods: [], workload: job('Failed') }, /^broken at 0: Job w has failed: Limit reached/],
  ['a Deployment that somebody deleted', { pods: [], workload: false }, /^broken at 10: .*pulumi up --refresh/],
  [
    'a missing image for a user who may not read pods',
    { conditions: [condition('PodsReady', 'False', 'ImagePullFailed')], view: { hasPods: false, pods: [] } },
    /^broken at 45: PodsReady \(ImagePullFailed\)/,
  ],
];
for (const [what, scene, outcome] of rows) test(what, () => assert.match(outcomeOf(scene), outcome));

test('a fault that passes is forgotten', () => {
  const track = waitTracker({ namespace: 'team1', name: 'w', runtime: { uid: 'w' }, hasKeycloak: false }, at(0));
  const states = [noImage, creating, noImage, noImage, noImage].map((container, step) => {
    const now = at(15 * step);
    return track(snapshotsOf(viewOf({ pods: [pod(container)] }), now)('w'), now).state;
  });
  assert.deepEqual(states, ['waiting', 'waiting', 'waiting', 'waiting', 'broken']);
});
