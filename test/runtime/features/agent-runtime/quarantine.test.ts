/** Tests the status while an agent is quarantined and released, and when its pods are replaced. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conditionOf } from '../../../../runtime/api/conditions.ts';
import type { Pod } from '../../../../runtime/api/kubernetes.ts';
import { annotations, labels } from '../../../../runtime/api/names.ts';
import { versionOf } from '../../../../runtime/api/sidecar-stream.ts';
import { settledStatus } from '../../../../runtime/engine/controller/plan.ts';
import { decide } from '../../../../runtime/features/agent-runtime/decide.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import { podFacts } from '../../../../runtime/features/agent-runtime/pod-facts.ts';
import { createProgressTracker } from '../../../../runtime/features/agent-runtime/quarantine/progress.ts';
import { withQuarantineReplacement } from '../../../../runtime/features/agent-runtime/quarantine/replace.ts';
import { enrolmentStepOf } from '../../../../runtime/features/agent-runtime/step.ts';
import { enrolled } from '../../../../runtime/workload/enrolment.ts';
import { keepPod } from '../../../../runtime/workload/keep-pod.ts';
import type { Quarantine } from '../../../../runtime/workload/quarantine.ts';
import type { PodEntry } from '../../../../runtime/workload/sidecars/ledger-types.ts';
import { agentPod, injectedPod, proxySidecar } from '../injection/fixtures.ts';
import { after, enrolledWorkload, hash, now, observed, type WorkloadShape } from './fixtures.ts';

const reason = 'leaks $5';
const closed: Quarantine = { kind: 'closed', reason };
const open: Quarantine = { kind: 'open' };
const longAgo = '2026-01-01T00:00:00Z';

function pod(name: string, of: Pod = injectedPod(), { phase = 'Running', ...metadata }: Record<string, string> = {}) {
  const stored = { name, uid: name, creationTimestamp: longAgo, annotations: of.metadata.annotations, ...metadata };
  return keepPod({ ...of, metadata: stored, status: { phase } });
}

const createdClosed = injectedPod({ quarantine: reason });

/** Simulates repeated reconciles of one AgentRuntime by a leader whose port has been open for a minute. */
function story(pods: readonly Pod[], shape: WorkloadShape = {}, over: Partial<Observed> = {}) {
  let atMs = now.getTime();
  let openedMs = atMs - 60_000;
  const entries = new Map<string, PodEntry>();
  const newTracker = () =>
    createProgressTracker({ of: (uid) => entries.get(uid), openedMs: () => openedMs }, () => atMs);
  let tracker = newTracker();
  let state = observed({ target: { found: enrolledWorkload(shape) }, ...over });
  return {
    pods,
    says(uid: string, body: { reason: string } | null, isWanted = true) {
      const inForce = versionOf(body);
      const quarantine = { inForce, wanted: inForce, state: isWanted ? 'in-force' : 'behind', sinceMs: atMs } as const;
      entries.set(uid, { release: '', level: 1, isConnected: true, sinceMs: atMs, topics: { quarantine } });
    },
    failOver() {
      entries.clear();
      openedMs = atMs;
      tracker = newTracker();
    },
    pass(quarantine: Quarantine, laterMs = 0) {
      atMs += laterMs;
      const quarantineProgress = tracker({ ...state, quarantine, existingPods: this.pods });
      const seen = { ...state, quarantine, quarantineProgress };
      const step = withQuarantineReplacement(enrolmentStepOf(seen), seen, quarantineProgress);
      const plan = decide(seen, step, new Date(atMs));
      state = after(state, {
        ...plan,
        status: settledStatus(state.runtime.status, plan.status, new Date(atMs)) as typeof plan.status,
      });
      const found = conditionOf(state.runtime.status, 'Quarantined');
      return {
        said: found && `${found.status} ${found.reason}`,
        message: found?.message ?? '',
        healthy: conditionOf(state.runtime.status, 'Healthy'),
        events: (plan.events ?? []).filter(({ action }) => action === 'Quarantine').map((event) => event.reason),
        hash: 'found' in state.target ? enrolled(state.target.found).configHash : undefined,
        progress: quarantineProgress,
        step,
      };
    },
  };
}

test('pods that confirm are closed and opened, and nothing is written on the workload', () => {
  const agent = story([pod('a'), pod('b')]);
  assert.equal(agent.pass(open).said, undefined);
  agent.says('a', { reason });
  agent.says('b', null, false);
  const closing = agent.pass(closed);
  assert.deepEqual([closing.said, closing.progress?.afterMs], ['False Closing', 5_000]);
  assert.equal(closing.message, '1 of 2 pods confirmed: leaks $5. Waiting for: b.');
  agent.says('b', { reason });
  const done = agent.pass(closed, 60_000);
  assert.deepEqual([done.said, done.events, done.hash], ['True Closed', ['Quarantined'], hash]);
  assert.deepEqual([done.healthy?.status, done.healthy?.reason], ['False', 'Closed']);
  agent.says('a', null);
  assert.equal(agent.pass(open).said, 'Unknown Opening');
  agent.says('b', null);
  const opened = agent.pass(open, 60_000);
  assert.deepEqual([opened.said, opened.events, opened.hash], [undefined, ['Released'], hash]);
});

test('a silent pod has five seconds; then pods are replaced once, without a slot or a dry run', () => {
  const agent = story([pod('a')]);
  agent.pass(closed);
  assert.equal(agent.pass(closed, 4_999).hash, hash);
  const late = agent.pass(closed, 1);
  assert.deepEqual([late.said, late.events], ['False PodsSilent', ['PodsSilent']]);
  assert.match(late.message, /kubectl -n team1 delete pod a --grace-period=1$/);
  assert.deepEqual([late.step.pace, late.step.skipsDryRun], ['now', true]);
  assert.match(late.hash ?? '', /^[0-9a-f]{64}$/);
  assert.notEqual(late.hash, hash);
  assert.equal(agent.pass(closed, 60_000).step.apply, undefined);

  agent.pods = [pod('a', injectedPod(), { deletionTimestamp: longAgo }), pod('b', createdClosed)];
  agent.says('b', { reason });
  assert.match(agent.pass(closed).message, /^1 of 2 pods confirmed: .* May still be open: a\./);
  agent.pods = agent.pods.slice(1);
  assert.equal(agent.pass(closed).said, 'True Closed');
  agent.says('b', null);
  const opened = agent.pass(open, 60_000);
  assert.deepEqual([opened.said, agent.pass(open).hash], [undefined, late.hash], 'the release restarts nothing');
});

test('a pod that was created closed and is silent is no proof, and is replaced only by the release', () => {
  const agent = story([pod('a', createdClosed)]);
  agent.pass(closed);
  const late = agent.pass(closed, 5_000);
  assert.deepEqual([late.said, late.hash], ['False PodsSilent', hash]);
  assert.match(
    late.message,
    /Started closed, but not confirmed: a\. Let them reach port 9444 of the operator, and check that images\.envoyProxy /,
  );
  assert.equal(agent.pass(open).hash, hash);
  const replaced = agent.pass(open, 5_000);
  assert.notEqual(replaced.hash, hash);
  assert.equal(replaced.step.skipsDryRun, false);
  assert.equal(agent.pass(open, 5_000).hash, replaced.hash);
  agent.pods = [pod('b', injectedPod(), { creationTimestamp: '2026-01-01T12:00:16Z' })];
  assert.equal(agent.pass(open).said, undefined);
});

test('a new leader believes that pods stay closed, and not that they have opened', () => {
  const agent = story([pod('a')]);
  agent.says('a', { reason });
  agent.pass(closed);
  agent.failOver();
  agent.pass(closed);
  const later = agent.pass(closed, 600_000);
  assert.deepEqual([later.said, later.hash], ['True Closed', hash]);
  assert.equal(agent.pass(open).said, 'Unknown Opening');
  assert.notEqual(agent.pass(open, 5_000).hash, hash);
});

test('a new leader gives pods fifteen seconds to find it, and takes no earlier quarantine for this one', () => {
  const agent = story([pod('a')]);
  agent.says('a', { reason: 'earlier' });
  agent.pass({ kind: 'closed', reason: 'earlier' });
  agent.failOver();
  assert.equal(agent.pass(closed).said, 'False Closing');
  assert.equal(agent.pass(closed, 14_999).hash, hash);
  assert.notEqual(agent.pass(closed, 1).hash, hash);
});

test('a second quarantine with the same words replaces silent pods again', () => {
  const agent = story([pod('a')]);
  agent.pass(closed);
  const first = agent.pass(closed, 5_000).hash;
  agent.pods = [pod('b', createdClosed)];
  agent.says('b', null);
  assert.deepEqual([agent.pass(open).said, agent.pass(closed).hash], [undefined, first]);
  const second = agent.pass(closed, 5_000).hash;
  assert.deepEqual([second === first, agent.pass(closed, 5_000).hash], [false, second]);
});

test('a quarantine is recorded before any pod has answered, so that a release waits for them', () => {
  const agent = story([pod('a')], {}, { answersAwaitedMs: 0 });
  agent.pass(open);
  assert.equal(agent.pass(closed).said, 'False Closing');
});

test('while the list cannot be read the condition stands, and nothing is replaced', () => {
  const agent = story([pod('a')]);
  const unreadable = { kind: 'unreadable', why: 'forbidden' } as const;
  assert.equal(agent.pass(unreadable).said, undefined);
  agent.pass(closed);
  const later = agent.pass(unreadable, 60_000);
  assert.deepEqual([later.said, later.hash], ['False Closing', hash]);
});

interface Row {
  readonly pods: readonly Pod[];
  readonly shape?: WorkloadShape;
  readonly over?: Partial<Observed>;
  readonly said: string;
  readonly message: RegExp;
  readonly isReplaced?: true;
}

const scale = /kubectl -n team1 scale deployment weather-agent --replicas=0$/;
const rows: Readonly<Record<string, Row>> = {
  'no pod runs': { pods: [], said: 'True Closed', message: /^0 of 0 pods confirmed: leaks \$5\.$/ },
  'a pod that was created closed has not started': {
    pods: [pod('a', createdClosed, { phase: 'Pending' })],
    said: 'True Closed',
    message: /^0 of 0/,
  },
  'a pod that was created open has not started': {
    pods: [pod('a', injectedPod(), { phase: 'Pending' })],
    said: 'False PodsSilent',
    message: /May still be open: a\./,
    isReplaced: true,
  },
  'a pod was created closed by an earlier quarantine': {
    pods: [pod('a', injectedPod({ quarantine: 'earlier' }))],
    said: 'False PodsSilent',
    message: /May still be open: a\./,
    isReplaced: true,
  },
  'a silent pod is terminating': {
    pods: [pod('a', injectedPod(), { deletionTimestamp: longAgo })],
    said: 'False PodsSilent',
    message: /delete pod a --grace-period=1$/,
  },
  'a pod has no sidecars': { pods: [pod('a', agentPod())], said: 'False NotCaptured', message: scale },
  'a pod was created while the platform was absent': {
    pods: [pod('a', agentPod())],
    over: { pods: [podFacts(pod('a', agentPod()))] },
    said: 'False NotCaptured',
    message: scale,
    isReplaced: true,
  },
  'the mode is proxy-sidecar': {
    pods: [pod('a', injectedPod({ runtime: proxySidecar }))],
    said: 'False NotCaptured',
    message: scale,
  },
  'only the workload counts its pods': { pods: [], over: { unseen: 2 }, said: 'False NotCaptured', message: /2 pods/ },
  'the template opts out': {
    pods: [],
    shape: { templateLabels: { [labels.inject]: 'disabled' } },
    said: 'False NotCaptured',
    message: scale,
  },
  'the template excludes ports': {
    pods: [],
    shape: { templateAnnotations: { [annotations.outboundPortsExclude]: '5432' } },
    said: 'True Closed',
    message: /The ports in rossoctl.io\/outbound-ports-exclude stay open\.$/,
  },
  'twelve pods are silent': {
    pods: Array.from('abcdefghijkl', (name) => pod(name)),
    said: 'False PodsSilent',
    message: /i, j and 2 more\./,
    isReplaced: true,
  },
};

for (const [sentence, { pods, shape, over, said, message, isReplaced = false }] of Object.entries(rows)) {
  test(`five seconds after a quarantine, where ${sentence}`, () => {
    const agent = story(pods, shape, over);
    agent.pass(closed);
    const late = agent.pass(closed, 5_000);
    assert.deepEqual([late.said, late.hash !== hash], [said, isReplaced]);
    assert.match(late.message, message);
  });
}
