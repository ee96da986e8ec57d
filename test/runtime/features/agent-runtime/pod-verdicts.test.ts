/**
 * One table for the four places that judge whether a pod is current or reachable: propagation, rollout, quarantine and
 * `rossoctl status`. Each row is a pod that was created before a change, in one state of its connection to the leader.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Pod } from '../../../../runtime/api/kubernetes.ts';
import { sidecarLevel, type Topic, topics, versionOf } from '../../../../runtime/api/sidecar-stream.ts';
import { agentStates } from '../../../../runtime/diagnosis/agent-states.ts';
import { configPropagated } from '../../../../runtime/features/agent-runtime/conditions/config-propagated.ts';
import { podStates } from '../../../../runtime/features/agent-runtime/propagation/pod-states.ts';
import { podFactsWithStream } from '../../../../runtime/features/agent-runtime/propagation/stream-facts.ts';
import { closingState, openingState } from '../../../../runtime/features/agent-runtime/quarantine/pods.ts';
import { keepsPodsForMs } from '../../../../runtime/features/agent-runtime/rollout/following.ts';
import { currentOf } from '../../../../runtime/features/agent-runtime/rollout/outdated.ts';
import { keepPod } from '../../../../runtime/workload/keep-pod.ts';
import type { PodEntry, TopicEntry } from '../../../../runtime/workload/sidecars/ledger-types.ts';
import { pod as ownedPod, runtime as runtimeWith, view } from '../../diagnosis/objects.ts';
import { injectedPod, layers } from '../injection/fixtures.ts';
import { configuration, enrolledWorkload, now, observed } from './fixtures.ts';

/** All times are seconds before now. */
interface Situation {
  /** Default: an hour. */
  readonly created?: number;
  /** Default: when it was created. `pending`: its containers have not started. */
  readonly ready?: number | 'not ready' | 'pending';
  /** When the leader opened its port. Default: two hours. */
  readonly portOpened?: number | 'closed';
  /** `open`, or when the stream was lost. Absent: the pod has not connected to this leader. */
  readonly stream?: 'open' | number;
  readonly hasConfirmed?: boolean;
  /** The topics that the sidecar announced. Default: all. */
  readonly announced?: readonly Topic[];
}

const nowMs = now.getTime();
const ago = (seconds: number): number => nowMs - seconds * 1000;
const timeAgo = (seconds: number): string => new Date(ago(seconds)).toISOString();
const reason = 'leak';
const workload = enrolledWorkload();
const changed = configuration(layers({}, { tokenExchange: { audience: 'new' } }));
const state = observed({ target: { found: workload }, configuration: changed });
const current = currentOf(state, workload, '') ?? assert.fail();

function podOf({ created = 3600, ready = created }: Situation): Pod {
  const made = injectedPod();
  const metadata = { ...made.metadata, ...ownedPod('weather', 0, made.metadata.annotations ?? {}).metadata };
  const conditions = [
    { type: 'PodScheduled', status: 'True' },
    ...(typeof ready === 'number' ? [{ type: 'Ready', status: 'True', lastTransitionTime: timeAgo(ready) }] : []),
  ];
  return keepPod({
    ...made,
    metadata: { ...metadata, uid: 'uid', creationTimestamp: timeAgo(created) },
    status: { phase: ready === 'pending' ? 'Pending' : 'Running', conditions },
  });
}

function ledgerOf(situation: Situation, quarantine: { readonly reason: string } | null) {
  const { stream, hasConfirmed = false, announced = topics, portOpened = 7200 } = situation;
  const sinceMs = ago(typeof stream === 'number' ? stream : 0);
  const settings = podFactsWithStream(podOf(situation), state, undefined).wanted?.version;
  const topicEntry = (topic: Topic): TopicEntry => {
    const wanted = (topic === 'settings' ? settings : versionOf(quarantine)) ?? assert.fail();
    return { wanted, sinceMs, inForce: hasConfirmed ? wanted : 'earlier', state: hasConfirmed ? 'in-force' : 'behind' };
  };
  const entries = Object.fromEntries(announced.map((topic) => [topic, topicEntry(topic)]));
  const entry: PodEntry = {
    release: '',
    level: sidecarLevel,
    isConnected: stream === 'open',
    sinceMs,
    topics: entries,
  };
  return {
    of: () => (stream === undefined ? undefined : entry),
    openedMs: () => (portOpened === 'closed' ? undefined : ago(portOpened)),
  };
}

const stored = (type: string, why: string, message = '') =>
  ({ type, status: 'True', reason: why, message, lastTransitionTime: timeAgo(0) }) as const;

/** `PROPAGATION | ROLLOUT | CLOSING, OPENING | STATUS`. */
function verdicts(situation: Situation): string {
  const pod = podOf(situation);
  const ledger = ledgerOf(situation, null);
  const running = { pods: [podFactsWithStream(pod, state, ledger)], portOpenedMs: ledger.openedMs(), nowMs };

  const states = podStates({ ...running, current, now });
  const { state: name, isCurrent, untilMs } = states[0] ?? assert.fail();
  const propagation = `${name}${isCurrent ? ', current' : ''}${untilMs ? ` for ${(untilMs - nowMs) / 1000} s` : ''}`;

  const runtime = { ...state.runtime, status: { conditions: [stored('ConfigPropagated', 'InForce')] } };
  const keptMs = keepsPodsForMs({ ...state, ...running, runtime }, workload, current);
  const rollout = { 0: 'restart', Infinity: 'keep' }[keptMs] ?? `wait ${keptMs / 1000} s`;

  const wasClosed = stored('Quarantined', 'Closed', `1 of 1 pods confirmed: ${reason}.`);
  const closing = closingState(pod, reason, { ledger: ledgerOf(situation, { reason }), previous: wasClosed });
  const opening = openingState(pod, { ledger, previous: wasClosed });

  const unchanging = { heldBy: undefined, previous: undefined, isEdited: false, isRolling: false, isListening: true };
  const said = configPropagated({ ...unchanging, workload, states, current, configuredPods: 1 }) ?? assert.fail();
  const status = { podSettings: current.settings, conditions: [stored(said.type, said.reason)] };
  const [agent] = agentStates(view({ runtimes: [runtimeWith('weather', status)], pods: [pod] }), now);
  return `${propagation} | ${rollout} | ${closing}, ${opening} | ${said.reason}, ${agent?.pods.current} current`;
}

const rows: readonly (readonly [pod: string, situation: Situation, expected: string])[] = [
  [
    'connected, and has confirmed',
    { stream: 'open', hasConfirmed: true },
    'in-force, current | keep | confirmed, confirmed | InForce, 1 current',
  ],
  [
    'connected, and has not answered',
    { stream: 'open' },
    'behind | keep | unconfirmed, unconfirmed | Propagating, 0 current',
  ],
  [
    'connected without the topic settings',
    { stream: 'open', hasConfirmed: true, announced: ['quarantine'] },
    'disconnected | restart | confirmed, confirmed | Disconnected, 1 current',
  ],
  [
    'connected without the topic quarantine',
    { stream: 'open', hasConfirmed: true, announced: ['settings'] },
    'in-force, current | keep | unconfirmed, confirmed | InForce, 1 current',
  ],

  [
    'lost 29 s ago, after it confirmed',
    { stream: 29, hasConfirmed: true },
    'in-force, current for 1 s | keep | confirmed, confirmed | InForce, 1 current',
  ],
  [
    'lost 30 s ago, after it confirmed',
    { stream: 30, hasConfirmed: true },
    'disconnected, current | keep | confirmed, confirmed | Disconnected, 1 current',
  ],
  [
    'lost just now, without an answer',
    { stream: 1 },
    'disconnected | wait 119 s | unconfirmed, unconfirmed | Disconnected, 1 current',
  ],
  [
    'lost 119 s ago, without an answer',
    { stream: 119 },
    'disconnected | wait 1 s | unconfirmed, unconfirmed | Disconnected, 1 current',
  ],
  [
    'lost 120 s ago, without an answer',
    { stream: 120 },
    'disconnected | restart | unconfirmed, unconfirmed | Disconnected, 1 current',
  ],

  [
    'never connected, and pending',
    { created: 20, ready: 'pending' },
    'behind | wait 100 s | unconfirmed, confirmed | Propagating, 0 current',
  ],
  [
    'never connected, and not ready after 120 s',
    { created: 120, ready: 'not ready' },
    'behind | restart | unconfirmed, confirmed | Propagating, 0 current',
  ],
  [
    'never connected, and ready for 9 s',
    { created: 60, ready: 9 },
    'behind for 21 s | wait 1 s | unconfirmed, confirmed | Propagating, 0 current',
  ],
  [
    'never connected, and ready for 10 s',
    { created: 60, ready: 10 },
    'behind for 20 s | restart | unconfirmed, confirmed | Propagating, 0 current',
  ],
  [
    'never connected, and ready for 30 s',
    { created: 60, ready: 30 },
    'disconnected | restart | unconfirmed, confirmed | Disconnected, 1 current',
  ],
  [
    'never connected, because the port is closed',
    { portOpened: 'closed' },
    'disconnected | restart | confirmed, unconfirmed | Disconnected, 1 current',
  ],
  [
    'created exactly when the port opened',
    { created: 5, portOpened: 5 },
    'behind for 25 s | wait 5 s | unconfirmed, confirmed | Propagating, 0 current',
  ],

  [
    'older than a leader of 5 s',
    { portOpened: 5 },
    'unheard for 115 s | wait 115 s | confirmed, unconfirmed | Propagating, 0 current',
  ],
  [
    'older than a leader of 119 s',
    { portOpened: 119 },
    'unheard for 1 s | wait 1 s | confirmed, unconfirmed | Propagating, 0 current',
  ],
  [
    'older than a leader of 120 s',
    { portOpened: 120 },
    'disconnected | restart | confirmed, unconfirmed | Disconnected, 1 current',
  ],
  [
    'older than the leader, and pending',
    { portOpened: 5, ready: 'pending' },
    'behind | wait 115 s | confirmed, unconfirmed | Propagating, 0 current',
  ],
  [
    'older than the leader by less than a second',
    { created: 5, portOpened: 4.5 },
    'behind for 25 s | wait 115.5 s | confirmed, unconfirmed | Propagating, 0 current',
  ],
  [
    'older than the leader by a second',
    { created: 5, portOpened: 4 },
    'unheard for 116 s | wait 116 s | confirmed, unconfirmed | Propagating, 0 current',
  ],
  [
    'older than the leader, and connected again',
    { portOpened: 5, stream: 'open', hasConfirmed: true },
    'in-force, current | keep | confirmed, confirmed | InForce, 1 current',
  ],
];

for (const [pod, situation, expected] of rows) {
  test(`a pod that is ${pod}`, () => assert.equal(verdicts(situation), expected));
}
