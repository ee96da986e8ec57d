/** The screen of `rossoctl status`. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentRuntime } from '../../../../runtime/api/agent-runtime.ts';
import { screen } from '../../../../runtime/cli/status/screen.ts';
import { agentStates, type ClusterView } from '../../../../runtime/diagnosis/agent-states.ts';
import { condition, injected, pod, runtime, view } from '../../diagnosis/objects.ts';

const hash = 'a'.repeat(64);
const now = new Date('2026-01-01T00:00:30Z');
const ready: AgentRuntime['status'] = {
  phase: 'Active',
  configHash: hash,
  conditions: [condition('Ready', 'True', 'Configured', 'ok')],
};

const failed = (reason: string, message: string): AgentRuntime['status'] => ({
  phase: 'Error',
  conditions: [condition('Ready', 'False', reason, message)],
});

const statusLines = (seen: ClusterView, at: Date) => screen(agentStates(seen, at), { unread: seen.unread, now: at });

test('pods are counted by hash and uninjected ones named, each message once; errors first, then waiting, then warnings', () => {
  const broken: AgentRuntime['status'] = {
    phase: 'Error',
    conditions: [
      condition('ConfigResolved', 'False', 'ConfigInvalid', 'ConfigMap team1/defaults is wrong'),
      condition('Ready', 'False', 'ConfigInvalid', 'ConfigMap team1/defaults is wrong'),
    ],
  };
  const pods = [
    pod('good', 1, injected(hash)),
    pod('good', 2, injected('b')),
    pod('good', 3, injected('b'), 'Failed'),
    pod('leaky', 1, {}),
    pod('stranger', 1, {}),
  ];
  const runtimes = [
    runtime('good', ready),
    runtime('wrong', broken),
    runtime('leaky', ready),
    runtime('new', undefined),
  ];
  assert.deepEqual(statusLines(view({ runtimes, pods }), now), [
    'NAMESPACE  NAME   TYPE   TARGET            PHASE   READY  CURRENT  OTHER  BARE  PODS-READY  STATE',
    'team1      leaky  agent  Deployment/leaky  Active  True   0        0      1     -           error',
    '  ! pods without sidecars: leaky-abc-1',
    'team1      wrong  agent  Deployment/wrong  Error   False  0        0      0     -           error',
    '  ! Ready (ConfigInvalid): ConfigMap team1/defaults is wrong',
    'team1      new    agent  Deployment/new    -       -      0        0      0     -           waiting',
    '  ! the operator has not looked at it yet; if that lasts, check that it is running',
    'team1      good   agent  Deployment/good   Active  True   1        1      0     -           ok',
    'What a reason means, and what to do: rossoctl help ConfigInvalid',
    '4 AgentRuntimes, 3 with trouble (2 in error, 1 waiting)',
  ]);
});

test('a marker alone is no sidecar', () => {
  const marked = pod('good', 1, injected(hash));
  const bare = { ...marked, spec: { containers: [{ name: 'agent' }] } };
  const lines = statusLines(view({ runtimes: [runtime('good', ready)], pods: [bare] }), now);
  assert.match(lines[1] ?? '', / 0 +0 +1 +- +error$/);
});

test('pods that predate the enrolment count as bare, inferred from the workload’s status', () => {
  const refused = failed('PodsRefused', 'New pods of Deployment stuck are refused: no.');
  const deployment = (name: string, replicas: number) => ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace: 'team1', name, uid: name },
    status: { replicas, updatedReplicas: replicas, availableReplicas: replicas, readyReplicas: replicas },
    spec: { replicas },
  });
  const cron = runtime('cron', ready);
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      namespace: 'team1',
      name: 'cron-1',
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'CronJob', name: 'cron', uid: 'cron', controller: true }],
    },
    spec: { template: {} },
    status: { startTime: '2026-01-01T00:00:00Z', active: 2, ready: 1 },
  };
  const lines = statusLines(
    view({
      runtimes: [
        runtime('stuck', refused),
        runtime('half', ready),
        { ...cron, spec: { ...cron.spec, targetRef: { apiVersion: 'batch/v1', kind: 'CronJob', name: 'cron' } } },
      ],
      pods: [pod('half', 1, injected(hash))],
      workloads: [
        deployment('stuck', 1),
        deployment('half', 3),
        { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { namespace: 'team1', name: 'cron', uid: 'cron' } },
      ],
      between: [job],
      unread: ['StatefulSets'],
    }),
    now,
  );
  assert.deepEqual(lines.slice(1), [
    'team1      cron   agent  CronJob/cron      Active  True   0        0      2     1/2         error',
    '  ! pods without sidecars: 2 from before the enrolment',
    'team1      half   agent  Deployment/half   Active  True   1        0      2     3/3         error',
    '  ! pods without sidecars: 2 from before the enrolment',
    'team1      stuck  agent  Deployment/stuck  Error   False  0        0      1     1/1         error',
    '  ! Ready (PodsRefused): New pods of Deployment stuck are refused: no.',
    'What a reason means, and what to do: rossoctl help PodsRefused',
    'StatefulSets cannot be read: BARE leaves out their pods from before the enrolment',
    '3 AgentRuntimes, 3 with trouble (3 in error)',
  ]);
});

test('many healthy runtimes fit one screen', () => {
  const runtimes = Array.from({ length: 500 }, (_, at) => runtime(`r${at}`, ready));
  const lines = statusLines(view({ runtimes }), now);
  assert.equal(lines.length, 43);
  assert.equal(lines.at(-2), '… and 460 more without trouble');
  assert.equal(lines.at(-1), '500 AgentRuntimes, 0 with trouble');
});

test('a warning that every runtime has hides no error: errors are all listed, and first', () => {
  const noDriver = condition('SpiffeReady', 'False', 'SpiffeUnavailable', 'The cluster has no CSI driver.');
  const warned: AgentRuntime['status'] = { ...ready, conditions: [...(ready?.conditions ?? []), noDriver] };
  const waiting: AgentRuntime['status'] = {
    phase: 'Pending',
    conditions: [noDriver, condition('Ready', 'False', 'TargetNotFound', 'There is none.')],
  };
  const many = Array.from({ length: 100 }, (_, at) => runtime(`a${String(at).padStart(3, '0')}`, warned));
  const lines = statusLines(
    view({
      runtimes: [...many, runtime('y-waits', waiting), runtime('z-fails', failed('FieldConflict', 'Flux undoes it.'))],
    }),
    now,
  );
  const names = lines.filter((line) => line.startsWith('team1')).map((line) => line.split(/ +/)[1]);
  assert.deepEqual(names.slice(0, 4), ['z-fails', 'y-waits', 'a000', 'a001']);
  assert.deepEqual([names.length, lines.at(-2)], [40, '… and 62 more with warnings']);
  assert.equal(lines.at(-1), '102 AgentRuntimes, 102 with trouble (1 in error, 1 waiting, 100 with warnings)');
});

test('errors are listed beyond a screen', () => {
  const runtimes = Array.from({ length: 60 }, (_, at) => runtime(`r${at}`, failed('FieldConflict', 'x')));
  const lines = statusLines(view({ runtimes: [...runtimes, runtime('healthy', ready)] }), now);
  assert.equal(lines.filter((line) => line.startsWith('team1')).length, 60);
  assert.equal(lines.at(-2), '… and 1 more without trouble');
});

test('a name of the maximum length is truncated, and the columns stay aligned', () => {
  const lines = statusLines(view({ runtimes: [runtime('x'.repeat(253), ready), runtime('short', ready)] }), now);
  assert.ok(Math.max(...lines.map(({ length }) => length)) < 160, lines.join('\n'));
  assert.match(lines[2] ?? '', /^team1 {6}x{39}… {2}agent {2}Deployment\/x{28}… {2}Active/);
});

test('the id of a registered client is the last column, and is never truncated', () => {
  const clientId = 'system:serviceaccount:team1:an-account-with-a-long-name';
  const runtimes = [
    runtime('a', { ...ready, identity: { idpRegistered: true, clientId } }),
    runtime('b', { ...ready, identity: { idpRegistered: false, clientId: 'former' } }),
  ];
  const lines = statusLines(view({ runtimes }), now).slice(0, 3);
  assert.deepEqual(
    lines.map((line) => line.split(/ +/).slice(10)),
    [
      ['STATE', 'CLIENT-ID'],
      ['ok', clientId],
      ['ok', '-'],
    ],
  );
});

test('a failing registration is shown once, although Ready repeats it', () => {
  const cause = 'Realm agents does not exist.';
  const meanwhile = 'Deployment a keeps its pods until its new OAuth client exists.';
  const conditions = [
    condition('ClientRegistered', 'False', 'RealmMissing', cause),
    condition('Ready', 'False', 'ClientAwaited', `${cause} ${meanwhile}`),
  ];
  assert.deepEqual(statusLines(view({ runtimes: [runtime('a', { phase: 'Error', conditions })] }), now).slice(2, 4), [
    `  ! ClientRegistered (RealmMissing): ${cause}`,
    `  ! Ready (ClientAwaited): ${meanwhile}`,
  ]);
});

test('no AgentRuntimes', () => {
  assert.deepEqual(statusLines(view({}), now), ['There are no AgentRuntimes.']);
});
