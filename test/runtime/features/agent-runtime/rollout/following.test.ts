/**
 * Tests which configuration changes restart pods. The pods are built by the real injection webhook and stripped down as
 * in the cache.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentRuntimeSpec } from '../../../../../runtime/api/agent-runtime.ts';
import { conditionOf } from '../../../../../runtime/api/conditions.ts';
import { sidecarLevel } from '../../../../../runtime/api/sidecar-stream.ts';
import { configHash } from '../../../../../runtime/config/config-hash.ts';
import { wantedSettingsIn } from '../../../../../runtime/config/injection/wanted-settings.ts';
import type { FeatureGates } from '../../../../../runtime/config/schema/feature-gates.ts';
import { compiledDefaults, type PartialConfig } from '../../../../../runtime/config/schema/platform.ts';
import type { Observed, PodFacts } from '../../../../../runtime/features/agent-runtime/observed.ts';
import { podFacts } from '../../../../../runtime/features/agent-runtime/pod-facts.ts';
import { createGonePods } from '../../../../../runtime/features/agent-runtime/rollout/gone-pods.ts';
import { enrolmentStepOf } from '../../../../../runtime/features/agent-runtime/step.ts';
import { enrolled } from '../../../../../runtime/workload/enrolment.ts';
import { keepPod } from '../../../../../runtime/workload/keep-pod.ts';
import type { PodEntry } from '../../../../../runtime/workload/sidecars/ledger-types.ts';
import { injectedPod, layers, type SnapshotParts } from '../../injection/fixtures.ts';
import {
  after,
  configuration,
  enrolledWorkload,
  now,
  observed,
  planOf,
  runtime,
  type WorkloadShape,
} from '../fixtures.ts';

const nowMs = now.getTime();
const ago = (seconds: number): number => nowMs - seconds * 1000;

interface PodShape {
  /** The settings that the pod was injected with. By default there are none. */
  readonly born?: SnapshotParts;
  /** The pod's age in seconds. The default is an hour. */
  readonly age?: number;
  /** For how many seconds the pod has been ready, or null if it is not. The default is its age. */
  readonly readyFor?: number | null;
  /** How many seconds ago the pod lost its stream. By default it is connected. */
  readonly lostFor?: number | 'never connected';
  readonly hasConfirmed?: boolean;
  readonly level?: number;
  readonly facts?: Partial<PodFacts>;
}

interface Situation {
  readonly config?: PartialConfig;
  readonly gates?: Partial<FeatureGates>;
  readonly spec?: Partial<AgentRuntimeSpec>;
  /** The default is one connected pod. */
  readonly pods?: readonly PodShape[];
  readonly workload?: WorkloadShape;
  /** The reason of `ConfigPropagated`. */
  readonly said?: string;
  readonly more?: Partial<Observed>;
}

const first = configHash(layers(), 'agent');
const live = { tokenExchange: { audience: 'new' } };
const shape = { proxy: { uid: 1400 } };
const older: PodShape = { born: { operatorHost: undefined }, lostFor: 'never connected' };
const silent: PodShape = { lostFor: 'never connected' };
const { url, realm } = compiledDefaults.identity;
const registered = { oauthClients: { registrars: [{ url, realm }] } };

/** Builds an enrolment that had settled with the default settings, and then applies the situation's change. */
function stateOf({ config, gates, spec = {}, pods = [{}], workload = {}, said, more }: Situation): Observed {
  const before = observed({ target: { found: enrolledWorkload({ hash: first, ...workload }) } });
  const { conditions = [], ...settled } = planOf(before).status ?? {};
  const told = {
    type: 'ConfigPropagated',
    status: 'True',
    reason: said ?? '',
    message: '',
    lastTransitionTime: '',
  } as const;
  const others = conditions.filter(({ type }) => type !== told.type);
  const own = runtime({ spec, status: { ...settled, conditions: said === undefined ? others : [...others, told] } });
  const changed = layers(gates, config);
  const factsOf = ({ born, age = 3600, readyFor = age, facts, ...stream }: PodShape): PodFacts => {
    const { metadata, ...made } = injectedPod(born);
    const ready = { type: 'Ready', status: 'True', lastTransitionTime: new Date(ago(readyFor ?? 0)).toISOString() };
    const pod = keepPod({
      ...made,
      metadata: { ...metadata, namespace: 'team1', creationTimestamp: new Date(ago(age)).toISOString() },
      status: { conditions: [{ type: 'PodScheduled', status: 'True' }, ...(readyFor === null ? [] : [ready])] },
    });
    const wanted = wantedSettingsIn(changed, own, { pod, level: stream.level ?? sidecarLevel });
    assert.ok('version' in wanted);
    const read = podFacts(pod);
    return { ...read, ...(read.follows && { wanted, entry: entryOf(stream, wanted.version) }), ...facts };
  };
  const running = { pods: pods.map(factsOf), portOpenedMs: ago(7200), nowMs };
  return { ...before, ...running, runtime: own, configuration: configuration(changed, own), slot: held, ...more };
}

const held: Observed['slot'] = { kind: 'held', leftMs: 600_000 };

function entryOf({ lostFor, hasConfirmed, level = sidecarLevel }: PodShape, wanted: string): PodEntry | undefined {
  if (lostFor === 'never connected') return undefined;
  const sinceMs = ago(lostFor ?? 0);
  const settings = hasConfirmed
    ? ({ inForce: wanted, wanted, state: 'in-force', sinceMs } as const)
    : ({ inForce: 'earlier', wanted, state: 'behind', sinceMs } as const);
  return { release: '', level, isConnected: lostFor === undefined, sinceMs, topics: { settings } };
}

function hashAfter(state: Observed): string | undefined {
  const { target } = after(state, planOf(state));
  return 'found' in target ? enrolled(target.found).configHash : undefined;
}

const newLeader = { portOpenedMs: ago(5) };
const replaced = { ...older, facts: { revision: 'before' } };
const trouble = { reason: 'NotScheduled', what: '', why: '', step: '', fromMs: 0 } as const;

/** If `expected` is a number, nothing is written and the reconcile is repeated after that many seconds. */
const rows: readonly (readonly [sentence: string, situation: Situation, expected: 'kept' | 'restarted' | number])[] = [
  ['the operator is upgraded', { pods: [older] }, 'kept'],
  ['the first change after that', { config: live, pods: [older] }, 'restarted'],
  ['a live change while all pods follow', { config: live, pods: [{}, {}] }, 'kept'],
  ['the gate perWorkloadConfigResolution', { gates: { perWorkloadConfigResolution: true } }, 'kept'],
  ['a change for new pods', { config: shape }, 'restarted'],
  ['one edit with both parts', { config: { ...live, ...shape }, pods: [{ hasConfirmed: true }] }, 'restarted'],
  ['a gate that removes a container', { gates: { envoyProxy: false } }, 'restarted'],
  ['a live change and an unused setting for new pods', { config: { ...live, images: { sidecar: 'x:1' } } }, 'kept'],
  ['an older sidecar beside new ones', { config: live, pods: [{}, older] }, 'restarted'],
  ['a sidecar of a level that cannot take the setting', { config: live, pods: [{ level: 0 }] }, 'restarted'],
  [
    'an operator without the port, as the release before',
    { config: live, more: { portOpenedMs: undefined } },
    'restarted',
  ],
  ['the same without a change', { more: { portOpenedMs: undefined } }, 'kept'],

  ['a network keeps a ready pod from the operator', { config: live, pods: [{}, silent] }, 'restarted'],
  ['a pod that has just become ready', { config: live, pods: [{ ...silent, readyFor: 4 }] }, 6],
  ['a pod that is starting', { config: live, pods: [{ ...silent, age: 90, readyFor: null }] }, 30],
  ['a pod that never starts', { config: live, pods: [{ ...silent, age: 120, readyFor: null }] }, 'restarted'],
  [
    'a pod without a node',
    { config: live, pods: [{ ...silent, readyFor: null, facts: { troubles: [trouble] } }] },
    'kept',
  ],
  [
    'a silent pod that was built from the settings of now',
    { config: live, pods: [{ ...silent, born: { config: live } }] },
    'kept',
  ],
  [
    'such a pod that has taken others since',
    { config: live, pods: [{ born: { config: live }, lostFor: 120 }] },
    'restarted',
  ],
  ['a stream that was lost a moment ago', { config: live, pods: [{}, { lostFor: 100 }] }, 20],
  ['a stream that was lost two minutes ago', { config: live, pods: [{}, { lostFor: 120 }] }, 'restarted'],
  ['the same after the pod confirmed', { config: live, pods: [{ lostFor: 900, hasConfirmed: true }] }, 'kept'],

  ['a new leader, where pods had been told', { config: live, pods: [silent], said: 'InForce', more: newLeader }, 115],
  ['a new leader, where they had not', { config: live, pods: [silent], said: 'Disconnected', more: newLeader }, 10],
  ['a new leader, where nothing is known', { config: live, pods: [silent], more: newLeader }, 10],
  [
    'a new leader does not wait for older sidecars',
    { config: live, pods: [{}, older], said: 'InForce', more: newLeader },
    'restarted',
  ],
  [
    'nor for a pod that knew no other leader',
    { config: live, pods: [{ ...silent, age: 20 }], said: 'InForce', more: { portOpenedMs: ago(30) } },
    'restarted',
  ],

  [
    'a live change during a rollout',
    { config: live, pods: [replaced, { age: 9 }], workload: { rolling: true } },
    'kept',
  ],
  [
    'a change for new pods during a rollout',
    { config: shape, pods: [replaced, { age: 9 }], workload: { rolling: true } },
    'restarted',
  ],
  ['a rollout that has ended with older pods left', { config: live, pods: [replaced, { age: 9 }] }, 'restarted'],
  [
    'a pod that keeps its workload unavailable is not being replaced',
    {
      config: live,
      pods: [{ ...silent, born: { config: { mtls: { mode: 'disabled' } } } }, { age: 9 }],
      workload: { rolling: true },
    },
    'restarted',
  ],

  ['no pod runs', { config: live, pods: [] }, 'restarted'],
  ['the pods have just gone', { config: live, pods: [], more: { podsGoneMs: ago(20) } }, 40],
  ['their successors do not come', { config: live, pods: [], more: { podsGoneMs: ago(60) } }, 'restarted'],
  [
    'it is scaled to zero',
    { config: live, pods: [], workload: { replicas: 0 }, more: { podsGoneMs: ago(1) } },
    'restarted',
  ],
  ['a CronJob, whose running pods stay anyway', { config: live, workload: { kind: 'CronJob' } }, 'restarted'],
  ['a Job, whose template is fixed', { config: live, pods: [silent], workload: { kind: 'Job' } }, 'kept'],
  ['another type', { config: live, spec: { type: 'tool' }, gates: { injectTools: true } }, 'restarted'],

  [
    'a live change after an edit of the AgentRuntime for new pods',
    { config: live, spec: { authBridgeMode: 'proxy-sidecar' } },
    'kept',
  ],
  ['another realm, with clients of the owners', { config: { identity: { realm: 'other' } } }, 'kept'],
  ['a ServiceAccount token as the proof', { config: { identity: { clientAuth: 'service-account' } } }, 'restarted'],
  [
    'a move away from a registered client',
    { config: { identity: { realm: 'other' }, oauthClients: { ...registered.oauthClients, await: false } } },
    'restarted',
  ],
  [
    'the same move by the AgentRuntime',
    {
      config: { ...live, oauthClients: { ...registered.oauthClients, await: false } },
      spec: { identity: { clientRegistration: { keycloak: { realm: 'other' } } } },
    },
    'kept',
  ],
  [
    'strict mutual TLS for a pod from before SPIRE',
    { config: { mtls: { mode: 'strict' } }, pods: [{ born: { csiDriver: false } }] },
    'restarted',
  ],
];

for (const [sentence, situation, expected] of rows) {
  test(`${sentence}: ${typeof expected === 'number' ? `it waits ${expected} s` : `the template is ${expected === 'kept' ? 'kept' : 'written'}`}`, () => {
    const state = stateOf(situation);
    const { apply, afterMs } = enrolmentStepOf(state);
    const ofNow = configHash(layers(situation.gates, situation.config), state.runtime.spec.type);
    assert.equal(apply?.configHash, expected === 'restarted' ? ofNow : undefined);
    assert.equal(afterMs, typeof expected === 'number' ? expected * 1000 : undefined);
    if (afterMs !== undefined) assert.ok((planOf(state).afterMs ?? Infinity) <= afterMs);
  });
}

test('a change that pods took live is not settled: it restarts them when they can no longer be told', () => {
  const state = stateOf({ config: live, pods: [{ hasConfirmed: true }] });
  const next = after(state, planOf(state));
  assert.deepEqual([next.runtime.status?.layersHash, next.runtime.status?.phase], [first, 'Active']);
  assert.equal(hashAfter(next), first);
  assert.equal(hashAfter({ ...next, portOpenedMs: undefined }), configHash(layers({}, live), 'agent'));
});

test('pods from after a live change are counted while their workload is not available', () => {
  const state = stateOf({ config: live, pods: [{ born: { config: live } }], workload: { rolling: true } });
  assert.equal(planOf(state).status?.configuredPods, 1);
});

test('a misspelt realm restarts nothing, and says why', () => {
  const state = stateOf({ config: { ...registered, identity: { realm: 'mien' } } });
  assert.equal(hashAfter(state), first);
  assert.equal(conditionOf(planOf(state).status, 'Ready')?.reason, 'ClientAwaited');
});

test('only pods that followed are missed, from the first pass without them', () => {
  const [following, others] = [stateOf({}).pods, stateOf({ pods: [older] }).pods];
  const gone = createGonePods();
  const passes = [[], following, [], [], following, [], others, []];
  assert.deepEqual(
    passes.map((pods, at) => gone('uid', pods, at)),
    [undefined, undefined, 2, 2, undefined, 5, undefined, undefined],
  );
});

test("an AgentRuntime's sidecarResources restart pods that follow, unless the values are those that they have", () => {
  const hashWith = (memory: string) => hashAfter(stateOf({ spec: { sidecarResources: { limits: { memory } } } }));
  assert.notEqual(hashWith('1Gi'), first);
  assert.equal(hashWith('512Mi'), first);
});
